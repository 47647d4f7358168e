"""A machine has started a server of a package by itself, and the package runs on another node."""
from mainstay_case import MainstayCase
from cluster import Cluster

PACKAGE = """package_name shop
resource_name server
  resource_plugin init-script
  resource_param script /etc/mainstay/shop
  resource_param status_timeout 1h
"""
# With /run/hang one status call hangs.
SCRIPT = """#!/bin/sh
case $1 in
    start) touch /var/lib/shop ;;
    stop) rm -f /var/lib/shop ;;
    status) rm /run/hang 2>/dev/null && exec sleep 4711
            test -e /var/lib/shop || exit 3 ;;
esac
"""


class StrayServers(MainstayCase):
    def make(self):
        def package(lab):
            for node in lab.names:
                lab.write(node, "/etc/mainstay/shop", SCRIPT, 0o755)
            lab.write("node2", "/var/lib/shop", "")
            return PACKAGE
        return Cluster(packages={"shop": package})

    def begin(self):
        self.lab.wait_running("shop", "node1")

    def strays(self):
        return [alarm["text"] for alarm in self.lab.status()["alarms"] if "by itself" in alarm["text"]]

    def test_it_is_an_alarm_and_the_look_holds_up_no_start(self):
        self.assertEqual(self.lab.wait("an alarm", self.strays), [
            "node node2 has a part of package shop by itself, and the package does not run there: resource server "
            "(init-script shop) is running. Stop it there, and switch off its start at boot. "
            "The node sees a repair within 30 s"])
        self.lab.run("node2", "touch", "/run/hang")
        self.lab.wait_process("node2", "sleep", "4711")
        self.lab.hactl("node3", "package", "move", "shop", "node2", limit_s=20)
        self.lab.wait("the look is ended", lambda: not self.lab.processes("node2", "sleep"), 10)
        self.lab.wait("the alarm is over", lambda: not self.strays())
