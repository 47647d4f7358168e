"""mainstay.service under a real systemd: start, reload and shutdown."""
from case import INSTALL, MachinesCase

STATUS = "systemctl status --lines=0 --full mainstay"


class Service(MachinesCase):
    def test_a_start_ends_when_hactl_answers_or_says_why_not(self):
        self.boot(1)
        self.on("node1", INSTALL)
        self.refused("node1", "systemctl start mainstay")
        self.assertIn("/etc/mainstay/key", self.refused("node1", STATUS))
        self.machines.write("node1", "/etc/mainstay/key", "not a key\n", 0o600)
        self.refused("node1", "systemctl start mainstay")
        self.until("node1", STATUS, "mainstayd failed: /etc/mainstay/key")
        self.on("node1", "systemctl stop mainstay; rm /etc/mainstay/key; hactl key new /etc/mainstay/key")
        self.make_the_daemon_slow("node1")
        self.on("node1", "systemctl start mainstay; test -S /run/mainstay/admin.sock")
        self.assertIn("mainstayd is ready", self.on("node1", STATUS))

    def make_the_daemon_slow(self, node):
        """Its start takes longer than member_timeout."""
        self.on(node, "mv /usr/sbin/mainstayd /usr/sbin/mainstayd.new")
        self.machines.write(node, "/usr/sbin/mainstayd", '#!/bin/sh\nsleep 4\nexec "$0.new" "$@"\n', 0o755)

    def test_a_reload_then_the_shutdown_of_a_detached_node(self):
        self.form_as_the_readme_says()
        self.make_the_daemon_slow("node1")
        self.on("node1", "logrotate --force /etc/logrotate.d/mainstay; ls /var/log/mainstay/mainstayd.log-*")
        staying = "pgrep -x 'mainstay-guard|nginx'"
        before = self.on("node1", staying)
        with self.no_outage():
            self.on("node1", "systemctl reload mainstay")
        self.on("node1", "pgrep -x mainstayd.new; test -s /var/log/mainstay/mainstayd.log")
        self.assertEqual(self.on("node1", staying), before)
        self.assertNotIn("detached", self.on("node1", "hactl status", check=False))

        self.on("node2", "chmod 644 /etc/mainstay/key")
        self.until("node2", "hactl status", "/etc/mainstay/key")

        # A restart in the middle of a reload does not leave the node detached.
        self.on("node1", "/usr/lib/mainstay/service-steps detach 'systemctl reload'; systemctl restart mainstay")
        self.assertNotIn("detached", self.on("node1", "hactl status", check=False))

        self.on("node1", "hactl node detach node1 --reason work")
        self.on("node1", "systemctl poweroff", check=False)
        self.runs_on("node2")
        self.machines.wait("node1 is off", lambda: not self.machines.has_power("node1"))
        self.assertNotRegex(self.on("node2", "hactl history"), "fence|service_failed")

    def test_an_address_that_is_taken_away_is_missed(self):
        self.form_as_the_readme_says()
        self.on("node1", "ip address del 10.77.0.100/24 dev eth0")
        self.runs_on("node2")
