"""Files and scripts with the traits of Serviceguard's own: a cluster file, a control script of HP-UX, toolkits."""
import os
import signal
import subprocess
import tempfile
import unittest

from cluster import BUILD, Cluster
from lab import PROGRAMS
from mainstay_case import MainstayCase

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "serviceguard")
FENCING = f"stonith_name power\n  stonith_plugin stonith-exec\n  stonith_param command {PROGRAMS}/power %n %a\n"
MONITOR = "#!/usr/bin/sh\nfunction halt\n{\n    echo the wrong shell has run this\n}\nexec sleep $1\n"
SPARE = "package_name spare\nauto_run no\nservice_name idle\nservice_cmd /bin/sleep 1005\n"
CONTROL = "/etc/cmcluster/ledger/control.sh"


def text_of(name):
    with open(f"{FOLDER}/{name}") as f:
        return f.read()


class OwnFiles(MainstayCase):
    def make(self):
        packages = {name: text_of(f"{name}.conf") for name in ("ledger", "files", "db")}
        return Cluster(text=text_of("cluster.ascii") + FENCING, packages={**packages, "spare": SPARE})

    def put(self, node, path, text):
        self.lab.run(node, "sh", "-c", 'mkdir -p "${0%/*}" && printf %s "$1" > "$0" && chmod 755 "$0"', path, text)

    def setUp(self):
        self.lab = self.make()
        self.addCleanup(self.finish)
        self.lab.up()
        toolkit = text_of("tkit_module.sh")
        for node in self.lab.names:
            self.lab.run(node, "mkdir", "/var/export")
            self.put(node, CONTROL, text_of("control.sh"))
            self.put(node, "/etc/cmcluster/ledger/monitor.sh", MONITOR)
            self.put(node, "/etc/cmcluster/scripts/tkit/nfs/tkit_module.sh", "#!/bin/sh\n" + toolkit)  # of Red Hat
            self.put(node, "/etc/cmcluster/scripts/ecmt/oracle/tkit_module.sh", toolkit)
            for name in ("sapinstance", "last"):
                self.put(node, f"/etc/cmcluster/scripts/sgesap/{name}.sh", "#!/sbin/sh\n" + toolkit)
        self.lab.form()

    def log(self, node, package):
        with open(self.lab.path(node, f"/var/log/mainstay/{package}.log")) as f:
            return f.read()

    def mounted(self, node):
        return " /var/ledger " in self.lab.run(node, "cat", "/proc/self/mounts").stdout

    def test_from_the_start_to_the_death_of_a_node(self):
        for package in ("ledger", "files", "db"):
            self.lab.wait_running(package, "node1")
        self.started_as_on_serviceguard()
        self.only_the_toolkit_gets_the_attributes()
        self.lab.wait("the background command of the control script has worked",
                      lambda: self.lab.package("spare")["disabled_on"] == ["node1"])
        self.services_die()
        self.lab.power_off("node2")
        for package in ("ledger", "files"):
            self.lab.wait_running(package, "node3")
        self.halted_by_command()
        self.a_failed_start_says_why()
        self.a_veritas_group_is_refused_by_its_line()
        self.without_mksh_a_halt_fails()

    def started_as_on_serviceguard(self):
        self.assertTrue(self.mounted("node1"))
        self.lab.wait_process("node1", "sleep", "1001")
        self.assertIn("run commands of ledger on node1", self.log("node1", "ledger"))
        self.assertNotIn("halt commands", self.log("node1", "ledger"))
        self.assertNotIn("wrong shell", self.log("node1", "ledger"))
        self.assertIn("start : address absent, mounted", self.log("node1", "files"))
        self.assertIn("start has 2 exports [-o ro it's:/var/export/b] [] [] [/etc/cmcluster/files]",
                      self.log("node1", "files"))
        self.assertEqual(self.log("node1", "db").count("start : address present"), 3)
        self.assertIn("[ora_pmon_C11 ora_smon_C11] [ASCS40]", self.log("node1", "db"))
        self.assertNotIn("log_level 5", self.log("node1", "db"))
        for node in self.lab.names:  # the files mean what is in force, so nobody has rewritten them
            with open(self.lab.path(node, "/etc/mainstay/cluster.conf")) as f:
                self.assertEqual(f.read(), self.lab.text)

    def only_the_toolkit_gets_the_attributes(self):
        for argument, gets in (("1002", True), ("1004", False)):
            with open(f"/proc/{self.lab.wait_process('node1', 'sleep', argument)}/environ") as f:
                self.assertEqual("*:/var/export" in f.read(), gets)

    def services_die(self):
        for package, argument in (("ledger", "1001"), ("files", "1002")):
            os.kill(self.lab.wait_process("node1", "sleep", argument), signal.SIGKILL)
            self.lab.wait_running(package, "node2")
        self.assertFalse(self.mounted("node1"))
        self.assertIn("halt commands: failure", self.log("node1", "ledger"))
        self.assertIn("stop failure: address absent, mounted", self.log("node1", "files"))

    def halted_by_command(self):
        self.lab.run("node1", f"{BUILD}/bin/cmhaltpkg", "ledger")
        self.assertFalse(self.mounted("node3"))
        self.assertIn("halt commands: user_halt", self.log("node3", "ledger"))
        seen = self.lab.run("node1", f"{BUILD}/bin/cmviewcl", "-v", "-f", "line").stdout.splitlines()
        self.assertIn("package:ledger|status=down", seen)
        self.assertIn("package:files|owner=node3", seen)
        self.assertIn("SG_XFS='-o rw *:/var/export'", self.lab.run("node1", f"{BUILD}/bin/cmgetpkgenv", "files").stdout)

    def a_failed_start_says_why(self):
        self.put("node3", "/etc/cmcluster/ledger/broken", "")
        run = self.lab.hactl("node1", "package", "start", "ledger", "node3", check=False)
        self.assertEqual(run.returncode, 1)
        self.assertIn("cat: /var/ledger/settings: No such file or directory | ERROR:  Function customer_defined_run",
                      run.stdout + run.stderr)

    def a_veritas_group_is_refused_by_its_line(self):
        self.put("node1", CONTROL, text_of("control.sh").replace('#VXVM_DG[0]=""', "VXVM_DG[0]=dg01"))
        run = self.lab.hactl("node1", "cluster", "check", check=False)
        self.assertIn("control.sh has line 6 that can't work on node1: Veritas", run.stderr)

    def without_mksh_a_halt_fails(self):
        self.lab.run("node1", "mount", "--bind", "/dev/null", "/bin/mksh")
        self.assertEqual(self.lab.hactl("node1", "package", "halt", "db", check=False).returncode, 1)
        self.assertIn("Install the package mksh", self.log("node1", "db"))
        self.assertEqual([self.lab.package("db")[key] for key in ("state", "node")], ["failed", "node1"])


class HpuxCommands(unittest.TestCase):
    """What Linux's programs are called with. These stand-ins print their arguments, and fsck has repaired something."""

    def called(self, line):
        with tempfile.TemporaryDirectory() as folder:
            for name in ("mount", "umount", "fsck", "vgchange"):
                with open(f"{folder}/{name}", "w") as f:
                    f.write(f'#!/bin/sh\necho {name} "$@"\n[ {name} != fsck ]\n')
                os.chmod(f"{folder}/{name}", 0o755)
            with open(f"{folder}/script", "w") as f:
                f.write(f"PATH={folder}:$PATH\n{line}\n")
            return subprocess.run([f"{BUILD}/lib/mainstay/serviceguard/hpux-sh", f"{folder}/script"], check=True,
                                  capture_output=True, text=True, timeout=60).stdout.strip()

    def test_they_get_their_linux_form(self):
        for line, linux in (
                ("mount -F vxfs -o rw,largefiles,mincache=direct /dev/vg/lv /a", "mount -n -o rw /dev/vg/lv /a"),
                ("mount -F nfs -o delaylog host:/b /a", "mount -n -t nfs -o defaults host:/b /a"),
                ("mount -t ext4 -o noatime /dev/sdb1 /a", "mount -n -t ext4 -o noatime /dev/sdb1 /a"),
                ("umount -s /dev/vg/lv", "umount -n /dev/vg/lv"),
                ("fsck -F vxfs -s -p -y /dev/vgraid/rlvol1", "fsck /dev/vgraid/lvol1 -y"),
                ("fsck -F ext4 /dev/rvg/rrlv", "fsck -t ext4 /dev/rvg/rlv -p"),
                ("vgchange -a e -q n -s vg01", "vgchange -a y vg01"),
                ("vgchange -a n vg01", "vgchange -a n vg01")):
            self.assertEqual(self.called(line), linux)

    def test_the_options_of_the_first_line_count(self):
        with tempfile.NamedTemporaryFile("w") as script:
            script.write("false\necho it went on\n")
            script.flush()
            run = subprocess.run([f"{BUILD}/lib/mainstay/serviceguard/hpux-sh", "-e", script.name], capture_output=True,
                                 timeout=60)
        self.assertEqual((run.returncode, run.stdout), (1, b""))


if __name__ == "__main__":
    unittest.main(verbosity=2)
