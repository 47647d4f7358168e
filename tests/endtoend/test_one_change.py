"""One thing at a time, from any node: the files on all nodes follow, and the package that runs is not disturbed."""
import os
import re

from mainstay_case import MainstayCase
from cluster import PROGRAMS, program

MAIL = "# Ask Bob.\npackage_name mail\npev_PASSWORD s3cr3t\nservice_name mail_s\n  service_cmd /bin/sleep 1000\n"
PACKAGES = "/etc/mainstay/packages"


class OneChange(MainstayCase):
    smoke = True

    def hactl(self, node, *words, code=0, variables=()):
        done = self.lab.run(node, "env", *variables, program("hactl"), *words, check=False, limit_s=60)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def text(self, node, path):
        if not os.path.exists(self.lab.path(node, path)):
            return ""
        with open(self.lab.path(node, path)) as file:
            return file.read()

    def files_follow(self, *nodes):
        for node in nodes or self.lab.names:
            said = [""]

            def same():
                done = self.lab.hactl(node, "cluster", "check", check=False)
                said[0] = done.stdout + done.stderr
                return done.returncode == 0 and "would change" not in done.stdout and not done.stderr.count("without")
            self.lab.wait(lambda: f"the files of {node} are in force: {said[0]}", same)

    def add_and_change(self):
        self.lab.write("node1", "/var/mail.conf", MAIL)
        self.assertIn("mail runs on node1", self.hactl("node1", "package", "add", "/var/mail.conf"))
        self.hactl("node1", "package", "add", "/var/mail.conf", "--exit-code")
        self.files_follow()
        self.assertEqual(self.text("node1", f"{PACKAGES}/mail.conf"), MAIL)
        self.hactl("node3", "cluster", "apply", "--exit-code")
        # An edit that lies around is neither applied along with another change, nor lost.
        draft = self.text("node2", f"{PACKAGES}/web.conf") + "priority 3\n"
        self.lab.write("node2", f"{PACKAGES}/web.conf", draft)
        self.lab.write("node2", "/var/mail.conf", MAIL.replace("# Ask Bob.\n", "") + "priority 9\n")
        self.assertNotIn("web", self.hactl("node2", "package", "change", "/var/mail.conf", "--exit-code", code=7))
        self.lab.wait("node1 has the change", lambda: "priority" in self.text("node1", f"{PACKAGES}/mail.conf"))
        self.files_follow("node1")
        self.assertIn("# Ask Bob.", self.text("node1", f"{PACKAGES}/mail.conf"))
        self.lab.write("node1", "/var/yesterday.conf", self.hactl("node1", "cluster", "get"))
        self.hactl("node1", "edit", "web", "--yes", variables=["EDITOR=echo priority 4 >>"])
        said = self.hactl("node1", "cluster", "apply", "/var/yesterday.conf", code=1)
        self.assertRegex(said, "not in force any more.*It would change: .*priority 4")
        self.files_follow()
        self.assertEqual(self.text("node2", f"{PACKAGES}/web.conf.unapplied"), draft)

    def refused_edits(self):
        said = self.hactl("node1", "edit", "--yes", code=1, variables=["EDITOR=echo member_timout 2s >>"])
        self.assertIn("did you mean member_timeout", said)
        faster = f"EDITOR={program('hactl')} package change /var/mail.conf; echo log_level 1 >>"
        said = self.hactl("node1", "edit", "web", "--yes", code=1, variables=[faster])
        self.assertIn("somebody else", said)
        self.assertIn("your text is kept in", said)

    def late_edit_of_the_old_text(self):
        """The lock keeps node3 from updating its file until that has been edited."""
        self.files_follow()
        self.lab.run("node3", "sh", "-c", f"sed 's/^priority 4/priority 5/' {PACKAGES}/web.conf >/var/web.conf")
        self.lab.run("node3", "flock", "/run/mainstay/files.lock", "sh", "-ec",
                     f"{program('hactl')} cluster apply /etc/mainstay/cluster.conf {PACKAGES}/mail.conf /var/web.conf; "
                     f"echo '# Late.' >>{PACKAGES}/web.conf", limit_s=60)
        self.hactl("node3", "cluster", "apply", "--exit-code")
        self.assertRegex(self.text("node3", f"{PACKAGES}/web.conf"), "(?s)priority 5.*# Late")

    def apply_takes_nothing_back(self):
        self.files_follow()
        self.lab.run("node3", "mount", "--bind", "-o", "ro", PACKAGES, PACKAGES)
        self.hactl("node1", "edit", "mail", "--yes", variables=["EDITOR=echo log_level 2 >>"])
        self.lab.wait("node3 has it", lambda: "log_level" in self.hactl("node3", "cluster", "check"))
        self.assertIn("may lack the newest", self.hactl("node3", "cluster", "apply", "--wait", "1s", code=1))
        self.lab.wait("its status says so", lambda: "not what is in force" in str(self.lab.status("node3")["hints"]))
        self.lab.run("node3", "sh", "-c", f"umount -l {PACKAGES}; echo '# A note.' >>{PACKAGES}/mail.conf")
        self.hactl("node3", "cluster", "apply", "--exit-code")

    def a_file_of_a_user_does_not_become_roots(self):
        self.files_follow()
        file = f"{PACKAGES}/mail.conf"
        self.lab.run("node3", "sh", "-c", f"chmod 666 {file}; cat >>{file}", text=MAIL.replace("mail", "evil"))
        said = self.hactl("node3", "edit", "mail", "--yes", variables=["EDITOR=sed -i /log_level/s/2/3/"])
        self.assertIn("files are not updated", said)
        self.lab.wait("its status says so", lambda: "anybody may change" in str(self.lab.status("node3")["hints"]))
        self.assertEqual(os.stat(self.lab.path("node3", file)).st_mode & 0o777, 0o666)
        self.lab.run("node3", "rm", file)
        self.files_follow()
        self.assertNotIn("evil", self.hactl("node3", "cluster", "get"))

    def an_add_is_finished_by_the_next(self):
        needs = "dependency_name d\n  dependency_condition zdb = UP\n"
        text = MAIL.replace("mail", "zapp") + needs + MAIL.replace("mail", "zdb")
        self.lab.write("node1", f"{PACKAGES}/z.conf", text)
        self.hactl("node1", "cluster", "apply")
        self.assertIn("zapp runs on", self.hactl("node1", "package", "add", f"{PACKAGES}/z.conf"))
        self.assertTrue(self.lab.package("zapp")["switching"])
        # As after an add that was interrupted during the start.
        self.lab.write("node1", f"{PACKAGES}/zrest.conf", MAIL.replace("mail", "zrest"))
        self.hactl("node1", "cluster", "apply")
        self.hactl("node1", "package", "start", "zrest")
        self.assertIn("is on now", self.hactl("node1", "package", "add", f"{PACKAGES}/zrest.conf"))

    def an_add_does_not_undo_a_disable(self):
        head = "package_name {0}\nnode_name node1\nservice_name {0}\nservice_cmd /bin/sleep 1000\n"
        waits = "service_ready_cmd /usr/bin/test -e /var/ready\n"
        self.lab.write("node1", "/var/two.conf", head.format("slow") + waits + head.format("zlate"))
        script = """$0 package add /var/two.conf & add=$!
            until $0 status | grep -q '^slow  *starting'; do sleep 0.1; done
            $0 package disable slow --reason 'no data yet'; $0 package disable zlate; touch /var/ready; wait $add"""
        done = self.lab.run("node1", "sh", "-c", script, program("hactl"), check=False, limit_s=60)
        said = " ".join(done.stderr.split())
        self.assertEqual(done.returncode, 1, said)
        self.assertRegex(said, "slow is added and was started, but not enabled: .*no data yet")
        self.assertIn("zlate is added, but not started", said)
        self.assertEqual([(self.lab.package(name)["state"], self.lab.package(name)["switching"])
                          for name in ("slow", "zlate")], [("running", False), ("halted", False)])
        self.hactl("node1", "package", "halt", "slow")
        for name in ("slow", "zlate"):
            self.hactl("node1", "package", "remove", name)

    def a_service_that_ends_at_once_fails_the_add(self):
        self.lab.write("node1", "/var/brief.conf", "package_name brief\nnode_name node1\npriority 77\n"
                                                   "service_name brief\nservice_cmd /bin/sleep 0.1\n")
        said = self.hactl("node1", "package", "add", "/var/brief.conf", code=1)
        self.assertIn("hactl package enable brief", said)
        self.assertIn("may move or halt other packages", said)
        self.assertNotIn("--plan", said)  # a plan would leave out the node where it has failed
        self.hactl("node1", "package", "remove", "brief")

    def a_refused_start_tells_what_enable_would_halt(self):
        def package(name, rival):
            return (f"package_name {name}\nnode_name node1\nservice_name {name}\nservice_cmd /bin/sleep 1000\n"
                    f"dependency_name d\ndependency_condition {rival} = DOWN\n")
        self.lab.write("node1", "/var/rivals.conf", package("low", "top") + package("top", "low") + "priority 1\n")
        said = self.hactl("node1", "package", "add", "/var/rivals.conf", code=1)
        self.assertIn("may move or halt other packages", said)
        advice = re.search("hactl (package enable top --plan)", said)
        self.assertRegex(self.hactl("node1", *advice[1].split()), "halt.*low|low.*halt")
        self.hactl("node1", "package", "halt", "low")
        self.lab.write("node1", "/var/rest.conf", re.sub(r"(?ms)^package_name\s+(low|top)$.*?(?=^package_name|\Z)", "",
                                                         self.hactl("node1", "cluster", "get")))
        self.hactl("node1", "cluster", "apply", "/var/rest.conf", "--remove", "low", "--remove", "top")

    def a_refused_multi_node_package_gets_a_plan_too(self):
        head = "package_name {}\npackage_type multi_node\nexternal_script /bin/true\n"
        self.lab.write("node1", "/var/many.conf", head.format("base") + "auto_run no\n" + head.format("upper") +
                       "dependency_name d\ndependency_condition base = UP\n")
        said = self.hactl("node1", "package", "add", "/var/many.conf", code=1)
        self.assertIn("hactl package enable upper --plan", said)
        self.hactl("node1", "package", "enable", "upper", "--plan")
        for name in ("upper", "base"):
            self.hactl("node1", "package", "remove", name)

    def a_new_script_that_fails_fails_the_command(self):
        self.lab.write("node1", "/var/lone.conf", "package_name lone\nnode_name node1\nexternal_script /bin/true\n")
        self.hactl("node1", "package", "add", "/var/lone.conf")
        self.lab.write("node1", "/var/both.conf", "package_name lone\nnode_name node1\nexternal_script /bin/echo\n" +
                       self.text("node1", f"{PACKAGES}/web.conf") + "external_script /bin/true\n")
        self.assertIn("takes out of package lone", self.hactl("node1", "package", "change", "/var/both.conf", code=1))
        self.lab.write("node1", "/var/fails", '#!/bin/sh\ntest $1 != start\n', 0o755)
        editor = "EDITOR=echo external_script /var/fails >>"
        self.assertIn("lone runs without", self.hactl("node1", "edit", "lone", "--yes", code=1, variables=[editor]))
        self.lab.write("node1", "/var/stops", '#!/bin/sh\ntest $1 != stop || cat /var/go\n', 0o755)
        self.lab.run("node1", "mkfifo", "/var/go")
        self.hactl("node1", "edit", "lone", "--yes", variables=["EDITOR=sed -i s/fails/stops/"])
        removal = self.lab.spawn("node1", "env", "EDITOR=sed -i /stops/d", program("hactl"), "edit", "lone", "--yes")
        self.addCleanup(self.lab.end, removal)
        self.lab.wait_process("node1", "cat", "/var/go")
        self.lab.write("node1", "/var/heir.conf", "package_name heir\nnode_name node1\nexternal_script /var/stops\n")
        self.assertIn("may still be there", self.hactl("node1", "package", "add", "/var/heir.conf", code=1))
        self.assertIsNone(removal.poll())
        self.lab.run("node1", "sh", "-c", "echo >/var/go")
        self.assertEqual(removal.wait(60), 0)
        self.hactl("node1", "package", "halt", "lone")
        self.hactl("node1", "package", "remove", "lone")

    def a_typo_in_a_new_service_leaves_its_package_running(self):
        before = self.lab.package("web")["generation"]
        typo = "EDITOR=printf 'service_name typo\\nservice_cmd /bin/sleep typo\\nservice_restart 8\\n' >>"
        self.assertIn("typo does not stay up", self.hactl("node1", "edit", "web", "--yes", code=1, variables=[typo]))
        self.assertIn("did not take service typo", self.hactl("node1", "package", "move", "web", code=1))
        self.assertIn("this start may fail", self.hactl("node1", "node", "halt", "node1", "--plan"))
        self.hactl("node1", "edit", "web", "--yes", variables=["EDITOR=sed -i 's/sleep typo/sleep 1000/'"])
        self.lab.wait("the alarm has ended", lambda: "typo" not in str(self.lab.status("node1")["alarms"]))
        self.assertEqual(self.lab.package("web")["generation"], before)

    def maintenance_ends_where_no_plugin_has_to_answer(self):
        for words in ("disable", "maintenance on", "maintenance off", "enable"):
            self.hactl("node1", "package", *words.split(), "mail")

    def no_node_is_added_with_new_links(self):
        both = "heartbeat_port 406\nnode_name node4\n" + "".join(
            f"network_interface eth{i}\nheartbeat_ip 10.{77 + i}.0.4/24\n" for i in (0, 1))
        self.lab.write("node1", "/var/both.conf", self.lab.text + both)
        self.assertIn("two steps", self.lab.hactl("node1", "cluster", "apply", "/var/both.conf", check=False).stderr)

    def a_timer_that_catches_up(self):
        self.lab.write("node1", "/var/bill.conf", "package_name bill\nresource_name r\nresource_plugin systemd-unit\n"
                                                  "resource_param unit bill.timer\n")
        self.lab.run("node1", "sh", "-c", "mkdir -p /run/systemd/system; cat >/run/systemd/system/bill.timer",
                     text="[Timer]\nPersistent=true\n")
        done = self.lab.hactl("node1", "cluster", "check", "/etc/mainstay/cluster.conf", "/var/bill.conf", check=False)
        self.lab.run("node1", "rm", "-r", "/run/systemd/system")
        self.assertIn("bill.timer has Persistent=yes", done.stdout + done.stderr)

    def the_largest_configuration_can_be_changed(self):
        def apply(size, code):
            values = [(size + i) // 300 for i in range(300)]
            for number in range(5):
                lines = [f"pev_V{i} {'x' * length}\n" for i, length in enumerate(values) if i % 5 == number]
                head = f"package_name big{number}\nauto_run no\nservice_name big{number}_s\nservice_cmd /bin/sleep 9\n"
                self.lab.write("node1", f"/var/big{number}.conf", head + "".join(lines))
            self.lab.write("node1", "/var/all.conf", self.hactl("node1", "cluster", "get"))
            return self.hactl("node1", "cluster", "apply", "/var/all.conf", *(f"/var/big{i}.conf" for i in range(5)),
                              code=code)
        limit = 1 << 20
        too_much = int(re.search(r"has (\d+) bytes", apply(limit, 1))[1]) - limit
        apply(limit - too_much, 0)
        self.lab.write("node1", "/var/all.conf", self.hactl("node1", "cluster", "get"))
        self.hactl("node1", "cluster", "apply", "/var/all.conf")
        self.hactl("node1", "package", "remove", "big0")

    def no_link_leads_a_package_to_the_store(self):
        self.lab.run("node2", "ln", "-s", "/var/lib", "/var/link")
        for lines in ("script_log_file /var/link/mainstay/mainstay.db\nservice_name x_s\nservice_cmd /bin/sleep 9",
                      "fs_name tmpfs\nfs_type tmpfs\nfs_directory /var/link"):
            self.lab.write("node1", "/var/x.conf", f"package_name x\nnode_name node2\n{lines}\n")
            said = self.lab.hactl("node1", "package", "add", "/var/x.conf", check=False)
            self.assertNotEqual(said.returncode, 0)
            self.assertIn("leads to /var/lib/mainstay on node2", said.stdout + said.stderr)

    def a_change_that_is_taken_back_leaves_no_file(self):
        """node3 can't write its record of the files, as on a full disk."""
        record = "/var/lib/mainstay/mainstay.db-files"
        self.files_follow()
        for blocked in (record, record + ".next"):
            self.lab.run("node3", *(["mount", "--bind", record, record] if blocked == record else ["mkdir", blocked]))
            self.hactl("node1", "edit", "web", "--yes", variables=["EDITOR=echo pev_withdrawn 1 >>"])
            self.lab.wait("it says so", lambda: "not what is in force" in str(self.lab.status("node3")["hints"]))
            self.hactl("node1", "edit", "web", "--yes", variables=["EDITOR=sed -i /withdrawn/Id"])
            self.lab.run("node3", *(["umount", "-l"] if blocked == record else ["rmdir"]), blocked)
            self.lab.wait("it has caught up", lambda: "not what is" not in str(self.lab.status("node3")["hints"]))
            self.hactl("node3", "cluster", "apply", "--exit-code")

    def a_node_without_a_record_drops_removed_packages(self):
        old = f"{PACKAGES}/old.conf"
        self.lab.write("node3", old, MAIL.replace("mail", "old"))
        os.utime(self.lab.path("node3", old), ns=(1, 1_000_000_001))  # as Mainstay marks its own files
        self.lab.run("node3", "rm", "/var/lib/mainstay/mainstay.db-files")
        self.hactl("node1", "edit", "web", "--yes", variables=["EDITOR=echo pev_other 1 >>"])
        self.lab.wait("the file is gone", lambda: not os.path.exists(self.lab.path("node3", old)))

    def a_halted_node_that_runs_is_not_removed(self):
        self.hactl("node1", "node", "halt", "node3")
        said = self.lab.hactl("node1", "node", "remove", "node3", check=False)
        self.assertIn("waiting to see whether its service has stopped", said.stdout)
        self.assertIn("stop the service", said.stderr)
        self.hactl("node1", "node", "run", "node3")

    def a_restart_that_does_not_answer_is_not_running(self):
        self.lab.write("node1", "/var/ready", "")
        self.lab.write("node1", "/var/slow.conf", "package_name slow\nservice_name s\n"
                                                  "service_cmd /bin/echo $$ >/var/pid; exec sleep 1000\n"
                                                  "service_restart 1\nservice_ready_cmd /bin/rm /var/ready\n")
        self.hactl("node1", "package", "add", "/var/slow.conf")
        self.lab.run("node1", "kill", self.lab.wait("its pid", lambda: self.text("node1", "/var/pid").strip()))
        self.lab.wait("it is starting", lambda: self.lab.package("slow")["state"] == "starting")
        self.lab.write("node1", "/var/ready", "")
        self.lab.wait_running("slow", "node1")

    def the_alarm_of_a_watchdog_goes_with_its_line(self):
        for edit, alarm in (("/^node_name.*node2/a watchdog_device /dev/nothing", True), ("/watchdog_/d", False)):
            self.hactl("node1", "edit", "--yes", variables=[f"EDITOR=sed -i '{edit}'"])
            self.lab.wait(f"alarm: {alarm}", lambda: ("watchdog" in str(self.lab.status("node1")["alarms"])) == alarm)

    def units_that_end_each_other(self):
        for name, line in (("one", "PartOf=two.service"), ("two", "Conflicts=one.service\nRefuseManualStop=on")):
            self.lab.write("node1", f"/var/{name}.conf", f"package_name {name}\nnode_name node1\nresource_name r\n"
                           f"resource_plugin systemd-unit\nresource_param unit {name}\n")
            self.lab.run("node1", "sh", "-c", "mkdir -p /run/systemd/system; cat >/run/systemd/system/$0.service", name,
                         text=f"[Unit]\n{line}\n")
        done = self.lab.hactl("node1", "cluster", "check", "/etc/mainstay/cluster.conf", "/var/one.conf",
                              "/var/two.conf", check=False)
        self.lab.run("node1", "rm", "-r", "/run/systemd/system")
        self.assertIn("one.service has PartOf=two.service", done.stdout + done.stderr)
        self.assertIn("error: resource_param: two.service has Conflicts=one.service", done.stdout + done.stderr)
        self.assertIn("two.service has RefuseManualStop=yes on node1", done.stdout + done.stderr)

    def report(self):
        self.lab.write("node3", "/var/log/mainstay/own.log", "old\n" * 20000 + f"last words s3cr3t {self.lab.key()}")
        self.hactl("node1", "report", "/var/report")
        text = self.text("node1", "/var/report")
        for part in ("node2: mainstayd.log", "last words (hidden) (hidden)", "version ", "package_name"):
            self.assertIn(part, text)
        self.assertNotIn("s3cr3t", text)
        with self.lab.admin("node1") as admin:
            self.assertEqual(admin.call("node.report", node="node3", log="../mainstay/own.log")["text"], "")

    def output(self):
        self.assertIn("MAINSTAY OK", self.hactl("node2", "status", "--check"))
        self.hactl("node2", "package", "pin", "web", "node1")
        self.assertIn("web has no node to fail over to", self.hactl("node2", "status", "--check", code=1))
        self.hactl("node2", "package", "unpin", "web")
        for words in ("status", "history", "timing", "explain web", "plugin list", "simulate --fail-node node1"):
            said = self.hactl("node1", *words.split(), variables=["COLUMNS=80"])
            self.assertEqual([line for line in said.splitlines() if len(line) > 80], [])
        self.hactl("node1", "package", "remove", "mail", code=1)
        self.hactl("node1", "package", "halt", "mail")
        for words in ("package halt mail", "package start web", "package move web node1", "node run node2"):
            self.assertIn("already", self.hactl("node2", *words.split()))
        self.hactl("node2", "package", "start", "web", "node2", code=1)
        self.assertIn("mail is halted", self.hactl("node2", "status", "--check", code=1))

    def changes_while_a_node_is_off(self):
        self.hactl("node1", "node", "halt", "node3")
        self.lab.power_off("node3")
        self.hactl("node2", "package", "remove", "mail")
        self.hactl("node1", "stonith", "add", "spare", "stonith-exec", f"command={PROGRAMS}/power %n %a")
        self.lab.power_on("node3")
        self.lab.wait("node3 has the device", lambda: "spare" in self.text("node3", "/etc/mainstay/cluster.conf"))
        self.files_follow()

    def nodes_come_and_go(self):
        self.assertIn("10.78.0.0/24", self.hactl("node1", "node", "add", "node4", "10.77.0.4", code=1))
        self.assertIn("Protection:", self.hactl("node1", "node", "add", "node4", "10.77.0.4", "10.78.0.4"))
        # Taken back on another node before the daemon of node1 has looked at its files.
        self.hactl("node2", "node", "remove", "node4")
        self.files_follow()
        self.hactl("node1", "node", "add", "node4", "10.77.0.4", "10.78.0.4")
        self.files_follow()
        self.assertIn("stop the service", self.hactl("node1", "node", "remove", "node2", code=1))
        self.hactl("node2", "node", "remove", "node4")
        self.files_follow()

    def test_a_day_of_changes(self):
        self.add_and_change()
        self.maintenance_ends_where_no_plugin_has_to_answer()
        self.refused_edits()
        self.units_that_end_each_other()
        self.a_timer_that_catches_up()
        self.no_node_is_added_with_new_links()
        self.a_new_script_that_fails_fails_the_command()
        self.a_typo_in_a_new_service_leaves_its_package_running()
        self.late_edit_of_the_old_text()
        self.apply_takes_nothing_back()
        self.a_file_of_a_user_does_not_become_roots()
        self.an_add_is_finished_by_the_next()
        self.an_add_does_not_undo_a_disable()
        self.report()
        self.output()
        self.changes_while_a_node_is_off()
        self.nodes_come_and_go()
        self.the_alarm_of_a_watchdog_goes_with_its_line()
        self.a_service_that_ends_at_once_fails_the_add()
        self.a_refused_start_tells_what_enable_would_halt()
        self.a_refused_multi_node_package_gets_a_plan_too()
        self.no_link_leads_a_package_to_the_store()
        self.a_halted_node_that_runs_is_not_removed()
        self.a_change_that_is_taken_back_leaves_no_file()
        self.a_node_without_a_record_drops_removed_packages()
        self.a_restart_that_does_not_answer_is_not_running()
        self.the_largest_configuration_can_be_changed()
        self.assertEqual(self.lab.package("web")["generation"], 1)
        self.check_safety()
