"""A cluster is formed, grown and shrunk as the pages say, and with the mistakes that people make."""
import json
import re

from case import INSTALL, MachinesCase
from page import TOKEN, Page

INIT = "hactl cluster init portal --yes --bmc 10.77.0.11 --bmc-user admin --bmc-password-file password --exit-code"


class Forming(MachinesCase):
    def test_your_first_cluster_then_a_third_machine(self):
        self.boot(3, networks=2)
        said = "".join(Page("docs/first-cluster.md").run(self.machines))
        self.assertEqual(said.count("<title>Welcome to nginx"), 2)
        self.assertIn("package web on node2: running", self.on("node2", "hactl history --limit 100"))
        self.runs_on("node1")
        for _ in range(2):
            with self.no_outage():
                Page("docs/manual.md", "Adding a machine").run(self.machines)
                self.until("node3", "hactl status --check", "OK: nodes up: 3")
                self.assertIn("verified for 2 of 3", self.on("node1", "hactl status"))
                self.until("node2", "cat /etc/mainstay/cluster.conf", "10.77.1.3")
                Page("docs/manual.md", "Removing a machine").run(self.machines)
                self.until("node2", "hactl status --check", "OK: nodes up: 2")

    def leaves_nothing(self, node, line, *words):
        said = self.refused(node, line)
        for part in words:
            self.assertIn(part, said)
        self.assertEqual(self.on(node, "find /etc /var/lib -path '*/mainstay/*' -type f"), "")

    def join_line(self, command="hactl cluster invite"):
        said = self.on("node1", command)
        line, token = re.search("hactl cluster join .*", said)[0], TOKEN.search(said)[0]
        self.assertNotIn(token, line)  # other users could read it there
        return f"{line} --token - <<<{token}"

    def test_a_join_that_needs_a_reboot_warns_of_a_server_that_would_start_then(self):
        self.form_as_the_readme_says()
        self.on("node2", "apt purge -y mainstay; dpkg -i mainstay_0*.deb; systemctl enable nginx")
        # Until member_timeout is over, the cluster takes the former daemon for alive, and the name for taken.
        self.until("node1", "hactl status | grep '^ *node2 '", "left")
        said = self.refused("node2", f"{self.join_line()} --bmc 10.77.0.12")
        self.assertIn("comes in after a reboot", said)
        self.assertIn("nginx.service starts at boot on node2", said)
        self.assertNotIn("is in use by", said)  # by the package itself, on node1
        self.assertIn("no fault if the package runs there", self.refused("node2", "hactl cluster check --offline"))

    def test_a_new_node_with_a_former_name_locks_nothing_for_the_past(self):
        self.form_as_the_readme_says()
        # The new node gets a long log in several pieces.
        self.on("node1", "for i in $(seq 40); do hactl package disable web node2; hactl package enable web node2; done")
        self.on("node2", "systemctl disable nginx; apt purge -y mainstay; dpkg -i mainstay_0*.deb")
        self.until("node1", "hactl node remove node2 && echo removed", "removed")
        # The first join is interrupted before it can start the service.
        join = f"{self.join_line()} --bmc 10.77.0.12"
        self.machines.write("node2", "/root/interrupt", "#!/bin/sh\ncase $* in *enable*) kill $PPID; esac; exit 1\n")
        self.on("node2", "chmod +x interrupt; mount --bind interrupt /usr/bin/systemctl")
        self.refused("node2", join)
        self.on("node2", "umount -l /usr/bin/systemctl; test -e /etc/mainstay/key")
        self.assertIn("node2 is a node of portal. ", self.on("node2", join))
        self.on("node2", "test ! -e /run/mainstay-join")
        self.until("node2", "hactl status --check", "nodes up: 2")
        self.on("node2", "systemctl start nginx; systemctl is-active nginx")
        self.assertEqual(self.on("node2", "find /etc/systemd -name zz-mainstay-lock.conf"), "")

    def test_each_mistake_is_named_and_leaves_what_was_there(self):
        self.boot(3)
        for node in self.machines.names:
            self.on(node, INSTALL)
        join = self.mistakes_of_init()
        self.mistakes_of_join(join)
        self.only_the_joiner_may_ask_again(f"{join} --bmc 10.77.0.12")
        # Strangers that connect and say nothing hold nobody up.
        idlers = ("perl -MIO::Socket -e '@s = map { IO::Socket::INET->new(PeerAddr => q(10.77.0.1:405), "
                  "LocalPort => $_) or die } 500..599; exit !!system @ARGV'")
        self.on("node2", f"{idlers} {join} --bmc 10.77.0.12")
        self.assertIn("with the BMC 10.77.0.12", self.refused("node2", f"{join} --bmc 10.77.0.13"))
        self.assertIn("already", self.on("node2", f"{join} --exit-code"))
        self.leaves_nothing("node3", f"{join} --bmc 10.77.0.13", "a machine has used it", "hactl cluster invite")
        self.without_a_leader()
        self.assertIn("no fencing device", self.on("node3", "hactl cluster init other"))
        self.assertIn("no fencing device", self.refused("node3", "hactl cluster invite"))
        self.assertIn("belongs to cluster other", self.refused("node3", join))

    def mistakes_of_init(self):
        self.leaves_nothing("node1", INIT, "password can't be read")
        self.leaves_nothing("node1", f"echo wrong >password; {INIT}", "password", "--force")
        self.on("node1", "echo secret >password")
        self.leaves_nothing("node1", "hactl cluster init portal --fence '/no/such/program %n %a'", "/no/such/program")
        # An alias is no second network. A bridge whose port is a stacked interface is one.
        self.on("node1", "ip address add 10.77.0.150/24 dev eth0 label eth0:1; ip link add br9 up type bridge; "
                         "ip link add link eth0 name upper master br9 up type macvlan")
        self.on("node1", "ip address add 10.99.0.1/24 dev br9")
        said = self.refused("node1", "hactl cluster init portal --fence '/no/such/program %n %a'")
        self.assertIn("10.99.0.1", said)
        self.assertNotIn("10.77.0.150", said)
        self.on("node1", "ip link del upper; ip link del br9")
        join = self.join_line(f"{INIT} || test $? = 7")
        self.assertEqual(self.join_line(INIT), join)
        self.assertIn("belongs to cluster portal", self.refused("node1", "hactl cluster init other"))
        self.assertIn("hactl edit", self.refused("node1", INIT.replace("0.11", "0.19")))
        self.a_new_key_ends_a_join_that_is_under_way(join)
        log = "/var/log/mainstay/invitation.log"
        self.on("node1", f"touch victim; ln -f victim {log}")
        join = self.join_line()
        self.leaves_nothing("node2", join, "--bmc ADDRESS")
        self.on("node1", f"test ! -s victim; rm {log}")
        newer = self.join_line()
        self.leaves_nothing("node2", join, "Is this the token")
        return newer

    def a_new_key_ends_a_join_that_is_under_way(self, join):
        """The lock of the files holds the join up, as a BMC that does not answer would."""
        self.on("node1", "systemd-run --unit holder flock /run/mainstay/files.lock sleep 1234")
        self.until("node1", "pgrep -ax sleep", "1234")
        self.on("node2", f"systemd-run --unit slow-join bash -c '{join} --bmc 10.77.0.12'")
        self.until("node1", "cat /var/log/mainstay/invitation.log", "10.77.0.2 uses the token")
        self.on("node1", "hactl cluster key new; systemctl stop holder")
        self.until("node2", "systemctl is-active slow-join", "failed")
        self.assertIn("has got a new key meanwhile", self.on("node1", "cat /var/log/mainstay/invitation.log"))
        self.on("node1", "! hactl cluster get | grep -q node2 || hactl node remove node2")

    def mistakes_of_join(self, join):
        before = self.on("node1", "hactl cluster get")
        self.leaves_nothing("node2", join, "--bmc ADDRESS")
        self.leaves_nothing("node2", f"{join} --bmc none", "--bmc ADDRESS")
        self.leaves_nothing("node2", join.replace("- <<<", "") + " --bmc 10.77.0.12", "can read a command line")
        self.leaves_nothing("node2", f"{join} --bmc 10.77.0.11", "10.77.0.11")
        self.leaves_nothing("node2", f"{join} --bmc 10.77.0.19", "10.77.0.19", "--force")
        more = "stonith_name x\nstonith_plugin stonith-exec\nstonith_param command cat /etc/mainstay/key; exit 1"
        self.leaves_nothing("node2", f"{join} --bmc '10.77.0.12\n{more}'", "line break")
        self.leaves_nothing("node2", f"unshare -u bash -c 'hostname node1; {join}'", "node node1", "hostnamectl")
        self.machines.write("node2", "/root/id", self.on("node1", "cat /etc/machine-id"))
        self.leaves_nothing("node2", f"unshare -m bash -c 'mount --bind id /etc/machine-id; {join}'", "a clone")
        self.leaves_nothing("node2", f"unshare -m bash -c 'mount -t tmpfs -o size=1m full /var; {join}'", "make room")
        self.assertEqual(self.on("node1", "hactl cluster get"), before)

    def only_the_joiner_may_ask_again(self, join):
        """node2 gets the key and loses it. Without its secret it is like another machine with its name and address."""
        self.on("node2", "mount --bind /bin/false /usr/bin/systemctl")
        self.refused("node2", join)
        self.on("node2", "umount -l /usr/bin/systemctl; test -e /etc/mainstay/key; find /etc/mainstay -type f -delete; "
                         "mv /run/mainstay-join kept")
        self.leaves_nothing("node2", join, "a machine has used it")
        self.on("node2", "mv kept /run/mainstay-join")

    def without_a_leader(self):
        self.until("node1", "hactl status", "quorum 2")
        join = self.join_line()
        self.on("node1", "echo wrong >/etc/mainstay/ipmi.key")
        self.machines.cut_power("node2")
        self.until("node1", "hactl status", "NO QUORUM")
        self.leaves_nothing("node3", f"{join} --bmc 10.77.0.13", "no leader", "same token")

    def test_a_unit_in_two_packages_and_the_bmc_of_another_machine(self):
        self.form_as_the_readme_says(3)
        # The only link is the clients' network, so the outage includes the time until the loss is noticed.
        foreseen = json.loads(self.on("node2", "hactl simulate --fail-link node1:eth0 --json"))["packages"][0]
        self.assertTrue(foreseen["outage"] is None or foreseen["outage"]["known_us"] >= 1_000_000, foreseen)
        self.on("node1", "sed 's/name web/name web2/; s/0.100/0.101/' web.conf >web2.conf")
        self.assertIn("nginx.service is run by package web too", self.refused("node1", "hactl package add web2.conf"))
        self.on("node1", "ln -s /lib/systemd/system/nginx.service /etc/systemd/system/app.service")
        self.on("node1", "sed -i 's/unit nginx/unit app/' web2.conf")
        self.assertIn("are the same unit", self.refused("node1", "hactl package add web2.conf"))
        self.on("node1", "rm /etc/systemd/system/app.service")
        self.machines.write("node1", "/etc/systemd/system/app.service",
                            "[Unit]\nWants=nginx.service\n[Service]\nExecStart=sleep 1000\n")
        self.assertIn("also starts nginx.service", self.refused("node1", "hactl package add web2.conf"))
        self.on("node1", "printf 'dependency_name w\\ndependency_condition web = UP\\n' >>web2.conf")
        self.on("node1", "hactl package add web2.conf")
        self.on("node1", "EDITOR='sed -i s/0.12/0.13/' hactl edit --yes")
        self.assertIn("it is still heard", self.refused("node1", "hactl node fence node2"))

    def test_a_renamed_cluster_takes_a_node_that_lacks_a_program(self):
        self.form_as_the_readme_says(3)
        self.on("node1", "for i in $(seq 35); do hactl package disable web; hactl package enable web; done")
        self.on("node1", "EDITOR='sed -i s/portal/shop/' hactl edit --yes; cp /bin/sleep /opt/serve")
        self.on("node1", r"printf 'package_name app\nnode_name *\nservice_name s\nservice_cmd /opt/serve 999\n' >a")
        self.on("node1", "hactl package add a")
        line = self.join_line()
        # The address in the cluster's network is not the first one of its interface.
        self.on("node3", "ip address flush dev eth0; for n in 9 0; do ip address add 10.77.$n.3/24 dev eth0; done")
        self.on("node3", "cp /bin/sleep /opt/serve; systemd-run -p Type=exec -u copy /opt/serve 999; rm /opt/serve")
        self.assertIn("runs already on node3", self.on("node3", f"{INSTALL}; {line} --bmc 10.77.0.13"))
        self.on("node3", "systemctl stop copy")
        self.until("node1", "hactl status", "node3 could not run package app")
        for command, question in (("node halt node1", "This leaves app down"),
                                  ("cluster key new --without node3", "node3 is running")):
            said = self.refused("node1", f"echo n | script -qec 'hactl {command}' /dev/null")
            self.assertRegex(said, f"{question}.*nothing was changed")
        self.assertIn("/opt/serve", self.refused("node1", "hactl package move app node3"))
        self.until("node1", "hactl status", "node2 (unfit)")
        self.assertIn("Nothing was changed", self.refused("node1", "hactl node halt node1"))
        self.assertIn("likely to fail, because node node2", self.on("node1", "hactl explain app"))
        self.on("node1", "cp a c; echo 'service_check_cmd /bin/false' >>c; hactl package change c")
        self.until("node1", "hactl status", "is not ended for it")
        self.assertIn("fails a check that was changed",
                      self.refused("node1", "echo n | script -qec 'hactl node halt node1' /dev/null"))
        # Taking a bad change back does not start the package, and says so.
        self.on("node1", "sed s/999/--typo/ a >b; hactl package change b", check=False)
        self.until("node1", "hactl explain app", "no node of its list")
        self.assertIn("enable app --all-nodes", self.on("node1", "hactl package change a"))

    def test_a_typo_in_the_first_package_is_said_briefly_and_mended_as_advised(self):
        self.form_as_the_readme_says()
        self.on("node1", "hactl package halt web; hactl package remove web; sed -i 's/unit nginx/unit ngnix/' web.conf")
        self.assertIn("is missing or masked", self.refused("node1", "hactl package add web.conf"))
        # A unit that is there and can't start is found only by its start.
        for node in self.machines.names:
            self.machines.write(node, "/etc/systemd/system/ngnix.service",
                                "[Service]\nType=forking\nExecStart=/bin/false\n")
        advice = re.search("hactl package enable [^;]*(?= lets)", self.refused("node1", "hactl package add web.conf"))
        said = self.on("node1", "hactl status")
        # The notes have the cause once for both nodes. The alarm has it too, because people read that line alone.
        notes, _, alarms = said.partition("\nALARM")
        self.assertEqual((notes.count("exit-code"), alarms.count("exit-code")), (1, 1), said)
        self.on("node1", "EDITOR='sed -i s/ngnix/nginx/' hactl edit web --yes; " + advice.group())
        self.runs_on("node1")

    def form_two_guests(self):
        self.boot(3)
        page = Page("docs/two-guests.md", "Set it up")
        for node, command in page.commands():
            if copy := re.match(r"scp -p (\S+) .*:(.*)", command):  # these machines have no ssh
                self.machines.write("node3", copy[2], self.on(node, f"cat {copy[1]}"), 0o600)
            else:
                page.type(self.machines, node, command)
        self.until("node2", "hactl status", "any one of 2 nodes")

    def test_slow_halts_do_not_cost_a_guest_that_has_lost_its_lease(self):
        self.form_two_guests()
        # This leaves the longest time between the kill and the reset, which a busy machine needs.
        self.on("node1", "EDITOR=\"sed -i -e /^lease_halt_timeout/d -e '/^cluster_name/a lease_halt_timeout 9s'\" "
                         "hactl edit --yes")
        deaf = "trap '' TERM; echo $$ >/run/$1.pid; while :; do sleep 1; done"
        stop = "kill $(cat /run/$1.pid) || exit 1; while kill -0 $(cat /run/$1.pid); do sleep 0.1; done"
        units = {"once.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\n"
                                 "ExecStart=/usr/bin/setsid -f /opt/deaf once\nExecStop=/opt/stop once",
                 "child.service": "[Unit]\nWants=helper.service\n[Service]\nKillMode=process\n"
                                  "ExecStart=/bin/sh -c '/opt/deaf child & exec sleep 1000'",
                 "helper.service": "[Unit]\nStopWhenUnneeded=yes\n[Service]\nExecStart=/opt/deaf helper",
                 "late.service": "[Service]\nExecStartPre=/bin/sh -c '[ $(hostname) = node2 ] || sleep 1000'\n"
                                 "TimeoutStartSec=1000\nExecStart=/bin/sleep 1000",
                 # Debian gives nginx 5 s, which would end before the kill.
                 "nginx.service.d/slow.conf": "[Service]\nTimeoutStopSec=60\nExecStop=\n"
                                              "ExecStop=-/sbin/start-stop-daemon --quiet --stop --retry QUIT/60 "
                                              "--pidfile /run/nginx.pid",
                 "many.target": "[Unit]\nWants=" + " ".join(f"part@{n}.service" for n in range(12)),
                 "part@.service": "[Unit]\nPartOf=many.target\n[Service]\nExecStart=/opt/deaf part"}
        scripts = {"deaf": deaf, "stop": stop,
                   "sulky": "case $1 in start) setsid -f /opt/deaf sulky;; stop) /opt/stop sulky && exit 1; :;; esac",
                   "strict": "case $1 in start) setsid -f /opt/deaf strict;; stop) exec /opt/stop strict;; esac"}
        for node in ("node1", "node2"):
            self.on(node, "systemctl disable --now nginx")
            for name, text in units.items():
                self.machines.write(node, f"/etc/systemd/system/{name}", text + "\n")
            for name, text in scripts.items():
                self.machines.write(node, f"/opt/{name}", f"#!/bin/sh\n{text}\n", 0o755)
            self.on(node, "systemctl daemon-reload")
        by_unit = "resource_name r\nresource_plugin systemd-unit\nresource_param unit "
        packages = {"web": by_unit + "nginx", "once": by_unit + "once", "child": by_unit + "child",
                    "many": by_unit + "many.target", "sulky": "external_script /opt/sulky",
                    "strict": "external_script /opt/strict\nservice_name deaf\nservice_cmd \"/opt/deaf service\"",
                    "late": by_unit + "late"}
        for name, text in packages.items():
            self.machines.write("node1", "/root/p.conf",
                                f"package_name {name}\nnode_name node1\nnode_name node2\n{text}\n")
            if name != "late":
                self.on("node1", "hactl package add p.conf")
                self.runs_on("node1", name)
        self.on("node1", "systemd-run hactl package add /root/p.conf")
        self.until("node1", "systemctl show -P SubState late", "start-pre")
        # nginx does not end before this request is complete.
        self.on("node1", "systemd-run --unit client bash -c "
                         "'exec 3<>/dev/tcp/127.0.0.1/80; echo GET / HTTP/1.1 >&3; touch /run/asks; sleep 600'")
        self.until("node1", "ls /run", "asks")
        self.on("node1", "ip link set eth0 down")
        for name in packages:
            self.until("node1", f"cat /var/log/mainstay/{name}.log", "package halt completed")
            log = self.on("node1", f"cat /var/log/mainstay/{name}.log")
            self.assertEqual("its servers are killed" in log, name != "late", log)
        self.runs_on("node2")
        self.on("node1", "ls /run/asks")  # it has not booted since

    def test_two_guests_and_an_arbitrator_as_the_page_says(self):
        self.form_two_guests()
        self.assertIn(" 0 refused", self.on("node1", "hactl arbitrator status 10.77.0.3"))
        self.machines.cut_power("node1")
        self.until("node2", "hactl history", "node node1 lost")
        self.machines.boot("node1")
        self.until("node2", "hactl status", "any one of 2 nodes")
        self.on("node3", "systemctl stop mainstay-arbitrator")
        # The reload is refused also before the arbitrator's alarm.
        self.on("node1", "systemctl stop mainstay")
        self.on("node1", "sleep 3; systemctl start mainstay")  # pace: the last answer gets old
        self.until("node2", "hactl status", "2/2 nodes")
        self.refused("node2", "systemctl reload mainstay")
        self.until("node2", "journalctl -u mainstay", "has the only vote")
        self.until("node2", "hactl status", "does not answer node2")
        self.until("node1", "hactl status", "node1 has no vote until an arbitrator answers")
        self.on("node1", "systemctl reload mainstay")
        self.until("node1", "hactl status", "node1 has no vote until an arbitrator answers")
        self.on("node3", "systemctl start mainstay-arbitrator")
        self.until("node2", "systemctl reload mainstay && echo reloaded", "reloaded")
