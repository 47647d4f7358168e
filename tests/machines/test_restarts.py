"""A server that is on its way back takes nothing down."""
from case import MachinesCase

UNITS = {
    "db.target": "[Unit]\nWants=server.service\n",
    "server.service": "[Unit]\nPartOf=db.target\nBefore=db.target\n[Service]\nExecStart=/bin/sleep 7001\n"
                      "ExecStartPre=/bin/sh -c 'while [ -e /run/hold ]; do sleep 0.1; done'\n",
    "worker.service": "[Unit]\nRequires=server.service\n[Service]\nExecStart=/bin/sleep 7002\n"
                      "[Install]\nWantedBy=multi-user.target\n",
}
PACKAGES = """package_name db
node_name node1
resource_restart 2
resource_name db
  resource_plugin systemd-unit
  resource_param unit db.target
service_name db-check
  service_cmd /bin/sleep infinity
  service_check_cmd /bin/echo >>/run/checks; test ! -e /run/sick && pgrep -fx "/bin/sleep 7001"
  service_check_interval 1s

package_name client
node_name node1
dependency_name db
  dependency_condition db = UP
  dependency_location same_node
service_name client
  service_cmd /bin/sh -c 'tail -s 0.2 --pid $(pgrep -fx "/bin/sleep 7001") -f /dev/null'
"""
POOL = """package_name pool
node_name node1
resource_check_interval 4s
resource_name pool
  resource_plugin systemd-unit
  resource_param unit pool.target
service_name client
  service_cmd /bin/sh -c 'tail -s 0.2 --pid $(pgrep -fx "/bin/sleep 7001") -f /dev/null'
  service_restart 1
"""
UNIT_PACKAGE = """package_name {0}
node_name node1
resource_check_interval 20s
resource_name {0}
  resource_plugin systemd-unit
  resource_param unit {0}
"""


class Restarts(MachinesCase):
    def test_a_slow_restart_and_a_maintenance(self):
        self.form_as_the_readme_says()
        for name, text in UNITS.items():
            self.machines.write("node1", f"/etc/systemd/system/{name}", text)
        self.machines.write("node1", "/root/db.conf", PACKAGES)
        self.on("node1", "hactl package add db.conf")
        for step in (self.a_client_survives_a_quick_restart, self.checks_and_clients_wait_for_a_restart,
                     self.a_failing_check_keeps_the_maintenance, self.a_unit_that_was_disabled_stays_off,
                     self.a_service_does_not_hand_postgresql_to_systemd,
                     self.postgresql_that_is_restarted_with_its_own_tool_runs_once):
            with self.subTest(step.__name__):
                step()

    def client_is_back(self):
        self.until("node1", "pgrep -f \"^tail .* $(pgrep -fx '/bin/sleep 7001') -f\" && echo back", "back")
        self.assertNotIn("service_failed", self.on("node1", "hactl history"))

    def a_client_survives_a_quick_restart(self):
        self.on("node1", "systemctl restart server")
        self.client_is_back()

    def checks_and_clients_wait_for_a_restart(self):
        for how in ("restart --no-block", "kill -s KILL"):
            self.on("node1", f"touch /run/hold; systemctl {how} server")
            self.until("node1", "systemctl is-active server", "activating")
            self.on("node1", "rm /run/checks")
            self.until("node1", "sed -n '6s/^/enough/p' /run/checks", "enough")
            self.on("node1", "rm /run/hold; systemctl reload mainstay")
            self.client_is_back()

    def a_failing_check_keeps_the_maintenance(self):
        self.on("node1", "rm -f /run/hold; hactl package halt client; hactl package enable db --all-nodes")
        self.on("node1", "hactl package disable db; touch /run/sick; hactl package maintenance on db --until 2s")
        self.until("node1", "hactl status --json", "It stays in maintenance")
        self.assertIn("db-check checks is down", self.refused("node1", "hactl package maintenance off db"))
        self.assertNotIn("not in maintenance", self.on("node1", "rm /run/sick; hactl package maintenance off db"))

    def a_unit_that_was_disabled_stays_off(self):
        self.on("node1", "rm -f /run/sick; hactl package enable db --all-nodes; systemctl enable --now worker")
        self.on("node1", "hactl package halt db; systemctl disable worker; hactl package start db")
        self.assertEqual(self.on("node1", "systemctl is-active worker", check=False), "inactive\n")

    def a_service_does_not_hand_postgresql_to_systemd(self):
        self.machines.write("node1", "/root/pg.conf", "package_name pg\nnode_name node1\nservice_name pg\n"
                                                      "service_cmd /usr/bin/pg_ctlcluster 15 shop start; sleep 9000\n")
        self.on("node1", "pg_createcluster 15 shop; hactl package add pg.conf")
        self.until("node1", "pg_lsclusters 15 shop", "online")
        self.assertNotIn("online", self.on("node1", "hactl package halt pg; pg_lsclusters 15 shop"))

    def postgresql_that_is_restarted_with_its_own_tool_runs_once(self):
        self.machines.write("node1", "/root/own.conf", "package_name own\nnode_name node1\nresource_restart 2\n"
                            "resource_name own\nresource_plugin systemd-unit\nresource_param unit postgresql@15-own\n")
        self.on("node1", "pg_createcluster 15 own --start-conf manual; hactl package add own.conf")
        tool = "cd /; runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl -D /var/lib/postgresql/15/own -l /tmp/pg"
        self.on("node1", f"{tool} stop; while systemctl is-active postgresql@15-own | grep -qE '^(de)?activ'; do :; "
                         f"done; {tool} restart")
        self.until("node1", "hactl history", "halt_exit_1")
        self.assertIn("outside of systemd",
                      self.refused("node1", "rm -f /run/postgresql/15-own.pid; hactl package halt own"))
        self.on("node1", f"{tool} stop; hactl package halt own")

    def test_a_unit_that_is_a_client_waits_for_its_server(self):
        self.form_as_the_readme_says()
        for node in self.machines.names:
            self.machines.write(node, "/opt/server", "#!/bin/sh\nuntil test -e /run/go; do sleep 0.1; done\n"
                                "exec sleep 8000\n", 0o755)
            self.machines.write(node, "/opt/ask", "#!/bin/sh\npgrep -fx 'sleep 8000' >/dev/null\n", 0o755)
            self.machines.write(node, "/etc/systemd/system/client.service", "[Service]\nExecStartPre=/opt/ask\n"
                                "ExecStart=/bin/sh -c 'while /opt/ask; do sleep 0.2; done'\n")
        self.machines.write("node1", "/root/server.conf", "package_name server\nservice_name server\n"
                            "service_cmd /opt/server\nservice_ready_cmd /opt/ask\nservice_restart 1\n")
        self.machines.write("node1", "/root/client.conf", "package_name client\ndependency_name server\n"
                            "dependency_condition server = UP\nresource_name r\nresource_plugin systemd-unit\n"
                            "resource_param unit client\n")
        self.on("node1", "touch /run/go; hactl package add server.conf; hactl package add client.conf")
        self.on("node1", "rm /run/go; pkill -fx 'sleep 8000'")
        self.until("node1", "hactl status", "r did not start again")
        self.on("node1", "touch /run/go")
        self.until("node1", "hactl history", "resource seen again")
        self.on("node1", "systemctl is-active client")
        self.assertEqual(self.on("node1", "hactl history").count("start client on"), 1)

    def test_restarts_by_systemd_and_by_hand(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/etc/systemd/system/pool.target", "[Unit]\nWants=w@1.service w@2.service\n")
        self.machines.write("node1", "/etc/systemd/system/w@.service",
                            "[Unit]\nPartOf=pool.target\nStartLimitIntervalSec=0\n"
                            "[Service]\nExecStart=/bin/sleep 700%i\nRestart=always\nRestartSec=4\n")
        self.machines.write("node1", "/root/pool.conf", POOL)
        self.on("node1", "hactl package add pool.conf")
        for step in (self.workers_that_crash_in_turn_fail_nothing, self.nginx_that_is_restarted_by_hand_runs_once):
            with self.subTest(step.__name__):
                step()

    def workers_that_crash_in_turn_fail_nothing(self):
        self.on("node1", "for i in 1 2 1 2; do systemctl kill -s KILL w@$i; "
                         "while systemctl -q is-active w@$i; do :; done; "
                         "while systemctl is-active w@$i | grep -q activating; do sleep 0.05; done; done")
        self.client_is_back()
        self.assertNotIn("does not work", self.on("node1", "hactl history"))

    def nginx_that_is_restarted_by_hand_runs_once(self):
        self.on("node1", "hactl package disable web; hactl package maintenance on web; systemctl stop nginx; nginx")
        self.until("node1", "rm /run/nginx.pid && echo gone", "gone")
        self.assertIn("outside of systemd", self.refused("node1", "hactl package halt web"))

    def test_a_client_that_is_a_unit_survives_the_crash_of_its_server(self):
        self.form_as_the_readme_says()
        # The server's unit ends later than its client. Its limit allows no second start.
        self.machines.write("node1", "/etc/systemd/system/db.service",
                            "[Unit]\nStartLimitBurst=1\nStartLimitIntervalSec=1h\n"
                            "[Service]\nExecStart=/bin/sleep 7001\n"
                            "ExecStopPost=/bin/sh -c 'while [ -e /run/hold ]; do sleep 0.1; done'\n")
        self.machines.write("node1", "/etc/systemd/system/app.service", "[Service]\nExecStart=/bin/sh -c "
                            "'tail -s 0.2 --pid $(pgrep -fx \"/bin/sleep 7001\") -f /dev/null'\n")
        self.machines.write("node1", "/root/db.conf", UNIT_PACKAGE.format("db") + "resource_restart 2\n" +
                            UNIT_PACKAGE.format("app") + "dependency_name db\n  dependency_condition db = UP\n")
        self.on("node1", "hactl package add db.conf")
        self.client_is_back()
        self.on("node1", "touch /run/hold; systemctl kill --kill-who=main -s KILL db")
        self.until("node1", "hactl history", "its restart waits for a package that it needs")
        self.on("node1", "rm /run/hold")
        self.until("node1", "hactl history", "restart 1")
        self.client_is_back()
        self.refused("node1", "runuser -u postgres -- ls /run/mainstay/package-runs-here")
