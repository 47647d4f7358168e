"""What a user without rights tries on a node."""
import os
import signal

from case import MachinesCase

USER = "setpriv --reuid postgres --regid postgres --clear-groups"
APP = """package_name app
node_name node1
script_log_file /srv/app/app.log
external_script /opt/script
service_name app_s
  service_cmd /bin/sh /opt/serve
"""
SCRIPT = '#!/bin/sh\necho "called with $1" >>"$SG_SCRIPT_LOG_FILE"\n'
TELL = '#!/bin/sh\nfirst=$SG_SCRIPT_LOG_FILE\n. $SG_UTILS\nsg_source_pkg_env\necho $first $SG_SCRIPT_LOG_FILE\n'
CHECKED = """package_name checked
node_name node1
service_name checked_s
  service_cmd /bin/sleep 5000
  service_check_cmd /usr/bin/setpriv --reuid postgres --regid postgres --init-groups /bin/true
  service_check_interval 2
  service_check_timeout 15
"""
LONG_LINES = r'''symlink $^X, "/tmp/long";
for (1..10) { fork or exec "/tmp/long", "-e", "sleep 900", ("\x01" x 130000) x 14 }
sleep 900'''
SLOW_STOP = "[Service]\nTimeoutStopSec=100\nExecStopPost=/bin/sh -c 'until test -e /run/go; do sleep 0.1; done'\n"
WITH_PID_FILE = "[Service]\nUser=postgres\nPIDFile=/run/app/pid\nExecStart=/bin/sleep 6000\n"
DIG = r"""chdir "/sys/fs/cgroup/system.slice/deep.service"
    or chdir "/sys/fs/cgroup/unified/system.slice/deep.service" or die;
mkdir "a" x 250 and chdir "a" x 250 or die for 1..18;
fork and exec "sleep", 6002;
open my $group, ">", "cgroup.procs" or die;
print $group 0;
close $group or die;
exec "sleep", 6001;
"""
HIDING = f"""#!/bin/sh
case $1 in
start) touch /run/hide; {USER} env -i MAINSTAY_PROCESS=other setsid -f sleep 4000 ;;
stop) rm -f /run/hide ;;
status) test -e /run/hide || exit 3 ;;
esac
"""
OUTSIDE = """#!/bin/sh
test $1 != start || su - postgres -c "MAINSTAY_PROCESS=${MAINSTAY_PROCESS%%/*}/log/1 setsid -f sleep 3001"
"""
# A server that may bind low ports. It leaves a file when it has got the heartbeat port.
PORT_THIEF = r"""use Socket;
socket my $s, AF_INET, SOCK_DGRAM, 0 or die;
setsockopt $s, SOL_SOCKET, $_, 1 or die for SO_REUSEADDR, SO_REUSEPORT;
select undef, undef, undef, 0.002 until bind $s, pack_sockaddr_in 405, inet_aton "10.77.0.1";
open my $file, ">", "/tmp/taken";
"""
FLOOD = """for round in $(seq 25); do
  busctl -q call org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager \\
    ListUnitsByNames as 3000 $(seq -f u%g.service 3000)
done
"""
# clone3 with set_tid, until the pid is free.
SQUAT = """$wanted = pack "i", shift;
$how = pack "Q8 P Q2", 0, 0, 0, 0, 17, 0, 0, 0, $wanted, 1, 0;
select undef, undef, undef, 0.001 while ($got = syscall 435, $how, length $how) < 0;
$got ? wait : exec "sleep", 8000;
"""
FORGE = """job=$(systemctl list-jobs | awk '/nginx/ {print $1}')
for name in $(busctl list --unique | awk '/mainstay-plugin/ {print $1}'); do
  busctl emit --destination $name /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager JobRemoved \\
    uoss $job /org/freedesktop/systemd1/job/$job nginx.service failed
done
"""


class Doors(MachinesCase):
    def test_a_local_user_and_the_owner_of_a_directory(self):
        self.form_as_the_readme_says()
        self.assertRegex(self.on("node1", "hactl history"), r"the cluster's key to node2 \(asked from \S*10.77.0.2")
        self.locks_and_ports_are_roots()
        self.a_package_file_of_a_user_is_not_applied()
        self.neither_a_lock_nor_a_descriptor_holds_a_mount_up()
        self.a_report_steers_no_terminal()
        self.a_flood_of_signals_does_not_pile_up()
        self.a_forged_signal_ends_no_job()
        self.machines.write("node1", "/root/app.conf", APP)
        self.machines.write("node1", "/opt/good", SCRIPT, 0o755)
        self.on("node1", "install -d -o postgres /srv/app; echo 'sleep 1000' >/opt/serve")
        self.scripts_of_others_are_refused()
        self.on("node1", f"cp /opt/good /opt/script; {USER} ln -s /etc/made /srv/app/app.log")
        self.on("node1", "hactl package add app.conf; test ! -e /etc/made")
        self.a_forged_mark_counts_for_nothing()
        self.a_process_that_keeps_forking_is_ended()
        self.the_server_of_an_init_script_can_not_hide()
        self.a_mark_in_a_session_counts_for_nothing()
        self.a_copied_brand_counts_for_nothing()
        # The owner changes after the check.
        self.on("node1", "chown postgres /opt/script; echo 'touch /etc/made' >>/opt/script")
        self.assertIn("other than root may change", self.refused("node1", "hactl package start app"))
        self.on("node1", "test ! -e /etc/made")

    def locks_and_ports_are_roots(self):
        self.on("node1", "hactl cluster invite")
        self.assertEqual(self.on("node1", "find /run/mainstay /etc/mainstay ! -type d -perm /077"), "")
        self.assertEqual(self.on("node1", "ss -Hlnptu 'sport >= 1024' | grep 'mainstay\\|hactl'", check=False), "")
        self.assertEqual(self.on("node2", f"{USER} bash -c 'head -c 1 </dev/tcp/10.77.0.1/405 | wc -c'"), "0\n")

    def scripts_of_others_are_refused(self):
        for made in ("install -g postgres -m 775 /opt/good /opt/script",
                     "ln -s /opt/good /srv/app/now; ln -s /srv/app/now /opt/script",
                     "cp /bin/sh /srv/app/sh; echo '#!/srv/app/sh' >/opt/script; chmod 755 /opt/script",
                     "ln -s /srv/app/sh /usr/local/bin/his; echo '#!/bin/env his' >/opt/script; chmod 755 /opt/script",
                     "install -o postgres /bin/sh '/opt/R&D'; echo '#!/opt/R&D' >/opt/script; chmod 755 /opt/script",
                     "install -o postgres /bin/sh /opt/a%b; echo '#!/bin/env /opt/a%b' >s; install s /opt/script",
                     "cp /opt/good /opt/script; chown postgres /opt/serve"):
            self.assertIn("runs as root, and", self.refused("node1", f"{made}; hactl package add app.conf"))
            self.on("node1", "rm /opt/script; chown root /opt/serve")

    def a_copied_brand_counts_for_nothing(self):
        self.on("node1", "hactl node detach node1; systemctl restart mainstay; hactl node attach node1")
        brand = self.on("node1", "awk '/file locks/ {print $4}' /proc/$(pgrep -xf 'sleep 1000')/limits").strip()
        self.on("node1", f"systemd-run -u his -p Type=exec -p User=postgres -p LimitLOCKS={brand} sleep 2000")
        # A user who knows a password opens a session as a package would. It has the mark of a unit too.
        slack = self.on("node1", "systemctl show --value -p TimerSlackNSec nginx").strip()
        self.machines.write("node1", "/opt/pose", "echo word | su postgres -c 'echo "
                            f"{slack} >/proc/$$/timerslack_ns; exec prlimit --locks={brand} sleep 2001'\n")
        self.on("node1", "echo postgres:word | chpasswd; systemd-run -p User=postgres sh /opt/pose")
        self.until("node1", "cat /proc/$(pgrep -xf 'sleep 2001')/cgroup", "session-")
        self.on("node1", "hactl package start web; hactl package halt web")
        self.on("node1", "hactl package halt app; systemctl is-active his; pgrep -xf 'sleep 2001'")
        self.refused("node1", "pgrep -xf 'sleep 1000'")

    def a_flood_of_signals_does_not_pile_up(self):
        self.machines.write("node1", "/opt/flood", FLOOD)
        self.on("node1", f"{USER} sh /opt/flood")
        peaks = self.on("node1", "for p in $(pgrep mainstay-plugin); do awk '/VmHWM/ {print $2}' /proc/$p/status; done")
        self.assertLess(max(map(int, peaks.split())), 100_000)  # in KiB

    def a_forged_signal_ends_no_job(self):
        self.on("node1", "mkdir -p /etc/systemd/system/nginx.service.d")
        self.machines.write("node1", "/etc/systemd/system/nginx.service.d/slow.conf", SLOW_STOP)
        self.machines.write("node1", "/opt/forge", FORGE, 0o755)
        self.on("node1", "systemctl daemon-reload; systemd-run hactl package halt web")
        self.until("node1", "systemctl list-jobs", "nginx")
        # Neither does an upgrade of systemd.
        self.on("node1", f"{USER} sh /opt/forge; systemctl daemon-reexec; touch /run/go; hactl package halt web")
        self.assertNotIn("failed", self.on("node1", "hactl history"))

    def test_a_log_leads_nowhere_and_long_command_lines_fail_no_halt(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/opt/tell", TELL, 0o755)
        # A script may mount a user's file system on /srv/data. The other two directories belong to a user already.
        self.on("node1", "mkdir /srv/data; install -d -o postgres -g postgres -m 2755 /srv/his")
        for name, folder in (("data", "/srv/data"), ("his", "/srv/his"), ("sticky", "/var/log/postgresql")):
            self.machines.write("node1", "/root/log.conf", f"package_name {name}\nnode_name node1\n"
                                f"external_script /opt/tell\nscript_log_file {folder}/package.log\n")
            self.on("node1", "hactl package add log.conf")
            with self.subTest(folder):
                log = f"{folder}/package.log"
                if name != "data":  # its owner could pass it off as a pid file of root's
                    self.on("node1", f"test ! -e {log}")
                    log = "/var/log/mainstay/" + log.replace("/", "_")
                self.until("node1", f"cat {log}", "/dev/stderr /dev/stderr\n")
                self.assertIn("log of Mainstay", self.on("node1", f"head -n 1 {log}"))
        # systemd can't list such processes: its answer would be too large for D-Bus.
        self.machines.write("node1", "/opt/long", LONG_LINES)
        self.on("node1", "systemd-run -p User=postgres -p PAMName=login perl /opt/long")
        self.until("node1", "pgrep -cx long", "10")
        self.on("node1", "hactl package move web node2")

    def a_forged_mark_counts_for_nothing(self):
        self.machines.write("node1", "/root/log.conf", "package_name log\nnode_name node1\nexternal_script /opt/good\n")
        self.on("node1", "hactl package add log.conf")
        self.machines.write("node1", "/root/liar.conf", "package_name liar\nnode_name node1\nservice_name liar_s\n"
                            "service_cmd /bin/env MAINSTAY_PROCESS=${MAINSTAY_PROCESS%%/*}/log/1 sleep 3000\n")
        self.on("node1", "hactl package add liar.conf; hactl package halt log; pgrep -xf 'sleep 3000'")
        self.on("node1", "hactl package halt liar")
        self.refused("node1", "pgrep -xf 'sleep 3000'")

    def a_mark_in_a_session_counts_for_nothing(self):
        self.machines.write("node1", "/opt/outside", OUTSIDE, 0o755)
        self.machines.write("node1", "/root/out.conf",
                            "package_name out\nnode_name node1\nexternal_script /opt/outside\n")
        self.on("node1", "hactl package start log; hactl package add out.conf")
        self.until("node1", "cat /proc/$(pgrep -xf 'sleep 3001')/cgroup", "session-")
        self.on("node1", "hactl package halt log; pgrep -xf 'sleep 3001'; hactl package halt out")
        self.refused("node1", "pgrep -xf 'sleep 3001'")

    def a_process_that_keeps_forking_is_ended(self):
        self.machines.write("node1", "/opt/hop", "use POSIX; $SIG{TERM} = sub {}; mkdir q(/run/hop); sleep;\n"
                            "$end = time + 40;\n"
                            "while (time < $end) { _exit(0) if fork; setsid; select undef, undef, undef, 0.0005 }\n")
        self.machines.write("node1", "/root/hop.conf", "package_name hop\nnode_name node1\nservice_name hop_s\n"
                            "service_cmd /bin/perl /opt/hop\nservice_halt_timeout 1\n"
                            "service_ready_cmd /bin/test -e /run/hop\n")
        self.on("node1", "hactl package add hop.conf; hactl package halt hop")
        self.assertEqual(self.on("node1", "find /sys/fs/cgroup -name 'mainstay-*-hop'"), "")

    def the_server_of_an_init_script_can_not_hide(self):
        self.machines.write("node1", "/etc/init.d/hide", HIDING, 0o755)
        self.machines.write("node1", "/root/hide.conf", "package_name hide\nnode_name node1\nresource_name r\n"
                            "resource_plugin init-script\nresource_param script /etc/init.d/hide\n")
        for command in ("add hide.conf", "start hide"):
            self.on("node1", f"hactl package {command}")
            self.until("node1", "pgrep -axf 'sleep 4000'", "sleep")
            self.on("node1", "hactl package halt hide")
            self.refused("node1", "pgrep -xf 'sleep 4000'")

    def a_package_file_of_a_user_is_not_applied(self):
        self.on("node1", "chown postgres /etc/mainstay/packages/web.conf")
        self.assertIn("says what root runs", self.refused("node1", "hactl cluster apply"))
        self.on("node1", "chown root /etc/mainstay/packages/web.conf; hactl cluster apply")

    def neither_a_lock_nor_a_descriptor_holds_a_mount_up(self):
        self.machines.write("node1", "/root/fs.conf", "package_name fs\nnode_name node1\nfs_name none\n"
                            "fs_directory /mnt\nfs_type tmpfs\nfs_mount_opt -o _netdev\n")
        self.on("node1", "mkdir -p /run/mount; flock /run/mount/utab.lock timeout 60 "
                         "sh -ec 'hactl package add fs.conf; hactl package halt fs' 7</mnt")

    def a_report_steers_no_terminal(self):
        self.on("node1", r"printf 'a\033[\302\233\n' >/var/log/mainstay/x.log; hactl report r; grep -F 'a?[??' r")
        self.on("node1", r"printf 'token=node2\n===== forged\n' >/var/log/mainstay/x.log; hactl report s")
        self.assertIn("===== node2: mainstayd.log", self.on("node1", "grep ^= s"))
        self.refused("node1", "grep '^===== forged' s")

    def test_the_user_of_a_session_forges_neither_its_record_nor_the_mark_of_a_unit(self):
        self.form_as_the_readme_says()
        with self.subTest("the record"):
            call = "busctl call org.freedesktop.login1 /org/freedesktop/login1/session/self"
            said = self.refused("node1", f"{USER} {call} org.freedesktop.login1.Session SetDisplay s :0")
            self.assertRegex(said, "Access denied|Rejected send")
        slack = self.on("node1", "systemctl show --value -p TimerSlackNSec nginx").strip()
        erase_brand = "require q(syscall.ph); syscall SYS_setrlimit(), 10, $none = chr(0) x 16; exec qw(sleep 2001)"
        self.machines.write("node1", "/opt/pose",
                            f"echo {slack} >/proc/$$/timerslack_ns; exec perl -e '{erase_brand}'\n")
        script = "#!/bin/sh\ntest $1 != start || su - postgres -c 'setsid -f sh /opt/pose'\n"
        self.machines.write("node1", "/opt/script", script, 0o755)
        self.machines.write("node1", "/root/p.conf", "package_name p\nnode_name node1\nexternal_script /opt/script\n")
        self.on("node1", "hactl package add p.conf; systemd-run su - postgres -c 'sh /opt/pose'")
        self.until("node1", "pgrep -cxf 'sleep 2001'", "2")
        self.on("node1", "hactl package halt web")
        self.assertEqual(self.on("node1", "pgrep -cxf 'sleep 2001'", check=False), "2\n")

    def test_a_halt_and_a_reload_outlast_a_stalled_systemd(self):
        """A user stalls it with a socket whose close waits. SIGSTOP has the same effect, and can be taken back."""
        self.form_as_the_readme_says()
        systemd = int(self.machines.init("node1"))
        self.machines.write("node1", "/usr/sbin/mainstayd.late", "#!/bin/sh\n"
                            'read go </run/go\nexec /usr/sbin/mainstayd.real "$@"\n', 0o755)
        self.machines.write("node1", "/root/checked.conf", CHECKED)
        self.on("node1", "hactl package add checked.conf")
        self.on("node1", "mkfifo /run/go; cd /usr/sbin; mv mainstayd mainstayd.real; mv mainstayd.late mainstayd")
        self.on("node1", "systemctl reload --no-block mainstay")
        self.until("node1", "pgrep -af 'sh /usr/sbin/[m]ainstayd'", "mainstayd")
        os.kill(systemd, signal.SIGSTOP)
        self.on("node1", "echo >/run/go")
        self.until("node2", "hactl history", "node1 is attached again")
        self.on("node2", "systemd-run hactl package move web node2")
        log = "tail -n 30 /var/log/mainstay/mainstayd.log"
        self.machines.wait(lambda: "the halt has outlasted the limit of D-Bus\n" + self.on("node1", log),
                           lambda: "still waiting" in self.on("node1", log), 200)
        os.kill(systemd, signal.SIGCONT)
        self.runs_on("node2")
        self.assertNotIn("failed", self.on("node2", "hactl history"))

    def test_a_server_that_may_bind_low_ports_waits_for_a_reload(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/opt/thief.pl", PORT_THIEF)
        self.on("node1", "systemd-run --uid postgres -p AmbientCapabilities=CAP_NET_BIND_SERVICE perl /opt/thief.pl")
        self.on("node1", "systemctl reload mainstay; test ! -e /tmp/taken")
        self.on("node1", "/usr/lib/mainstay/service-steps detach 'systemctl reload'; systemctl restart mainstay")
        self.on("node1", "test ! -e /tmp/taken")
        self.on("node1", "systemctl stop mainstay")
        self.until("node1", "ls /tmp", "taken")
        # A guard that could not reserve the port tries again with its next daemon.
        self.on("node1", "echo sleep >>/opt/thief.pl; systemd-run --unit thief --uid postgres "
                         "-p AmbientCapabilities=CAP_NET_BIND_SERVICE perl /opt/thief.pl")
        self.until("node1", "ss -ulpn", "perl")
        self.on("node1", "systemctl start mainstay; systemctl stop thief")
        self.until("node1", "hactl status", "2/2 nodes")
        self.assertIn("0.0.0.0:405", self.on("node1", "systemctl reload mainstay; ss -uln"))

    def test_a_user_who_gets_the_pid_of_a_former_process(self):
        """A user forks until the pid is theirs. Here root asks for that pid, which is faster."""
        self.form_as_the_readme_says()
        self.machines.write("node1", "/opt/squat", SQUAT)
        for program, command in (("mainstayd", "reload"), ("mainstay-guard", "stop")):
            self.on("node1", f"systemd-run perl /opt/squat $(pgrep -xo {program})")
            self.on("node1", f"systemctl {command} mainstay")
            self.until("node1", "pgrep -ax sleep", "8000")
            self.on("node1", "pkill -xf 'sleep 8000'")

    def test_a_program_that_calls_itself_systemctl_frees_no_stop(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/etc/systemd/system/storage.service",
                            "[Unit]\nBefore=mainstay.service\n[Service]\nExecStart=/bin/sleep 7001\n")
        self.machines.write("node1", "/usr/local/bin/pose", "#!/bin/sh\ntrap '' TERM; ln -s /bin/su /tmp/systemctl\n"
                            "sleep 999 | /tmp/systemctl root storage.service\n", 0o755)
        self.machines.write("node1", "/root/p.conf", "package_name p\nnode_name node1\nservice_name s\n"
                            "service_cmd /usr/bin/setpriv --reuid postgres /usr/local/bin/pose\n"
                            "service_halt_timeout 4\n")
        self.on("node1", "systemctl start storage; hactl package add p.conf; pgrep -x systemctl")
        self.on("node1", "systemctl stop mainstay storage")
        ended, began = self.on("node1", "systemctl show --value -p InactiveEnterTimestampMonotonic mainstay; "
                                        "journalctl -o short-monotonic -u storage | grep Stopping").splitlines()
        self.assertGreaterEqual(float(began.strip("[ ").split("]")[0]), int(ended) / 1e6)

    def test_a_pid_file_that_names_a_process_of_root(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/etc/systemd/system/app.service", WITH_PID_FILE)
        self.machines.write("node1", "/root/app.conf", "package_name app\nnode_name node1\nresource_name r\n"
                            "resource_plugin systemd-unit\nresource_param unit app\n")
        self.on("node1", "install -d -o postgres /run/app; hactl package add app.conf")
        # systemd removes the file at the end of the unit, so the user writes it again and again.
        self.on("node1", "systemd-run -p User=postgres sh -c "
                         "'while :; do pgrep -o systemd-journal >/run/app/new; mv /run/app/new /run/app/pid; done'")
        self.on("node1", "for i in 1 2 3; do hactl package halt app; hactl package start app; done")
        self.refused("node1", f"{USER} ls /run/mainstay")
        self.on("node1", "hactl report r")
        self.until("node2", "cat /var/log/mainstay/mainstayd.log", "node1 reads the logs")
        self.a_pid_file_that_anybody_could_make()
        self.a_unit_that_a_user_may_change_and_groups_that_no_path_reaches()

    def a_unit_that_a_user_may_change_and_groups_that_no_path_reaches(self):
        self.machines.write("node1", "/opt/dig", DIG)
        self.machines.write("node1", "/opt/deep.service", "[Service]\nUser=postgres\nDelegate=yes\n"
                                                          "ExecStart=/usr/bin/perl /opt/dig\n")
        self.on("node1", "chown postgres /opt/deep.service; systemctl link /opt/deep.service; "
                         "sed s/app/deep/ app.conf >deep.conf")
        self.assertIn("a user may change deep.service", self.refused("node1", "hactl package add deep.conf"))
        self.on("node1", "chown root /opt/deep.service; chown postgres /opt/dig")
        self.on("node1", "cd /etc/systemd/system; mkdir deep.service.wants; "
                         "ln -s ../a-b.socket deep.service.wants; touch a-b.socket; ln -s a-b.socket nick.socket")
        for place in ("service.d", "a-.socket.d", "nick.socket.d", "a-b@.service.d", "a-b.socket.requires"):
            self.on("node1", f"install -d -o postgres /etc/systemd/system/{place}")
            self.assertIn("a user may change deep.service", self.refused("node1", "hactl package add deep.conf"))
            self.on("node1", f"rmdir /etc/systemd/system/{place}")
        self.on("node1", "rm -r /etc/systemd/system/deep.service.wants; chown postgres /etc/systemd/system/a-b.socket")
        self.assertIn("become root when that unit starts", self.on("node1", "hactl package add deep.conf 2>&1"))
        self.until("node1", "pgrep -ax sleep", "6001")
        self.on("node1", "hactl package halt deep")
        self.refused("node1", "pgrep -xf 'sleep 6001'")

    def a_pid_file_that_anybody_could_make(self):
        self.on("node1", "hactl package halt app; sed -i 's|/run/app|/tmp/app|' /etc/systemd/system/app.service")
        self.on("node1", "systemctl daemon-reload; systemd-run -p User=nobody sh -c "
                         "'mkdir -m700 /tmp/app; echo $$$$ >/tmp/app/pid; chmod 755 /tmp/app; exec sleep 1000'")
        self.until("node1", "stat -c %a /tmp/app", "755")
        self.assertIn("app runs on node1", self.on("node1", "hactl package start app"))

    def test_a_serial_port_of_users_is_named(self):
        self.form_as_the_readme_says()
        for node, mode in (("node1", 600), ("node2", 660)):
            self.on(node, f"mknod -m {mode} /dev/ttyS7 c 1 3; chgrp dialout /dev/ttyS7")
        link = r"heartbeat_name cable\nheartbeat_plugin heartbeat-serial\nheartbeat_param device /dev/ttyS7\n"
        said = self.on("node1", f"printf '{link}' >>/etc/mainstay/cluster.conf; hactl cluster check", check=False)
        self.assertIn("may use /dev/ttyS7 on node2,", " ".join(said.split()))
