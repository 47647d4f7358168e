"""Access roles with real users: what each may do and see, and that a change of the policies counts at once."""
import json
import os
import re
import signal
import subprocess
import sys

from cluster import Cluster, echo_package, program
from mainstay_case import MainstayCase

PASSWORD = "s3cr3t-of-web"
POLICIES = """
user_name daemon
user_host CLUSTER_MEMBER_NODE
user_role monitor
user_name sys
user_host node1
user_role full_admin
"""
OF_PACKAGE = f"pev_db_password {PASSWORD}\nuser_name bin\nuser_host node1\nuser_role package_admin\n"
DB = "package_name db\nnode_name node1\npev_password s3cr3t-of-db\nexternal_script /etc/mainstay/db.sh\n"
DB_SCRIPT = r"""#!/bin/sh
test "$1" != start || { printf '%s\n' "no login with $PEV_PASSWORD"', nor \n "from-a-file"\'; exit 1; }
"""
# A user can make the door wait in the kernel, where no signal ends it. A debugger has the same effect, and is harmless.
HOLD = """
import ctypes, signal, sys
SEIZE, STOP_AT_EXIT = 0x4206, 0x40
assert ctypes.CDLL(None).ptrace(SEIZE, int(sys.argv[1]), None, ctypes.c_void_p(STOP_AT_EXIT)) == 0
print("held", flush=True)
signal.alarm(120)
signal.pause()
"""
ASK = """
import socket, sys
door = socket.socket(socket.AF_UNIX)
door.connect("/run/mainstay/users.sock")
door.sendall(sys.argv[1].encode() + b"\\n")
print(door.makefile().readline()[:200])
"""
LINGER = """
import contextlib, signal, socket, struct
server = socket.create_server(("127.0.0.1", 0))
full = socket.create_connection(server.getsockname())
with contextlib.suppress(BlockingIOError):
    while full.send(bytes(65536), socket.MSG_DONTWAIT):
        pass
full.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 600))
for _ in range(30):  # a queue, so that the last connection is read after our own close
    door = socket.socket(socket.AF_UNIX)
    door.connect("/run/mainstay/users.sock")
socket.send_fds(door, [b"x"], [full.fileno()])
full.close()
print("sent", flush=True)
signal.pause()
"""


class Roles(MainstayCase):
    def make(self):
        return Cluster(nodes=3, packages={"web": lambda lab: echo_package(shared=lab.shared)})

    def command(self, user, *arguments):
        return ["setpriv", "--reuid", user, "--regid", "65534", "--clear-groups", program("hactl"), *arguments]

    def exits(self, code, user, *arguments, node="node1"):
        run = self.lab.run(node, *self.command(user, *arguments), check=False)
        self.assertEqual(run.returncode, code, run.stdout + run.stderr)
        return run.stdout + run.stderr

    def apply(self, of_cluster, of_package):
        self.lab.write("node1", "/etc/mainstay/cluster.conf", self.lab.text + of_cluster)
        self.lab.write("node1", "/etc/mainstay/packages/web.conf", echo_package(shared=self.lab.shared) + of_package)
        self.lab.hactl("node1", "cluster", "apply")

    def has_user_socket(self, node):
        return self.lab.run(node, "test", "-e", "/run/mainstay/users.sock", check=False).returncode == 0

    def wait_for_door(self, node):
        self.lab.wait(f"{node} lets users in",
                      lambda: self.lab.run(node, *self.command("daemon", "status"), check=False).returncode == 0)

    def test_roles(self):
        self.assertIn("only root", self.exits(6, "daemon", "status"))
        self.assertFalse(self.has_user_socket("node1"))
        self.lab.write("node1", "/etc/mainstay/db.sh", DB_SCRIPT)
        self.lab.run("node1", "chmod", "755", "/etc/mainstay/db.sh")
        self.lab.write("node1", "/etc/mainstay/packages/db.conf", DB)
        self.apply(POLICIES, OF_PACKAGE)
        self.wait_for_door("node1")
        self.wait_for_door("node2")
        self.check_what_each_may_do()
        self.check_secrets()
        self.check_what_a_package_admin_may_not()
        self.check_after_a_failed_halt()
        self.check_descriptors_of_users()
        self.check_stop_with_a_door_that_hangs()
        self.check_watchers()
        self.check_safety()

    def check_what_each_may_do(self):
        self.assertIn("`user_name nobody`", self.exits(6, "nobody", "status"))
        self.assertIn("web", self.exits(0, "daemon", "status", node="node2"))
        self.exits(0, "daemon", "simulate", "--fail-node", "node1")
        self.assertIn("`user_role package_admin` to package web", self.exits(6, "daemon", "package", "halt", "web"))
        self.exits(0, "bin", "package", "disable", "web")
        self.exits(6, "bin", "package", "enable", "web", node="node2")
        self.exits(6, "bin", "node", "run", "node3")
        self.exits(0, "sys", "package", "enable", "web")
        self.exits(0, "sys", "node", "run", "node3")
        for of_root in (["node", "fence", "node2", "--yes"], ["node", "detach", "node2"], ["report", "/var/report"]):
            self.assertIn("root only", self.exits(6, "sys", *of_root))
        self.exits(6, "sys", "cluster", "key", "new")
        self.lab.wait("it is in the history", lambda: "not allowed cluster.key" in str(self.lab.history("node1")))
        self.assertTrue(self.kinds("node1", actor="bin@node1", package="web"))
        self.assertEqual(self.kinds("node1", actor="daemon@node1"), ["access_refused"])
        as_monitor = self.command("daemon")[:-1]
        self.assertIn("package:web|status=up",
                      self.lab.run("node1", *as_monitor, program("cmviewcl"), "-f", "line").stdout)

    def check_secrets(self):
        self.assertIn(PASSWORD, self.lab.hactl("node1", "cluster", "get").stdout)
        shown = self.exits(0, "daemon", "cluster", "get", "--json")
        self.assertRegex(json.loads(shown)["text"], r"pev_db_password +\(hidden\)")
        self.assertNotIn(PASSWORD, shown)
        self.assertNotIn("id", json.loads(shown))
        # An answer that hid a guess would confirm it.
        self.exits(0, "bin", "package", "pin", "web", "node1", "--reason", "it is s3cr3t-of-db")
        self.assertIn("it is s3cr3t-of-db", self.exits(0, "daemon", "history"))
        self.exits(0, "bin", "package", "unpin", "web")
        self.exits(0, "sys", "package", "enable", "db")
        self.lab.wait("the failed start is shown", lambda: "from-a-file" in self.lab.hactl("node1", "history").stdout)
        for command in (["history"], ["status"], ["explain", "db"], ["proof", "db"]):
            self.assertNotIn("from-a-file", self.exits(0, "daemon", *command, "--json"))
        self.assertIn("exit 1, said: (shown to root only)", self.exits(0, "daemon", "history"))
        self.assertNotIn("with s3cr3t", self.lab.hactl("node1", "history").stdout)  # so no later daemon can show it

    def check_what_a_package_admin_may_not(self):
        for turned in ("\u009b", "\u202e"):
            self.assertIn("one line", self.exits(1, "bin", "package", "pin", "web", "node1", "--reason", turned))
        self.assertIn("root only", self.exits(6, "bin", "package", "unpin", "web", "--plan-id", "while-0"))
        self.exits(0, "bin", "package", "disable", "web")
        self.exits(0, "bin", "package", "maintenance", "on", "web")
        self.assertIn("root only", self.exits(6, "bin", "package", "start", "web", "--without", "external_pre_script"))
        self.lab.wait("it is in the history", lambda: "with `without` of web" in str(self.lab.history("node1")))
        self.apply(POLICIES, OF_PACKAGE.replace("user_name bin", "user_name lp"))
        self.exits(6, "bin", "package", "maintenance", "off", "web")
        self.exits(0, "lp", "package", "maintenance", "off", "web")
        self.exits(0, "lp", "package", "enable", "web")

    def check_after_a_failed_halt(self):
        """An enable would have the node fenced once its service is stopped."""
        self.lab.run("node1", "sh", "-c", "cat >/etc/mainstay/db.sh", text='#!/bin/sh\ntest "$1" != stop\n')
        self.exits(0, "sys", "package", "start", "db")
        self.exits(1, "sys", "package", "halt", "db")
        self.assertIn("after a failed halt", self.exits(6, "sys", "package", "enable", "db"))
        self.lab.run("node1", "sh", "-c", "echo true >>/etc/mainstay/db.sh")
        self.exits(0, "sys", "package", "halt", "db")

    def check_descriptors_of_users(self):
        """Whoever closes the last copy of a lingering socket waits. If the daemon did, its node would be fenced."""
        for user in ("nobody", "daemon"):
            sender = self.lab.spawn("node1", *self.command(user)[:-1], "/usr/bin/python3", "-c", LINGER,
                                    stdout=subprocess.PIPE, text=True)
            self.addCleanup(self.lab.end, sender)
            self.assertEqual(sender.stdout.readline(), "sent\n")
            self.exits(0, "sys", "status")
        os.kill(self.door_of("node1"), signal.SIGKILL)
        self.wait_for_door("node1")
        self.assertNotIn("node_lost", self.kinds("node2"))

    def door_of(self, node):
        hosts = dict(self.lab.processes(node, "mainstay-plugin-host"))
        sockets = subprocess.check_output(["nsenter", "-n", "-t", str(min(hosts)), "ss", "-Hxlp"], text=True)
        (door,) = [pid for pid in hosts if re.search(rf"users\.sock.*pid={pid},", sockets)]
        self.assertNotIn("--users", hosts[door])  # a user who reads its command line could stall it
        return door

    def check_stop_with_a_door_that_hangs(self):
        self.wait_for_door("node3")
        holder = subprocess.Popen([sys.executable, "-c", HOLD, str(self.door_of("node3"))], stdout=subprocess.PIPE,
                                  start_new_session=True)
        self.addCleanup(self.lab.end, holder)
        self.assertEqual(holder.stdout.readline(), b"held\n")
        guard = self.lab.guard("node3")
        os.kill(guard, signal.SIGTERM)
        self.lab.wait("the service has stopped", lambda: not self.lab.processes("node3", "mainstay-guard"))
        self.lab.end(holder)

    def check_watchers(self):
        """One more than a user may have. The others watch until the role is taken away."""
        watchers = [self.lab.spawn("node1", *self.command("daemon", "watch"), stdout=subprocess.DEVNULL,
                                   stderr=subprocess.PIPE, text=True) for _ in range(9)]
        for watcher in watchers:
            self.addCleanup(self.lab.end, watcher)
        self.lab.wait("one is turned away", lambda: any(watcher.poll() is not None for watcher in watchers))
        self.exits(0, "sys", "status")
        self.apply("", OF_PACKAGE)
        said = [watcher.communicate(timeout=30)[1] for watcher in watchers]
        self.assertEqual(sum("too many connections" in text for text in said), 1, said)
        self.assertEqual(sum("daemon has no role" in text for text in said), 8, said)
        self.apply("", "")
        self.assertFalse(self.has_user_socket("node1"))


class LargeAnswers(MainstayCase):
    def make(self):
        idle = "package_name p{0}\nservice_name s{0}\nservice_cmd /bin/sleep 1000\n"
        return Cluster(nodes=3, packages={"web": lambda lab: echo_package(shared=lab.shared),
                                          **{f"p{i}": lambda _, i=i: idle.format(i) for i in range(30)}})

    def test_a_user_gets_no_forecast_that_would_stall_the_daemon(self):
        self.lab.write("node1", "/etc/mainstay/cluster.conf", self.lab.text + POLICIES)
        self.lab.hactl("node1", "cluster", "apply")
        steps = [{"kind": kind, "node": node} for node in self.lab.names for kind in ("halt_node", "run_node")]

        def answer(rounds):
            asked = json.dumps({"id": 1, "method": "simulate", "params": {"happenings": steps * rounds}})
            return self.lab.run("node1", "setpriv", "--reuid", "daemon", sys.executable, "-c", ASK, asked,
                                check=False).stdout

        self.lab.wait("a small forecast is answered", lambda: '"result"' in answer(1))
        self.assertIn("more than 512 KiB", answer(16))
