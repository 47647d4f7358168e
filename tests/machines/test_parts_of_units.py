"""What holds for the unit of a resource also holds when that unit is a part of a target."""
import json

from case import INSTALL, MachinesCase

# A file stands for the server that another program runs.
HANDS_OVER = "Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/touch /run/%N.up\nExecStop=/bin/rm -f /run/%N.up\n"
CLIENT = "ExecStartPre=/bin/touch /run/%N.up\nExecStart=/bin/sleep 7000\nExecStop=/usr/bin/docker /run/%N.up\n"
INIT_SCRIPT = "Type=forking\nRemainAfterExit=yes\nGuessMainPID=no\nExecStart=/usr/bin/setsid -f /bin/sleep 5555\n"
NOTES = "/run/mainstay-notes"
STATUS = "hactl status | tr -s ' \\n' ' '"


class PartsOfUnits(MachinesCase):
    def setUp(self):
        self.boot(1)
        self.on("node1", f"{INSTALL}; hactl cluster init one; cp /bin/rm /usr/bin/docker")

    def add(self, name, service, as_part=True, interval=1, kind="failover"):
        """Package NAME runs NAME.service. As a part, that has a healthy service beside it."""
        head = f"[Unit]\nStartLimitIntervalSec=0\nPartOf={name + '.target' if as_part else ''}\n[Service]\n"
        units = {f"{name}.service": head + service, f"{name}-well.service": head + "ExecStart=/bin/sleep 9000\n",
                 f"{name}.target": f"[Unit]\nWants={name}.service {name}-well.service\n"}
        for unit, text in units.items():
            self.machines.write("node1", f"/usr/lib/systemd/system/{unit}", text)
        self.machines.write("node1", "/root/p.conf", f"package_name {name}\npackage_type {kind}\nnode_name node1\n"
                            f"resource_name r\nresource_plugin systemd-unit\nresource_check_interval {interval}\n"
                            f"resource_param unit {name}.{'target' if as_part else 'service'}\n")
        self.on("node1", "hactl package add p.conf")

    def state_of_resource(self):
        return json.loads(self.on("node1", "hactl status --json"))["packages"][0]["resources"][0]["state"]

    def test_no_halt_succeeds_without_the_stop_command(self):
        cases = [(HANDS_OVER, False, "--now"), (HANDS_OVER, True, ""), (HANDS_OVER, True, "--now"),
                 (CLIENT, False, ""), (CLIENT, True, "--now")]
        for number, (service, as_part, now) in enumerate(cases):
            name = f"u{number}"
            self.add(name, service, as_part)
            self.on("node1", f"systemctl mask {now} {name}")
            self.until("node1", STATUS, f"can't run the stop command of {name}.service")
            self.assertIn("Restore the file", self.refused("node1", f"hactl package halt {name}"))
            self.on("node1", f"test -e /run/{name}.up; systemctl unmask {name}; hactl package halt {name}")
            self.on("node1", f"test ! -e /run/{name}.up")

    def test_the_programs_that_run_after_the_start_are_looked_for(self):
        self.on("node1", "cp /bin/true /usr/local/bin/post; cp /bin/rm /usr/local/bin/down")
        self.add("late", HANDS_OVER.replace("/bin/rm", "/usr/local/bin/down") + "ExecStartPost=/usr/local/bin/post\n")
        self.on("node1", "rm /usr/local/bin/post; hactl cluster check")
        self.until("node1", STATUS, "late.service needs /usr/local/bin/post, which is missing")
        self.on("node1", "rm /usr/local/bin/down")
        self.assertIn("A halt may fail", self.refused("node1", "hactl node halt node1"))
        self.until("node1", STATUS, "late.service needs /usr/local/bin/down for its ExecStop=")
        self.on("node1", "test -e /run/late.up")

    def test_an_edited_stop_command_is_not_believed_at_once(self):
        self.add("box", HANDS_OVER, as_part=False)
        self.on("node1", "sed -i s/N.up/N.new/ /usr/lib/systemd/system/box.service; systemctl daemon-reload")
        self.until("node1", STATUS, "Restore them, or the next halt fails")
        self.assertIn("The halt may fail", self.refused("node1", "hactl package move box"))
        self.assertIn("halt_exit_1", self.on("node1", "hactl package halt box --plan || true"))
        for _ in range(2):
            self.assertIn(f"{NOTES}/edited/box.service", self.refused("node1", "hactl package halt box"))
        self.assertEqual(self.state_of_resource(), "unknown")
        self.on("node1", f"rm /run/box.up {NOTES}/edited/box.service")
        self.on("node1", "hactl package halt box; hactl package start box; hactl package halt box")

    def test_a_unit_that_an_earlier_build_has_started_is_masked_in_maintenance(self):
        self.add("stack", HANDS_OVER, as_part=False)
        self.on("node1", f"rm {NOTES}/oneshot/stack.service")
        self.until("node1", f"ls {NOTES}/oneshot", "stack.service")
        self.on("node1", "hactl package disable stack; hactl package maintenance on stack; systemctl mask --now stack")
        self.until("node1", "cat /var/log/mainstay/mainstayd.log", "can't run the stop command")
        self.machines.wait("the resource has failed", lambda: self.state_of_resource() == "failed")
        self.on("node1", "systemctl unmask stack; hactl package halt stack; test ! -e /run/stack.up")

    def test_a_part_that_was_stopped_and_retired_holds_no_halt_up(self):
        self.add("old", HANDS_OVER)
        units = "/usr/lib/systemd/system"
        self.on("node1", f"sed -i 's/old.service //' {units}/old.target; systemctl daemon-reload; systemctl stop old")
        self.until("node1", f"test -e {NOTES}/oneshot/old.service || echo gone", "gone")
        self.on("node1", f"rm {units}/old.service; systemctl daemon-reload; hactl package halt old")

    def test_requests_to_start_a_unit_neither_fail_its_halt_nor_hide_a_failure(self):
        """Any client can cause them, through a socket whose service wants the unit."""
        self.machines.write("node1", "/usr/bin/docker", "#!/bin/sh\nfor i in $(seq 20); do\n"
                            "systemctl start --no-block box; systemctl list-jobs\ndone\nrm $1\n", 0o755)
        self.add("box", CLIENT, as_part=False)
        self.on("node1", "hactl package halt box; test ! -e /run/box.up; hactl package start box")
        self.on("node1", "rm /run/box.up; sed -i 's/seq 20/seq 2/' /usr/bin/docker")
        self.assertIn("stop command of box.service has failed", self.refused("node1", "hactl package halt box"))

    def test_what_may_be_dead_is_warned_of(self):
        self.add("stays", "RemainAfterExit=yes\nExecStart=/bin/sleep 4444\n", as_part=False)
        self.machines.write("node1", "/usr/lib/systemd/system/worker.service",
                            "[Unit]\nPartOf=main.service\n[Service]\nExecStart=/bin/sleep 4444\n")
        self.add("main", "ExecStart=/bin/sleep 3333\n[Unit]\nWants=worker.service\n", as_part=False)
        self.machines.write("node1", "/usr/lib/systemd/system/door.socket",
                            "[Unit]\nPartOf=door.target\n[Socket]\nListenStream=8123\n")
        self.add("door", "ExecStart=/bin/sleep 2222\n[Unit]\nRequires=door.socket\n")
        self.add("skip", "ExecStart=/bin/sleep 1111\n[Unit]\nConditionPathExists=!/run/skip\n")
        self.on("node1", "pkill -xf '/bin/sleep 4444'; systemctl stop door.socket")
        self.on("node1", "touch /run/skip; systemctl restart skip")
        self.until("node1", STATUS, "its part skip.service has ended, and systemd has skipped")
        self.until("node1", STATUS, "its part door.socket does not listen")
        self.until("node1", STATUS, "stays.service has no process")
        self.until("node1", STATUS, "its part worker.service has ended")
        self.assertNotIn("service_failed", self.on("node1", "hactl history"))

    def test_a_restart_brings_the_sockets_and_timers_of_its_service_back(self):
        server, timer = "[Service]\nExecStart=/bin/sleep 8000\n", "[Timer]\nOnActiveSec=1h\nUnit=job.service\n"
        units = {"a.service": server, "b.service": server,
                 "job.service": "[Service]\nType=oneshot\nExecStart=/bin/id\n",
                 "a.socket": "[Socket]\nListenStream=/run/a\n", "b.socket": "[Socket]\nListenStream=/run/b\n",
                 "x.timer": timer, "y.timer": timer, "z.target": "[Unit]\nWants=z-job.timer\n",
                 "z-job.timer": "[Unit]\nPartOf=z.target\n" + timer.replace("job", "%j")}
        for unit, text in units.items():
            self.machines.write("node1", f"/usr/lib/systemd/system/{unit}", text)
        packages = {"a": ["a.socket", "a"], "b": ["b"], "t": ["x.timer", "y.timer"], "z": ["z.target"]}
        for name, own in packages.items():
            self.machines.write("node1", f"/root/{name}.conf", f"package_name {name}\nresource_restart 5\n" + "".join(
                f"resource_name r{i}\nresource_plugin systemd-unit\nresource_param unit {unit}\n"
                for i, unit in enumerate(own)))
        self.on("node1", "systemctl start b.socket; for name in a b t; do hactl package add $name.conf; done")
        self.assertIn("put both resources into one package", self.refused("node1", "hactl package add z.conf"))
        down = "echo down: $(systemctl is-active a a.socket b b.socket x.timer y.timer | grep -cvx active)"
        for fault in ("pkill -9 -xf '/bin/sleep 8000'; systemctl stop y.timer", "systemctl stop a.socket x.timer"):
            self.on("node1", fault)
            self.until("node1", down, "down: 0")
        self.assertNotIn("service_failed", self.on("node1", "hactl history"))

    def test_a_part_without_its_server_is_noticed(self):
        self.add("script", INIT_SCRIPT)
        self.add("stack", HANDS_OVER)
        self.add("loop", "Restart=always\nRestartSec=0\nExecStart=/bin/sleep 1\n", interval=3)
        self.on("node1", "pkill -xf '/bin/sleep 5555'; systemctl stop stack")
        for name in ("script", "stack"):
            self.until("node1", "hactl history | grep service_failed", f"its part {name}.service has ended")
        self.until("node1", STATUS, "restarts its part loop.service again and again")

    def test_the_restart_of_a_part_is_seen_in_each_kind_of_unit(self):
        slow = "ExecStartPre=/bin/sh -c 'while test -e /run/slow; do sleep 0.1; done'\nExecStart=/bin/sleep 4444\n"
        units = {"worker.service": "[Unit]\nPartOf=main.service\n[Service]\n" + slow,
                 "loop.service": "[Unit]\nPartOf=other.service\nStartLimitIntervalSec=0\n"
                                 "[Service]\nRestart=always\nRestartSec=0\nExecStart=/bin/sleep 1\n",
                 "door.socket": "[Unit]\nPartOf=door.target\n[Socket]\nListenStream=8123\n",
                 "box-well.service.d/a.conf": "[Service]\nExecStart=\n" + slow}
        for unit, text in units.items():
            self.machines.write("node1", f"/usr/lib/systemd/system/{unit}", text)
        self.add("main", "ExecStart=/bin/sleep 3333\n[Unit]\nWants=worker.service\n", as_part=False)
        self.add("other", "ExecStart=/bin/sleep 3333\n[Unit]\nWants=loop.service\n", as_part=False, interval=3)
        self.add("door", slow + "[Unit]\nRequires=door.socket\n")
        self.add("box", HANDS_OVER)
        self.on("node1", "systemctl mask box; touch /run/slow; systemctl restart --no-block worker door box-well")
        for package, part in (("main", "worker"), ("door", "door"), ("box", "box-well")):
            self.until("node1", STATUS, f"{package}: resource r is not fully up: {part}.service is activating")
        self.until("node1", STATUS, "restarts its part loop.service again and again")
        # No restart may take back the warning that keeps a move from stranding the package.
        self.until("node1", STATUS, "the next halt fails")
        self.on("node1", "rm /run/slow")
        for package in ("main", "door", "box"):
            self.until("node1", STATUS, f"{package} running")
        self.assertIn("the next halt fails", self.on("node1", STATUS))
        self.assertNotIn("seen again", self.on("node1", "hactl history --package box"))

    def test_the_failed_job_of_a_timer_only_warns(self):
        self.machines.write("node1", "/usr/lib/systemd/system/job.timer",
                            "[Unit]\nPartOf=job.target\nRequires=job.service\n[Timer]\nOnActiveSec=1h\n")
        self.machines.write("node1", "/etc/systemd/system/job.target.d/a.conf", "[Unit]\nWants=job.timer\n")
        self.add("job", "Type=oneshot\nExecStart=/bin/false\n")
        self.until("node1", STATUS, "its job job.service has failed")
        self.assertNotIn("service_failed", self.on("node1", "hactl history"))
        self.machines.write("node1", "/usr/lib/systemd/system/web.timer", "[Timer]\nOnActiveSec=1h\n")
        self.add("web", "ExecStart=/bin/sleep 4444\n")
        self.on("node1", "systemctl start web.timer; systemctl stop web")
        self.until("node1", STATUS, "its part web.service has ended. If it is a job")
        self.on("node1", "systemctl start web; systemctl kill -s KILL web")
        self.until("node1", "hactl history | grep service_failed", "its part web.service has failed")

    def test_a_start_repeats_no_job_and_revives_no_retired_unit(self):
        self.add("db", "ExecStart=/bin/sleep 4444\n", as_part=False)
        head = "[Unit]\nRequires=db.service\n[Service]\n"
        units = {f"{name}.service": head + "ExecStart=/bin/sleep 3333\n" for name in ("client", "retired", "mail")}
        units["restore.service"] = head + "Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/date\n"
        units["mail.timer"] = "[Timer]\nOnCalendar=2099-01-01\n"
        for unit, text in units.items():
            self.machines.write("node1", f"/etc/systemd/system/{unit}", text)
        self.on("node1", f"systemctl start {' '.join(units)}; hactl package halt db; "
                         "sed -i /Requires/d /etc/systemd/system/retired.service; systemctl daemon-reload; "
                         "hactl package start db")
        self.until("node1", "systemctl list-jobs", "No jobs")
        states = self.on("node1", f"systemctl is-active {' '.join(units)}").split()
        self.assertEqual([unit for unit, state in zip(units, states) if state == "active"],
                         ["client.service", "mail.timer"])

    def test_a_start_waits_for_the_program_of_a_simple_unit(self):
        self.add("db", "Restart=always\nRestartSec=1\nExecStart=/bin/sh -c 'rm /run/once || exec sleep 4444'\n", False)
        self.on("node1", "hactl package halt db; touch /run/once; hactl package start db; hactl package halt db")
        self.on("node1", "echo User=nosuch >>/usr/lib/systemd/system/db.service; systemctl daemon-reload")
        self.assertIn("did not start", self.refused("node1", "hactl package start db"))

    def test_a_slow_start_after_two_crashes_goes_on(self):
        self.add("db", "Restart=always\nRestartSec=0\nExecStart=/bin/sleep 4444\n"
                       "ExecStartPost=/bin/sh -c 'test ! -e /run/slow || sleep 8'\n", as_part=False)
        for count in (1, 2):
            self.on("node1", "touch /run/slow; systemctl kill -s KILL db || true")
            self.until("node1", "systemctl show --value -p NRestarts,SubState db | xargs", f"{count} start-post")
        self.until("node1", "systemctl show -p ActiveState db", "=active")
        self.assertNotIn("service_failed", self.on("node1", "hactl history"))

    def test_no_part_is_started_over_a_server_that_its_own_tool_has_started(self):
        self.machines.write("node1", "/root/p.conf", "package_name db\nnode_name node1\nresource_name r\n"
                            "resource_plugin systemd-unit\nresource_param unit postgresql\n")
        self.on("node1", "hactl package add p.conf; hactl package halt db")
        self.on("node1", "su - postgres -c 'pg_ctlcluster 15 main start' >/dev/null 2>&1")
        self.refused("node1", "hactl package start db node1")
        history = self.on("node1", "hactl history")
        # If the node has found that server by itself, the start is not even tried.
        if history.count("start db on node1:") > 1:
            self.assertIn("End that first", history)
        else:
            self.assertIn("outside of systemd", history)
        self.assertNotIn("halt_exit_1", history)
        self.on("node1", "test -s /run/postgresql/15-main.pid")

    def test_such_a_server_fails_the_halt_of_an_ordinary_service_too(self):
        self.machines.write("node1", "/etc/systemd/system/nginx.service.d/a.conf", "[Unit]\nPartOf=app.service\n")
        self.on("node1", "systemctl disable --now nginx")
        self.add("app", "ExecStart=/bin/sleep 4444\n[Unit]\nWants=nginx.service\nAfter=nginx.service\n", as_part=False)
        self.on("node1", "systemctl stop nginx; nginx >/dev/null 2>&1")
        self.refused("node1", "hactl package halt app")
        self.assertIn("nginx.service runs outside of systemd", self.on("node1", "hactl history"))

    def test_the_server_of_a_crashed_former_part_is_stopped(self):
        self.add("box", CLIENT)
        self.on("node1", "sed -i /PartOf/d /usr/lib/systemd/system/box.service; systemctl daemon-reload; "
                         "systemctl kill -s KILL box")
        self.until("node1", STATUS, "its former part box.service has ended")
        self.on("node1", "systemctl reset-failed box")
        self.until("node1", "hactl status | grep -c 'former part'", "0")
        self.on("node1", "hactl package halt box; test ! -e /run/box.up")

    def test_the_notes_of_an_earlier_build_count(self):
        self.add("stack", HANDS_OVER, interval=600)
        self.on("node1", "systemctl mask --now stack; cd /run/systemd/system; "
                         f"mv {NOTES}/oneshot/stack.service stack.service.d/mainstay-oneshot; "
                         f"mv {NOTES}/family/stack.target stack.target.d/mainstay-family")
        self.assertIn("Restore the file", self.refused("node1", "hactl package halt stack"))

    def test_a_late_part_of_a_multi_node_package_after_a_reload(self):
        self.add("main", "ExecStart=/bin/sleep 3333\n[Unit]\nWants=late.service\n", as_part=False, kind="multi_node")
        self.machines.write("node1", "/usr/lib/systemd/system/late.service",
                            "[Unit]\nPartOf=main.service\n[Service]\n" + HANDS_OVER)
        self.on("node1", "systemctl reload mainstay; systemctl daemon-reload; systemctl start late")
        self.until("node1", f"ls {NOTES}/oneshot", "late.service")
        self.on("node1", "systemctl mask --now late")
        self.until("node1", STATUS, "can't run the stop command of late.service")

    def test_the_check_reads_the_drop_ins_of_prefixes_aliases_and_helpers(self):
        self.add("db", "ExecStart=/bin/sleep 4444\n", as_part=False)
        etc = "/etc/systemd/system"
        for unit, head in (("a-b", "[Unit]\nWants=helper.service\n"), ("helper", "")):
            self.machines.write("node1", f"{etc}/{unit}.service", head + "[Service]\nExecStart=/bin/sleep 3333\n")
        self.on("node1", f"ln -s a-b.service {etc}/alias.service; sed -i s/db/a-b/ p.conf")
        for name, line, wanted in (("a-", "ConditionPathExists=", "undoes"), ("a-", "PartOf=db.service", "fails"),
                                   ("alias", "ConditionPathExists=", "undoes"),
                                   ("helper", "Conflicts=db.service", "fails")):
            self.machines.write("node1", f"{etc}/{name}.service.d/zz-site.conf", f"[Unit]\n{line}\n")
            self.assertIn(wanted, self.refused("node1", "hactl package add p.conf"))
            self.on("node1", f"rm {etc}/{name}.service.d/zz-site.conf")
        self.on("node1", "hactl package add p.conf")
