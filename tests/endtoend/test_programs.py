"""Scripts that nodes lack or have in different versions are found before anything is applied."""
import os
import unittest

from cluster import program
from mainstay_case import MainstayCase

SCRIPT = "#!/bin/sh\nexit 0\n"
PROBE = "#!/bin/sh\nexec sleep 1000\n"
PACKAGE = """package_name mail
auto_run no
node_name node1
node_name node2
node_name node3
run_script /etc/mainstay/mail-run
halt_script /etc/mainstay/mail-halt
external_script /etc/mainstay/mail-check
resource_name daemon
  resource_plugin init-script
  resource_param script /etc/mainstay/mail-init
service_name mail_probe
  service_cmd /etc/mainstay/mail-probe --every 5
"""
ONLY_SCRIPTS = PACKAGE[:PACKAGE.index("external_script")]
WITH_INIT_SCRIPT = ONLY_SCRIPTS + PACKAGE[PACKAGE.index("resource_name"):PACKAGE.index("service_name")]
INIT_SCRIPT = """#!/bin/sh
case $1 in start) touch /run/mail.up ;; stop) rm -f /run/mail.up ;; status) [ -e /run/mail.up ] || exit 3 ;; esac
"""
NAMES = ("run", "halt", "check", "init", "probe")


class Programs(MainstayCase):
    """Real files on three nodes."""

    def script(self, name, text=None, nodes=None, mode=0o755):
        text = text or (PROBE if name == "probe" else SCRIPT)
        for node in nodes or self.lab.names:
            self.lab.write(node, f"/etc/mainstay/mail-{name}", text, mode)

    def begin(self):
        super().begin()
        for name in NAMES:
            self.script(name)
        self.lab.write("node1", "/etc/mainstay/packages/mail.conf", PACKAGE)

    def hactl(self, word, *options, code):
        run = self.lab.hactl("node1", "cluster", word, *options, *self.lab.files("node1"), check=False)
        self.assertEqual(run.returncode, code, run.stdout + run.stderr)
        return self.without_words_about_the_build(run.stdout + run.stderr)

    def break_some(self):
        os.remove(self.lab.path("node2", "/etc/mainstay/mail-run"))
        self.script("halt", nodes=["node3"], mode=0o644)
        self.script("check", SCRIPT + "# newer\n", nodes=["node2"])
        os.remove(self.lab.path("node3", "/etc/mainstay/mail-init"))
        os.mkdir(self.lab.path("node3", "/etc/mainstay/mail-init"))
        os.remove(self.lab.path("node1", "/etc/mainstay/mail-probe"))
        return [
            "mail.conf:6: error: run_script: /etc/mainstay/mail-run is missing on node2; copy it there from node1",
            "mail.conf:7: error: halt_script: /etc/mainstay/mail-halt is not executable on node3; chmod 755",
            "mail.conf:8: warning: external_script: /etc/mainstay/mail-check is not the same on all nodes: one on "
            "node1 and node3, another on node2",
            "mail.conf:11: error: resource_param: /etc/mainstay/mail-init is not a regular file on node3",
            "mail.conf:13: warning: service_cmd: /etc/mainstay/mail-probe is missing on node1; copy it there from "
            "node2"]

    def test_all_that_is_wrong_on_any_node_is_listed_in_one_run_and_nothing_is_applied(self):
        self.assertNotIn("mail.conf", self.hactl("check", code=0))
        expected = self.break_some()
        for word in ("check", "apply"):
            said = self.hactl(word, code=1)
            for line in expected:
                self.assertIn(line, said)
        self.assertEqual(self.lab.package("mail"), {})
        for name in NAMES:
            path = self.lab.path("node3", f"/etc/mainstay/mail-{name}")
            if os.path.isdir(path):
                os.rmdir(path)
            self.script(name)
        self.assertNotIn("mail.conf", self.hactl("apply", code=0))
        self.lab.hactl("node1", "package", "start", "mail")
        self.lab.wait_running("mail")
        self.check_safety()

    def test_external_scripts_are_asked_to_validate_on_every_node(self):
        ask = '#!/bin/sh\n[ "$1" = validate ] || exit 0\nenv > /var/lib/misc/env.validate\n'
        self.script("check", ask + 'echo "no table $PEV_TABLE"\nexit $(cat /etc/mainstay/mail-say)\n')
        for node, code in (("node1", 0), ("node2", 1), ("node3", 2)):
            self.lab.write(node, "/etc/mainstay/mail-say", f"{code}\n")
        self.lab.write("node1", "/etc/mainstay/packages/mail.conf", PACKAGE + "pev_Table orders\n")
        for word in ("check", "apply"):
            said = self.hactl(word, code=1)
            for node, code in (("node2", 1), ("node3", 2)):
                self.assertIn(f"mail.conf:8: error: external_script: /etc/mainstay/mail-check validate on {node}: "
                              f"exit {code}, said: no table orders", said)
            self.assertNotIn("on node1", said)
        self.assertEqual(self.lab.package("mail"), {})
        # Who has a program of root's run on another node leaves a trace.
        self.lab.wait("history tells", lambda: {e["node"] for e in self.lab.history()
                                                if e["kind"] == "scripts_validated"} >= {"node2", "node3"})
        with open(self.lab.path("node3", "/var/lib/misc/env.validate")) as f:
            environment = dict(line.rstrip("\n").split("=", 1) for line in f if "=" in line)
        self.assertEqual(environment["SG_PACKAGE_NAME"], "mail")
        self.assertEqual(environment["MAINSTAY_NODE"], "node3")
        self.assertNotIn("SG_PACKAGE", environment)
        self.assertEqual(environment["SG_SCRIPT_LOG_FILE"], "/var/log/mainstay/validate.log")
        for node in self.lab.names:
            self.lab.write(node, "/etc/mainstay/mail-say", "0\n")
        self.hactl("apply", code=0)
        # What is in force as it is wanted is not asked again.
        os.remove(self.lab.path("node2", "/var/lib/misc/env.validate"))
        self.hactl("apply", code=0)
        self.assertFalse(os.path.exists(self.lab.path("node2", "/var/lib/misc/env.validate")))

    def test_a_change_that_is_broken_off_during_its_check_is_dropped(self):
        self.script("check", '#!/bin/sh\ncd /var/lib/misc; [ -e pid ] || exit 0\n'
                    'kill "$(cat pid)"; tail --pid "$(cat pid)" -s 0.1 -f /dev/null; rm pid\n')
        self.lab.run("node1", "sh", "-c", 'echo $$ >/var/lib/misc/pid; exec "$@"', "sh", program("hactl"), "cluster",
                     "apply", *self.lab.files("node1"), check=False, limit_s=60)
        self.lab.wait("the end of the check", lambda: not os.path.exists(self.lab.path("node1", "/var/lib/misc/pid")))
        self.assertIn("package mail: added", self.hactl("apply", code=0))

    def test_a_move_looks_at_its_target_first(self):
        self.hactl("apply", code=0)
        self.lab.hactl("node1", "package", "start", "mail", "node1")
        # A node looks only once a minute by itself. The move asks another node, or its own.
        for target, name, options in (("node2", "run", ["--plan"]), ("node3", "init", [])):
            os.remove(self.lab.path(target, f"/etc/mainstay/mail-{name}"))
            run = self.lab.hactl("node2", "package", "move", "mail", target, *options, check=False)
            self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
            self.assertIn(f"could not run package mail: /etc/mainstay/mail-{name} is missing on {target}", run.stderr)
        self.lab.wait_running("mail", "node1")
        self.assertNotIn("halt mail", self.lab.hactl("node1", "history").stdout)

    def test_a_move_right_after_a_repair_waits_for_the_alarm_to_end(self):
        self.lab.write("node1", "/etc/mainstay/packages/mail.conf", ONLY_SCRIPTS)
        self.hactl("apply", code=0)
        self.lab.hactl("node1", "package", "start", "mail", "node1")
        os.remove(self.lab.path("node2", "/etc/mainstay/mail-run"))
        self.assertEqual(self.lab.hactl("node1", "package", "move", "mail", "node2", check=False).returncode, 1)
        self.lab.wait("the alarm", lambda: "missing on node2" in self.lab.hactl("node1", "status").stdout)
        self.script("run")
        self.lab.hactl("node1", "package", "move", "mail", "node2")

    def test_a_move_and_a_node_halt_look_at_the_halt_script_first(self):
        self.lab.write("node1", "/etc/mainstay/packages/mail.conf", ONLY_SCRIPTS)
        self.hactl("apply", code=0)
        for node, command in (("node1", ["package", "move", "mail", "node3"]), ("node2", ["node", "halt", "node2"])):
            self.lab.hactl("node3", "package", "start", "mail", node)
            for name in ("run", "halt"):  # the first must not hide the second
                os.remove(self.lab.path(node, f"/etc/mainstay/mail-{name}"))
            run = self.lab.hactl("node3", *command, check=False)
            self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
            self.assertIn(f"/etc/mainstay/mail-halt is missing on {node}", run.stderr)
            self.lab.wait_running("mail", node)
            self.script("halt", nodes=[node])
            self.lab.hactl("node3", "package", "halt", "mail")

    def test_a_move_looks_at_the_init_script_first(self):
        self.lab.write("node1", "/etc/mainstay/packages/mail.conf", WITH_INIT_SCRIPT)
        self.script("init", INIT_SCRIPT)
        self.hactl("apply", code=0)
        self.lab.hactl("node1", "package", "start", "mail", "node1")
        os.remove(self.lab.path("node1", "/etc/mainstay/mail-run"))  # this must not hide the other lack
        self.script("init", INIT_SCRIPT, nodes=["node1"], mode=0o644)
        run = self.lab.hactl("node3", "package", "move", "mail", "node2", check=False)
        self.assertIn("/etc/mainstay/mail-init is not executable on node1", run.stderr)
        self.assertNotIn("halt mail", self.lab.hactl("node1", "history").stdout)
        self.script("init", INIT_SCRIPT, nodes=["node1"])

    def test_a_failback_waits_for_the_first_look_of_its_node(self):
        self.lab.write("node1", "/etc/mainstay/packages/mail.conf", ONLY_SCRIPTS + "failback_policy automatic\n")
        self.hactl("apply", code=0)
        self.lab.hactl("node1", "package", "enable", "mail")
        self.lab.wait_running("mail", "node1")
        self.lab.power_off("node1")
        self.lab.wait_running("mail", "node2")
        os.remove(self.lab.path("node1", "/etc/mainstay/mail-run"))
        self.lab.power_on("node1")
        self.lab.wait("the alarm", lambda: "missing on node1" in self.lab.hactl("node2", "history").stdout)
        self.assertNotIn("halt mail on node2", self.lab.hactl("node2", "history").stdout)
        self.script("run")
        self.lab.wait_running("mail", "node1")

    def test_a_move_looks_at_the_new_node_of_a_package_that_has_to_give_way(self):
        lab = self.lab
        lab.write("node1", "/etc/mainstay/packages/probe.conf",
                  "package_name probe\nnode_name node2\nnode_name node3\ndependency_name mail\n"
                  "dependency_condition mail = UP\ndependency_location different_node\n"
                  "service_name probe\nservice_cmd /etc/mainstay/mail-probe\n")
        lab.write("node1", "/etc/mainstay/packages/mail.conf", ONLY_SCRIPTS + "priority 1\n")
        self.hactl("apply", code=0)
        for name, node in (("mail", "node1"), ("probe", "node2")):
            lab.hactl("node1", "package", "enable", name)
            lab.wait_running(name, node)
        os.remove(lab.path("node3", "/etc/mainstay/mail-probe"))
        run = lab.hactl("node1", "package", "move", "mail", "node2", check=False)
        self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
        self.assertIn("mail-probe is missing on node3", run.stderr)
        self.assertNotIn("halt probe", lab.hactl("node1", "history").stdout)
        run = lab.hactl("node1", "package", "remove", "mail", check=False)
        self.assertIn("package probe has a dependency on mail", run.stderr)

    def test_fail_fast_resets_no_standby_that_is_unfit(self):
        lab = self.lab
        lab.write("node1", "/etc/mainstay/packages/probe.conf",
                  "package_name probe\nnode_name node1\nnode_name node2\nservice_name probe\n"
                  "service_cmd /usr/bin/perl /etc/mainstay/mail-perl\nservice_fail_fast_enabled yes\n")
        self.script("perl", "sleep 1000;\n", nodes=["node1"])
        self.hactl("apply", code=0)
        lab.hactl("node1", "package", "enable", "probe")
        lab.wait_running("probe", "node1")
        lab.wait("the alarm", lambda: "could not run package probe" in lab.hactl("node2", "history").stdout)
        guard = lab.guard("node2")
        lab.power_off("node1")
        lab.wait("the failure", lambda: "service probe exit 2" in lab.hactl("node3", "history").stdout)
        lab.wait("the halt", lambda: "probe on node2: halted" in lab.hactl("node3", "history").stdout, limit_s=30)
        self.assertEqual(lab.guard("node2"), guard)

    def test_fail_fast_resets_no_standby_that_lacks_a_program(self):
        lab = self.lab
        head = "node_name node1\nnode_name node2\nnode_name node3\n"
        lab.write("node1", "/etc/mainstay/packages/mail.conf", f"package_name mail\n{head}node_fail_fast_enabled yes\n"
                  "run_script /etc/mainstay/mail-run\nhalt_script /etc/mainstay/mail-halt\n")
        lab.write("node1", "/etc/mainstay/packages/probe.conf", f"package_name probe\n{head}service_name probe\n"
                  "service_cmd /etc/mainstay/mail-probe\nservice_fail_fast_enabled yes\n")
        self.hactl("apply", code=0)
        for name in ("mail", "probe"):
            lab.hactl("node1", "package", "enable", name)
            lab.wait_running(name, "node1")
        for name in ("run", "halt", "probe"):
            os.remove(lab.path("node2", f"/etc/mainstay/mail-{name}"))
        guard = lab.guard("node2")
        lab.power_off("node1")
        for name in ("mail", "probe"):
            lab.wait_running(name, "node3")
        self.assertEqual(lab.guard("node2"), guard)

    def test_a_node_that_is_down_is_a_warning(self):
        os.remove(self.lab.path("node3", "/etc/mainstay/mail-run"))
        self.lab.power_off("node3")
        self.lab.wait("node3 is missed", lambda: self.lab.node_state("node3", "node1") in ("lost", "fenced"))
        said = self.hactl("check", code=0)
        self.assertIn("could not look at the programs of packages on node3", said)
        self.assertNotIn("missing", said)
        self.hactl("apply", code=0)
        self.lab.wait("mail is known", lambda: self.lab.package("mail", "node2"))
        # It says so itself when it is back, before somebody relies on it.
        self.lab.power_on("node3")
        told = "node node3 could not run package mail: /etc/mainstay/mail-run is missing"
        self.lab.wait("node3 says what it lacks", lambda: told in self.lab.hactl("node1", "status").stdout)

    def test_without_a_daemon_the_own_scripts_are_looked_at(self):
        self.break_some()
        said = self.hactl("check", "--offline", code=0)
        self.assertIn("mail-probe is missing on node1", said)
        self.assertIn("not looked at on other nodes", said)
        self.assertNotIn("node2", said)
        self.assertIn("without mainstayd", self.lab.hactl("node1", "plugin", "list", "--socket", "/nowhere").stderr)
        info = ["plugin", "info", "--plugin-dir", self.lab.plugins]
        self.assertIn("direct_cable", self.lab.hactl("node1", *info, "heartbeat-udp").stdout)
        self.assertIn("there is no plugin lamp", self.lab.hactl("node1", *info, "lamp", check=False).stderr)


class BeforeThereIsACluster(MainstayCase):
    """The first configuration is checked on all nodes too."""

    def setUp(self):
        self.lab = self.make()
        self.addCleanup(self.finish)
        self.lab.up()

    def test_a_script_that_one_node_lacks_keeps_the_cluster_from_being_formed(self):
        for node in ("node1", "node3"):
            self.lab.write(node, "/etc/mainstay/run", SCRIPT, 0o755)
        with open(self.lab.path("node1", "/etc/mainstay/packages/web.conf"), "a") as f:
            f.write("run_script /etc/mainstay/run\nhalt_script /etc/mainstay/run\n")
        self.lab.wait("the daemons answer", lambda: all(self.lab.status(n) for n in self.lab.names))
        run = self.lab.apply(check=False)
        self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
        self.assertIn("run_script: /etc/mainstay/run is missing on node2", run.stderr)
        self.assertFalse(any(self.lab.status(n)["formed"] for n in self.lab.names))
        self.lab.write("node2", "/etc/mainstay/run", SCRIPT, 0o755)
        self.lab.apply()
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.lab.wait_running("web", "node1")


if __name__ == "__main__":
    unittest.main(verbosity=2)
