"""What the tests on booted machines share."""
import contextlib
import subprocess
import sys
import unittest

from machines import HERE, Machines
from page import Page

INSTALL = "apt install --reinstall ./mainstay_*.deb"


class MachinesCase(unittest.TestCase):
    def boot(self, count=2, networks=1):
        self.machines = Machines()
        self.addCleanup(self.machines.close)
        self.machines.up(count, networks)

    def on(self, node, line, check=True):
        """Runs a shell line, and returns all that it printed."""
        try:
            return self.machines.run(node, "bash", "-ec", "exec 2>&1\n" + line, check=check, limit_s=120).stdout
        except AssertionError as failure:
            # Read from outside, because the line may have failed by a fence or a reset.
            logs = [f"{self.machines.root(name)}/var/log/mainstay/mainstayd.log" for name in self.machines.names]
            failure.add_note(subprocess.run(["tail", "-n", "20", *logs], capture_output=True, text=True).stdout)
            raise

    def refused(self, node, line):
        """The line must fail. Returns what it printed, as one line."""
        return " ".join(self.on(node, f"! ({line})").split())

    def until(self, node, line, wanted):
        def story():
            told = self.on(node, f"set +e; {line}; hactl status; hactl history; journalctl -n30 -u mainstay", False)
            return f"'{wanted}' from {line}\n{told}"
        self.machines.wait(story, lambda: wanted in self.on(node, line, check=False))

    def runs_on(self, node, package="web"):
        self.until(node, f"hactl explain {package}", f"{package} runs on {node}")

    def form_as_the_readme_says(self, count=2, networks=1):
        """Two bare machines become a cluster that runs web. Returns the outputs of the README's commands."""
        self.boot(count, networks)
        readme = Page("README.md", "Have it")
        self.machines.write("node1", "/root/web.conf", readme.block("package_name web"))
        disable = "systemctl disable --now nginx"
        self.assertIn(disable, readme.text)
        for node in self.machines.names:
            self.on(node, disable)
        outputs = readme.run(self.machines)
        self.runs_on("node1")
        return outputs

    @contextlib.contextmanager
    def no_outage(self):
        """A client asks web all the time, and must get every answer."""
        with subprocess.Popen(["ip", "netns", "exec", self.machines.hub, sys.executable, "-B", f"{HERE}/client.py",
                               "10.77.0.100"], stdout=subprocess.PIPE, text=True) as client:
            try:
                self.assertEqual(client.stdout.readline(), "asks\n")
                yield
                self.assertIsNone(client.poll())
            finally:
                client.terminate()
            self.assertEqual(client.stdout.read(), "")
