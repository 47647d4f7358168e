"""Ordinary commands of an administrator at a bad moment: during a start, an upgrade or a repair."""
from case import INSTALL, MachinesCase

SLOW_UNIT = "[Service]\nExecStartPre=/bin/sh -c '[ ! -e /run/slow ] || sleep 1000'\nExecStart=/bin/sleep 5000\n"
BY_SYSTEMCTL = "#!/bin/sh\ncase $1 in start | stop) exec systemctl $1 app ;; esac\n"
APP = "package_name app\nexternal_script /etc/mainstay/app.sh\n"
SLEEPER = "package_name app\nnode_name node1\nnode_name node2\nservice_name s\nservice_cmd /bin/sleep 5000\n"
ORDER = "systemctl show -p Before nginx"


class BadMoments(MachinesCase):
    def power_off(self, node):
        self.on(node, "systemctl poweroff", check=False)
        self.machines.wait(f"{node} is off", lambda: not self.machines.has_power(node))

    def test_a_shutdown_cancels_the_start_of_a_script(self):
        self.form_as_the_readme_says()
        for node in ("node1", "node2"):
            self.machines.write(node, "/etc/systemd/system/app.service", SLOW_UNIT, 0o644)
            self.machines.write(node, "/etc/mainstay/app.sh", BY_SYSTEMCTL, 0o755)
        self.machines.write("node1", "/root/app.conf", APP, 0o600)
        self.on("node1", "hactl package add /root/app.conf")
        self.on("node2", "touch /run/slow")
        self.on("node1", "systemd-run hactl package move app node2")
        self.until("node2", "systemctl is-active app", "activating")
        self.power_off("node2")
        self.runs_on("node1", "app")

    def test_an_upgrade_does_not_wait_for_a_unit_that_systemd_restarts(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/etc/systemd/system/app.service", SLOW_UNIT + "TimeoutStartSec=infinity\n")
        self.machines.write("node1", "/root/app.conf", "package_name app\nnode_name node1\nresource_name r\n"
                                                       "resource_plugin systemd-unit\nresource_param unit app\n")
        self.on("node1", "hactl package add app.conf; touch /run/slow; systemctl restart --no-block app")
        self.until("node1", "systemctl show -p SubState app", "start-pre")
        self.on("node1", "timeout 60 dpkg -i mainstay_0*.deb >/tmp/said 2>&1 || { cat /tmp/said; false; }")
        self.assertNotIn("detached", self.on("node1", "hactl status", check=False))

    def test_an_upgrade_does_not_start_a_service_that_would_reset_the_machine(self):
        self.boot(1)
        self.machines.write("node1", "/opt/stuck", "#!/bin/sh\ntest $1 != stop\n", 0o755)
        self.machines.write("node1", "/root/x.conf", "package_name x\nnode_name node1\nexternal_script /opt/stuck\n")
        self.on("node1", f"{INSTALL}; hactl cluster init one; hactl package add x.conf; systemctl stop mainstay")
        self.assertIn("failed to halt and may be active still: x", self.on("node1", INSTALL))
        self.refused("node1", "systemctl is-active mainstay")

    def test_an_upgrade_that_has_given_up_attaches_later(self):
        self.form_as_the_readme_says()
        steps = "/usr/lib/mainstay/service-steps"
        self.on("node2", f"{steps} detach 'upgrade to 9'; systemctl stop mainstay")
        self.assertIn("still DETACHED", self.refused("node2", f"{steps} attach"))
        self.on("node1", "systemctl stop --no-block mainstay")
        self.until("node1", "hactl history", "package web on node1: halted")
        self.on("node2", "systemctl start mainstay")
        self.runs_on("node2")

    def test_the_service_is_masked_or_removed_while_it_runs(self):
        self.form_as_the_readme_says()
        self.on("node2", "systemctl mask mainstay")
        self.until("node2", "hactl status --check", "unmask")
        self.assertIn("is masked", self.on("node2", "dpkg -i mainstay_0*.deb", check=False))
        self.on("node2", "systemctl is-active mainstay")
        self.machines.write("node1", "/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755)
        self.assertIn("Nothing was removed", self.refused("node1", "dpkg --remove mainstay"))
        self.runs_on("node1")

    def test_a_hardened_machine(self):
        self.form_as_the_readme_says()
        for node in self.machines.names:
            self.on(node, "cp /bin/sleep /opt/server")
        self.machines.write("node1", "/root/app.conf", SLEEPER.replace("/bin/sleep", "/opt/server"))
        self.on("node1", "hactl package add app.conf")
        self.on("node2", "mount -o remount,hidepid=2,gid=4 /proc")
        self.until("node2", "hactl status --check", "hidepid")
        self.on("node2", "systemctl reload mainstay")
        self.until("node2", "hactl status --check", "MAINSTAY OK")
        self.on("node2", "systemd-run --unit stray /opt/server 5000")
        self.until("node2", "hactl status", "ALARM")
        self.on("node2", "systemctl stop stray; mkdir /srv/from /srv/to")
        self.machines.write("node2", "/etc/systemd/system/mainstay.service.d/hard.conf", "[Service]\nPrivateTmp=yes\n")
        self.on("node2", "systemctl daemon-reload; systemctl restart mainstay")
        self.until("node2", "hactl status --check", "has its own mounts")
        self.machines.write("node2", "/root/data.conf", "package_name data\nnode_name node2\nfs_name /srv/from\n"
                            "fs_directory /srv/to\nfs_type none\nfs_mount_opt -o bind\n")
        self.on("node2", "hactl package add data.conf", check=False)
        self.until("node1", "hactl history", "has its own mounts")

    def test_a_masked_service_stops_in_good_order(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/root/app.conf", SLEEPER, 0o600)
        self.on("node1", "hactl package add /root/app.conf")
        self.runs_on("node1", "app")
        self.on("node1", "hactl node detach node1; systemctl mask --now mainstay; pgrep -x sleep")
        self.on("node1", "systemctl unmask mainstay; systemctl start mainstay")
        self.until("node1", "hactl node attach node1 && echo is back", "is back")
        self.on("node1", "hactl node detach node1; systemctl mask mainstay")
        self.power_off("node1")
        for package in ("web", "app"):
            self.runs_on("node2", package)
            self.assertIn(f"package {package} on node1: halted", self.on("node2", "hactl history"))

    def test_a_revert_and_a_reset_leave_the_unit_to_the_cluster(self):
        self.form_as_the_readme_says()
        # A revert fails if Mainstay writes its file into the directory at that moment.
        revert = "systemctl revert nginx || systemctl revert nginx"
        self.on("node1", revert)
        self.until("node1", ORDER, "mainstay.service")
        self.on("node1", "systemctl isolate multi-user.target; systemctl is-active nginx")
        self.until("node2", "systemctl show -p DropInPaths nginx", "zz-mainstay-lock.conf")
        part = ("printf '[Unit]\\nPartOf=nginx.service\\n[Service]\\nExecStart=/bin/sleep 1000\\n' "
                ">/etc/systemd/system/{0}.service; systemctl add-wants nginx.service {0}")
        self.on("node2", part.format("early"))
        self.until("node2", "systemctl show -p DropInPaths early", "zz-mainstay-lock.conf")
        said = self.on("node2", f"{revert}; {part.format('late')}; systemctl stop mainstay; "
                                "hactl node reset --yes")
        self.on("node2", "test -e /etc/systemd/system/late.service.d/zz-mainstay-lock.conf")
        self.refused("node2", "systemctl daemon-reload; systemctl start nginx; systemctl is-active nginx")
        self.on("node2", said.split("without a cluster: ")[1])
        self.on("node2", "systemctl start nginx; systemctl is-active nginx")

    def test_a_move_goes_on_when_its_plugin_is_killed_during_the_stop(self):
        self.form_as_the_readme_says()
        self.on("node1", "mkdir -p /etc/systemd/system/nginx.service.d; cd $_; "
                         "printf '[Service]\\nExecStop=/bin/sleep 1234\\nTimeoutStopSec=300\\n' >slow.conf; "
                         "systemctl daemon-reload; systemd-run --unit move hactl package move web node2")
        self.until("node1", "pgrep -ax sleep", "1234")
        self.on("node1", "pkill -9 -x mainstay-plugin")
        self.until("node1", "cat /var/log/mainstay/*web*.log /var/log/mainstay/*/*web*.log", "the stop is repeated")
        self.on("node1", "pkill -x sleep")
        self.runs_on("node2")

    def test_the_removal_of_mainstay_unlocks_no_unit_that_starts_at_boot(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/root/db.conf", "package_name db\nauto_run no\nresource_name db\n"
                            "resource_plugin systemd-unit\nresource_param unit postgresql@15-main\n")
        self.on("node1", "hactl package add db.conf")
        self.until("node2", "ls /etc/systemd/system/postgresql@15-main.service.d", "lock")
        said = self.on("node2", "systemctl enable postgresql; apt-get remove -y mainstay")
        self.assertIn("postgresql@15-main.service stays locked", said)
        self.refused("node2", "systemctl start postgresql@15-main; systemctl is-active postgresql@15-main")
        self.on("node2", "systemctl start nginx; systemctl is-active nginx")

    def test_the_setup_script_runs_again_on_a_reinstalled_machine(self):
        self.form_as_the_readme_says()
        self.on("node1", "dpkg --purge mainstay; rm -rf /etc/mainstay /var/lib/mainstay; dpkg -i mainstay_0*.deb")
        self.assertIn("hactl cluster join 10.77.0.2", self.refused("node1", "hactl cluster init portal --yes"))
        self.on("node1", "[ ! -e /etc/mainstay/key ]; hactl cluster init portal --yes --force")
