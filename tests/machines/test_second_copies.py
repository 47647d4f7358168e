"""Ways by which a server has run on two nodes, or was dead and looked well."""
from case import MachinesCase
from page import Page
from unit_campaign import Round, form

FOUND_BY_THE_CAMPAIGN = [
    "restarts,bound,remove,revert",  # revert removed the list of the parts
    "client,bound,kill-main",  # systemd skips the stop command after a crash
    "client,beside-server,kill-main,reset-failed",
    "client,bound,engine-fails",  # systemd stops a bound part before its turn
    "client,bound-to-wrapper,engine-fails",
    "hands-over,bound,engine-fails,stop,reexec",  # systemd forgets that the stop command has failed
    "client,alone,freeze",
    "plain,beside-server,untie,kill",
    "init-script,propagated,kill,mask-all,remove",
]


class SecondCopies(MachinesCase):
    def test_what_the_campaign_has_found(self):
        form(self)
        for number, words in enumerate(FOUND_BY_THE_CAMPAIGN):
            with self.subTest(words):
                Round(self, number, words).play()

    def test_a_server_that_no_halt_would_stop(self):
        self.form_as_the_readme_says()
        server = "[Service]\nExecStart=/bin/sleep 7000\n"
        units = {"t.target": "[Unit]\nWants=tied.service loose.service job.service dbus.socket cache.service\n",
                 "cache.service": server, "host.service": "[Unit]\nRequires=cache.service\n" + server,
                 "tied.socket": "[Socket]\nListenStream=/run/tied\n",
                 "tied.service": "[Unit]\nPartOf=t.target\nRequires=tied.socket\n" + server, "loose.service": server,
                 "job.service": "[Service]\nType=oneshot\nExecStart=/bin/true\n"}
        for node in self.machines.names:
            for name, text in units.items():
                self.machines.write(node, f"/etc/systemd/system/{name}", text)
            self.on(node, "systemctl add-wants multi-user.target host")
        self.machines.write("node1", "/root/t.conf", "package_name t\nnode_name *\nresource_name r\n"
                            "resource_plugin systemd-unit\nresource_param unit t.target\n")
        said = " ".join(self.on("node1", "hactl package add t.conf").split())
        self.assertIn("t.target starts loose.service, but a halt does not stop it", said)
        self.assertEqual(said.count("a halt does not stop it"), 1, said)

        # A container is ended only by a stop command.
        self.on("node1", "sed 's/name t/name box/; s/t.target/box/' t.conf >box.conf")
        for lines, warns in (("ExecStart=/bin/sh -c 'docker run img'", True),
                             ("Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/env docker compose up -d", True),
                             ("ExecStart=/bin/env docker logs -f x", False),
                             ("ExecStart=/bin/env docker run img\nExecStop=/bin/env docker stop x", False)):
            self.machines.write("node2", "/etc/systemd/system/box.service", f"[Service]\n{lines}\n")
            said = " ".join(self.on("node1", "hactl package add box.conf --plan").split())
            self.assertEqual("box.service has no ExecStop= on node2" in said, warns, said)

        # PartOf= is forgotten on one node, and then added without a reload.
        for node in self.machines.names:
            self.machines.write(node, "/etc/systemd/system/a.service", "[Unit]\nWants=worker.service\n" + server +
                                "ExecStartPost=/bin/systemctl start --no-block loose\n")
            self.machines.write(node, "/etc/systemd/system/worker.service", "[Unit]\n" + server)
        tie = "sed -i '1a PartOf=a.service' /etc/systemd/system/worker.service"
        self.on("node2", tie)
        self.on("node1", "sed 's/name t/name a/; s/t.target/a/' t.conf >a.conf")
        said = " ".join(self.on("node1", "hactl package add a.conf").split())
        self.assertRegex(said, r"a.service starts worker.service[^=]*PartOf=a.service on node1 \(")
        self.assertRegex(said, r"a.service starts loose.service[^=]*Package t starts it too")
        self.on("node1", "hactl package move a node2")
        # Mainstay reloads systemd when it locks the new part, and may be faster than the check.
        said = self.on("node1", tie + "; hactl cluster check; systemctl show -p NeedDaemonReload worker")
        self.assertRegex(" ".join(said.split()), "systemd has not read on node1|NeedDaemonReload=no")
        self.on("node1", "systemctl daemon-reload")
        self.until("node2", "hactl status", "its part worker.service is active")

    def test_what_a_halt_has_left_behind(self):
        self.form_as_the_readme_says()
        server = "[Service]\nExecStart=/bin/sleep 7100\n"
        units = {
            "all.target": "[Unit]\nWants=job.timer slow.service needs.service helper.service more.target\n",
            "job.timer": "[Unit]\nPartOf=all.target\n[Timer]\nOnActiveSec=0\nAccuracySec=1ms\n",
            "job.service": "[Unit]\nWants=deep.service\n[Service]\nType=oneshot\n"
                           "ExecStart=/usr/bin/systemd-run --scope setsid -f sleep 7101\n",
            "deep.service": "[Unit]\nPartOf=job.service\n" + server,
            "slow.service": "[Unit]\nPartOf=all.target\n[Service]\nType=oneshot\nRemainAfterExit=yes\n"
                            "ExecStart=/bin/touch /run/up\nExecStop=/bin/rm /run/up\nExecReload=-/bin/sleep 7102\n",
            "needs.service": "[Unit]\nRequires=slow.service\n" + server,
            "helper.service": "[Unit]\nStopWhenUnneeded=yes\n" + server + "ExecStop=/bin/sleep 10\n",
            "more.target": "[Unit]\nWants=other.service\n",
            "other.service": "[Service]\nExecStart=/bin/sleep 7200\n",
            "door.socket": "[Socket]\nListenStream=/run/door\n",
            "door.service": server,
            "each.socket": "[Socket]\nListenStream=8124\nAccept=yes\n",
            "each@.service": "[Service]\nExecStart=/usr/sbin/runuser -l postgres -c 'setsid -f sleep 7103'\n",
            "guest.service": "[Unit]\nRequires=door.socket\n" + server}
        for node in self.machines.names:
            for name, text in units.items():
                self.machines.write(node, f"/etc/systemd/system/{name}", text)
        self.machines.write("node1", "/root/p.conf", "package_name p\n" + "".join(
            f"resource_name {unit}\nresource_plugin systemd-unit\nresource_param unit {unit}\n"
            for unit in ("all.target", "door.socket", "each.socket")))
        said = " ".join(self.on("node1", "hactl package add p.conf").split())
        self.assertIn("all.target starts more.target, but a halt does not stop it", said)
        for part in ("deep", "needs"):
            self.until("node2", f"systemctl cat {part}", "mainstay-lock")
        self.assertIn("mainstay.service", self.on("node1", "systemctl show -p Before door"))
        self.until("node1", "pgrep -afx 'sleep 7101'", "7101")
        self.on("node1", "bash -c ': </dev/tcp/127.0.0.1/8124'")
        self.until("node1", "pgrep -afx 'sleep 7103'", "7103")
        self.on("node1", "systemctl start guest; systemctl reload --no-block slow; hactl package halt p")
        self.refused("node1", "pgrep -af 'sleep 71[0]' || test -e /run/up")
        self.on("node1", "hactl package start p node1")
        self.until("node1", "systemctl show -p SubState guest", "running")

    def test_a_copy_of_a_service_that_root_has_started(self):
        self.form_as_the_readme_says()
        for node in self.machines.names:
            self.on(node, "cp /bin/sleep /opt/server")
        self.machines.write("node1", "/root/app.conf",
                            "package_name app\nnode_name *\nservice_name s\nservice_cmd /opt/server 7001\n")
        self.on("node2", "systemd-run -u own -p Type=exec /opt/server 7001")
        self.assertIn("runs already on node2", self.refused("node1", "hactl package add app.conf"))
        # Other arguments make another server, and no user can pose as a copy.
        self.on("node2", "systemctl stop own; systemd-run /opt/server 17001; systemd-run --uid bin /opt/server 7001")
        self.assertIn("runs on node1", self.on("node1", "hactl package add app.conf"))

        self.on("node1", "hactl package disable app; hactl package maintenance on app; pkill -x server")
        self.until("node1", "hactl status --check", "service s of package app has ended")
        self.assertIn("but service s has ended", self.on("node1", "hactl explain app"))
        self.on("node1", "systemd-run -u own -p Type=exec /bin/sh -c 'cd /opt; exec ./server 7001'")
        self.assertIn("Stop a copy", self.refused("node1", "hactl package maintenance off app"))
        self.on("node1", "hactl package halt app; hactl package maintenance off app")
        self.until("node1", "hactl status --check", "seen as process")
        for command in ("enable app", "start app --node node1"):
            self.assertIn("second copy", self.refused("node1", f"hactl package {command}"))
        self.on("node1", "systemctl stop own")
        self.until("node1", "hactl history", "has nothing of package app by itself")
        self.on("node1", "hactl package start app; hactl package enable app")
        self.on("node2", "systemd-run -u copy /opt/server 7001")
        self.until("node1", "hactl status --check", "seen as process")
        self.assertIn("seen as process", self.refused("node1", "hactl package move app node2"))
        self.assertIn("makes a second copy", self.refused("node1", "hactl node halt node1"))
        said = self.on("node1", "sed s/7001/7002/ app.conf >b.conf; hactl package change b.conf --plan 2>&1", False)
        self.assertIn("may end an alarm", said)
        for node in self.machines.names:
            self.machines.write(node, "/opt/script", "#!/usr/bin/env sh\ntouch /run/begun; sleep $1\n", 0o755)
        self.on("node2", "systemd-run /opt/script 7001")
        self.until("node2", "ls /run", "begun")
        self.on("node1", "sed -e s/server/script/ -e s/app/other/ -e 's/_name s/&2/' app.conf >b.conf")
        self.assertIn("runs already on node2", self.refused("node1", "hactl package add b.conf"))
        self.on("node2", "systemctl enable ipmievd; printf '%s\\n' 'package_name i' 'auto_run no' 'resource_name r' "
                "'resource_plugin init-script' 'resource_param script /etc/init.d/ipmievd' >i.conf")
        self.on("node2", "hactl package add i.conf")
        self.until("node2", "hactl status --check", "ipmievd is also started at boot")
        self.machines.cut_power("node1")
        self.runs_on("node2", "app")
        self.assertNotIn("node2 has nothing of package app", self.on("node2", "hactl history"))
        self.until("node2", "hactl status", "seen as process")
        self.on("node2", "systemctl stop copy")
        self.until("node2", "hactl history", "node2 has nothing of package app")

    def test_an_empty_halt_script_and_an_address_on_a_third_node(self):
        self.form_as_the_readme_says(3)
        Page("docs/manual.md", "Adding a machine").run(self.machines)
        self.until("node3", "hactl status --check", "nodes up: 3")
        self.on("node3", "ip address add 10.77.0.100/24 dev eth0")
        self.machines.write("node1", "/opt/job", "#!/bin/sh\n", 0o755)
        self.machines.write("node1", "/root/job.conf", "package_name job\nnode_name node1\nexternal_script /opt/job\n")
        self.on("node1", "hactl package add job.conf; : >/opt/job")
        self.assertIn("the script is empty", self.refused("node1", "hactl package halt job"))
        self.on("node1", "echo '#!/bin/sh' >/opt/job; hactl package halt job")
        self.until("node1", "hactl history", "has a part of package web by itself")
        self.assertIn("A package would be down", self.refused("node1", "hactl node halt node1"))
        with self.subTest("an address does not hide a server"):
            self.on("node2", "hactl package halt web; ip address add 10.77.0.100/24 dev eth0")
            self.until("node1", "hactl history", "node2 has a part of package web by itself")
            self.on("node2", "setsid nginx >/dev/null 2>&1")
            self.until("node1", "hactl history", "first stop its server")
            self.assertIn("second copy", self.refused("node1", "hactl package enable web"))
        with self.subTest("the server is not forgotten when Mainstay stops there"):
            self.on("node2", "systemctl stop mainstay")
            self.until("node1", "hactl status --json", "the last report of node2")
            self.assertIn("second copy", self.refused("node1", "hactl package enable web"))
            self.assertIn("could run twice", self.refused("node1", "hactl node remove node2 </dev/null"))
            self.machines.cut_power("node2")
            self.on("node1", "echo node2 | hactl cluster run --certify-down node2")
            self.assertNotIn("first stop its server", self.on("node1", "hactl status --json"))

    def test_a_node_that_is_taken_out_of_the_list(self):
        self.form_as_the_readme_says()
        self.machines.write("node2", "/etc/systemd/system/exporter.service", "[Unit]\nWants=nginx.service\n"
                            "After=nginx.service\n[Service]\nExecStart=/bin/sleep 7000\n")
        self.on("node2", "systemctl add-wants multi-user.target exporter; setsid nginx >/dev/null 2>&1")
        self.until("node1", "hactl history", "has a part of package web by itself")
        # The lock of another package shows when node2 has followed the change.
        self.machines.write("node1", "/root/db.conf", "package_name db\nnode_name *\nauto_run no\nresource_name r\n"
                            "resource_plugin systemd-unit\nresource_param unit postgresql@15-main\n")
        said = self.on("node1", "sed -i /node2/d web.conf; hactl package change web.conf; hactl package add db.conf")
        self.until("node2", "systemctl show -p DropInPaths postgresql@15-main", "zz-mainstay-lock.conf")
        self.on("node2", "pkill -KILL nginx; systemctl start exporter")
        self.refused("node2", "systemctl is-active nginx")
        for words in ("ends the alarm stray_part", "nginx.service keeps its lock on node2"):
            self.assertIn(words, " ".join(said.split()))
        removal = self.on("node2", "apt remove -y mainstay")
        self.assertIn("nginx.service stays locked", removal)
        self.assertNotIn("main.service stays locked", removal)
