"""Changes of packages that run."""
from case import MachinesCase

SCRIPT = """#!/bin/sh
case $1 in
start) sh -c 'env -i tail -f $0 & wait' $0 >/dev/null 2>&1 & echo $! >$0.pid ;;
stop) kill $(cat $0.pid) ;;
esac
[ "$0 $1" != "/opt/stays start" ] || cmmodnet -a -i 10.77.0.101 10.77.0.0
"""
PACKAGE = """package_name app
node_name node1
external_script /opt/stays
service_name front
  service_cmd /bin/sleep 6001
  service_check_cmd /usr/bin/pgrep -fx "/bin/sleep 6002"
  service_check_interval 1s
"""
# It stops serving at once, and ends only after more checks have failed than a service may fail.
BACK = "service_name back\n  service_cmd /bin/sh -c 'trap \"sleep 4; exit\" TERM; /bin/sleep 6002 & wait'\n"
SLOW_TO_END = "mkfifo /run/go; trap 'read word </run/go; exit' TERM; tail -f /dev/null & wait\n"


class Changes(MachinesCase):
    def test_what_is_taken_out_ends_and_nothing_else_does(self):
        self.form_as_the_readme_says()
        for name in ("stays", "goes"):
            self.machines.write("node1", f"/opt/{name}", SCRIPT, 0o755)
        self.package("add", PACKAGE + BACK + "external_script /opt/goes\n")
        self.until("node1", "pgrep -cx tail", "2")
        with self.subTest("a script that was renamed first"):
            self.on("node1", "mv /opt/goes /opt/went")
            said = self.on("node1", "sed s/goes/went/ app.conf >b.conf; hactl package change b.conf --plan 2>&1", False)
            self.on("node1", "mv /opt/went /opt/goes")
            self.assertIn("has to call it with stop", said)
        with self.subTest("the server that a script leaves behind"):
            self.package("change", PACKAGE + BACK)
            self.until("node1", "hactl history", "/opt/goes stopped")
            self.assertRegex(self.on("node1", "pgrep -ax tail"), r"^\d+ tail -f /opt/stays\n$")
        with self.subTest("a service that the check of another one needs"):
            self.until("node1", "hactl history", "has passed its check")
            self.package("change", PACKAGE)
            self.until("node1", "hactl history", "service back halted")
            self.until("node1", "hactl status", "has not passed its check since")
        with self.subTest("the files below a new mount"):
            self.machines.write("node1", "/root/mount", "fs_name tmpfs\nfs_directory /var/www\nfs_type tmpfs\n")
            said = self.refused("node1", "cat web.conf mount >b.conf; hactl package change b.conf")
            self.assertIn("/var/www is not empty on node1", said)
            said = self.on("node1", "(echo package_name db; cat mount) >c.conf; hactl package add c.conf --plan 2>&1")
            self.assertIn("A start of package db hides these files", said)
            said = self.on("node1", "mkdir /srv/b; ln -s b /srv/lb; sed -i s,/var/www,/srv/lb, c.conf; "
                                    "hactl package add c.conf --plan 2>&1")
            self.assertIn("/srv/lb leads to /srv/b on node1", said)
        with self.subTest("an address that Linux takes for the first of its subnet"):
            self.on("node1", "hactl package halt web")
            self.assertEqual(self.on("node1", "cat /proc/sys/net/ipv4/conf/eth0/promote_secondaries"), "1\n")
        with self.subTest("a node that is disabled, and then taken out of the list"):
            self.on("node1", "hactl package disable web node2; echo 'package_name web\nnode_name node1' >b.conf; "
                             "grep -v -e package_name -e node_name web.conf >>b.conf; hactl package change b.conf")
            self.on("node1", "hactl package enable web --all-nodes")
        with self.subTest("a default route that two packages share"):
            for host in (111, 112):
                params = (f"address 10.77.0.{host}", "subnet 10.77.0.0/24", "gateway 10.77.0.254", "route_source no",
                          "route_metric 50")
                self.package("add", f"package_name g{host}\nnode_name node1\nresource_name r\n"
                             "resource_plugin relocatable-ip\n" + "".join(f"resource_param {one}\n" for one in params))
            self.assertIn("metric 50", self.on("node1", "hactl package halt g111; ip route"))
            self.assertNotIn("metric 50", self.on("node1", "hactl package halt g112; ip route"))
        with self.subTest("a script whose stop fails"):
            self.on("node1", "rm /opt/stays.pid; sed -i 's/^stop.*/stop) exit 1 ;;/' /opt/stays")
            self.machines.write("node1", "/root/b.conf", PACKAGE.replace("external_script /opt/stays\n", ""))
            self.assertIn("The stop of external_script /opt/stays has failed",
                          self.refused("node1", "hactl package change b.conf"))
            self.until("node1", "pgrep -cx tail", "0")
        with self.subTest("a service that ends again and again"):
            self.machines.write("node1", "/root/b.conf", "package_name b\nnode_name node1\nservice_name b\n"
                                                         "service_cmd /bin/sleep 1x\nservice_restart unlimited\n")
            self.assertIn("has ended already", self.refused("node1", "hactl package add b.conf"))
            self.until("node1", "hactl status --json", "again and again")
            self.on("node1", "sed -i s/1x/9000/ b.conf; hactl package change b.conf", check=False)
            self.until("node1", "hactl status --json | grep -c 'again and again'", "0")
        with self.subTest("a typo that shows only after a slow halt"):
            self.machines.write("node1", "/root/c.conf", "package_name c\nnode_name node1\n" + BACK)
            self.on("node1", "hactl package add c.conf; sed -i 's/service_cmd.*/service_cmd \\/bin\\/false/' c.conf")
            said = self.refused("node1", "hactl package change c.conf")
            for words in ("hactl explain c", "can't be tried first", "starts service back", "service_failed"):
                self.assertIn(words, said)
            self.until("node1", "hactl explain c", "is down")
            self.on("node1", said.split("To go back: ")[1].splitlines()[0])
            self.runs_on("node1", "c")
        with self.subTest("the way back leaves a node disabled that was so before"):
            self.machines.write("node1", "/root/e.conf", "package_name e\nservice_name e\nservice_cmd /bin/sleep 902\n")
            self.on("node1", "hactl package add e.conf && hactl package disable e node2 && "
                             "printf 'service_name typo\\nservice_cmd /bin/sleep 1x\\n' >>e.conf")
            said = self.refused("node1", "hactl package change e.conf")
            self.assertRegex(said, r"To go back: hactl package change \S+\s*$")
            self.on("node1", said.split("To go back: ")[1])
            self.assertIn("disabled", self.on("node1", "hactl explain e"))
        with self.subTest("a typo in a multi-node package that another one needs"):
            self.machines.write("node1", "/root/m.conf", "package_name m\npackage_type multi_node\nservice_name m\n"
                                "service_cmd /bin/sleep 9000\n")
            self.machines.write("node1", "/root/d.conf", "package_name d\nnode_name node1\ndependency_name m\n"
                                "dependency_condition m = UP\nservice_name d\nservice_cmd /bin/sleep 9001\n")
            self.on("node1", "hactl package add m.conf && hactl package add d.conf; sed -i s/9000/9x/ m.conf")
            said = self.refused("node1", "hactl package change m.conf")
            for words in ("and take d down", "m@node2 does not run either", "don't run now: d."):
                self.assertIn(words, said)
            self.on("node1", said.split("To go back: ")[1].splitlines()[0])
            self.runs_on("node1", "d")

    def test_typos_in_a_command_are_found_while_the_former_one_runs(self):
        self.form_as_the_readme_says()
        head = "package_name app\nservice_name s\nservice_cmd "
        for node in ("node1", "node2"):
            self.on(node, "cp /bin/sleep /usr/local/bin/serve")
        self.package("add", head + "serve 9000 >>/var/log/app 2>&1\n")
        for command, words in (("serf 9000", "serf is not in the PATH"), ("serve 9 >/var/lgo/app", "/var/lgo"),
                               ("cd /otp && serve 9", "/otp")):
            self.machines.write("node1", "/root/b.conf", f"{head}{command}\n")
            self.assertRegex(self.refused("node1", "hactl package change b.conf"), f"(?s){words}.*nothing was applied")
        self.on("node2", "rm /usr/local/bin/serve; mkdir -p /etc/systemd/system/nginx.service.d; "
                         "printf '[Service]\\nUser=nosuch\\n' >/etc/systemd/system/nginx.service.d/a.conf; "
                         "systemctl daemon-reload; hactl cluster check", check=False)
        self.until("node1", "hactl status --json", "serve is not in the PATH")
        self.until("node1", "hactl status --json", "needs the user nosuch")
        self.on("node2", "sed -i s/User/Group/ /etc/systemd/system/nginx.service.d/a.conf; systemctl daemon-reload")
        self.until("node1", "hactl status --json", "needs the group nosuch")
        with self.subTest("a node without a quorum does not know what is there"):
            self.on("node2", "systemctl stop mainstay")
            self.on("node1", "systemctl stop mainstay")
            self.on("node2", "systemctl start --no-block mainstay")
            self.until("node2", "hactl package remove new || echo exit $?", "exit 4")

    def test_a_port_that_is_taken_on_the_standby_ends_the_protection(self):
        self.form_as_the_readme_says()
        self.on("node2", "echo 'pid /run/shop.pid; daemon off; events {} http { server { listen 80; } }' >/etc/shop")
        self.machines.write("node1", "/root/shop.conf", "package_name shop\nnode_name node2\nservice_name shop\n"
                                                        "service_cmd /usr/sbin/nginx -c /etc/shop\n")
        self.on("node1", "hactl package add shop.conf")
        self.until("node1", "hactl status", "TCP port 80, and package shop has that port there")
        self.assertIn("web has nowhere to go", self.on("node1", "hactl status", check=False))
        self.refused("node1", "hactl node halt node1")
        self.on("node2", "systemctl reload mainstay")
        self.until("node2", "hactl cluster check && echo checked", "checked")  # the new daemon has seen its programs
        self.assertNotIn("has what package web needs", self.on("node1", "hactl history"))
        self.on("node1", "hactl package halt shop")
        self.until("node1", "hactl history", "node2 has what package web needs")
        self.on("node2", "systemd-run -u other nginx -c /etc/shop")
        self.until("node1", "hactl status", "TCP port 80, and other.service has that port there")
        self.machines.write("node2", "/root/deep", "set -e\n"
                            "group=$(findmnt -nfo TARGET -t cgroup2)$(sed -n 's/^0:://p' /proc/self/cgroup)/below\n"
                            "mkdir $group; echo $$ >$group/cgroup.procs; exec nginx -c /etc/shop\n")
        self.on("node2", "systemctl stop other; systemd-run -u deep -p Delegate=yes sh /root/deep")
        self.until("node1", "hactl status", "TCP port 80, and deep.service has that port there")
        # A socket of systemd may belong to any package.
        self.on("node2", "systemctl stop deep; systemd-run -u door --socket-property=ListenStream=80 true")
        self.until("node1", "hactl status | grep -q 'TCP port' || echo no alarm", "no alarm")

    def package(self, verb, text):
        self.machines.write("node1", "/root/app.conf", text)
        self.on("node1", f"hactl package {verb} app.conf")

    def test_an_edit_that_is_replaced_and_a_change_that_strands_a_package(self):
        self.form_as_the_readme_says()
        with self.subTest("an edit that is replaced"):
            self.until("node1", "hactl cluster apply", "in force already")
            self.on("node1", "systemd-run -u hold flock /run/mainstay/files.lock sleep 9000")
            self.until("node1", "pgrep -ax sleep", "9000")
            self.until("node2", "EDITOR='echo priority 70 >>' hactl edit web --yes && echo changed", "changed")
            self.until("node1", "hactl cluster get", "priority")
            said = self.on("node1", "echo package_description new >>/etc/mainstay/packages/web.conf; "
                                    "systemctl stop hold & hactl cluster apply", check=False)
            self.assertIn("web.conf.unapplied", said)
        needs_web = "dependency_name web\ndependency_condition web = UP\nexternal_script /bin/true\n"
        self.machines.write("node1", "/root/a", f"package_name a\nnode_name node1\n{needs_web}")
        self.machines.write("node1", "/root/b", "package_name b\nnode_name node2\nnode_name node1\n"
                                                f"priority 1\n{needs_web}")
        self.on("node1", "hactl package add a; hactl package add b; echo failback_policy automatic >>b")
        self.assertIn("hactl package halt a first", self.refused("node1", "hactl package change b"))
        said = self.on("node1", "hactl package halt a; hactl package halt b; hactl package enable b")
        self.assertIn("package web goes to node2", said)
        with self.subTest("a package on any node brings no program"):
            self.machines.write("node1", "/root/c",
                                "package_name c\ndependency_name web\ndependency_condition web = UP\n"
                                "dependency_location any_node\nservice_name c\nservice_cmd /opt/serve 9000\n")
            self.runs_on("node2", "b")
            for node in ("node1", "node2"):
                self.on(node, "cp /bin/sleep /opt/serve")
            self.on("node1", "hactl package add c")
            self.on("node2", "rm /opt/serve; systemctl reload mainstay")
            self.until("node1", "hactl status --json", "could not run package c")

    def test_a_new_address_comes_with_a_word_about_the_settings_of_the_server(self):
        self.form_as_the_readme_says()
        listen = "echo 'server { listen 10.77.0.%d:81; listen [::]:81; }' >/etc/nginx/conf.d/more.conf; nginx -s reload"
        self.on("node1", listen % 100)
        self.until("node1", "ss -ltn", "10.77.0.100:81")
        self.on("node1", "sed -i s/10.77.0.100/10.77.0.110/ web.conf")
        for more in ("--plan", ""):
            said = " ".join(self.on("node1", f"hactl package change web.conf {more}").split())
            self.assertIn("loses address 10.77.0.100, and its servers are not restarted", said)
        self.until("node2", "hactl status --json", "on the former address 10.77.0.100, TCP port 81, as uid 0")
        self.on("node1", f"systemctl reload mainstay; {listen % 110}")
        self.until("node2", "hactl status --json | grep -c 'still listens'", "0")
        self.runs_on("node1")

    def test_a_client_outlasts_the_slow_replacement_of_its_server(self):
        self.form_as_the_readme_says()
        server = "package_name app\nnode_name node1\nservice_name s\nservice_cmd /bin/sh /opt/serve 1\n"
        self.machines.write("node1", "/opt/serve", SLOW_TO_END)
        self.package("add", server)
        self.package("add", "package_name client\nnode_name node1\ndependency_name a\ndependency_condition app = UP\n"
                            "service_name c\nservice_cmd /usr/bin/pidwait -x tail\nlog_level 1\n")
        self.machines.write("node1", "/root/new.conf", server.replace("serve 1", "serve 2"))
        self.on("node1", "systemd-run -d hactl package change new.conf")
        self.until("node1", "hactl status --json", "does not run meanwhile")
        self.machines.write("node1", "/root/b.conf", server.replace("app", "b").replace("name s", "name b"))
        self.assertIn("may not have ended yet", " ".join(self.on("node1", "hactl package add b.conf --plan").split()))
        self.until("node1", "grep -rh 'does not count' /var/log/mainstay | cat -n", " 34\t")  # one in each second
        self.on("node1", "echo 1<>/run/go")
        self.until("node1", "pgrep -ax tail", "tail")
        self.until("node1", "pgrep -ax pidwait", "pidwait")
        self.runs_on("node1", "client")

    def test_a_move_waits_for_an_added_service_or_script(self):
        self.form_as_the_readme_says()
        self.machines.write("node1", "/root/short", "service_name short\nservice_cmd /bin/sleep 3.5\n")
        said = self.refused("node1", "cat web.conf short >b.conf; hactl package change b.conf || true; "
                                     "hactl package move web node2")
        self.assertIn("did not take service short", " ".join(said.split()))
        self.on("node1", "hactl package change web.conf")
        for node in self.machines.names:
            self.machines.write(node, "/opt/slow", "#!/bin/sh\n[ $1 != start ] || sleep 9000\n", 0o755)
        self.on("node1", "echo external_script /opt/slow >>web.conf; systemd-run hactl package change /root/web.conf")
        self.until("node1", "hactl status --check", "/opt/slow, which is new")
        self.assertIn("still starting a part", self.refused("node1", "hactl package move web node2"))
