"""A shared disk that somebody has mounted by hand. Each node has a loop device of its own on one image."""
import subprocess
import tempfile

from case import INSTALL, MachinesCase

DATA = ("package_name data\nnode_name node1\nnode_name node2\nauto_run no\n"
        "fs_name /dev/shared\nfs_directory /srv\nfs_type ext4\n")


class Disks(MachinesCase):
    def give_each_node_the_disk(self):
        image = self.enterContext(tempfile.NamedTemporaryFile())
        image.truncate(16 << 20)
        subprocess.run(["mkfs.ext4", "-q", image.name], check=True)
        for node in self.machines.names:
            made = subprocess.run(["losetup", "--find", "--show", image.name], capture_output=True, text=True)
            if made.returncode:
                self.skipTest("no loop devices here")
            self.addCleanup(subprocess.run, ["losetup", "--detach", made.stdout.strip()], check=False)
            numbers = subprocess.check_output(["stat", "-c", "%Hr %Lr", made.stdout.strip()], text=True)
            self.on(node, f"mknod /dev/shared b {numbers}")

    def systemd_may_not_mount_it(self):
        units = {"media.mount": "[Mount]\nWhat=/dev/shared\n",
                 "shop.service": "[Unit]\nRequiresMountsFor=/media\n[Service]\nExecStart=/bin/sleep 9000\n"}
        for unit, level in zip(units, ("error", "warning")):
            self.machines.write("node1", f"/etc/systemd/system/{unit}", units[unit])
            self.machines.write("node1", "/root/u.conf", "package_name u\nresource_name r\n"
                                f"resource_plugin systemd-unit\nresource_param unit {unit}\n")
            self.assertRegex(self.on("node1", "hactl package add --plan u.conf 2>&1", check=False),
                             f"{level}: .* media.mount mounts a disk")

    def test_a_disk_that_is_mounted_by_hand_is_not_mounted_again(self):
        self.form_as_the_readme_says()
        self.give_each_node_the_disk()
        self.systemd_may_not_mount_it()
        self.machines.write("node1", "/root/data.conf", DATA)
        self.on("node2", "mount /dev/shared /mnt")
        self.assertIn("is mounted on /mnt on node2", self.on("node1", "! hactl package add data.conf 2>&1"))
        self.on("node2", "umount /mnt; echo /dev/shared /mnt ext4 noauto >>/etc/fstab")
        self.assertIn("is in /etc/fstab on node2", self.on("node1", "! hactl package add data.conf 2>&1"))
        self.on("node2", "sed -i /shared/d /etc/fstab")
        self.on("node1", "hactl package add data.conf && mount /dev/shared /mnt")
        self.on("node1", "hactl package enable data", check=False)
        self.until("node1", "hactl explain data | tr -s ' \\n' ' '", "its disk is mounted on node1 outside")
        self.on("node2", "! mountpoint /srv")
        self.on("node1", "umount /mnt; hactl package enable data node1", check=False)
        self.runs_on("node1", "data")
        self.on("node1", "mkdir /srv/a; systemd-run -u backup -p Type=exec -p ReadOnlyPaths=/srv/a sleep 9000; "
                         "systemd-run -u other -p Type=exec -p ProtectSystem=strict sleep 9000")
        self.on("node1", "hactl package halt data && hactl package start data && systemctl is-active other")
        self.on("node2", "mount -t tmpfs other /srv; echo /dev/shared /mnt ext4 noauto >>/etc/fstab")
        self.assertRegex(self.on("node1", "hactl cluster check 2>&1"), "warning: .* is in /etc/fstab on node2")
        self.on("node2", "hactl cluster check")
        self.until("node2", "hactl status --check; true", "is in /etc/fstab on node2")
        self.until("node1", "hactl status | tr -s ' \\n' ' '", "another file system is mounted on /srv on node2")
        self.on("node2", "umount -l /srv; rm /sbin/fsck.ext4; hactl cluster check")
        self.until("node1", "hactl status | tr -s ' \\n' ' '", "/sbin/fsck.ext4 is missing on node2")

    def test_the_mount_of_a_start_is_not_taken_for_another_one(self):
        self.form_as_the_readme_says()
        for node in self.machines.names:
            self.on(node, "mkdir /mnt/v1 /mnt/v2 /mnt/v3 /mnt/v4 /mnt/v5")
        # Each change begins a look at the machine, and the start runs beside that look.
        for name in ("v1", "v2", "v3", "v4", "v5"):
            self.machines.write("node1", "/root/v.conf", f"package_name {name}\nfs_name tmpfs\nfs_type tmpfs\n"
                                f"fs_directory /mnt/{name}\ndependency_name web\ndependency_condition web = UP\n")
            self.on("node1", "hactl package add v.conf")
        self.on("node1", "hactl cluster check")
        self.assertNotIn("another file system", self.on("node1", "hactl history --json"))

    def test_a_user_neither_passes_for_the_server_nor_writes_after_the_halt(self):
        self.boot(1)
        self.machines.write("node1", "/etc/systemd/system/shop.service", "[Service]\nType=forking\nPIDFile=/srv/pid\n"
                            "ExecStart=/bin/sh -c 'sleep 9000 & echo $$! >/srv/pid'\n")
        self.machines.write("node1", "/root/shop.conf", "package_name shop\nauto_run no\nfs_name /opt\nfs_type none\n"
                            "fs_directory /srv\nfs_mount_opt -obind\nresource_name r\nresource_plugin systemd-unit\n"
                            "resource_param unit shop\n")
        user = "setsid -f >/dev/null 2>&1 setpriv --reuid bin --regid bin --clear-groups"
        self.on("node1", f"{INSTALL}; hactl cluster init one; hactl package add shop.conf; {user} sleep 8000")
        self.until("node1", "pgrep -cu bin sleep", "1")
        with self.subTest("a copy of the mount"):
            self.on("node1", f"hactl package start shop; {user} unshare -Urm tail -f /dev/null")
            self.until("node1", "pgrep -cu bin tail", "1")
            self.on("node1", "hactl package halt shop")
            self.refused("node1", "pgrep -r S tail")
        with self.subTest("the sandbox of another package is ended only if it uses the mount"):
            self.on("node1", "hactl package start shop")
            for name, place in {"idle": "/", "busy": "/srv"}.items():
                self.machines.write("node1", "/root/box.conf", f"package_name {name}\nservice_name {name}\n"
                                    f"service_user daemon\nservice_cmd /bin/unshare -Urm -w {place} tail -F {name}\n")
                self.on("node1", "hactl package add box.conf")
            self.until("node1", "pgrep -cu daemon tail", "2")
            self.on("node1", "hactl package halt shop")
            self.assertRegex(self.on("node1", "pgrep -a -r S,R,D tail"), r"^\d+ tail -F idle\n$")
        for process in ("-u bin sleep", "-o mainstay-guard"):
            with self.subTest(f"the pid file of another node names {process}"):
                self.on("node1", f"pgrep {process} >/opt/pid; hactl package start shop; hactl package halt shop")

    def test_bind_mounts_whose_source_changes(self):
        self.form_as_the_readme_says()
        text = ("package_name b\nnode_name node1\nfs_name /srv/s\nfs_directory /srv/d\nfs_type none\n"
                "fs_mount_opt -o bind\nfs_umount_opt -A\n")
        self.machines.write("node1", "/root/b.conf", text)
        self.on("node1", "mkdir /srv/s /srv/d")
        self.assertIn("would unmount other", self.refused("node1", "hactl package add b.conf"))
        self.on("node1", "sed -i s/-A/-R/ b.conf; hactl package add b.conf")
        with self.subTest("renamed"):
            self.on("node1", "mv /srv/s /srv/old; mkdir -p /srv/s/sub; hactl package halt b")
            self.refused("node1", "findmnt /srv/d")
        with self.subTest("a mount inside of it"):
            self.on("node1", "hactl package start b; mount -t tmpfs other /srv/s/sub; hactl package halt b")
            self.on("node1", "umount /srv/s/sub")
        with self.subTest("a mount over it"):
            self.on("node1", "hactl package start b; mount -t tmpfs other /srv/s; systemctl reload mainstay")
            self.until("node1", "hactl status --json", "hides the package's files")
            self.assertIn("covers it", self.refused("node1", "hactl package halt b"))
            self.on("node1", "umount /srv/s; hactl package halt b")
