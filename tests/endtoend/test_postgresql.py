"""examples/postgresql as it stands, on a disk that all nodes see: one fault after another, and no row is lost."""
import fcntl
import os
import re
import signal
import struct
import subprocess

from mainstay_case import MainstayCase
from cluster import ROOT, Cluster
from database import POSTGRES, make_database
from watchers import AddressWatch, Prober

EXAMPLE = f"{ROOT}/examples/postgresql"
ADDRESS, DEVICE, MOUNT_POINT = "10.77.0.101", "/dev/disk/by-label/db", "/var/lib/db"
EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
# With recovery.signal in the data directory, a recovery lasts for as long as the test holds the lock.
SETTINGS = """listen_addresses = '*'
cluster_name = 'db 1'
shared_buffers = 8MB
hot_standby = off
recovery_init_sync_method = syncfs
restore_command = 'flock {lock} false'
"""
# While the server is stopped, a user fills the queue of its public socket. A check must wait, and not fail at once.
FLOOD = """setpriv --reuid 65534 perl -MSocket -e 'do { socket $s, AF_UNIX, SOCK_STREAM | 2048, 0 }
    while connect $s, pack_sockaddr_un "/run/postgresql/.s.PGSQL.5432"; exit !$!{EAGAIN}' || exit
PEV_PGPORT=5432 PEV_PGBIN=$0 timeout 2 /etc/mainstay/packages/db-service ask; echo exit $?
"""


def example(name):
    with open(f"{EXAMPLE}/{name}") as f:
        return f.read()


def parent_of(pid):
    try:
        with open(f"/proc/{pid}/stat") as f:
            return int(f.read().rpartition(")")[2].split()[1]) or None
    except OSError:
        return None


class WithDisk(Cluster):
    device = None

    def prepare(self, name, disk):
        super().prepare(name, disk)
        os.makedirs(disk + MOUNT_POINT)
        self.write(name, "/etc/mainstay/packages/db-service", example("db-service"), 0o755)
        self.device = self.device or self.make_disk()

    def make_disk(self):
        files, image = f"{self.directory}/files", f"{self.directory}/image"
        self.lock = f"{self.directory}/recovery.lock"
        make_database(f"{files}/data")
        with open(f"{files}/data/postgresql.conf", "a") as f:
            f.write(SETTINGS.format(lock=self.lock))
        subprocess.run(["mkfs.ext4", "-q", "-d", files, image, "200M"], check=True, capture_output=True)
        path = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
        # The kernel frees the device when its last user has gone, even if this test is killed.
        device = open(path, "rb")
        subprocess.run(["losetup", "--detach", path], check=True)
        number = os.stat(path).st_rdev
        with open(f"{self.directory}/device", "w") as f:
            f.write(f"{os.major(number)} {os.minor(number)}")
        return device

    def boot_command(self, node):
        plug_in = f'mkdir -p {os.path.dirname(DEVICE)} && mknod {DEVICE} b $(cat {self.directory}/device) && exec "$@"'
        return ["/bin/sh", "-c", plug_in, "boot", *super().boot_command(node)]

    def cut_power(self, node):
        """Whatever has not reached the disk is lost."""
        mounted = os.open(f"/proc/{self.nodes()[node]['pid']}/root{MOUNT_POINT}", os.O_RDONLY)
        self.freeze(node)
        fcntl.ioctl(mounted, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        os.close(mounted)
        self.power_off(node)

    def down(self):
        super().down()
        if self.device:
            self.device.close()


class PostgreSQL(MainstayCase):
    def make(self):
        if subprocess.run(["losetup", "--find"], capture_output=True).returncode:
            self.skipTest("this machine has no free loop device")
        return WithDisk(packages={"db": example("db.conf")})

    def begin(self):
        self.owner = self.lab.wait_running("db")
        self.watch = AddressWatch(self.lab, ADDRESS)
        self.client = Prober(self.lab, "sql", ADDRESS, 100)
        self.lab.probers.append(self.client)

    def query(self, text):
        return self.lab.run(self.lab.CLIENT, f"{POSTGRES}/psql", f"host={ADDRESS} user=postgres", "-XAtc", text).stdout

    def acknowledged(self):
        return {e["n"] for e in self.client.events() if e["what"] == "row"}

    def postmasters(self, node):
        """A new backend has the command line of its postmaster for a moment."""
        found = [pid for pid, argv in self.lab.processes(node, "postgres") if "-D" in argv]
        return [pid for pid in found if parent_of(pid) not in (None, *found)]

    def others(self):
        return [name for name in self.lab.names if name != self.owner]

    def warnings(self):
        return " ".join(alarm["text"] for alarm in (self.lab.status() or {}).get("alarms", []))

    def wait_warning(self, pattern):
        self.lab.wait(f"status says {pattern}", lambda: re.search(pattern, self.warnings()))

    def restarts(self):
        return [e["text"] for e in self.lab.history() if e["kind"] == "service_restarted"]

    def wait_restart(self, count):
        self.lab.wait("it is started again", lambda: len(self.restarts()) == count)
        self.wait_rows()
        self.lab.wait("it is ready", lambda: "db_server" not in self.warnings())

    def wait_rows(self):
        goal = len(self.acknowledged()) + 3
        self.lab.wait("the client writes", lambda: len(self.acknowledged()) >= goal)

    def judge(self):
        """The first query is not repeated: a package that runs has to answer."""
        promised = self.acknowledged()
        self.assertEqual(promised - {int(n) for n in self.query("select n from kept").split()}, set())
        self.lab.wait_nodes({name: "running" for name in self.lab.names})
        self.assertEqual([name for name in self.lab.names if self.postmasters(name)], [self.owner])
        self.assertEqual(self.watch.problems(), [])
        self.wait_rows()

    def move(self):
        former, self.owner = self.owner, self.others()[0]
        self.lab.hactl(former, "package", "move", "db", self.owner)
        self.query("select 1")
        self.assertIn("database system is shut down", self.lab.run(former, "cat", "/var/log/mainstay/db.log").stdout)

    def flood_of_a_user(self):
        server = self.postmasters(self.owner)[0]
        os.kill(server, signal.SIGSTOP)
        said = self.lab.run(self.owner, "sh", "-c", FLOOD, POSTGRES).stdout
        os.kill(server, signal.SIGCONT)
        self.assertEqual(said, "exit 124\n")
        self.wait_rows()

    def kill_postmaster(self):
        os.kill(self.postmasters(self.owner)[0], signal.SIGKILL)
        self.wait_restart(1)

    def power_cut(self):
        self.lab.cut_power(self.owner)
        self.owner = self.lab.wait_running("db", self.others())

    def node_halt(self):
        former = self.owner
        self.lab.hactl(former, "node", "halt", former)
        self.owner = self.lab.wait_running("db", self.others())
        self.lab.hactl(former, "node", "run", former)

    def links_cut(self):
        former = self.owner
        self.lab.cut(former)
        self.owner = self.lab.wait_running("db", self.others())
        self.lab.mend(former)

    def long_recovery(self):
        """The daemon dies in the middle of it, and the same server goes on."""
        self.lab.run(self.owner, "install", "-o", "postgres", "/dev/null", f"{MOUNT_POINT}/data/recovery.signal")
        self.lab.run(self.owner, "sync", "--file-system", MOUNT_POINT)
        with open(self.lab.lock, "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.lab.cut_power(self.owner)
            self.wait_warning("db_server does not answer yet.*FATAL: +the database system is")
            self.owner = self.lab.package("db")["node"]
            self.lab.wait_nodes({name: "running" for name in self.lab.names})
            server = self.postmasters(self.owner)
            self.assertEqual(self.lab.kill(self.owner, "mainstayd"), 1)
            self.lab.wait("a new daemon answers", lambda: self.lab.package("db", self.owner).get("state") == "starting")
        self.lab.wait_running("db", self.owner)
        self.assertEqual(self.postmasters(self.owner), server)

    def stop_postmaster(self):
        """The example waits for two minutes. Shorter times are applied while it runs."""
        text = example("db.conf")
        for keyword, value in (("interval", "200ms"), ("timeout", "2"), ("tries", "2")):
            text = re.sub(rf"(service_check_{keyword} +)\d+", rf"\g<1>{value}", text)
        self.lab.write(self.owner, "/etc/mainstay/packages/db.conf", text)
        self.lab.apply(self.owner)
        self.lab.wait("the shorter time limit has been met once", lambda: "has passed its" in str(self.lab.history()))
        os.kill(self.postmasters(self.owner)[0], signal.SIGSTOP)
        self.wait_warning("db_server .*failed check . of 2")
        self.wait_restart(2)
        self.assertIn("failed check 2 of 2: did not end in time", self.restarts()[-1])

    def test_no_acknowledged_row_is_lost(self):
        self.judge()
        for fault in (self.flood_of_a_user, self.move, self.kill_postmaster, self.power_cut, self.node_halt,
                      self.links_cut, self.long_recovery, self.stop_postmaster):
            seen = len(self.client.events())
            fault()
            self.judge()
            gaps = [e["ms"] for e in self.client.events()[seen:] if e["what"] == "gap"]
            print(f"       {fault.__name__}: " + (f"{max(gaps) / 1000:.1f} s" if gaps else "under 1 s"), flush=True)
