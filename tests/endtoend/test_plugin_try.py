"""`hactl plugin try` without a cluster, and an OCF agent with a real server in one."""
import os
import socket
import subprocess
import tempfile
import unittest

from cluster import BUILD, Cluster
from mainstay_case import MainstayCase

SCRIPT = """#!/bin/sh
cd {directory}
case $1 in
start) setsid sh -c 'echo $$ >pid; exec sleep 100' >/dev/null 2>&1 </dev/null &
       until [ -s pid ]; do sleep 0.01; done; touch on ;;
stop) {stop} rm -f on ;;
status) {status} [ -e on ] || exit 3 ;;
esac
"""
NGINX = """package_name web
resource_check_interval 1
resource_name server
  resource_plugin ocf
  resource_param agent ocf:heartbeat:nginx
  resource_param parameters "configfile=/etc/mainstay/nginx.conf"
"""


class PluginTry(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory())

    def tried(self, *words):
        run = subprocess.run([f"{BUILD}/bin/hactl", "plugin", "try", *words, "--plugin-dir", f"{BUILD}/plugins",
                              "--socket", f"{self.directory}/none"], capture_output=True, text=True, timeout=120,
                             stdin=subprocess.DEVNULL)
        return run.returncode, run.stdout + run.stderr

    def script(self, text):
        path = f"{self.directory}/script"
        with open(path, "w") as f:
            f.write(text)
        os.chmod(path, 0o755)
        return path

    def server(self, *words, stop="kill $(cat pid);", status=""):
        path = self.script(SCRIPT.format(directory=self.directory, stop=stop, status=status))
        return self.tried("init-script", f"script={path}", *words)

    def test_a_good_resource_is_started_only_with_yes(self):
        self.assertIn("3 steps, 0 wrong. Not tried: start and stop. Add --yes", self.server()[1])
        self.assertFalse(os.path.exists(f"{self.directory}/pid"))
        code, said = self.server("--yes")
        self.assertEqual((code, said.splitlines()[-1]), (0, "12 steps, 0 wrong"), said)

    def test_a_server_that_outlives_its_stop(self):
        code, said = self.server("--yes", stop="")
        with open(f"{self.directory}/pid") as f:
            pid = int(f.read())
        os.kill(pid, 9)
        self.assertEqual(code, 1)
        self.assertRegex(said, f"WRONG  look for processes: .* {pid} sleep")

    def test_a_plugin_that_crashes_hangs_or_refuses(self):
        self.assertIn("ended by a signal: Segmentation fault", self.server(status="kill -SEGV $PPID;")[1])
        hang = "while kill -0 $PPID; do sleep 0.1; done;"  # until the plugin's process is ended
        self.assertIn("no answer to 'status' in time", self.server("--call-timeout", "3", status=hang)[1])
        self.assertRegex(self.tried("init-script", "scrpit=x")[1], "WRONG  make an instance: .*scrpit")

    def test_a_fencing_device_that_does_not_switch(self):
        code, said = self.tried("stonith-exec", f"off_command={self.script('#!/bin/sh')}", "on_command=true",
                                "status_command=true", "--call-timeout", "3", "--node", "node2", "--yes")
        self.assertEqual(code, 1)
        self.assertIn("WRONG  off", said)

    def test_a_notifier_is_called_only_with_yes(self):
        command = f"command=echo $MAINSTAY_EVENT >{self.directory}/told"
        self.assertIn("Not tried: notify", self.tried("notify-exec", command)[1])
        self.assertFalse(os.path.exists(f"{self.directory}/told"))
        self.assertEqual(self.tried("notify-exec", command, "--yes")[0], 0)
        with open(f"{self.directory}/told") as f:
            self.assertEqual(f.read(), "test\n")
        self.assertIn("WRONG  notify", self.tried("notify-exec", "command=false", "retries=0", "--yes")[1])

    def test_an_event_source_and_an_arbitrator_that_reach_nobody(self):
        with socket.socket() as closed, socket.socket(type=socket.SOCK_DGRAM) as silent:
            closed.bind(("127.0.0.1", 0))
            silent.bind(("127.0.0.1", 0))
            code, said = self.tried("event-ups-nut", "ups=a", f"port={closed.getsockname()[1]}", "unreachable_after=0")
            self.assertEqual(code, 0, said)
            self.assertIn("event: ups_unreachable", said)
            subprocess.run([f"{BUILD}/bin/hactl", "key", "new", f"{self.directory}/key"], check=True, timeout=60,
                           stdout=subprocess.DEVNULL)
            said = self.tried("arbitrator-server", "host=127.0.0.1", f"port={silent.getsockname()[1]}",
                              f"key={self.directory}/key")[1]
            self.assertIn("WRONG  told: unknown", said)


class Template(unittest.TestCase):
    def run_well(self, *argv, **more):
        run = subprocess.run(argv, capture_output=True, text=True, timeout=600, stdin=subprocess.DEVNULL, **more)
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)
        return run.stdout

    def test_the_examples_build_with_the_installed_headers_and_keep_the_rules(self):
        top = self.enterContext(tempfile.TemporaryDirectory())
        self.run_well("cmake", "--install", BUILD, "--component", "dev", "--prefix", f"{top}/usr")
        self.run_well("cmake", "-S", f"{top}/usr/share/doc/mainstay-dev/examples/plugins", "-B", f"{top}/build", "-G",
                      "Ninja", f"-DCMAKE_PREFIX_PATH={top}/usr", f"-DMAINSTAY_HACTL={BUILD}/bin/hactl",
                      "-DCMAKE_CXX_FLAGS=-Wall -Wextra -Werror")
        self.run_well("cmake", "--build", f"{top}/build")
        said = self.run_well("ctest", "--test-dir", f"{top}/build", "--verbose")
        for line in ("ok     off: off", "ok     status after the stop: not_running"):
            self.assertIn(line, said)
        self.assertRegex(said, r"100% tests passed.* out of 2\n")
        self.run_well("cmake", "--install", f"{top}/build", "--prefix", f"{top}/local")
        self.assertEqual(sorted(os.listdir(f"{top}/local/lib/mainstay/plugins")), ["stonith-relay.so", "symlink.so"])
        flags = self.run_well("pkg-config", "--cflags", "mainstay",
                              env={**os.environ, "PKG_CONFIG_PATH": f"{top}/usr/share/pkgconfig"})
        self.assertTrue(os.path.exists(f"{flags.strip().removeprefix('-I')}/mainstay/plugin.hpp"), flags)


class OcfAgent(MainstayCase):
    def make(self):
        def package(lab):
            for node in lab.names:
                lab.write(node, "/etc/mainstay/nginx.conf", "pid /run/nginx.pid;\nerror_log /dev/null;\nevents {}\n"
                          "http {\naccess_log off;\nserver {\nlisten 8080;\nreturn 200;\n}\n}\n")
            return NGINX
        return Cluster(nodes=3, packages={"web": package})

    def begin(self):
        self.lab.wait_running("web", "node1")

    def test_it_moves_and_fails_over(self):
        self.lab.write("node1", "/etc/mainstay/bad.conf", NGINX.replace("configfile", "config"))
        said = self.lab.hactl("node1", "package", "change", "/etc/mainstay/bad.conf", check=False)
        self.assertIn("has no parameter config;", said.stdout + said.stderr)
        said = self.lab.hactl("node1", "plugin", "try", "ocf", "agent=Dummy", "--yes",
                              "--plugin-dir", f"{BUILD}/plugins")
        self.assertIn("because mainstayd runs here", said.stdout)
        self.lab.run("node3", "mount", "-t", "tmpfs", "none", "/usr/lib/ocf/lib")
        self.lab.wait("node3 is unfit", lambda: "OCF agent of resource server" in
                      self.lab.hactl("node1", "status", check=False).stdout, 120)
        self.lab.hactl("node1", "package", "move", "web", "node2")
        self.lab.wait_running("web", "node2")
        self.lab.run("node2", "sh", "-c", "kill -9 $(cat /run/nginx.pid)")
        self.lab.wait_running("web", "node1")
        self.assertEqual(self.lab.run("node2", "ss", "-Hltn", "sport = :8080").stdout, "")  # nor do its workers live
