"""Every reference leads somewhere: numbers of design rules, names of pages, and links between pages."""
import os
import re

import tree

# how a reference looks, the page that it means, how that page begins the rule
RULES = [(r"\bD\d\d?\b", "docs/design/architecture.md", "**{}. "),
         (r"\bR\d(?=[ab]?\b)", "docs/design/quorum.md", "**{} "),
         (r"\bSG \d+(?:\.\d+)?", "docs/design/serviceguard.md", "**{}. ")]


def anchors(page):
    titles = re.findall(r"^#+ (.*)$", tree.read(page), re.M)
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles}


def broken_links(page, line):
    for target, anchor in re.findall(r"\]\(([^):#]*)(?:#([^)]*))?\)", line):
        path = os.path.normpath(os.path.join(os.path.dirname(page), target)) if target else page
        if not os.path.exists(os.path.join(tree.ROOT, path)):
            yield f"there is no {path}"
        elif anchor and anchor not in anchors(path):
            yield f"{path} has no heading #{anchor}"


def problems():
    pages = {os.path.basename(name) for name in tree.files(".md")}
    rules = [(re.compile(form), page, start, tree.read(page)) for form, page, start in RULES]
    for name in tree.files(*tree.CODE, ".md", ".py", ".txt"):
        for number, line in enumerate(tree.read(name).split("\n"), 1):
            wrong = [f"{page} has no {rule}" for form, page, start, text in rules
                     for rule in form.findall(line) if start.format(rule) not in text]
            wrong += [f"there is no page {page}" for page in re.findall(r"[\w-]+\.md\b", line) if page not in pages]
            if name.endswith(".md"):
                wrong += broken_links(name, line)
            yield from (f"{name}:{number}: {what}" for what in wrong)
