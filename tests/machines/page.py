"""Runs the commands of a page of documentation word for word: the lines that begin with `nodeN# `."""
import os
import pathlib
import re
import select
import subprocess

from machines import ROOT

TOKEN = re.compile(r"(?<=token: )\w{4}(?:-\w{4}){3}")
# A command goes on in the next line after a backslash, and to the end of a here-document.
COMMAND = re.compile(r"^( *)(node\d)# (.*<< ?'?(\w+)'?.*\n(?:.*\n)*?\1\4$|(?:.*\\\n)*.*)", re.MULTILINE)


class Page:
    def __init__(self, path, heading=None):
        """`path` is relative to the top of the tree. With `heading`, only that `##` section counts."""
        self.text = pathlib.Path(ROOT, path).read_text()
        if heading:
            self.text = self.text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
        self._token = None

    def commands(self):
        """[(node, command)], in the order of the page."""
        return [(node, command.replace("\n" + indent, "\n")) for indent, node, command, _ in COMMAND.findall(self.text)]

    def block(self, beginning):
        """The one block between ``` lines that begins so."""
        [found] = [text for text in re.split(r"(?m)^```.*\n", self.text)[1::2] if text.startswith(beginning)]
        return found

    def type(self, machines, node, command):
        """Returns the output of the command, which must succeed. Only a token is replaced, by the last one printed."""
        if command.startswith("hactl cluster"):
            output = self._at_a_terminal(machines.inside(node, "bash", "-c", command))
        else:
            output = machines.run(node, "bash", "-c", "exec 2>&1\n" + command, limit_s=120).stdout
        if printed := TOKEN.search(output):
            self._token = printed.group()
        return output

    def _at_a_terminal(self, command):
        """A question gets the answer that stands behind it on the page."""
        keyboard, terminal = os.openpty()
        output = ""
        with subprocess.Popen(command, stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              start_new_session=True) as process:
            while select.select([process.stdout], [], [], 120)[0] and (more := os.read(process.stdout.fileno(), 4096)):
                output += more.decode()
                question = re.escape(output.split("\n")[-1])
                if output.endswith(": ") and (answer := re.search(f"(?m)^ *{question}(.*\n)", self.text)):
                    os.write(keyboard, (f"{self._token}\n" if output.endswith("Token: ") else answer[1]).encode())
                    output += "\n"
            os.close(keyboard)
            os.close(terminal)
        if process.returncode != 0:
            raise AssertionError(f"exit code {process.returncode}: {command[-1]}\n{output}")
        return output

    def run(self, machines):
        """Types all commands, and returns their outputs."""
        return [self.type(machines, node, command) for node, command in self.commands()]
