"""The resource systemd-unit, with Debian's nginx and PostgreSQL."""
import re

from case import INSTALL, MachinesCase

DB = """package_name db
node_name node1
node_name node2
resource_name postgres
  resource_plugin systemd-unit
  resource_param unit postgresql@15-main
"""
QUERY = "env -C / runuser -u postgres -- psql -Atc 'select 6 * 7'"
PERMIT = "/run/mainstay/package-runs-here/nginx.service"
UNITS = {
    "app1.2": "[Unit]\nAfter=multi-user.target\nWants=side.service\n[Service]\nKillMode=process\nRestart=always\n"
           "RestartSec=3\nExecStart=/bin/sh -ec 'test ! -e /run/broken; sleep 1001 & exec sleep 1002'\n",
    "gate": "[Service]\nType=oneshot\nRemainAfterExit=yes\n"
            "ExecStart=/bin/sh -c 'while test -e /run/closed; do sleep 0.1; done'\n",
    "behind": "[Unit]\nRequires=gate.service\nAfter=gate.service\n[Service]\nExecStart=/bin/sleep 1005\n",
    "late": "[Unit]\nAfter=mainstay.service\n[Service]\nExecStart=/bin/sleep 1006\n",
    "client": "[Unit]\nRequires=postgresql@15-main.service\n[Service]\nExecStart=/bin/sleep 1007\n",
    # In a crash loop its stop takes so long that the next restart of app1.2 cancels it.
    "side": "[Unit]\nPartOf=app1.2.service\n[Service]\nExecStart=/bin/sleep 1003\n"
            "ExecStop=/bin/sh -c 'test ! -e /run/broken || sleep 4'\n",
}
FORGE = """#!/bin/sh
mark=$(systemctl show --value -p TimerSlackNSec nginx)
echo $mark >/proc/$$/timerslack_ns
while sleep 0.05; do  # pace: it replaces its session as soon as the halt has ended one
    pgrep -x tail || su postgres -c "exec tail -f /dev/null" &
done
"""


class SystemdUnit(MachinesCase):
    def test_nginx_and_postgresql(self):
        self.form_as_the_readme_says()
        self.a_unit_that_starts_at_boot_is_refused()
        typo = "(cat web.conf; echo service_name s; echo service_cmd /opt/nope) >t.conf; hactl package change t.conf"
        self.assertIn("error: service_cmd: /opt/nope is missing on node1", self.refused("node1", typo))
        self.the_end_of_a_unit_is_an_event()
        self.isolate_leaves_the_database_alone()
        # postgres could do this. Each reload of systemd would then wait 90 s for a generator.
        self.on("node2", "mkdir /etc/postgresql/15/x; cd $_; touch postgresql.conf; mkfifo start.conf")
        # The machine shuts down: no deadlock, and the database is closed in good order.
        self.on("node1", "systemctl poweroff", check=False)
        self.runs_on("node2", "db")
        self.on("node2", "rm -r /etc/postgresql/15/x")
        self.assertEqual(self.on("node2", QUERY), "42\n")
        self.machines.wait("node1 is off", lambda: not self.machines.has_power("node1"))
        with open(self.machines.root("node1") + "/var/log/postgresql/postgresql-15-main.log") as log:
            self.assertIn("database system is shut down", log.readlines()[-1])
        self.assertNotIn("postgres is gone", self.on("node2", "hactl history"))

    def a_unit_that_starts_at_boot_is_refused(self):
        self.machines.write("node1", "/root/db.conf", DB)
        # Debian enables postgresql.service, which starts the instance.
        for enabled in ("postgresql.service", "postgresql@15-main.service"):
            self.on("node2", f"systemctl enable {enabled}")
            said = self.refused("node1", "hactl package add db.conf")
            self.assertIn("postgresql@15-main.service starts at boot on node2,", said)
            self.on("node2", re.search(r"systemctl disable --now \S+", said)[0])
        self.on("node1", "hactl package add db.conf")
        self.runs_on("node1", "db")
        self.assertEqual(self.on("node1", QUERY), "42\n")
        self.refused("node2", QUERY)
        # A package that is in force does not stand in the way of other changes.
        self.on("node2", "systemctl enable nginx")
        self.assertIn("systemctl disable nginx.service", " ".join(self.on("node1", "hactl cluster check").split()))
        self.on("node2", "systemctl disable nginx")

    def isolate_leaves_the_database_alone(self):
        self.on("node1", "systemctl revert postgresql")
        self.until("node1", "systemctl show -p IgnoreOnIsolate postgresql", "yes")
        # Debian's usual command leaves postgresql.service active, and its stop would stop the instance too.
        self.on("node1", "systemctl restart postgresql")
        self.until("node1", QUERY, "42")
        self.on("node1", "systemctl isolate multi-user.target; systemctl is-active postgresql")
        self.assertEqual(self.on("node1", QUERY), "42\n")

    def the_end_of_a_unit_is_an_event(self):
        self.on("node1", "systemctl restart nginx")
        self.assertNotIn("nginx is gone", self.on("node1", "hactl history"))
        self.on("node1", "systemctl kill -s KILL nginx")
        self.until("node1", "hactl history", "nginx is gone")
        self.assertIn("systemd reports that nginx.service has ended",
                      self.on("node1", "cat /var/log/mainstay/mainstayd.log"))
        self.until("node2", "curl -sf -m 1 10.77.0.100", "nginx")

    def form_with(self, unit, more=""):
        self.form_as_the_readme_says()
        for node in self.machines.names:
            for name, text in UNITS.items():
                self.machines.write(node, f"/etc/systemd/system/{name}.service", text)
        text = DB.replace("postgresql@15-main", unit) + "resource_check_interval 1\n" + more
        self.machines.write("node1", "/root/db.conf", text)
        return " ".join(self.on("node1", "hactl package add db.conf").split())

    def test_nothing_of_a_unit_stays_behind(self):
        self.form_with("app1.2")
        self.until("node1", "pgrep -cx sleep", "3")
        # The failed stop of a user's unit that only depends on it holds nothing up.
        self.on("node1", "systemd-run -r --uid bin -p Requires=app1.2.service -p After=app1.2.service "
                         "-p ExecStop=false true")
        self.on("node1", "hactl package move db node2")
        self.refused("node1", "pgrep -x sleep")
        self.on("node1", "systemctl mask nginx; hactl package move web node2")
        self.on("node2", "hactl cluster check")  # else it looks once a minute
        self.until("node2", "hactl status", "masked")

    def test_postgresql_is_killed_while_it_starts(self):
        self.kill_postgresql_while_it_starts("pkill -9 -ox postgres", "resource_restart 1\n")

    def test_postgresql_is_killed_while_it_is_restarted_by_hand(self):
        self.kill_postgresql_while_it_starts("systemctl restart --no-block postgresql@15-main")

    def test_postgresql_is_a_part_and_is_killed_while_it_is_restarted_by_hand(self):
        self.kill_postgresql_while_it_starts("systemctl restart --no-block postgresql@15-main", unit="postgresql")

    def kill_postgresql_while_it_starts(self, restart, more="", unit="postgresql@15-main"):
        self.form_with(unit, more)
        # The next server waits for a file of its log. So the kill comes during its start, and a child outlives it.
        self.machines.write("node1", "/etc/postgresql/15/main/conf.d/slow.conf", "restore_command = 'sleep 1008'\n")
        self.on("node1", f"touch /var/lib/postgresql/15/main/recovery.signal; {restart}")
        self.until("node1", "pgrep -ax sleep", "1008")
        self.until("node2", "hactl status | tr -s ' '", "db starting node1")
        self.assertIn("db runs on node1, but resource postgres", self.on("node2", "hactl explain db"))
        self.on("node1", "pkill -9 -ox postgres")
        self.runs_on("node2", "db")
        self.assertEqual(self.on("node2", QUERY), "42\n")
        self.assertIn("has ended during its start", self.on("node2", "hactl history"))
        self.refused("node1", "pgrep -u postgres")

    def test_a_forking_unit_ends_before_it_has_written_its_pid_file(self):
        self.form_as_the_readme_says()
        for node in self.machines.names:
            self.machines.write(node, "/etc/systemd/system/young.service", "[Service]\nType=forking\n"
                                "PIDFile=/run/young.pid\nTimeoutStartSec=0\n"
                                "ExecStart=/usr/bin/setsid -f tail -f /dev/null\n")
        self.machines.write("node1", "/root/db.conf", DB.replace("postgresql@15-main", "young"))
        self.on("node1", "systemd-run hactl package add /root/db.conf")
        self.until("node1", "journalctl -u young", "Can't open PID file")
        self.on("node1", "pkill -x tail")
        self.until("node1", "hactl history", "has ended during its start")

    def test_a_crash_loop_fails_over(self):
        self.form_with("app1.2")
        self.on("node1", "touch /run/broken; systemctl kill app1.2")
        self.runs_on("node2", "db")
        self.refused("node1", "pgrep -x sleep")
        self.a_node_with_an_enabled_unit_stays_in_the_list()
        self.a_crash_with_switching_off_is_critical()
        self.an_address_that_another_machine_has_is_no_protection()

    def a_node_with_an_enabled_unit_stays_in_the_list(self):
        self.on("node1", "systemctl add-wants multi-user.target app1.2; sed -i /node1/d db.conf")
        self.assertIn("nobody watches it there", self.refused("node1", "hactl package change db.conf"))
        self.on("node1", "systemctl disable app1.2; hactl package change db.conf")

    def a_crash_with_switching_off_is_critical(self):
        self.on("node2", "hactl package halt db")
        self.assertNotIn("db has failed", self.on("node2", "hactl status --check", check=False))
        self.on("node2", "hactl package start db; systemctl stop app1.2")
        self.until("node2", "hactl status --check; true", "CRITICAL: package db has failed")
        self.on("node2", "hactl package disable db")
        self.assertNotIn("db has failed", self.on("node2", "hactl status --check", check=False))

    def an_address_that_another_machine_has_is_no_protection(self):
        self.on("node2", "ip netns add other; ip link add link eth0 name e netns other type macvlan; "
                         "ip -n other address add 10.77.0.100/24 dev e; ip -n other link set e up")
        self.on("node1", "systemctl reload mainstay")  # a new daemon looks at once
        self.until("node1", "hactl status --check; true", "has it too")
        self.assertIn("has it too", self.refused("node1", "hactl package move web node2"))

    def test_a_late_unit_does_not_break_the_shutdown(self):
        self.form_with("app1.2")
        # systemd would break the cycle at a job of its own choice, which is not always ours.
        self.assertNotIn("mainstay.service", self.on("node1", "systemctl show -p After multi-user.target"))
        self.on("node1", "systemctl poweroff", check=False)
        self.runs_on("node2", "db")
        self.runs_on("node2")
        self.assertNotRegex(self.on("node2", "hactl history"), "halt_exit|is gone|fence")

    def test_a_unit_that_only_has_parts(self):
        self.assertIn("name your instance", self.form_with("postgresql"))
        self.on("node1", "hactl package move db node2")
        self.wait_for_the_lock("node1", "postgresql@15-main")
        self.refused("node1", f"systemctl start postgresql@15-main; {QUERY}")
        self.a_unit_that_loses_its_parts_keeps_its_server_and_its_lock()
        self.on("node2", "systemctl kill -s KILL postgresql@15-main")
        self.until("node1", QUERY, "42")
        self.on("node2", "systemctl enable postgresql@15-main")
        self.assertIn("disable postgresql@15-main", " ".join(self.on("node1", "hactl cluster check").split()))
        # A server that somebody starts without systemd is a second one all the same.
        self.on("node2", "pg_ctlcluster --skip-systemctl-redirect 15 main start >/dev/null 2>&1")
        self.until("node1", "hactl status", "node2 has a part of package db by itself")

    def a_unit_that_loses_its_parts_keeps_its_server_and_its_lock(self):
        def set_start(how):
            for node in self.machines.names:
                self.on(node, f"echo {how} >/etc/postgresql/15/main/start.conf; systemctl daemon-reload")

        set_start("manual")
        self.on("node1", "systemctl restart mainstay")  # a new daemon does not remember the parts
        self.until("node1", "hactl status | tr -s ' \\n' ' '", "postgresql.service has no parts on node1")
        self.refused("node1", f"systemctl start postgresql@15-main; {QUERY}")
        self.on("node2", QUERY)
        self.assertNotIn("runs nothing itself", self.on("node2", "hactl history; cat /var/log/mainstay/*.log"))
        set_start("auto")

    def test_no_advice_stops_the_server_of_a_running_package(self):
        self.form_with("postgresql")
        change = "EDITOR='sed -i {}' hactl edit db --yes"
        said = self.refused("node1", change.format("/resource_param/s/postgresql/postgresql@15-main/"))
        self.assertIn("hactl package halt db", said)
        self.assertNotIn("systemctl stop", said)
        self.on("node1", "systemctl enable postgresql")
        said = self.refused("node1", change.format('"/^package_name/alog_level 2"'))
        self.assertIn("systemctl disable postgresql", said)
        self.on("node1", "systemctl disable postgresql")
        self.on("node2", "echo 'bogus = 1' >/etc/postgresql/15/main/conf.d/x.conf")
        self.assertIn("journalctl -u postgresql@15-main", self.refused("node1", "hactl package move db node2"))

    def test_a_masked_part_is_halted_with_its_package(self):
        self.form_with("postgresql")
        self.on("node1", "systemctl mask postgresql@15-main; hactl node halt node1")
        self.until("node2", QUERY, "42")
        self.refused("node1", "pgrep -x postgres")

    def test_a_stray_server_is_restarted_when_its_package_comes(self):
        self.form_as_the_readme_says()
        self.wait_for_the_lock("node2", "nginx")
        stray = self.on("node2", f"touch {PERMIT}; systemctl start nginx; pgrep -ox nginx")
        self.on("node1", "hactl package move web node2")
        self.assertNotEqual(self.on("node2", "pgrep -ox nginx"), stray)

    def test_a_database_that_exists_on_one_node_only(self):
        self.form_as_the_readme_says()
        self.on("node2", "mv /etc/postgresql/15/main /root/away")
        self.machines.write("node1", "/root/db.conf", DB)
        for command in ("package add db.conf", "status"):
            self.until("node1", f"hactl {command} 2>&1 | tr -s ' \\n' ' '", ".conf, which is missing on node2")
        self.on("node2", "mv /root/away /etc/postgresql/15/main")
        self.until("node1", "hactl status", "any one of 2 nodes")

    def test_an_alias_that_goes_and_an_idle_unit_above_two_packages(self):
        self.form_as_the_readme_says()
        part = "[Unit]\nPartOf=stack.service\n[Service]\nExecStart=/bin/sleep "
        units = {"a": part + "7001\n", "b": part + "7002\n", "other": part + "7003\n",
                 "stack": "[Unit]\nRequires=a.service b.service\n[Service]\nExecStart=/bin/true\n"}
        for node in self.machines.names:
            for name, text in units.items():
                self.machines.write(node, f"/etc/systemd/system/{name}.service", text)
            self.on(node, "ln -s a.service /etc/systemd/system/new.service; systemctl daemon-reload")
        for name in ("b", "other"):
            text = DB.replace("postgresql@15-main", name).replace("package_name db", f"package_name {name}")
            self.machines.write("node1", "/root/db.conf", text)
            self.on("node1", "hactl package add db.conf")
            self.runs_on("node1", name)
        said = self.on("node1", "sed -i s/other/new/ db.conf; ! hactl package add db.conf 2>&1")
        self.on("node1", "hactl package halt other")
        for node in self.machines.names:
            self.on(node, "cd /etc/systemd/system; mv new.service other.service; systemctl daemon-reload")
        self.on("node1", "hactl package start other --node node1")
        self.on("node1", "rm /etc/systemd/system/other.service; systemctl daemon-reload; systemctl reload mainstay")
        self.on("node1", "hactl package move other node2")
        self.assertEqual(self.on("node1", "systemctl is-active a b", check=False).split(), ["inactive", "active"])
        self.assertNotIn("service_failed", self.on("node1", "hactl history"))
        self.assertIn("is an alias of a.service", said)

    def test_conditions_that_fail_on_the_standby(self):
        self.form_as_the_readme_says()
        unit = ("[Unit]\nConditionFileNotEmpty=/etc/a.key\nConditionPathExists=!/etc/a.off\n"
                "ConditionPathExists=|/etc/passwd\n[Service]\nExecStart=/bin/sleep 7001\n")
        for node in self.machines.names:
            self.machines.write(node, "/etc/systemd/system/a.service", unit)
            self.machines.write(node, "/etc/a.key", "key")
        self.machines.write("node1", "/root/db.conf", DB.replace("postgresql@15-main", "a"))
        self.assertNotIn("needs", self.on("node1", "hactl package add db.conf 2>&1"))
        for fault, words in (("touch /etc/a.off", "there"), ("rm /etc/a.off; : >/etc/a.key", "empty")):
            self.on("node2", fault)
            self.until("node1", "hactl cluster check 2>&1 | tr -s ' \\n' ' '", f"which is {words} on node2")
        # A new daemon looks at once.
        self.on("node2", "echo key >/etc/a.key; mount -o remount,size=12M /run; systemctl reload mainstay")
        self.until("node1", "hactl status", "/run is too full on node2")

    def test_two_sockets_of_one_template(self):
        self.form_as_the_readme_says()
        units = {"socket": "[Socket]\nListenStream=%i\nAccept=yes\n",
                 "service": "[Service]\nExecStart=/bin/sleep 7001\n"}
        for node in self.machines.names:
            for kind, text in units.items():
                self.machines.write(node, f"/etc/systemd/system/echo@.{kind}", text)
        for port in (7011, 7012):
            text = DB.replace("postgresql@15-main", f"echo@{port}.socket").replace("_name db", f"_name e{port}")
            self.machines.write("node1", "/root/db.conf", text)
            self.on("node1", "hactl package add db.conf")
            self.runs_on("node1", f"e{port}")
        self.on("node1", ": </dev/tcp/127.0.0.1/7012")
        self.until("node1", "pgrep -ax sleep", "7001")
        self.on("node1", "hactl package move e7011 node2; systemctl is-active echo@7012.socket")

    def test_a_large_target_and_what_its_standby_lacks(self):
        self.form_as_the_readme_says()
        workers = [f"worker-with-a-rather-long-name-for-its-queue@{i}.service" for i in range(24)]
        part = "[Unit]\nPartOf=farm.target\n"
        units = {"farm.target": f"[Unit]\nWants={' '.join(workers)} one.service job.timer\n",
                 workers[0].replace("@0", "@"): part + "[Service]\nExecStart=/bin/sleep 7001\n",
                 "one.service": part + "[Service]\nExecStart=/opt/sleep 7002\n",
                 "job.timer": part + "[Timer]\nOnActiveSec=1h\n",
                 "job.service": "[Unit]\nRequisite=nginx.service\n[Service]\nExecStart=/bin/true\n"}
        for node in self.machines.names:
            self.on(node, "cp /bin/sleep /opt")
            for name, text in units.items():
                self.machines.write(node, f"/etc/systemd/system/{name}", text)
        self.machines.write("node1", "/root/db.conf", DB.replace("postgresql@15-main", "farm.target"))
        self.add_db_only_without("Requisite=nginx.service", "job.service")
        self.wait_for_the_lock("node2", workers[-1])
        # systemd would load the whole target again for each question about one part.
        self.on("node2", "systemctl log-level debug; hactl cluster check; systemctl log-level info; journalctl --sync")
        # There is no load at all if the daemon's own look holds the target in memory just then.
        loads = self.on("node2", "journalctl _PID=1").count("one.service: Collecting")
        self.assertLess(loads, len(workers))
        for file, name in (("/opt/sleep", "/opt/sleep"), ("/etc/systemd/system/job.service", "job.service"),
                           ("/etc/systemd/system/one.service", "one.service")):
            self.on("node2", f"mv {file} /root/away")
            for command in ("cluster check", "status"):
                self.until("node1", f"hactl {command} 2>&1 | tr -s ' \\n' ' '", f"needs {name}, which is missing")
            self.on("node2", f"mv /root/away {file}")
        self.until("node1", "hactl status", "any one of 2 nodes")
        self.on("node1", "hactl package move db node2 --wait 100s")
        self.refused("node1", "pgrep -x sleep")

    def test_an_instance_with_a_very_long_name_is_not_taken_for_hidden(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/root/db.conf", DB.replace("@15-main", ""))
        self.on("node1", "hactl cluster get | cat - db.conf >all.conf")
        self.on("node2", "mv /usr/lib/mainstay/plugins/relocatable-ip.so /root")
        folder = "/etc/postgresql/15/" + "x" * 233
        self.on("node2", f"mkdir {folder}; touch {folder}/postgresql.conf; systemctl daemon-reload")
        self.until("node1", "hactl cluster check all.conf 2>&1 | tee said", "relocatable-ip.so is missing on node2")
        self.refused("node1", "grep 'whoever hides' said")

    def test_parts_that_are_hard_to_see_run_only_once(self):
        self.form_as_the_readme_says()
        server = "[Service]\nExecStart=sleep 8001\n"
        units = {"all.target": "[Unit]\nWants=inner.service outer.service by-prefix.service\nUpholds=held.service\n",
                 "inner.service": "[Unit]\nPartOf=outer.service\n" + server,
                 "outer.service": "[Unit]\nPartOf=all.target\n" + server,
                 "held.service": "[Unit]\nPartOf=all.target\nRequires=aid.service\n[Service]\nExecStart=nap 8002\n",
                 "aid.service": "[Unit]\nPartOf=nginx.service\n[Service]\nExecStart=/bin/tail -f /dev/null\n",
                 "by-prefix.service": server, "by-.service.d/a.conf": "[Unit]\nPartOf=all.target\n"}
        for node in self.machines.names:
            self.on(node, "mkdir /etc/systemd/system/by-.service.d; cp /bin/sleep /usr/local/bin/nap")
            for name, text in units.items():
                self.machines.write(node, f"/etc/systemd/system/{name}", text)
        self.machines.write("node1", "/root/db.conf", DB.replace("postgresql@15-main", "all.target"))
        self.add_db_only_without("PartOf=nginx.service", "aid.service")
        with self.subTest("the locks"):
            for unit in ("inner", "by-prefix"):
                self.wait_for_the_lock("node2", unit)
            self.refused("node2", "systemctl start inner by-prefix; pgrep -x sleep")
        with self.subTest("a program without its mode"):
            self.on("node2", "chmod 644 /usr/local/bin/nap")
            self.until("node1", "hactl cluster check", "held.service needs nap")
        self.on("node2", "chmod 755 /usr/local/bin/nap")
        self.on("node1", "rm /etc/systemd/system/inner.service; systemctl daemon-reload; hactl node halt node1 --yes")
        self.refused("node1", "pgrep -x 'sleep|nap'")

    def add_db_only_without(self, tie, unit):
        self.assertIn(tie, self.refused("node1", "hactl package add db.conf"))
        for node in self.machines.names:
            self.on(node, f"sed -i /{tie}/d /etc/systemd/system/{unit}; systemctl daemon-reload")
        self.on("node1", "hactl package add db.conf --wait 100s")

    def add_unit(self, unit, files, package=None):
        """A package for the unit, on node1. It is named like the unit, unless a name is given.
        Returns what `package add` has said."""
        for name, text in files.items():
            self.machines.write("node1", f"/etc/systemd/system/{name}", text)
        name = package or unit.split(".")[0]
        self.machines.write("node1", "/root/p.conf", f"package_name {name}\nnode_name node1\nresource_name r\n"
                            f"resource_plugin systemd-unit\nresource_param unit {unit}\nresource_check_interval 1\n")
        return " ".join(self.on("node1", "hactl package add p.conf", check=False).split())

    def only_the_stop_command_ends_what_was_handed_over(self):
        self.machines.write("node1", "/opt/docker", "#!/bin/sh\ntest ! -e /run/stuck && rm -f /run/$1.up\n", 0o755)
        both = "[Service]\nExecStartPre=/bin/touch /run/%N.up\nExecStop=/opt/docker %N\n"
        once = both + "Type=oneshot\nRemainAfterExit=yes\n"
        self.assertIn("did not start", self.add_unit("half", {"half.service": once + "ExecStart=/bin/false\n"}))
        self.wait_for_the_lock("node1", "half")
        self.on("node1", "test ! -e /run/half.up && systemctl start half && test ! -e /run/half.up")  # still locked
        for name, text in (("stack", once + "ExecStart=/bin/true\n"), ("client", both + "ExecStart=tail -F /none\n")):
            self.add_unit(name, {f"{name}.service": text})
            self.on("node1", "touch /run/stuck")
            for _ in range(3):
                self.assertIn("stop command of", self.refused("node1", f"hactl package halt {name}"))
            self.on("node1", f"rm /run/stuck && hactl package halt {name} && test ! -e /run/{name}.up")
            self.on("node1", f"hactl package start {name} && test -e /run/{name}.up")
        self.on("node1", "touch /run/stuck; systemctl stop stack")
        self.until("node1", "hactl status --check; true", "package stack is failed")
        self.on("node1", "rm /run/stuck; systemctl reset-failed stack; hactl package halt stack")

    def test_units_of_other_shapes(self):
        self.form_as_the_readme_says()
        self.only_the_stop_command_ends_what_was_handed_over()
        once = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n"
        self.add_unit("wrapper", {"wrapper.service": once + "ExecStop=/bin/false\n"})
        self.assertIn("stop command of wrapper.service has failed", self.refused("node1", "hactl package halt wrapper"))
        self.add_unit("undo", {"undo.service": once + "ExecStop=/bin/touch /run/undone\n"})
        self.on("node1", "mv /etc/systemd/system/undo.service .; systemctl daemon-reload")
        self.assertIn("Restore the file", self.refused("node1", "hactl package halt undo"))
        self.on("node1", "mv undo.service /etc/systemd/system; systemctl daemon-reload; hactl package halt undo")
        self.on("node1", "test -e /run/undone")
        self.assertIn("or its program is", self.add_unit("gone", {"gone.service": "[Service]\nExecStart=/bin/gone\n"}))
        self.machines.write("node1", "/opt/script", "#!/usr/bin/env pyton\n", 0o755)
        self.assertIn("needs pyton", self.add_unit("script", {"script.service": "[Service]\nExecStart=/opt/script\n"}))
        self.assertIn("runs nothing itself", self.add_unit("empty", {"empty.service": once}))
        self.assertIn("not active after its start",
                      self.add_unit("unmet", {"unmet.service": "[Unit]\nConditionPathExists=/none\n" + once}))

        self.add_unit("job.timer", {"job.timer": "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n",
                                    "job.service": "[Service]\nType=oneshot\nExecStart=/bin/sleep 3001\n"})
        self.add_unit("boss", {"boss.service": "[Unit]\nWants=help.service\nPropagatesStopTo=help.service\n"
                                               "[Service]\nExecStart=/bin/sleep 3002\n",
                               "help.service": "[Service]\nExecStart=/bin/sleep 3003\n"})
        self.until("node1", "pgrep -cx sleep", "3")
        self.on("node1", "hactl package halt job; hactl package halt boss")
        self.refused("node1", "pgrep -x sleep")

        self.add_unit("outer.target", {"outer.target": "[Unit]\nWants=postgresql.service\n",
                                       "postgresql.service.d/outer.conf": "[Unit]\nPartOf=outer.target\n"})
        self.on("node1", "systemctl kill -s KILL postgresql@15-main")
        self.until("node1", "hactl history", "postgresql@15-main.service has failed")

    def test_the_services_of_sockets_and_what_is_not_for_a_package(self):
        self.form_as_the_readme_says()
        for unit in ("sysinit.target", "runlevel3.target"):
            self.assertIn("belongs to the machine itself", self.add_unit(unit, {}))
        self.machines.write("node1", "/root/i.conf", "package_name i\nresource_name r\nresource_plugin init-script\n"
                                                     "resource_param script nginx\n")
        self.assertIn("are the same server", self.refused("node1", "hactl package add i.conf"))

        files = {"z.socket": "[Socket]\nListenStream=7001\nService=y.service\n",
                 "y.service": "[Service]\nExecStart=/bin/sleep 7001\n[Install]\nWantedBy=multi-user.target\n",
                 "y.service.d/override.conf": "[Unit]\nConditionPathExists=\n",
                 "k.socket": "[Socket]\nListenStream=7000\nAccept=yes\nTriggerLimitBurst=2\n",
                 "k@.service": "[Service]\nExecStart=/bin/sleep 7000\nStandardInput=socket\n"}
        self.add_unit("k.socket", files)
        self.on("node1", "systemctl enable y; for i in 1 2 3 4 5; do echo >/dev/tcp/127.0.0.1/7000; done")
        self.until("node1", "pgrep -cfx '/bin/sleep 7000'", "5")  # no burst of clients fails the socket
        self.on("node1", "pkill -KILL -ofx '/bin/sleep 7000'")
        self.until("node1", "systemctl list-units --all --no-legend 'k@*' | wc -l", "4")  # failed ones don't pile up
        self.on("node1", "systemctl daemon-reload; hactl package halt k")
        self.refused("node1", "pgrep -x sleep")
        self.assertIn("systemctl disable --now y.service", self.add_unit("z.socket", {}))
        self.on("node1", "systemctl disable y; mount -o bind,ro /etc/systemd/system /etc/systemd/system")
        self.on("node1", "hactl package add p.conf; hactl package halt z")
        self.until("node2", "hactl status --check", "can't lock the unit of package z")
        self.on("node1", "umount --lazy /etc/systemd/system")  # the daemon may be trying again
        self.wait_for_the_lock("node1", "y")
        self.refused("node1", "systemctl start y; pgrep -x sleep")
        self.until("node2", "hactl history", "has locked the unit of package z")

    def test_a_linked_unit_stays_locked_until_its_turn(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/opt/app-1.2.service", "[Service]\nExecStart=/bin/sleep 8001\n")
        script = '#!/bin/sh\ntest "$1" = start || exit 0\nsystemctl start app\nexit 2\n'
        self.machines.write("node1", "/opt/early", script, 0o755)
        self.machines.write("node1", "/root/p.conf", "package_name app\nnode_name node1\nauto_run no\n"
                            "external_pre_script /opt/early\nresource_name r\nresource_plugin systemd-unit\n"
                            "resource_param unit app\n")
        self.on("node1", "ln -s /opt/app-1.2.service /etc/systemd/system/app.service; hactl package add p.conf")
        self.wait_for_the_lock("node1", "app")
        self.refused("node1", "hactl package start app")
        self.refused("node1", "pgrep -x sleep")

    def test_units_that_hide_their_server(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/usr/local/bin/serve", "#!/bin/sh\nsetsid sleep $1 & wait\n", 0o755)
        self.add_unit("one", {"one.service": "[Service]\nExecStart=/bin/su - postgres -c 'serve 4001'\n"})
        self.add_unit("two", {"two.service": "[Service]\nUser=postgres\nPAMName=login\n"
                                             "ExecStart=/usr/local/bin/serve 4002\n"})
        self.until("node1", "pgrep -cx sleep", "2")
        self.assertIn("session-", self.on("node1", "cat /proc/$(pgrep -fx 'sleep 4001')/cgroup"))
        self.on("node1", "hactl package halt one")
        self.assertRegex(self.on("node1", "pgrep -ax sleep"), r"^\d+ sleep 4002\n$")
        # Somebody else opens sessions with the mark of nginx, again and again.
        self.machines.write("node1", "/usr/local/bin/forge", FORGE, 0o755)
        self.on("node1", "systemd-run -u forge forge")
        self.until("node1", "pgrep -fa '^tail -f'", "tail")
        self.on("node1", "hactl package move web node2; systemctl stop forge; pkill -x tail || true")
        self.add_unit("scope", {"scope.service": "[Service]\nExecStart=/usr/bin/systemd-run --scope serve 4003\n"
                                                 "LimitLOCKS=100\nLimitRTTIME=1s\n"})  # these look like a brand
        self.until("node1", "cat /proc/$(pgrep -fx 'sleep 4003')/cgroup", "/run-")
        self.on("node1", "hactl package halt two; hactl package halt scope")
        self.refused("node1", "pgrep -x sleep")

        # Another user types the line of a server whose program is set-user-id, as su is.
        self.on("node1", "install -m 4755 /bin/sleep /opt/setuid")
        self.machines.write("node1", "/opt/go", "#!/bin/sh\n/opt/setuid 4004 &\necho $! >/run/su.pid\n", 0o755)
        self.add_unit("su", {"su.service": "[Service]\nType=forking\nPIDFile=/run/su.pid\nWorkingDirectory=/opt\n"
                                           "ExecStart=/opt/go\n"})
        self.until("node1", "cat /run/mainstay-notes/server/su.service", "/opt/setuid")
        self.on("node1", "systemd-run -u poser --uid bin -p Type=exec -p WorkingDirectory=/opt /opt/setuid 4004")
        self.on("node1", "hactl package halt su; systemctl stop poser")

        # The unit that systemd makes of an init script stays active without its server.
        script = '#!/bin/sh\ntest "$1" != start || setsid -f sleep 4003\n'
        self.machines.write("node1", "/etc/init.d/old", script, 0o755)
        self.on("node1", "systemctl daemon-reload")
        self.assertIn("runs on node1", self.add_unit("old", {}))
        self.on("node1", "systemctl kill old")
        self.until("node1", "hactl history", "all processes of old.service have ended")

        # Its restart by hand looks like a crash. The server must not come back after the halt.
        self.machines.write("node1", "/etc/init.d/hand", """#!/bin/sh
case $1 in
start) sleep 4005 >/dev/null 2>&1 & echo $! >/run/hand.pid ;;
stop) kill $(cat /run/hand.pid) || true ;;
restart) $0 stop; until hactl history | grep -q 'of hand.service have ended'; do sleep 0.1; done; sleep 1; $0 start ;;
esac
""", 0o755)
        self.on("node1", "systemctl daemon-reload")
        self.assertIn("runs on node1", self.add_unit("hand", {}))
        self.on("node1", "/etc/init.d/hand restart")
        self.until("node1", "systemctl is-active hand || true", "inactive")
        self.refused("node1", "pgrep -fx 'sleep 4005'")

    def test_what_a_unit_starts_is_read_as_systemd_reads_it(self):
        self.form_as_the_readme_says()
        server = "[Service]\nExecStart=/bin/sleep 5001\n"
        self.add_unit("srv-my\\x2ddata.mount", {"srv-my\\x2ddata.mount": "[Mount]\nWhat=none\nType=tmpfs\n"}, "disk")
        self.add_unit("app@9.service", {"app@.service": server}, "app")
        for line, other in (("Requires=app@%i.service", "app"), ("Wants=a.service \\\n app@9.service", "app"),
                            ("RequiresMountsFor=/srv/my-data/files", "disk")):
            said = self.add_unit("user@9.target", {"user@.target": f"[Unit]\n{line}\n"}, "user")
            self.assertRegex(said, f"also starts .* of package {other}")
        self.add_unit("bank.slice", {"bank.slice": "[Slice]\n"}, "bank")
        for line, other in (("WorkingDirectory=/srv/my-data/files", "disk"), ("Slice=bank-east.slice", "bank")):
            said = self.add_unit("tied.service", {"tied.service": f"{server}{line}\n"}, "tied")
            self.assertRegex(said, f"also starts .* of package {other}")

        # An enabled part starts with its target, and not at boot. Without parts, a target runs nothing.
        files = {"shop.target": "[Unit]\n",
                 "till.service": f"[Unit]\nPartOf=shop.target\n{server}[Install]\nWantedBy=shop.target\n"}
        self.assertIn("it has no parts", self.add_unit("shop.target", files))
        self.on("node1", "hactl package remove shop; systemctl enable till")
        self.assertIn("runs on node1", self.add_unit("shop.target", {}))
        self.on("node1", "systemctl is-active till")
        said = self.add_unit("bar.target", {"bar.target": "[Unit]\nWants=till.service\n"})
        self.assertIn("also starts till.service of package shop", said)

    def test_a_halt_script_that_stops_a_socket_does_not_hold_up_a_shutdown(self):
        self.form_as_the_readme_says()
        script = '#!/bin/sh\ntest "$1" = validate || systemctl "$1" door.socket door\n'
        for node in self.machines.names:
            self.machines.write(node, "/etc/systemd/system/door.socket", "[Socket]\nListenStream=/run/door\n")
            self.machines.write(node, "/etc/systemd/system/door.service", "[Service]\nExecStart=/bin/sleep 6001\n")
            self.machines.write(node, "/usr/local/bin/door", script, 0o755)
        self.machines.write("node1", "/root/p.conf", "package_name door\nexternal_script /usr/local/bin/door\n")
        self.on("node1", "hactl package add p.conf")
        # Neither a restart nor a job of somebody else makes a difference. The socket comes before this service.
        self.machines.write("node1", "/etc/systemd/system/door.socket.d/a.conf", "[Unit]\nBefore=mainstay.service\n")
        self.on("node1", "systemctl daemon-reload; systemd-run --no-block -u backup -p Type=oneshot sleep 6002")
        self.on("node1", "systemctl restart mainstay; hactl package move door node1")
        # The stop command of a package's unit may wait in the same way.
        once = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=systemctl start gate.socket\n"
        self.add_unit("wrap", {"wrap.service": once + "ExecStop=systemctl stop gate.socket\n",
                               "gate.socket": "[Socket]\nListenStream=/run/gate\n",
                               "gate.service": "[Service]\nExecStart=/bin/true\n"})
        self.runs_on("node1", "wrap")
        # So may systemd-umount. The name of this unit has a backslash.
        script = ('#!/bin/sh\ncase $1 in start) systemd-mount -t tmpfs none /srv/a-b ;;\n'
                  'stop) systemd-umount /srv/a-b ;; esac\n')
        for node in self.machines.names:
            self.machines.write(node, "/usr/local/bin/shelf", script, 0o755)
        self.machines.write("node1", "/root/p.conf", "package_name shelf\nexternal_script /usr/local/bin/shelf\n")
        self.on("node1", "hactl package add p.conf; hactl package move shelf node1; findmnt /srv/a-b")
        self.on("node1", "systemctl poweroff", check=False)
        self.runs_on("node2", "shelf")
        self.runs_on("node2", "door")
        self.until("node2", "hactl history", "package wrap on node1: halted")
        self.assertNotRegex(self.on("node2", "hactl history"), "halt_exit|fence")

    def test_a_halt_ends_the_alarm_about_a_server_that_ran_by_itself(self):
        self.form_as_the_readme_says()
        self.only_the_node_of_the_package_starts_its_unit()
        self.on("node2", f"touch {PERMIT}; systemctl start nginx")
        self.until("node1", "hactl status", "by itself")
        self.on("node1", "hactl package move web node2; hactl package move web node1")
        self.until("node1", "hactl status --check", "OK")
        self.assertEqual(self.on("node1", "hactl history").count("has a part of package"), 1)
        self.refused("node2", "systemctl start nginx; pgrep nginx")
        self.a_start_that_waits_fails_no_halt()
        self.on("node1", "systemctl stop holder; hactl package halt web; hactl package remove web")
        self.until("node2", "systemctl start nginx; systemctl is-active nginx && echo runs", "runs")

    def test_a_failed_start_does_not_hide_a_server_that_was_started_by_its_own_tool(self):
        self.form_as_the_readme_says()
        self.only_the_node_of_the_package_starts_its_unit()
        self.on("node2", "nginx")
        self.until("node1", "hactl status | tr -s ' \\n' ' '", "outside of systemd, as process")
        self.assertIn("(unfit)", self.on("node1", "hactl status", check=False))
        self.on("node1", "hactl node halt node1 --yes", check=False)
        self.until("node1", "hactl history", "End that first")
        self.assertNotIn("by itself any more", self.on("node1", "hactl history"))
        # The same look finds the usual mistake in an override: a second ExecStart=.
        override = "/etc/systemd/system/nginx.service.d/override.conf"
        self.machines.write("node2", override, "[Service]\nExecStart=/usr/sbin/nginx\n")
        self.on("node2", "systemctl daemon-reload; nginx -s stop")
        self.until("node1", "hactl history", "by itself any more")
        self.until("node1", "hactl status", "systemd can't load nginx.service")
        self.on("node2", f"rm {override}; systemctl daemon-reload")
        self.until("node1", "hactl history", "node2 has what package web needs")

    def wait_for_the_lock(self, node, unit):
        self.until(node, f"systemctl show -p DropInPaths {unit}", "zz-mainstay-lock.conf")

    def only_the_node_of_the_package_starts_its_unit(self):
        self.wait_for_the_lock("node2", "nginx")
        self.on("node2", "systemctl enable nginx; systemctl reboot", check=False)
        self.until("node1", "hactl history | grep -c 'node2 joined'", "2")
        self.until("node1", "hactl status", "any one of 2 nodes")
        # So many starts in a row would use up the unit's start limit, if they counted.
        self.refused("node2", "for i in $(seq 8); do systemctl start nginx; done; pgrep nginx")
        self.assertIn(PERMIT, self.on("node2", "systemctl status --full nginx", check=False))
        self.refused("node2", f"{INSTALL}; systemctl start nginx; pgrep nginx")
        self.on("node2", "systemctl disable nginx mainstay")
        self.until("node2", "hactl status", "systemctl enable mainstay")
        self.assertIn("systemctl enable mainstay", self.refused("node2", "hactl status --check"))
        # In maintenance an administrator starts the server by hand, and so on a detached node.
        self.on("node1", "hactl package disable web; hactl package halt web")
        self.on("node1", "hactl package maintenance on web --node node1; hactl package start web --to address")
        self.on("node1", "systemctl start nginx; pgrep nginx; systemctl stop nginx")
        self.on("node1", "hactl package halt web --partial; hactl package maintenance off web")
        self.on("node1", "hactl package start web --node node1; hactl package enable web; hactl node detach node1")
        self.on("node1", f"systemctl stop mainstay; rm {PERMIT}; systemctl start mainstay")
        self.until("node1", f"ls {PERMIT} && echo there", "there")
        self.on("node1", "systemctl restart nginx; hactl node attach node1; pgrep nginx")

    def a_start_that_waits_fails_no_halt(self):
        """Another unit asks for nginx again and again. Each of these starts waits for a third unit, and is skipped."""
        units = {"slow": "[Service]\nType=oneshot\nExecStart=/bin/sleep 1\n",
                 "holder": "[Unit]\nUpholds=nginx.service\n[Service]\nExecStart=/bin/sleep 3000\n"}
        for name, text in units.items():
            self.machines.write("node1", f"/etc/systemd/system/{name}.service", text)
        self.machines.write("node1", "/etc/systemd/system/nginx.service.d/slow.conf",
                            "[Unit]\nWants=slow.service\nAfter=slow.service\n")
        self.on("node1", "systemctl daemon-reload; systemctl start holder; hactl package move web node2")
        self.refused("node1", "pgrep nginx")

    def test_the_parts_of_a_target(self):
        self.form_as_the_readme_says()
        part = "[Unit]\nPartOf=stack.target\n{}\n[Service]\nExecStart=/bin/sleep 2000\n" \
               "ExecStopPost=/bin/sh -c 'echo %N >>/run/stopped'\n"
        units = {"stack.target": "[Unit]\nWants=sa.service sb.service sc.service sd.service\n",
                 "sa.service": part.format(""), "sb.service": part.format("After=sa.service"),
                 "sc.service": part.format("After=sb.service"),
                 "sd.service": part.format("After=sc.service\nRequires=base.service"),
                 "base.service": "[Service]\nExecStart=/bin/sleep 2001\n",
                 "both.service": "[Unit]\nRequires=base.service nginx.service\n[Service]\nExecStart=/bin/sleep 2002\n"}
        for node in self.machines.names:
            for name, text in units.items():
                self.machines.write(node, f"/etc/systemd/system/{name}", text)
        self.machines.write("node1", "/root/db.conf", DB.replace("postgresql@15-main", "base") +
                            "resource_name stack\nresource_plugin systemd-unit\nresource_param unit stack.target\n"
                            "resource_restart 1\nresource_check_interval 1\n")
        self.on("node1", "hactl package add db.conf; systemctl kill -s KILL base")
        self.until("node1", "cat /run/stopped; systemctl is-active sd", "sd\nactive")
        self.on("node1", "rm /run/stopped; systemctl start both; hactl package move db node2")
        self.assertEqual(self.on("node1", "cat /run/stopped").split(), ["sd", "sc", "sb", "sa"])
        # `both` was stopped with db. Its start would start nginx, which runs on node2 by then.
        self.on("node1", "hactl package move web node2; hactl package move db node1")
        self.refused("node1", "systemctl is-active nginx")
        self.on("node1", "hactl package move web node1")
        self.until("node1", "pgrep -ax sleep", "2002")
        self.on("node1", "systemctl kill sb")
        self.until("node1", "hactl history", "sb.service has ended")

    def test_a_restart_in_place_brings_back_what_needs_the_unit(self):
        self.form_with("postgresql@15-main", "resource_restart 1\n")
        self.machines.write("node1", "/etc/systemd/system/user.service",
                            "[Unit]\nRequires=postgresql@15-main.service\n[Service]\nExecStart=/bin/sleep 1004\n")
        self.on("node1", "systemctl start user; systemctl kill -s KILL postgresql@15-main")
        self.until("node1", QUERY, "42")
        self.until("node1", "pgrep -ax sleep", "1004")
        # An upgrade of PostgreSQL would start the instance again wherever this unit is active.
        self.on("node1", "systemctl start postgresql; hactl package move db node2")
        self.refused("node1", "systemctl is-active postgresql")

    def test_a_unit_that_waits_for_its_restart_is_not_gone(self):
        self.form_with("behind")
        self.on("node1", "touch /run/closed; systemctl restart --no-block gate")
        self.until("node1", "hactl status", "waits for its start")
        self.on("node1", "rm /run/closed")
        self.until("node1", "hactl status --check", "OK")
        self.runs_on("node1", "db")

    def test_a_stop_of_the_cluster_while_a_unit_waits_for_its_start(self):
        self.form_with("behind")
        self.on("node2", "touch /run/closed; systemd-run hactl package move db node2")
        self.until("node2", "systemctl list-jobs", "behind")
        self.on("node2", "systemctl stop mainstay")
        self.runs_on("node1", "db")
        self.on("node2", "rm /run/closed; systemctl start gate")
        self.refused("node2", "systemctl is-active behind")

    def test_forced_shutdowns_and_a_unit_that_is_ordered_after_the_cluster(self):
        self.form_with("late")
        self.assertNotIn("late", self.on("node1", "systemctl show -p After mainstay"))
        # systemd ends first, so the halt fails. This machine would never boot again by itself.
        self.on("node1", "systemctl poweroff --force", check=False)
        self.runs_on("node2", "db")
        self.until("node2", "curl -sf -m 1 10.77.0.100", "nginx")
        self.until("node2", "hactl status", "any one of 2 nodes")
        # The same in an ordinary shutdown.
        for node in self.machines.names:
            self.machines.write(node, "/opt/stuck", '#!/bin/sh\ntest "$1" != stop\n', 0o755)
        self.machines.write("node1", "/root/stuck.conf",
                            "package_name stuck\nnode_name node2\nnode_name node1\nexternal_script /opt/stuck\n")
        self.on("node1", "hactl package add stuck.conf")
        self.runs_on("node2", "stuck")
        self.on("node2", "systemctl poweroff", check=False)
        self.runs_on("node1", "stuck")
        self.assertIn("the machine of node node2 is being shut down", self.on("node1", "hactl history"))

    def test_another_unit_orders_a_running_one_after_the_cluster(self):
        self.form_with("app1.2")  # it comes after multi-user.target, and so after all that is enabled
        self.machines.write("node1", "/etc/systemd/system/exporter.service",
                            UNITS["late"] + "[Install]\nWantedBy=multi-user.target\n")
        order = "systemctl show -P After mainstay | grep -c app1.2"
        for change, ordered in (("enable", "0"), ("disable", "1"), ("enable", "0")):
            self.on("node1", f"systemctl {change} --now exporter")
            self.until("node1", order, ordered)
            self.until("node1", "hactl status --check", "MAINSTAY OK" if ordered == "1" else "is ordered after")
        self.on("node1", "systemctl poweroff", check=False)
        self.runs_on("node2", "db")
        self.runs_on("node2")
        history = self.on("node2", "hactl history")
        self.assertIn("package web on node1: halted", history)
        self.assertNotRegex(history, "halt_exit|fence node1")

    def test_a_restart_in_place_does_not_fail_the_package_that_needs_it(self):
        self.form_with("postgresql@15-main", "resource_restart 1\n")
        self.machines.write("node1", "/root/app.conf", DB.replace("db", "app").replace("postgresql@15-main", "client") +
                            "dependency_name db\ndependency_condition db = UP\n")
        self.on("node2", "systemctl start client")
        self.assertIn("client.service runs already on node2", self.refused("node1", "hactl package add app.conf"))
        self.on("node2", "systemctl stop client postgresql@15-main")
        self.on("node1", "hactl package add app.conf; systemctl kill -s KILL postgresql@15-main")
        self.until("node1", "cat /var/log/mainstay/app.log", "does not count")
        self.until("node1", "pgrep -ax sleep", "1007")
        self.runs_on("node1", "app")
        self.assertNotIn("service_failed", self.on("node1", "hactl history"))

    def test_a_timer_that_a_halt_has_stopped_comes_back_after_a_restart_of_the_cluster(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/etc/systemd/system/backup.timer", "[Timer]\nOnCalendar=yearly\n")
        self.machines.write("node1", "/etc/systemd/system/backup.service",
                            "[Unit]\nRequisite=nginx.service\n[Service]\nExecStart=/bin/true\n")
        self.on("node1", "systemctl start backup.timer; systemctl restart mainstay")
        self.refused("node1", "systemctl is-active backup.timer")
        self.until("node1", "hactl package move web node1", "runs on node1")
        self.until("node1", "systemctl show -p ActiveState backup.timer", "=active")
