"""mainstay.service under a real systemd: start, reload and shutdown."""
import re

from case import INSTALL, MachinesCase

STATUS = "systemctl status --lines=0 --full mainstay"
BY_SU = """#!/bin/sh
case $1 in
start) su - postgres -c 'setsid -f sleep 5000' ;;
stop) sleep 1; su - postgres -c 'pkill -xf "sleep 5000"' ;;
esac
"""
# The daemon dies after it has stored the detach, and before its answer.
UNANSWERED_DETACH = """#!/bin/sh
case $* in
"node detach node1 --reason "*) /opt/hactl "$@"; pkill -KILL mainstayd; exit 3 ;;
*) exec /opt/hactl "$@" ;;
esac
"""
# The detach of a reload waits for the test. That of an upgrade is refused, as if it had come second.
HELD_DETACH = """#!/bin/sh
case $* in
"node detach node1 --reason systemctl"*) touch /run/held; until [ -e /run/go ]; do sleep 0.1; done ;;
"node detach node1 --reason upgrade"*) exit 1 ;;
esac
exec /opt/hactl "$@"
"""
# The detach gets no answer, and is on its way until the test carries it out.
LATE_DETACH = r"""#!/bin/sh
case $* in
"node detach node1 --reason "*) printf '%s\0' "$@" >/run/late; exit 5 ;;
"status --json")
    [ -e /run/late ] || exec /opt/hactl "$@"
    echo look >>/run/looks
    /opt/hactl "$@" | sed 's/"pending": *false/"pending": true/' ;;
*) exec /opt/hactl "$@" ;;
esac
"""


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

    def test_an_upgrade_gives_up_a_detach_that_does_not_end(self):
        self.boot(1)
        self.on("node1", f"{INSTALL}; hactl cluster init one; cp /usr/sbin/hactl /opt; rm /usr/sbin/hactl")
        hangs = UNANSWERED_DETACH.replace("pkill -KILL mainstayd; exit 3", "exec tail -f /dev/null")
        self.machines.write("node1", "/usr/sbin/hactl", hangs, 0o755)
        self.on("node1", "sed -i 's/foreground 180/foreground 10/' /usr/lib/mainstay/service-steps")
        said = self.on("node1", "dpkg -i mainstay_*.deb")
        self.assertRegex(said, "(?s)has not come to rest.*the former version still runs")
        self.until("node1", "hactl history", "attach")
        self.until("node1", "hactl status | grep -c detached", "0")

    def test_an_upgrade_in_the_first_moment_of_a_reload_does_not_leave_the_node_detached(self):
        self.boot(1)
        self.on("node1", f"{INSTALL}; hactl cluster init one; cp /usr/sbin/hactl /opt; rm /usr/sbin/hactl")
        self.machines.write("node1", "/usr/sbin/hactl", HELD_DETACH, 0o755)
        self.on("node1", "systemctl reload --no-block mainstay")
        self.until("node1", "ls /run", "held")
        self.on("node1", "systemd-run --unit upgrade /usr/lib/mainstay/service-steps detach upgrade")
        self.until("node1", "if pgrep -x flock || systemctl is-failed upgrade; then echo came; fi", "came")
        self.on("node1", "touch /run/go")
        self.until("node1", "systemctl is-active mainstay upgrade | xargs", "active failed")
        self.on("node1", "/usr/lib/mainstay/service-steps attach")
        self.assertNotIn("detached", self.on("node1", "hactl status", check=False))

    def test_a_reload_gives_up_a_detach_before_systemd_kills_it(self):
        """Both limits are made 15 times shorter."""
        self.boot(1)
        self.on("node1", f"{INSTALL}; hactl cluster init one; cp /usr/sbin/hactl /opt; rm /usr/sbin/hactl")
        hangs = UNANSWERED_DETACH.replace("pkill -KILL mainstayd; exit 3", "exec tail -f /dev/null")
        self.machines.write("node1", "/usr/sbin/hactl", hangs, 0o755)
        script, unit = "/usr/lib/mainstay/service-steps", "/lib/systemd/system/mainstay.service"
        wait = int(re.search(r"timeout --foreground (\d+)", self.on("node1", f"cat {script}"))[1])
        limit = 60 * int(re.search(r"TimeoutStartSec=(\d+)min", self.on("node1", f"cat {unit}"))[1])
        self.on("node1", f"sed -i 's/foreground {wait}/foreground {wait // 15}/' {script}; "
                         f"sed -i 's/^TimeoutStartSec=.*/TimeoutStartSec={limit // 15}/' {unit}; "
                         "systemctl daemon-reload")
        self.refused("node1", "systemctl reload mainstay")
        self.until("node1", "journalctl -u mainstay", "has not come to rest")
        self.until("node1", "hactl status | grep -c detached", "0")

    def test_a_reload_that_has_given_up_attaches_the_node_after_a_late_detach(self):
        self.boot(1)
        self.on("node1", f"{INSTALL}; hactl cluster init one; cp /usr/sbin/hactl /opt; rm /usr/sbin/hactl")
        self.machines.write("node1", "/usr/sbin/hactl", LATE_DETACH, 0o755)
        self.refused("node1", "systemctl reload mainstay")
        self.until("node1", "test $(wc -l </run/looks) -ge 4 && echo often", "often")
        self.on("node1", "xargs -0 /opt/hactl </run/late; rm /run/late")
        self.until("node1", "hactl history", "attach")
        self.until("node1", "hactl status | grep -c detached", "0")

    def test_a_signal_from_a_program_that_has_ended_does_not_stop_the_node(self):
        self.boot(1)
        self.on("node1", f"{INSTALL}; hactl cluster init one")
        # The guard stands still, so that the sender has surely ended when it looks.
        self.on("node1", "guard=$(systemctl show --value -p MainPID mainstay)\n"
                         "kill -STOP $guard; /bin/kill $guard; kill -CONT $guard")
        self.until("node1", "journalctl -u mainstay; cat /var/log/mainstay/*.log", "part of a package: ignored")
        self.on("node1", "systemctl is-active mainstay; hactl status; systemctl stop mainstay")

    def test_a_guard_that_is_killed_during_its_stop_is_started_again(self):
        self.boot(1)
        self.machines.write("node1", "/opt/slow",
                            '#!/bin/sh\n[ $1 != stop ] || ! mkdir /var/halts || exec sleep 1000\n', 0o755)
        self.machines.write("node1", "/root/slow.conf", "package_name slow\nexternal_script /opt/slow\n")
        self.on("node1", f"{INSTALL}; hactl cluster init one; hactl package add slow.conf")
        self.on("node1", "systemctl stop --no-block mainstay")
        self.until("node1", "pgrep -cxf 'sleep 1000'", "1")
        self.on("node1", "kill -STOP $(pidof mainstay-guard); kill -KILL $(pidof mainstayd mainstay-guard)", False)
        self.until("node1", "journalctl -u mainstay", "The service starts again")
        self.until("node1", "pgrep -cxf 'sleep 1000'", "0")

    def test_a_copy_in_the_place_of_the_store_is_noticed(self):
        self.boot(1)
        self.on("node1", f"{INSTALL}; hactl cluster init one; cd /var/lib; mv mainstay old; cp -a old mainstay")
        self.on("node1", "hactl node halt node1")  # the copy does not have this
        self.until("node1", "hactl history", "the daemon has written it again")
        self.on("node1", "hactl node run node1; systemctl reload mainstay")
        self.assertIn("halt node1", self.on("node1", "hactl history"))

    def test_the_history_has_each_crash_of_the_daemon_and_no_reload(self):
        self.boot(1)
        self.on("node1", f"{INSTALL}; hactl cluster init one; pkill -KILL mainstayd")
        self.until("node1", "hactl history", "was started again: mainstayd failed: signal 9")
        self.assertEqual(self.on("node1", "systemctl reload mainstay; hactl history").count("was started again"), 1)

    def make_the_daemon_slow(self, node):
        """Its start takes longer than member_timeout."""
        self.on(node, "mv /usr/sbin/mainstayd /usr/sbin/mainstayd.new")
        self.machines.write(node, "/usr/sbin/mainstayd", '#!/bin/sh\nsleep 4\nexec "$0.new" "$@"\n', 0o755)

    def test_a_reload_then_the_shutdown_of_a_detached_node(self):
        self.form_as_the_readme_says()
        self.make_the_daemon_slow("node1")
        self.on("node1", "logrotate --force /etc/logrotate.d/mainstay; ls /var/log/mainstay/mainstayd.log-*")
        self.assertEqual(self.on("node1", "stat -c %a /var/log/mainstay /var/log/mainstay/mainstayd.log"), "750\n640\n")
        staying = "pgrep -xo mainstay-guard; pgrep -x nginx"
        before = self.on("node1", staying)
        with self.no_outage():
            self.on("node1", "systemctl reload mainstay")
        self.on("node1", "pgrep -x mainstayd.new; test -s /var/log/mainstay/mainstayd.log")
        self.assertEqual(self.on("node1", staying), before)
        self.assertNotIn("detached", self.on("node1", "hactl status", check=False))

        self.on("node2", "chmod 644 /etc/mainstay/key")
        self.until("node2", "hactl status", "/etc/mainstay/key")
        self.on("node2", "chmod 600 /etc/mainstay/key; printf %064d 7 >/etc/mainstay/key")
        self.until("node2", "hactl status --check", "is not the key that this daemon uses")
        self.refused("node2", "systemctl reload mainstay")
        self.assertNotIn("detach node2", self.on("node1", "hactl history"))

        # A restart in the middle of a reload does not leave the node detached.
        self.on("node1", "/usr/lib/mainstay/service-steps detach 'systemctl reload'; systemctl restart mainstay")
        self.assertNotIn("detached", self.on("node1", "hactl status", check=False))

        # Nor does a reload that never learns whether it has detached the node.
        self.on("node1", "mv /usr/sbin/hactl /opt")
        self.machines.write("node1", "/usr/sbin/hactl", UNANSWERED_DETACH, 0o755)
        self.refused("node1", "systemctl reload mainstay")
        self.on("node1", "test -e /run/mainstay-upgrade.failed; mv /opt/hactl /usr/sbin")
        self.until("node1", "systemctl is-active attach-mainstay", "inactive")
        self.assertNotIn("detached", self.on("node1", "hactl status", check=False))

        self.on("node1", "hactl node detach node1 --reason work")
        self.on("node1", "systemctl poweroff", check=False)
        self.runs_on("node2")
        self.machines.wait("node1 is off", lambda: not self.machines.has_power("node1"))
        self.assertNotRegex(self.on("node2", "hactl history"), "fence|service_failed")

    def test_a_detached_package_is_not_shown_as_detached_after_a_boot_without_a_leader(self):
        self.form_as_the_readme_says()
        self.assertIn("does not start its packages again", self.on("node1", "hactl cluster detach"))
        self.on("node2", "systemctl stop mainstay")
        self.machines.cut_power("node1")
        self.machines.boot("node1")
        self.until("node1", "hactl status --check", "package web is lost")
        self.assertIn("this machine has booted since its start", self.on("node1", "hactl status --json", check=False))
        explained = self.on("node1", "hactl explain web")
        self.assertIn("No package runs on it, because it has booted", explained)
        self.assertIn("last known as running here", explained)
        self.on("node2", "systemctl start mainstay")
        self.until("node1", "curl -sf -m 1 10.77.0.100", "nginx")

    def test_a_node_is_not_halted_without_a_word_if_its_halt_would_fail(self):
        self.boot(1)
        self.machines.write("node1", "/root/p.conf", "package_name p\nexternal_script /opt/true\n")
        self.on("node1", f"{INSTALL}; hactl cluster init one; cp /bin/true /opt; hactl package add p.conf")
        self.on("node1", "rm /opt/true; hactl cluster check", check=False)
        self.until("node1", "hactl history", "could not run package p")
        self.assertIn("A halt may fail", self.refused("node1", "hactl node halt node1"))
        self.runs_on("node1", "p")

    def test_a_plugin_is_missing_on_the_standby(self):
        self.form_as_the_readme_says()
        self.on("node2", "mv /usr/lib/mainstay/plugins/relocatable-ip.so /root")
        self.assertIn("relocatable-ip.so is missing on node2", self.on("node1", "hactl cluster check"))
        self.until("node1", "hactl status", "relocatable-ip.so is missing on node2")
        self.assertIn("--yes halts the node all the same", self.refused("node1", "hactl node halt node1"))
        self.on("node1", "hactl node halt node1 --yes", check=False)
        self.until("node1", "hactl history", "package web on node2: start_exit_2")
        self.on("node1", "hactl node run node1")
        self.runs_on("node1")
        self.a_plugin_is_cut_off_where_the_package_runs()

    def a_plugin_is_cut_off_where_the_package_runs(self):
        plugin = "/usr/lib/mainstay/plugins/relocatable-ip.so"
        self.on("node2", f"mv /root/relocatable-ip.so {plugin}; hactl package enable web --all-nodes")
        self.on("node1", f"mv {plugin} good.so; head -c 20000 good.so >{plugin}; systemctl reload mainstay")
        self.until("node1", "hactl status --json", "on node1 is incomplete")
        self.assertIn("The halt may fail", self.refused("node1", "hactl package move web node2"))
        self.assertIn("A halt may fail", self.refused("node1", "hactl node halt node1"))
        self.runs_on("node1")

    def test_a_heartbeat_plugin_that_a_user_owns_for_a_while(self):
        self.form_as_the_readme_says()
        plugin = "/usr/lib/mainstay/plugins/heartbeat-udp.so"
        with self.no_outage():
            self.on("node1", f"chown nobody {plugin}")
            editor = 'sed -i -e /^member_timeout/d -e "/^cluster_name/amember_timeout 4s"'
            self.on("node2", f"EDITOR='{editor}' hactl edit --yes")
            self.until("node1", "hactl status", "the next daemon of this node could not")
            self.refused("node1", "systemctl reload mainstay")
            self.on("node1", f"chown root {plugin}; chown -R nobody /var/lib/mainstay")
            self.until("node1", "hactl status", "/var/lib/mainstay has the wrong owner")
            self.refused("node1", "systemctl reload mainstay")
            self.on("node1", "chown -R root /var/lib/mainstay")
            self.on("node2", f"chown nobody {plugin}; systemctl restart mainstay")
            self.until("node2", "hactl status", "its own links")
            self.on("node2", f"chown root {plugin}")
            self.until("node1", "hactl status", "2/2 nodes")
        self.assertNotRegex(self.on("node1", "hactl history"), "fence|detach")

    def test_the_rights_of_the_plugins_change_just_before_a_reload(self):
        self.form_as_the_readme_says()
        self.refused("node1", "chmod o+w /usr/lib/mainstay; systemctl reload mainstay")
        self.on("node1", "chmod o-w /usr/lib/mainstay")
        plugin = "/usr/lib/mainstay/plugins/heartbeat-udp.so"
        self.refused("node2", f"chmod o+w {plugin}; systemctl reload mainstay")
        self.assertNotIn("detach", self.on("node2", f"chmod o-w {plugin}; hactl history"))
        self.on("node1", "chown nobody /usr/lib/mainstay/plugins/stonith-ipmi.so")
        self.until("node1", "hactl status --check", "could not use fencing device")

    def test_a_standby_that_can_start_no_plugin_is_no_protection(self):
        self.form_as_the_readme_says()
        host = "/usr/sbin/mainstay-plugin-host"
        for damage in (f"mv {host} /root", f"mv {host} /root; cp /bin/false {host}"):
            self.on("node2", damage)
            self.on("node1", "hactl cluster check", check=False)
            self.until("node1", "hactl status --check", "does not start on node2")
            self.assertIn("not of node node1", " ".join(self.on("node1", "hactl status", check=False).split()))
            self.assertIn("does not start on node2", " ".join(self.refused("node1", "hactl package move web").split()))
            self.on("node2", f"mv /root/mainstay-plugin-host {host}")
            self.until("node1", "hactl status --check", "MAINSTAY OK")
        self.assertNotIn("halted", self.on("node1", "hactl history"))

    def test_a_plugin_that_only_looks_good_and_a_halt_without_a_plugin_host(self):
        self.form_as_the_readme_says()
        plugins = "/usr/lib/mainstay/plugins"
        self.on("node2", f"mv {plugins}/relocatable-ip.so /root; cp {plugins}/lvm.so {plugins}/relocatable-ip.so")
        self.on("node1", "hactl cluster check", check=False)
        self.until("node1", "hactl status --check", "relocatable-ip.so on node2")
        self.on("node2", f"mv /root/relocatable-ip.so {plugins}")
        self.until("node1", "hactl status --check", "MAINSTAY OK")
        self.on("node1", "mv /usr/sbin/mainstay-plugin-host /root")
        self.refused("node1", "hactl cluster check")
        self.until("node2", "hactl status --check", "does not start on node1")
        for command in ("package move web node2", "node halt node1"):
            self.assertIn("does not start", " ".join(self.refused("node2", f"hactl {command}").split()))
        self.assertNotIn("halt web", self.on("node2", "hactl history"))

    def test_new_links_together_with_a_much_shorter_timeout(self):
        self.form_as_the_readme_says()
        for lines in ("member_timeout 300s", "member_timeout 1s\\nheartbeat_port 406"):
            editor = f'sed -i -e /^member_timeout/d -e "/^cluster_name/a{lines}"'
            self.on("node1", f"EDITOR='{editor}' hactl edit --yes")
            self.on("node1", "sleep 3")  # pace: the heartbeat thread falls into the new period
        # The files of other nodes follow only when the new links stay.
        self.until("node2", "cat /etc/mainstay/cluster.conf", "heartbeat_port")
        self.assertNotIn("taken back", self.on("node1", "hactl history"))

    def test_an_address_that_is_taken_away_is_put_back_three_times(self):
        self.form_as_the_readme_says()
        for count in "123":
            self.on("node1", "ip address del 10.77.0.100/24 dev eth0")
            self.until("node1", "hactl history | grep -c 'address put back'", count)
            self.runs_on("node1")
        self.on("node1", "ip address del 10.77.0.100/24 dev eth0")
        self.runs_on("node2")

    def test_a_restart_of_the_network_switches_no_node_off(self):
        self.form_as_the_readme_says(networks=2)
        self.until("node1", "cat /proc/sys/net/ipv4/conf/eth0/arp_evict_nocarrier || echo 0", "0\n")  # Linux 5.16
        self.on("node1", "ip address flush dev eth0; ip link set eth0 down; sleep 0.3")
        self.on("node1", "ip link set eth0 up; ip address add 10.77.0.1/24 dev eth0")
        self.until("node2", "hactl history | grep -q 'put back' || hactl explain web | grep -q 'generation 2' "
                            "&& echo over", "over")
        self.assertNotIn("switching disabled", self.on("node2", "hactl explain web"))

    def test_an_address_that_is_put_back_by_hand_after_a_reload(self):
        self.form_as_the_readme_says()
        self.on("node1", "systemctl reload mainstay")
        self.on("node1", "hactl package disable web; hactl package maintenance on web")
        self.on("node1", "hactl package maintenance off web; hactl package maintenance on web")
        self.on("node1", "ip address del 10.77.0.100/24 dev eth0; ip address add 10.77.0.100/24 dev eth0")
        self.on("node1", "hactl package maintenance off web; hactl package halt web")
        self.assertNotIn("10.77.0.100", self.on("node1", "ip address"))

    def test_a_server_in_a_login_session_lives_until_its_halt(self):
        self.form_as_the_readme_says()
        for node in self.machines.names:
            self.machines.write(node, "/opt/by-su", BY_SU, 0o755)
        self.machines.write("node1", "/root/db.conf", "package_name db\nnode_name *\nexternal_script /opt/by-su\n")
        self.on("node1", "hactl package add db.conf")
        self.until("node1", "cat /proc/$(pgrep -xf 'sleep 5000')/cgroup", "session-")
        self.on("node1", "systemctl poweroff", check=False)
        self.runs_on("node2", "db")
        self.on("node2", "systemctl stop mainstay")
        self.refused("node2", "pgrep -xf 'sleep 5000'")

    def test_servers_in_scopes_are_ordered_for_a_shutdown_and_halted_after_an_upgrade(self):
        self.form_as_the_readme_says()
        self.on("node1", "useradd -m app; loginctl enable-linger app")
        self.until("node1", "systemctl is-active user@$(id -u app) | grep -x active", "active")
        self.machines.write("node1", "/root/a.conf", "package_name a\nnode_name node1\nservice_name s\n"
                            "service_cmd /bin/su - app -c 'systemd-run --user --scope setsid -f sleep 5001'; "
                            "sleep 9000\nservice_name t\nservice_cmd /usr/bin/systemd-run --scope sleep 5002\n"
                            "service_name u\n"
                            "service_cmd /bin/systemd-run --scope --unit userdb setsid -f sleep 5003; sleep 9000\n")
        self.on("node1", "hactl package add a.conf")
        self.until("node1", "cat /proc/$(pgrep -xf 'sleep 5001')/cgroup", "/user@")
        self.until("node1", "systemctl show -p Before 'run-*.scope'", "mainstay-resources.target")
        self.assertIn("blk-availability.service", self.on("node1", "systemctl show -p After mainstay"))
        self.until("node1", "cat /proc/$(pgrep -xf 'sleep 5003')/cgroup", "userdb")
        self.on("node1", INSTALL)
        self.on("node1", "hactl package halt a")
        self.refused("node1", "pgrep -f '^[/a-z]*sleep 500[123]'")

    def test_a_log_that_hangs_holds_up_neither_a_reload_nor_the_monitoring(self):
        self.form_as_the_readme_says()
        self.on("node2", "cd /var/log/mainstay; rm mainstayd.log; mkfifo mainstayd.log; systemctl reload mainstay")
        self.on("node2", "systemctl stop mainstay")
        self.assertIn("exit 3", self.on("node2", "timeout 60 hactl status --check || echo exit $?"))

    def test_a_server_below_runuser_has_the_time_of_its_halt(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/opt/slow",
                            "$SIG{TERM} = sub {}; mkdir q(/tmp/up); sleep; sleep 4; rmdir q(/tmp/up)")
        self.machines.write("node1", "/root/a.conf", "package_name a\nnode_name node1\nservice_name s\n"
                            "service_cmd /sbin/runuser -u postgres perl /opt/slow\nservice_halt_timeout 60\n"
                            "service_ready_cmd /bin/test -e /tmp/up\n")
        self.on("node1", "hactl package add a.conf; hactl package halt a; test ! -e /tmp/up")
