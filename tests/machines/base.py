"""The small Debian that all machines start from. It is made once, and kept outside the build folder."""
import fcntl
import hashlib
import os
import subprocess

RELEASE = "bookworm"
# The machines reach no mirror, so the libraries that the package depends on are here too.
PACKAGES = ["systemd", "systemd-sysv", "dbus", "iproute2", "iputils-ping", "iputils-arping", "procps", "nginx-light",
            "ipmitool", "curl", "postgresql", "nano", "libboost-program-options1.74.0", "libfmt9", "libnl-3-200",
            "libnl-route-3-200", "libsodium23", "libsqlite3-0", "logrotate", "libpam-systemd", "libnss-systemd",
            "e2fsprogs"]
# These took a quarter of the tests' processor time. Each call of ipmitool reads the names of 60,000 vendors, and each
# reload of systemd runs all generators.
IDLE_GENERATORS = ("cryptsetup debug getty gpt-auto hibernate-resume integritysetup rc-local run system-update "
                   "veritysetup")
LIGHTER = ("sed -i '100,$d' usr/share/misc/enterprise-numbers.txt; rm etc/apt/apt.conf.d/70debconf; "
           f"for name in {IDLE_GENERATORS}; do rm usr/lib/systemd/system-generators/systemd-$name-generator; done")
# nginx starts at boot, as in Debian. PostgreSQL does not, because it would make every boot slow.
RECIPE = ["--variant=apt", "--include=" + ",".join(PACKAGES), "--dpkgopt=force-unsafe-io",
          f'--customize-hook=set -e; cd "$1"; {LIGHTER}',
          '--customize-hook=chroot "$1" systemctl disable postgresql ipmievd apt-daily.timer apt-daily-upgrade.timer']


def _lines(*command):
    return subprocess.run(command, check=True, text=True, capture_output=True).stdout.splitlines()


def _as_apt_does():
    """The mirror that this machine's apt uses, and its settings for proxies."""
    mirrors = _lines("apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI)", f"Release: {RELEASE}",
                     "Component: main")
    known = _lines("apt-get", "indextargets", "--format", "$(REPO_URI)", f"Codename: {RELEASE}", "Origin: Debian")
    settings = _lines("apt-config", "dump", "--no-empty", "Acquire::http", "Acquire::https")
    return (known + mirrors)[:1], [f"--aptopt={line}" for line in ['Acquire::Retries "5";', *settings]]


def base():
    cache = os.environ.get("MAINSTAY_MACHINES_CACHE", "/var/cache/mainstay-machines")
    root = f"{cache}/{hashlib.sha256(repr((RELEASE, RECIPE)).encode()).hexdigest()[:12]}"
    os.makedirs(cache, mode=0o700, exist_ok=True)
    with open(f"{cache}/lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(root):
            _make(root)
    return root


def _make(root):
    mirror, settings = _as_apt_does()
    subprocess.run(["rm", "-rf", "--one-file-system", f"{root}.new"], check=True)
    # With mounts of its own, an interrupted run leaves none behind.
    made = subprocess.run(["unshare", "--mount", "mmdebstrap", *RECIPE, *settings, RELEASE, f"{root}.new", *mirror],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if made.returncode != 0:
        raise RuntimeError(f"mmdebstrap could not make the machines' system:\n{made.stdout[-4000:]}")
    os.rename(f"{root}.new", root)


if __name__ == "__main__":
    print(base())
