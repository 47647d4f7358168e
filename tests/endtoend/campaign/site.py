"""The cluster that an administrator has for some weeks: three packages, and a client of each that asks all the time."""
import contextlib
import os
import signal
import subprocess

from cluster import BUILD, Cluster, echo_package, program
from database import POSTGRES, as_postgres, make_database
from demo import install_nginx
from lab import HERE, wait
from watchers import AddressWatch, Prober

ADDRESSES = {"web": "10.77.0.100", "db": "10.77.0.101", "pages": "10.77.0.102"}
# A node's boot command can't change. So with two builds it goes through this link, which each node has on its own disk.
INSTALLED = "/var/opt/mainstay"

PAGES = """package_name pages
{nodes}
ip_subnet 10.77.0.0/24
  ip_address 10.77.0.102
run_script {here}/web-page
halt_script {here}/web-page
resource_name nginx
  resource_plugin init-script
  resource_param script /etc/init.d/nginx
"""
# The directory is on every node all the time, as with NFS: nothing but Mainstay keeps two servers apart.
DATABASE = """package_name db
{nodes}
ip_subnet 10.77.0.0/24
  ip_address 10.77.0.101
service_name db_server
  service_cmd /etc/mainstay/db-server
  service_restart 2
  service_halt_timeout 60
"""
# A power cut of the lab leaves the kernel and its file cache alone, so nothing is gained by waiting for the disk.
# A file of a dead server is in the way of the next one when its number is taken by somebody else here.
DATABASE_SERVER = """#!/bin/sh
rm -f {data}/postmaster.pid
exec setpriv --reuid postgres --regid postgres --init-groups {postgres}/postgres -D {data} -c fsync=off \\
    -c "listen_addresses=*" -c "unix_socket_directories=" -c "cluster_name=$MAINSTAY_NODE $MAINSTAY_GENERATION"
"""


class Site(Cluster):
    def __init__(self, nodes, member_timeout, former=None):
        """former: the folder of an earlier build, with which all nodes begin."""
        names = [f"node{i}" for i in range(1, nodes + 1)]
        lines = "\n".join(f"node_name {name}" for name in names)
        super().__init__(nodes=nodes, member_timeout=member_timeout, packages={
            "web": lambda lab: echo_package(nodes=names, shared=lab.shared, restarts=1),
            "db": DATABASE.format(nodes=lines), "pages": PAGES.format(nodes=lines, here=HERE)})
        self.clients = {}
        self.services = []  # started by hand: after a stop, or an arbitrator
        self.former = former
        if former:
            self.plugins = f"{INSTALLED}/plugins"

    @property
    def data(self):
        return f"{self.directory}/shared/database"

    def prepare(self, name, disk):
        super().prepare(name, disk)
        if self.former:
            self.install(name, self.former)
        install_nginx(disk)
        self.write(name, "/etc/mainstay/db-server", DATABASE_SERVER.format(data=self.data, postgres=POSTGRES), 0o755)

    def ask_database(self, question):
        """By a server of its own: only while the cluster runs none."""
        return as_postgres("postgres", "--single", "-D", self.data, "postgres", text=question + "\n")

    def begin(self):
        """Forms the cluster; returns when every client has had its first answer."""
        self.up()
        make_database(self.data)
        self.form()
        self.watches = [AddressWatch(self, address) for address in ADDRESSES.values()]
        self.clients = {"web": Prober(self, "udp", ADDRESSES["web"], 7777, 10, 1000),
                        "db": Prober(self, "sql", ADDRESSES["db"], 200, 1500),
                        "pages": Prober(self, "http", f"http://{ADDRESSES['pages']}/", 100, 1000)}
        self.probers += self.clients.values()
        for client in self.clients.values():
            client.wait_answer(limit_s=60)
        if self.former:
            self.wait_right_builds()

    # --- builds

    def program(self, name):
        return f"{INSTALLED}/bin/{name}" if self.former else program(name)

    def install(self, node, build):
        link = self.path(node, INSTALLED)
        os.makedirs(os.path.dirname(link), exist_ok=True)
        os.symlink(os.path.realpath(build), link + ".new")
        os.rename(link + ".new", link)

    def installed(self, node):
        return os.path.realpath(self.path(node, INSTALLED) if self.former else BUILD)

    def not_upgraded(self):
        return [node for node in self.names if self.installed(node) != os.path.realpath(BUILD)]

    def running_builds(self, node):
        """The folders that the node's guard, daemon and plugin hosts were started from, as the kernel knows it."""
        found = set()
        for pid, _ in self.processes(node):
            with contextlib.suppress(OSError):  # it has ended meanwhile
                folder, _, name = os.readlink(f"/proc/{pid}/exe").rpartition("/bin/")
                if name.startswith("mainstay"):
                    found.add(folder)
        return found

    def wait_right_builds(self):
        for node in self.names:
            wait(lambda: f"{node} runs only {self.installed(node)}; it runs {sorted(self.running_builds(node))}",
                 lambda: self.running_builds(node) == {self.installed(node)})

    # --- asking

    def living(self):
        return [name for name in self.names if self.power(name) == "on"]

    def faults(self, kind, asked=None):
        """name -> would the cluster survive its loss, as status says. What is lost already is not among them."""
        faults = (self.status(asked) or {}).get("protection", {}).get("faults", [])
        return {f["name"]: f["survived"] for f in faults if f["kind"] == kind}

    def promises(self, kind, asked=None):
        return sorted(name for name, survived in self.faults(kind, asked).items() if survived)

    def survives(self, kind, name):
        """Does status promise it?"""
        return name in self.promises(kind)

    def on(self, node):
        """Packages that are active there, as the cluster says."""
        return {p["name"] for p in (self.status() or {}).get("packages", []) if p["node"] == node}

    def owner(self, package):
        return self.package(package).get("node")

    # --- doing

    def stop_service(self, node):
        """As the service manager does: SIGTERM to the guard, then until it is gone."""
        guards = [pid for pid, _ in self.processes(node, "mainstay-guard")]
        for pid in guards:
            os.kill(pid, signal.SIGTERM)
        return guards

    def wait_stopped(self, node, guards, limit_s=150):
        wait(f"the service of {node} has stopped",
             lambda: self.power(node) == "off" or not set(guards) & {
                 pid for pid, _ in self.processes(node, "mainstay-guard")}, limit_s)

    def start_service(self, node):
        with open(self.path(node, "/var/log/mainstay/again.log"), "ab") as log:
            self.services.append(self.spawn(node, *self.boot_command(node), stdout=log, stderr=subprocess.STDOUT))

    def start_arbitrator(self, port=5406):
        """On the machine of the clients. It keeps its key and its records from one start to the next."""
        place = f"{self.directory}/arbitrator"
        if not os.path.exists(place):
            os.makedirs(f"{place}/keys", mode=0o700)
            self.run("client", program("hactl"), "key", "new", f"{place}/keys/lab.key")
            with open(f"{place}/keys/lab.key") as file:
                key = file.read()
            for node in self.names:
                self.write(node, "/etc/mainstay/arbitrator.key", key, 0o600)
        with open(f"{place}/log", "ab") as log:
            self.services.append(self.spawn("client", program("mainstay-arbitrator"), "--key-dir", f"{place}/keys",
                                            "--state-dir", f"{place}/state.{port}", "--port", str(port),
                                            stdout=log, stderr=subprocess.STDOUT))
        return self.services[-1]

    def down(self):
        super().down()
        for service in self.services:
            self.end(service)
        self.services = []
