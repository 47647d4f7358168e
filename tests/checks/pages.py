"""What the pages name is there: events as in core/model/events.cpp, methods as in the administration API's code."""
import os
import re

from tree import ROOT, files


def text_of(name):
    with open(f"{ROOT}/{name}") as f:
        return f.read()


def events_of_code():
    """name -> severity and meaning; a meaning may be written in several pieces."""
    row = r'event_kind\{"(\w+)",\s*severity::(\w+),\s*((?:"[^"]*"\s*)+)\}'
    rows = re.findall(row, text_of("core/model/events.cpp"))
    return {name: f"{severity} | " + "".join(re.findall(r'"([^"]*)"', meaning))
            for name, severity, meaning in rows}


def event_problems():
    code = events_of_code()
    page = dict(re.findall(r"^\| `(\w+)` \| (.*) \|$", text_of("docs/reference/events.md"), re.M))
    for name in sorted(code.keys() | page.keys()):
        if code.get(name) != page.get(name):
            yield f"docs/reference/events.md: {name}: the page and core/model/events.cpp differ"
    sources = files(".cpp", under=("core/cluster", "core/node", "core/policy"))
    for source in sources:
        names = re.findall(r'(?:\bsay|\btell|\bwarn)\(\s*"(\w+_\w+)"', text_of(source))
        for name in names:
            if name not in code:
                yield f"{source}: the event {name} is missing in core/model/events.cpp"


def method_problems():
    code = text_of("core/runtime/admin/method_table.cpp")
    page = text_of("docs/reference/admin-api.md")
    methods = re.findall(r'\{"([a-z_.]+)",\s*(?:changes|reads),', code)
    if not methods:
        yield "core/runtime/admin/method_table.cpp: no row was found; tests/checks/pages.py has to learn their form"
    headings = {word for line in re.findall(r"^## (.*)$", page, re.M) for word in line.split(", ")}
    for method in methods:
        if f"`{method}`" not in page and method not in headings:
            yield f"docs/reference/admin-api.md: the method {method} is missing"


def code_below(*folders, without=()):
    return "".join(text_of(name) for name in files(".cpp", ".hpp", under=folders) if not name.startswith(without))


def promise_problems():
    """What the pages name exists, and some code acts on it. This reads text: it can't show that the effect is right."""
    acting = code_below("core", "plugins", "resources",
                        without=("core/model/syntax", "core/model/rules", "core/model/serviceguard", "core/sim",
                                 "core/hactl", "core/model/events.cpp"))
    for name in events_of_code():
        if f'"{name}"' not in acting:
            yield f"docs/reference/events.md: nothing sends the event {name}"
    rows = code_below("core/model/syntax", "core/model/serviceguard")
    for member in sorted(set(re.findall(r"\brow<&\w+::(\w+)", rows)) - {"description"}):  # that one is for people
        if not re.search(rf"(\.|->|::){member}\b", acting):
            yield f"core/model/syntax: a keyword sets {member}, and no node reads it"
    for name in re.findall(r"^\| `([a-z]+_[a-z_]+)`", text_of("docs/reference/configuration.md"), re.M):
        if not re.search(rf"\b{name}\b", rows):
            yield f"docs/reference/configuration.md: there is no keyword {name}"
    table = code_below("core/runtime/admin")
    for name in re.findall(r"`((?:package|node|cluster|plugins|resource|script)\.[a-z_]+)`",
                           text_of("docs/reference/admin-api.md")):
        if f'"{name.removeprefix("script.")}"' not in table and name != "cluster.conf":
            yield f"docs/reference/admin-api.md: there is no method {name}"


def password_problems():
    """Each user can read a command line with ps."""
    for name in files(".md", ".conf", under=("docs", "examples")):
        for line in re.findall(r"ipmitool .* -P ?\S+|fence_\w+ .*(?: -p |--password[ =])\S+", text_of(name)):
            yield f"{name}: a password stands on a command line: {line.strip()}"


def recipe_problems():
    """Each place that a recipe names is there, and its example stands in no other file of core/."""
    page = "docs/design/house.md"
    recipes = re.findall(r"^### To add (.*?)\n(.*?)(?=^#)", text_of(page), re.M | re.S)
    if len(recipes) < 4:
        yield f"{page}: fewer than four recipes were found"
    sources = {name: text_of(name) for name in files(".cpp", ".hpp", under=("core",))}
    for title, text in recipes:
        places = re.findall(r"^\| `([^`]+)` \|(?: `([^`]+)`:)?", text, re.M)
        for path, word in places:
            if not os.path.exists(f"{ROOT}/{path}") or (word and word not in text_of(path)):
                yield f"{page}: to add {title}: there is no {word or 'such place'} in {path}"
        for example in re.findall(r"^Example: `([^`]+)`", text, re.M):
            found = [name for name, code in sources.items() if re.search(rf"(?<!\w){re.escape(example)}(?!\w)", code)]
            for name in [name for name in found if not name.startswith(tuple(path for path, _ in places))]:
                yield f"{page}: to add {title}: {example} also stands in {name}, which the recipe does not name"
            if not found:
                yield f"{page}: to add {title}: the example {example} is not in core/"


def problems():
    return [*event_problems(), *method_problems(), *promise_problems(), *password_problems(), *recipe_problems()]
