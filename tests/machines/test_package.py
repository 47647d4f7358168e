"""The Debian packages: what is in them, and their life on machines that boot."""
import glob
import re
import unittest

from case import INSTALL, MachinesCase
from machines import PACKAGES, sh


class Contents(unittest.TestCase):
    def test_lintian_has_nothing_to_say(self):
        packages = glob.glob(f"{PACKAGES}/*.deb")
        self.assertEqual(len(packages), 3)
        self.assertEqual(sh("lintian", *packages, limit_s=300).stdout, "")

    def test_a_node_needs_less_than_10_mb_and_3_more_for_the_runtime_of_cxx(self):
        [package] = glob.glob(f"{PACKAGES}/mainstay_*.deb")
        whole = int(sh("dpkg-deb", "--field", package, "Installed-Size").stdout) * 1024
        runtime = sum(map(int, re.findall(r"root/root +(\d+) .*/libstdc", sh("dpkg-deb", "-c", package).stdout)))
        self.assertLess(whole - runtime, 10_000_000)
        self.assertLess(runtime, 3_000_000)


class Package(MachinesCase):
    def test_the_readme_then_upgrade_reboot_power_failure_and_removal(self):
        self.assertIn("hactl cluster init", self.form_as_the_readme_says()[0])
        self.add_packages_from_any_node()
        self.upgrade()
        self.reboot()
        self.machines.cut_power("node2")
        self.runs_on("node1")
        self.assertIn("nginx", self.on("node1", "curl -sf 10.77.0.100"))
        # A detached node that is removed must not leave its packages behind.
        self.on("node1", "hactl node detach node1; systemctl stop mainstay")
        self.assertIn("Nothing was removed", self.refused("node1", "apt purge -y mainstay"))
        self.on("node1", "systemctl start mainstay; apt purge -y mainstay")
        self.assertEqual(self.on("node1", "find /etc /usr /var/lib /var/log -name '*mainstay*' -o -name hactl"), "")
        self.refused("node1", "pgrep 'mainstay|nginx'")

    def add_packages_from_any_node(self):
        for name, more in (("late", ""), ("early", ""), ("many", "package_type multi_node\n")):
            for node in self.machines.names:
                self.machines.write(node, f"/root/{name}.conf",
                                    f"package_name {name}\n{more}service_name {name}_s\nservice_cmd /bin/sleep 1000\n")
        self.on("node1", "hactl package add late.conf; hactl package add early.conf")
        self.on("node2", "hactl cluster get --write; hactl package add many.conf")
        environment = self.on("node1", "cat /proc/$(pgrep -nx sleep)/environ")
        self.assertIn("MAINSTAY_PROCESS", environment)
        self.assertNotIn("NOTIFY_SOCKET", environment)

    def upgrade(self):
        guard, served = "systemctl show -p MainPID mainstay", "pgrep -x 'nginx|sleep'"
        before = self.on("node1", guard), self.on("node1", served)
        with self.no_outage():
            self.on("node1", INSTALL)
        self.assertNotEqual(self.on("node1", guard), before[0])
        self.assertEqual(self.on("node1", served), before[1])
        self.assertNotIn("detached", self.on("node1", "hactl status", check=False))
        # The upgrade does not attach a node that an administrator has detached.
        self.on("node1", f"hactl node detach node1 --reason work; {INSTALL}")
        self.until("node1", "hactl status", "detached")
        self.on("node1", "hactl node attach node1")

    def reboot(self):
        before = self.machines.init("node1")
        self.on("node1", "systemctl reboot", check=False)
        self.runs_on("node2")
        self.machines.wait("node1 boots again", lambda: self.machines.init("node1") not in (None, before))
        self.until("node1", "hactl status", "2/2 nodes")
        self.until("node1", "pgrep -lx sleep", "sleep")
        # systemd has left nginx to the cluster: nothing died there.
        self.assertNotRegex(self.on("node2", "hactl history"), "fence|service_failed")

    def test_an_installation_by_hand_is_named_with_the_remedy(self):
        self.boot(1)
        sh("env", f"DESTDIR={self.machines.root('node1')}", "cmake", "--install", f"{PACKAGES}/..", "--strip",
           "--prefix", "/usr/local")
        self.on("node1", "hactl cluster init old")
        daemon = "readlink /proc/$(pgrep -x mainstayd)/exe"
        self.assertIn("/usr/local/sbin/mainstayd", self.on("node1", daemon))
        said = self.on("node1", f"! {INSTALL}")
        self.on("node1", "systemctl is-active mainstay; test ! -e /usr/sbin/hactl")
        self.on("node1", "\n".join([*re.findall(r"(?m)^    (\S.*)", said), INSTALL, "systemctl is-enabled mainstay"]))
        self.assertEqual("/usr/sbin/mainstayd", self.on("node1", daemon).strip())
        # A user who reads their command lines could stall them.
        lines = self.on("node1", "for p in mainstayd mainstay-guard; do p=$(pgrep -xo $p); cat /proc/$p/cmdline; done")
        self.assertEqual("", lines.strip())
        self.until("node1", "hactl status", "1/1 node")

    def test_hactl_in_unusual_surroundings(self):
        self.boot(1)
        self.on("node1", f"{INSTALL}; hactl cluster init one")
        self.until("node1", "LD_LIBRARY_PATH=$(echo /usr/lib/*-linux-gnu) hactl status", "1/1 node")
        self.on("node1", "COLUMNS=-5 hactl history")
        for command in ("hactl cluster get", "cmviewcl"):
            self.assertIn("the output is incomplete", self.refused("node1", f"{command} >/dev/full"))
        self.on("node1", "MAINSTAY_PROCESS=1.1/web/1 hactl status >/dev/full")  # as in the script of a package
        self.on("node1", "systemd-run -u watch -p StandardOutput=file:/dev/full -p StandardError=journal hactl watch")
        self.until("node1", "hactl cluster halt --yes; hactl cluster run; journalctl -u watch", "output is incomplete")
        self.assertIn("0.1", self.on("node1", "unshare --mount sh -c 'mount -t tmpfs none /proc && hactl --version'"))

    def test_the_arbitrator_runs_without_root(self):
        self.boot(1)
        self.on("node1", "apt install ./mainstay_*.deb ./mainstay-arbitrator_*.deb\n"
                         "hactl key new /etc/mainstay-arbitrator/portal.key; systemctl start mainstay-arbitrator")
        self.until("node1", "ss -uln", ":5406")
        self.assertIn(int(self.on("node1", "ps -o uid= $(pgrep mainstay-arbitr)")), range(100, 1000))
        self.assertEqual("", self.on("node1", "cat /proc/$(pgrep mainstay-arbitr)/cmdline"))
        rights = self.on("node1", "cat /proc/$(pgrep mainstay-arbitr)/status")
        for line in ("CapBnd:\t" + "0" * 16, "NoNewPrivs:\t1", "Seccomp:\t2"):
            self.assertIn(line, rights)
        # A user holds its port for longer than systemd would usually try.
        holder = "perl -MIO::Socket::INET -e 'my @s = IO::Socket::INET->new(Proto => q(udp), LocalPort => 5406); sleep'"
        self.on("node1", f"systemctl stop mainstay-arbitrator; systemd-run --uid nobody --unit holder {holder}")
        self.until("node1", "ss -ulnp", "perl")
        self.on("node1", "systemctl start mainstay-arbitrator")
        self.until("node1", "[ $(systemctl show -P NRestarts mainstay-arbitrator) -gt 6 ] && echo tries", "tries")
        self.on("node1", "systemctl stop holder")
        self.until("node1", "ss -ulnp", "mainstay-arb")
        self.on("node1", "apt purge -y mainstay-arbitrator")
        self.assertNotIn(":5406", self.on("node1", "ss -uln"))
