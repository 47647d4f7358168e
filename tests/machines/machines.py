"""Machines that boot: containers with a real systemd, each on a copy-on-write layer over one small Debian, on bridges
of their own. A set of machines is known by its name alone, so one program can make it and another can use it."""
import contextlib
import glob
import os
import pathlib
import shutil
import subprocess
import time
import uuid

import bmc
from base import base

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
PACKAGES = os.path.join(ROOT, os.environ.get("MAINSTAY_BUILD", "build/main"), "packages")
ENVIRONMENT = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", "USER=root", "LANG=C.UTF-8",
               "TERM=" + os.environ.get("TERM", "dumb")]


def sh(*command, check=True, limit_s=60, text=None):
    done = subprocess.run(command, timeout=limit_s, text=True, capture_output=True, input=text or "")
    if check and done.returncode != 0:
        raise AssertionError(f"exit code {done.returncode}: {' '.join(command)}\n{done.stdout}{done.stderr}")
    return done


class Machines:
    """nodeN has 10.77.0.N on eth0, and 10.77.1.N on eth1 if there are two networks. Its BMC has 10.77.0.1N."""

    def __init__(self, name=None):
        self.hub = f"mainstay-machines-{name or uuid.uuid4().hex[:8]}"  # the network namespace of switch and BMCs
        self.directory = f"/var/tmp/{self.hub}"
        self._group = sh("findmnt", "-nf", "-t", "cgroup2", "-o", "TARGET").stdout.strip() + f"/{self.hub}"

    @property
    def names(self):
        return sorted(os.path.basename(place) for place in glob.glob(f"{self.directory}/node?"))

    def up(self, count=2, networks=1):
        """Makes the machines and boots them. The Debian packages are in /root."""
        system = base()
        os.mkdir(self.directory, 0o700)
        os.makedirs(f"{self._group}/bmc")
        sh("ip", "netns", "add", self.hub)
        self._ip("link set lo up")
        for network in range(networks):
            self._ip(f"link add lan{network} address 02:77:00:00:0{network}:c8 up type bridge")
            self._ip(f"address add 10.77.{network}.200/24 dev lan{network}")
        for number in range(1, count + 1):
            self._make_disk(f"node{number}", system)
            self._connect(number, networks)
        self.boot(*self.names)

    def _ip(self, words):
        sh("ip", "-n", self.hub, *words.split())

    def _make_disk(self, name, system):
        place = f"{self.directory}/{name}"
        for part in ("upper", "work", "root"):
            os.makedirs(f"{place}/{part}")
        layers = f"lowerdir={system},upperdir={place}/upper,workdir={place}/work,volatile"
        sh("mount", "-t", "overlay", "overlay", "-o", layers, self.root(name))
        self.write(name, "/etc/hostname", name + "\n")
        self.write(name, "/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {name}\n")
        self.write(name, "/etc/machine-id", uuid.uuid4().hex + "\n")
        self.write(name, "/usr/local/sbin/power", bmc.POWER, 0o755)
        for package in glob.glob(f"{PACKAGES}/*.deb"):
            shutil.copy(package, self.root(name) + "/root")

    def _connect(self, number, networks):
        name = f"node{number}"
        place, netns = f"{self.directory}/{name}", f"{self.hub}-{name}"
        sh("ip", "netns", "add", netns)
        for network in range(networks):
            self._ip(f"link add {name}-eth{network} master lan{network} up type veth peer eth{network} netns {netns}")
        addresses = " ".join(f"eth{network}=10.77.{network}.{number}/24" for network in range(networks))
        pathlib.Path(f"{place}/settings").write_text(
            f"name={name} netns=/run/netns/{netns} group={self._group}/{name} addresses='{addresses}'\n")
        shutil.copy(f"{HERE}/chassis", place)
        self._ip(f"address add 10.77.0.1{number}/24 dev lan0")
        sh("sh", "-c", f'echo $$ >{self._group}/bmc/cgroup.procs && setsid -f "$@" </dev/null >{place}/bmc/log 2>&1',
           "sh", "nsenter", f"--net=/run/netns/{self.hub}", *bmc.prepare(place, f"10.77.0.1{number}"))

    def root(self, name):
        return f"{self.directory}/{name}/root"

    def write(self, name, path, text, mode=0o644):
        place = pathlib.Path(self.root(name) + path)
        place.parent.mkdir(parents=True, exist_ok=True)
        place.write_text(text)
        place.chmod(mode)

    def _chassis(self, name, *words):
        return sh(f"{self.directory}/{name}/chassis", f"{self.directory}/{name}", *words).stdout.strip()

    def has_power(self, name):
        return self._chassis(name, "get", "power") == "power:1"

    def cut_power(self, name):
        self._chassis(name, "set", "power", "0")

    def pull_cords(self, name):
        """The BMC loses its power too."""
        self._ip(f"address del 10.77.0.1{name.removeprefix('node')}/24 dev lan0")
        self.cut_power(name)

    def boot(self, *names):
        for name in names:
            self._chassis(name, "set", "power", "1")
        for name in names:
            console = pathlib.Path(f"{self.directory}/{name}/console")
            self.wait(lambda: f"{name} has booted\n{console.read_text()[-2000:]}", lambda: self._is_up(name), 120)

    def _is_up(self, name):
        state = self.run(name, "systemctl", "is-system-running", "--wait", check=False, limit_s=120).stdout
        return state.strip() in ("running", "degraded")

    def init(self, name):
        """The process id of the machine's systemd, or None. Each boot has another one."""
        try:
            for pid in pathlib.Path(f"{self._group}/{name}/payload/init.scope/cgroup.procs").read_text().split():
                if f"NSpid:\t{pid}\t1\n" in pathlib.Path(f"/proc/{pid}/status").read_text():
                    return pid
        except OSError:
            pass
        return None

    def processes(self, name):
        """Yields the id of each process of a machine, and whether it is frozen."""
        for group, _, _ in os.walk(f"{self._group}/{name}"):
            with contextlib.suppress(OSError):
                is_frozen = "frozen 1" in pathlib.Path(group, "cgroup.events").read_text()
                yield from ((pid, is_frozen) for pid in pathlib.Path(group, "cgroup.procs").read_text().split())

    def inside(self, name, *command):
        """The command line that runs `command` on a machine, as root in /root."""
        if init := self.init(name):
            return ["nsenter", "-t", init, "-a", "--", "env", "-i", "-C", "/root", *ENVIRONMENT, *command]
        return ["sh", "-c", f"echo '{name} is not running' >&2; exit 255"]

    def run(self, name, *command, **more):
        return sh(*self.inside(name, *command), **more)

    @staticmethod
    def wait(what, predicate, limit_s=60):
        begin = time.monotonic()
        while (waited := time.monotonic() - begin) < limit_s:
            if found := predicate():
                return found
            # Each question starts several programs, so a long wait asks less often.
            time.sleep(min(0.1 + waited / 10, 0.5))  # pace: a machine can only be asked
        raise AssertionError(f"after {limit_s} s still not: {what() if callable(what) else what}")

    def close(self):
        if os.path.exists(self._group):
            pathlib.Path(f"{self._group}/cgroup.kill").write_text("1")
            events = pathlib.Path(f"{self._group}/cgroup.events")
            self.wait("all machines are off", lambda: "populated 0" in events.read_text())
            sh("find", self._group, "-depth", "-type", "d", "-delete")
        for name in self.names:
            sh("umount", "-l", self.root(name), check=False)
            sh("ip", "netns", "delete", f"{self.hub}-{name}", check=False)
        sh("ip", "netns", "delete", self.hub, check=False)
        sh("rm", "-rf", "--one-file-system", self.directory)
