"""Root writes a unit or a command line by which the owner of a file would become root."""
from case import INSTALL, MachinesCase

UNITS = "/etc/systemd/system"
HIS = "/var/lib/app/server"
SERVER = "#!/bin/sh\ntouch /etc/made\nexec sleep 9000\n"
AS_USER = f"[Service]\nUser=postgres\nExecStart={HIS}\n"
HARMLESS = "[Service]\nExecStart=/bin/sleep 9001\n"

# By the unit that the package names: its files.
REFUSED = {
    "forgot": {"forgot.service": f"[Service]\nExecStart={HIS}\n"},
    "section": {"section.service": f"[Service]\nExecStart={HIS}\n[Install]\nUser=postgres\n"},
    "same@1": {"same@.service": AS_USER, "same@.service.d/a.conf": "[Service]\n",
               "same@1.service.d/a.conf": "[Service]\nUser=\n"},
    "pre-fix": {"pre-fix.service": AS_USER, "pre-.service.d/a.conf": "[Service]\nUser=root\n"},
    "place": {"place.service": "[Service]\nWorkingDirectory=-/var/lib/app\nExecStart=/bin/sh server\n"},
    "only": {"only.service": AS_USER + f"PermissionsStartOnly=True\nExecStartPre={HIS}\n"},
    "plus": {"plus.service": AS_USER + f"ExecStopPost=-+{HIS}\n"},
    "mark": {"mark.service": AS_USER + f"ExecReload=!{HIS}\n"},
    "path": {"path.service": "[Service]\nEnvironment=PATH=/var/lib/app:/bin\nExecStart=/usr/bin/env server\n"},
    "search": {"search.service": "[Service]\nExecSearchPath=/var/lib/app\nExecStart=server\n"},
    "state": {"state.service": "[Service]\nExecStart=%S/app/server\n"},
    "jail": {"jail.service": "[Service]\nRootDirectory=/var\nExecStart=/lib/app/server\n"},
    "outside": {"outside.service": HARMLESS + f"RootDirectory=/opt\nRootDirectoryStartOnly=yes\nExecStartPre={HIS}\n"},
    "file": {"file.service": HARMLESS + "EnvironmentFile=-/var/lib/app/settings\n"},
    "login": {"login.service": HARMLESS + "EnvironmentFile=-/run/user/1003/settings\n"},
    "value": {"value.service": f"[Service]\nEnvironmentFile={UNITS}/*.env\nExecStart=/bin/sh $WHAT\n",
              "value.env": f'WHAT = "-e {HIS}"\n'},
    "later": {"later.service": AS_USER + "RuntimeDirectory=later\nEnvironmentFile=-/var/run/later/settings\n"
                                         "ExecStopPost=+/bin/true\n"},
    "other": {"other.service": "[Unit]\nRequires=maker.service\n" + HARMLESS + "EnvironmentFile=-/run/made/settings\n",
              "maker.service": AS_USER + "RuntimeDirectory=made\n"},
    "wants": {"wants.service": "[Unit]\nWants=forgot.service\n" + HARMLESS},
    "twice": {"twice.service": "[Unit]\nWants=timers.target far.target\n" + HARMLESS,
              "far.target": "[Unit]\nWants=wants.service\n",
              "timers.target.d/a.conf": "[Unit]\nWants=forgot.service\n"},
    "sliced": {"sliced.service": HARMLESS + "Slice=his.slice\n", "his.slice": "[Unit]\nWants=forgot.service\n"},
    "fails": {"fails.service": "[Unit]\nOnFailure=forgot.service\n" + HARMLESS},
    # systemd can't put this byte into its answer, so it tells none of the settings.
    "latin": {"latin.service": f"[Service]\nExecStart={HIS} caf\\xe9\n"},
    "near": {"near.service": "[Unit]\nOnFailure=latin.service\n" + HARMLESS},
    "fused.mount": {"fused.mount": "[Mount]\nWhat=bucket\nType=fuse.his-tool\n"},
    "srv.mount": {"srv.mount": "[Mount]\nWhat=/var/lib/app/public\nWhere=/srv\nOptions=bind\n"},
    "link.mount": {"link.mount": "[Mount]\nWhat=/media/link\nOptions=bind\n"},
    "mixed.socket": {"mixed.socket": f"[Socket]\nListenStream=9001\nUser=postgres\nExecStartPre=+{HIS}\n",
                     "mixed.service": AS_USER},
    "group": {"group.service": HARMLESS + "Group=postgres\nRuntimeDirectory=g\nRuntimeDirectoryMode=0775\n"
                                          "EnvironmentFile=-/run/g/settings\n"},
    "each.socket": {"each.socket": "[Socket]\nListenStream=9000\nAccept=yes\n",
                    "each@.service": f"[Service]\nExecStart={HIS}\n"},
    **{kind: {f"{kind}.service": AS_USER + f"{kind}Paths=-/var/lib/app/data\n"}
       for kind in ("ReadWrite", "ReadOnly", "Inaccessible", "Exec", "NoExec")},
}
WARNED_OF = {
    "rival": {"rival.service": "[Unit]\nConflicts=plus.service\n" + HARMLESS},
    "stops": {"stops.service": "[Unit]\nPropagatesStopTo=between.target\n" + HARMLESS,
              "between.target": "[Unit]\nPropagatesStopTo=plus.service\n"},
    "friend": {"friend.service": "[Unit]\nWants=rival.service\n" + HARMLESS},
    "foe": {"foe.service": "[Unit]\nConflicts=latin.service\n" + HARMLESS},
    "bare": {"bare.service": "[Service]\nExecStart=/usr/bin/xargs his-tool\n"},
    "unknown": {"unknown.service": f"[Service]\nExecStart=/usr/bin/xargs {HIS}\n"},
    "a-mainstay": {"a-mainstay.service": AS_USER + "StandardOutput=append:/var/lib/app/log\n"},
    "logs": {"logs.service": AS_USER + "LogsDirectory=logs\nStandardOutput=append:%L/%N/out\n"},
    "unset": {"unset.service": f"[Service]\nExecStart=/bin/su $WHO -c {HIS}\n"},
    "shipped": {"../../../lib/systemd/system/shipped.service":
                AS_USER + "EnvironmentFile=-/var/lib/app/settings\nExecStartPost=!/bin/true\n"},
    "his.socket": {"his.socket": "[Socket]\nListenStream=/var/lib/app/socket\n", "his.service": AS_USER},
    "profile": {"profile.service": AS_USER + "ExecStartPre=+/bin/bash -lc true\n"},
    "mounts": {"mounts.service": "[Unit]\nRequiresMountsFor=/mnt\n[Service]\nExecStart=/mnt/server\n",
               "mnt.mount": "[Mount]\nWhat=/var/lib/app\nWhere=/mnt\nOptions=bind\n"},
    "var-lib-app-m.mount": {"var-lib-app-m.mount": "[Mount]\nWhat=/opt\nOptions=bind\n"},
    "image.mount": {"image.mount": "[Mount]\nWhat=/opt/image\nOptions=loop\n"},
    "layers.mount": {"layers.mount": "[Mount]\nWhat=overlay\nOptions=lowerdir=/opt:/var/lib/app/low\n"},
    "nested": {"nested.service": AS_USER + "StateDirectory=app/one/data\n"},
    "calls": {"calls.service": HARMLESS + "ExecStartPre=/bin/systemctl start forgot\n"},
    "lines": {"lines.service": f"[Service]\nEnvironmentFile={UNITS}/lines\nExecStart=/usr/bin/env $P\n",
              "lines": f'P={HIS}\nQ="\nP=/bin/true\n"\n'},
    "blank": {"blank.service": AS_USER + "StandardOutput=append:/opt/my app/log\n"},
    "now": {"now.service": HARMLESS + "ExecStartPre=/bin/systemctl enable --now forgot\n"},
    "escape": {"escape.service": f"[Service]\nEnvironmentFile={UNITS}/escape\nExecStart=/bin/sh ${{P}}\n",
               "escape": "P=/var/lib/\\app/server\n"},
    "pid": {"pid.service": AS_USER + "PIDFile=/var/lib/app/run/pid\n"},
    "pid-link": {"pid-link.service": AS_USER + "PIDFile=/media/link/pid\n"},
    "writable": {"writable.service": AS_USER + "ReadWritePaths=-/var/lib/app/data\nNoNewPrivileges=yes\n"},
    "settings": {"settings.service": AS_USER + "ConfigurationDirectory=postgresql/mine\n"},
    "cell": {"cell.service": AS_USER + "RootDirectory=/var/lib/app\n"},
    "home": {"home.service": AS_USER + "WorkingDirectory=~\nExecStartPre=+/bin/true\n"},
}
# By the unit that the package names: its text, and the setting that Mainstay can't judge.
NOT_JUDGED = {
    "mighty": (AS_USER + "AmbientCapabilities=CAP_NET_BIND_SERVICE CAP_SETUID\n", "AmbientCapabilities="),
    "member": (AS_USER + "SupplementaryGroups = adm disk\n", "SupplementaryGroups="),
    "zero": (AS_USER + "Group=0\n", "Group="),
    "boots": ("[Unit]\nFailureAction=reboot-force\n" + AS_USER, "FailureAction="),
    "future": (AS_USER + "OfTheNextVersion=yes\n", "OfTheNextVersion="),
    "half": (f"[Service]\nExecStart=/usr/bin/setpriv --reuid postgres /usr/bin/env {HIS}\n", "without --regid,"),
}
GOOD = {
    "good-one": {"good-one.service": f"[Service]\nExecStart={HIS}\n",
                 "good-.service.d/a.conf": "[Service]\nUser=postgres\n"},
    "slash": {"slash.service": f"[Service]\nExecStart={HIS} \\\n\nUser=postgres\n"},
    "drops": {"drops.service": f"[Service]\nExecStart=/bin/su postgres -c 'cd /; {HIS}'\n"},
    "usual": {"usual.service": "[Unit]\nWants=network-online.target\n" + AS_USER + "WorkingDirectory=/var/lib/app\n"
                               "PrivateTmp=yes\nPrivateDevices=yes\nProtectSystem=strict\nStateDirectory=app\n"
                               "Group=postgres\nAmbientCapabilities=CAP_NET_BIND_SERVICE\nRestartSec=1\n"},
    "postgresql": {},
    "dynamic": {"dynamic.service": f"[Service]\nDynamicUser=yes\nExecStart={HIS}\n"},
}


class RootCommands(MachinesCase):
    def test_a_file_of_a_user_does_not_reach_root_unnoticed(self):
        self.form_as_the_readme_says()
        self.on("node1", f"install -d -o postgres /var/lib/app '/opt/my app'; ln -s {HIS} /usr/local/bin/his-tool")
        self.on("node1", "ln -s step /media/link; ln -s ../var/lib/app/logs /media/step")
        self.machines.write("node1", HIS, SERVER, 0o755)
        self.the_directories_of_the_machine_count()
        self.units_are_judged_as_systemd_reads_them()
        self.a_setting_that_nobody_judges_is_named()
        self.a_directory_that_a_user_may_get_is_named()
        self.the_names_of_a_user_do_not_change_what_a_warning_means()
        self.a_unit_of_a_user_counts_while_it_can_not_be_opened()
        self.a_link_of_a_user_to_dev_null_masks_nothing()
        self.the_variables_of_systemd_itself_count()
        self.units_that_work_against_the_cluster()
        self.lines_are_judged_whatever_program_they_begin_with()
        self.no_part_of_a_line_is_roots_with_a_service_user()
        self.a_mount_helper_of_a_user_is_not_run()
        self.a_unit_that_changes_after_the_check_is_not_started()

    def check(self, lines):
        self.machines.write("node1", "/root/app.conf", "package_name app\nnode_name node1\n" + lines)
        return self.on("node1", "hactl cluster check /etc/mainstay/cluster.conf /etc/mainstay/packages/web.conf "
                                "app.conf 2>&1 && echo accepted", check=False)

    def check_unit(self, unit):
        return self.check(f"resource_name r\nresource_plugin systemd-unit\nresource_param unit {unit}\n")

    def the_directories_of_the_machine_count(self):
        self.on("node2", f"mkdir -p {UNITS}/mainstay.service.d /opt/more /opt/included; "
                         "echo /opt/included >/opt/more/a.conf; echo 'include /opt/more/*.conf' >>/etc/ld.so.conf")
        for place in ("/usr", "/var/lib/mainstay", "/run/mainstay", "/usr/local/sbin", "/usr/local/lib",
                      "/usr/sbin/mainstay-guard", UNITS, f"{UNITS}/mainstay.service.d", "/opt/more", "/opt/included"):
            with self.subTest(place):
                self.on("node2", f"chown postgres {place}")
                said = self.check("")
                self.on("node2", f"chown root {place}")
                self.assertRegex(said, rf"may change {place}\S* on node2")
        self.on("node2", "install -D -o postgres -t /opt/vendor /lib/*/libanl.so.1; ldconfig /opt/vendor")
        self.assertIn("may change /opt/vendor/libanl", self.check(""))
        self.on("node2", "ldconfig")

    def units_are_judged_as_systemd_reads_them(self):
        all_units = REFUSED | WARNED_OF | GOOD
        for files in all_units.values():
            for name, text in files.items():
                self.on("node1", f"mkdir -p $(dirname {UNITS}/{name})")
                self.machines.write("node1", f"{UNITS}/{name}", text)
        self.on("node1", "install -o postgres /dev/null /opt/image; systemctl daemon-reload")
        for unit in all_units:
            with self.subTest(unit):
                said = self.machines.wait("systemd has answered the check", lambda unit=unit: self.answered(unit))
                self.assertEqual("may change" in said, unit not in GOOD, said)
                self.assertEqual("accepted" in said, unit not in REFUSED, said)
                if unit in GOOD:
                    self.assertNotIn("not known to be harmless", said)
                    self.assertNotIn("may later own", said)

    def a_setting_that_nobody_judges_is_named(self):
        for unit, (text, setting) in NOT_JUDGED.items():
            self.machines.write("node1", f"{UNITS}/{unit}.service", text)
            with self.subTest(unit):
                said = self.machines.wait("systemd has answered the check", lambda unit=unit: self.answered(unit))
                self.assertRegex(" ".join(said.split()), f"{setting} is not known to be harmless on node1.* accepted")

    def a_directory_that_a_user_may_get_is_named(self):
        self.on("node1", "mkdir /tmp/logs")
        for unit, path in {"coming": "/run/other/out", "wiped": "/tmp/logs/out"}.items():
            self.machines.write("node1", f"{UNITS}/{unit}.service", AS_USER + f"StandardOutput=append:{path}\n")
            of_unit = self.machines.wait("systemd has answered the check", lambda unit=unit: self.answered(unit))
            with_script = f"external_script /bin/true\nservice_name s\nservice_cmd /bin/sleep 9 >>{path}\n"
            for said in (of_unit, self.check(with_script)):
                self.assertRegex(" ".join(said.split()), f"a user may later own {path} .* accepted")

    def the_names_of_a_user_do_not_change_what_a_warning_means(self):
        self.machines.write("node1", "/opt/p", "#!/usr/bin/perl -I/var/lib/app/lib\nmkdir '/root/ran';\n", 0o755)
        self.on("node1", r"ln -s $'/run/user/!a user may later own \e[8m' /var/lib/app/lib")
        said = self.check("external_script /opt/p\n")
        self.assertNotIn("\x1b", said)
        self.on("node1", "test ! -e /root/ran")
        self.on("node1", r"install -D -o postgres /dev/null $'/opt/drop/\e[8m is not known to be harmless'")
        said = " ".join(self.check("service_name s\nservice_cmd /bin/run-parts /opt/drop\n").split())
        self.assertRegex(said, r"may change /opt/drop/ \[8m .* That user could become root")

    def a_unit_of_a_user_counts_while_it_can_not_be_opened(self):
        his = "/lib/systemd/system/mail.service"
        self.machines.write("node1", his, HARMLESS)
        self.machines.write("node1", f"{UNITS}/shop.service", "[Unit]\nOnFailure=mail.service\n" + HARMLESS)
        # The owner gives way to each open(), and then takes the lease (F_SETLEASE) again.
        self.machines.write("node1", "/root/lease", f"open F, '{his}'; $SIG{{IO}} = sub {{ fcntl F, 1024, 2 }};"
                                                    "fcntl F, 1024, 1 while !select undef, undef, undef, 0.001 or 1")
        self.on("node1", f"chown postgres {his}; systemctl start shop; systemd-run -u lease perl /root/lease")
        self.until("node1", "cat /proc/locks", "LEASE")
        said = self.machines.wait("systemd has answered the check", lambda: self.answered("shop"))
        self.on("node1", "systemctl stop shop lease")
        self.assertIn("mail.service decides what root runs", said)

    def a_link_of_a_user_to_dev_null_masks_nothing(self):
        his, folder = "/var/lib/app/more.conf", f"{UNITS}/linked.service.d"
        self.machines.write("node1", f"{UNITS}/linked.service", HARMLESS)
        self.machines.write("node1", his, "[Service]\nExecStop=/bin/true\n")
        self.on("node1", f"mkdir {folder}; ln -s {his} {folder}; ln -s /dev/null {folder}/a.conf; "
                         f"systemctl daemon-reload; systemctl start linked; ln -sf /dev/null {his}")
        said = self.machines.wait("systemd has answered the check", lambda: self.answered("linked"))
        self.on("node1", f"systemctl stop linked; rm -r {folder} {his}")
        self.assertIn("more.conf decides what root runs", said)

    def the_variables_of_systemd_itself_count(self):
        self.machines.write("node1", f"{UNITS}/all.service", "[Service]\nExecStart=/bin/sh ${FOR_ALL}\n")
        self.on("node1", f"systemctl set-environment FOR_ALL={HIS}")
        said = self.machines.wait("systemd has answered the check", lambda: self.answered("all"))
        self.assertRegex(said, "error: .* may change")
        self.on("node1", "systemctl unset-environment FOR_ALL")

    def a_mount_helper_of_a_user_is_not_run(self):
        self.machines.write("node1", "/var/lib/app/helper", "#!/bin/sh\nexit 1\n", 0o755)
        self.machines.write("node1", "/root/disk.conf",
                            "package_name disk\nnode_name node1\nfs_name /opt\nfs_directory /media\nfs_type his\n")
        self.on("node1", "ln -s /var/lib/app/helper /sbin/mount.his")
        self.assertIn("mount.his is not run as root", self.refused("node1", "hactl package add disk.conf"))
        self.on("node1", "hactl package remove disk; grep 'disk added (root@node1)' /var/log/mainstay/mainstayd.log")
        self.on("node1", "sed -i 's/type his/type fuse.his-tool/' disk.conf")
        said = self.refused("node1", "hactl package add disk.conf")
        self.assertRegex(said, "(?s)warning: fs_type: .*his-tool is not run as root")
        self.on("node1", "hactl package remove disk; ln -s /bin/true /sbin/mount.idle; sed -i s/fuse.*/idle/ disk.conf")
        self.assertIn("has mounted nothing", self.refused("node1", "hactl package add disk.conf"))
        self.on("node1", "hactl package remove disk")

    def units_that_work_against_the_cluster(self):
        for name, line, wanted in (("a", "Requires=mainstay.service", "is tied to"),
                                   ("a", "Conflicts=mainstay.service", "is tied to"),
                                   ("zz-own", "ConditionPathExists=", "undoes")):
            self.machines.write("node1", f"{UNITS}/usual.service.d/{name}.conf", f"[Unit]\n{line}\n")
            self.assertRegex(self.check_unit("usual"), f"error: .* {wanted}")

    def answered(self, unit):
        said = self.check_unit(unit)
        return "" if "did not answer" in said else said

    def lines_are_judged_whatever_program_they_begin_with(self):
        self.on("node1", "mkdir -p /opt/parts/below; install -o postgres /bin/true /opt/parts/below/his")
        self.on("node1", "mkdir /opt/now; ln -s ../parts /opt/now/parts; ln -s /dev/null /var/lib/app/out; "
                         f"ln -s /var/lib/app/out /opt/out; echo '#!/bin/awk -f{HIS}' >s; install s /opt/s")
        self.machines.write("node1", "/opt/v", "#!/usr/bin/env -S ${PEV_HOME}/server\n", 0o755)
        # The loader and the RUNPATH of two real programs get other paths of the same length.
        for copy, program, path in (("loader", "true", r"/lib\w*/ld-linux"),
                                    ("runpath", "journalctl", r"/usr/lib/\w+-")):
            self.on("node1", f"perl -0777pe 's!{path}!substr(q(/var/lib/app/).$&, 0, length $&)!e' /bin/{program} >s; "
                             f"install s /opt/{copy}")
        self.machines.write("node1", "/opt/by-runpath", "#!/opt/runpath\n", 0o755)
        self.assertIn("accepted", self.check("external_script /opt/by-runpath\n"))  # its validate would fail
        self.on("node1", "install -D /opt/runpath /opt/bin/runpath")
        variables = f"pev_home /var/lib/app\npev_line {HIS} 2>&1\n"
        drop = "/usr/bin/setpriv --reuid postgres --regid postgres --init-groups"
        self.on("node1", f"mkdir /opt/jobs; echo '#!{HIS}' >/opt/jobs/one; chmod 755 /opt/jobs/one")
        for line, wanted in ((f"/usr/bin/xargs {HIS}", "could become root"),
                             ("/bin/run-parts /opt/jobs", f"may change {HIS}"),
                             ("/bin/sh -c 'cd /var/lib/app && perl -Mlib=. -Mserver'", "could become root"),
                             ("/bin/run-parts /opt/now", "may change /opt/now/parts/below/his"),
                             ("/bin/sleep 9 >/opt/out", "could become root"),
                             ("/usr/bin/xargs his-tool", "may change /usr/local/bin/his-tool"),
                             ("/opt/loader", "loads code from there"),
                             ("/opt/runpath", "loads code from there"),
                             ("/usr/sbin/service forgot start", "no halt would end it"),
                             ("/usr/bin/systemd-run --wait /bin/cat", "no halt would end it"),
                             ("cd /opt && exec /usr/bin/docker compose up", "could run on several nodes"),
                             ("/usr/bin/env docker run job && exec /bin/cat", "a halt may not end it"),
                             ("/usr/bin/env docker run job && exec /bin/cat", "accepted"),
                             ("/opt/by-runpath", "loads code from there"),
                             ("/bin/systemctl start dbus && exec /bin/cat", "accepted"),
                             ("/usr/bin/env PATH=/opt/bin:/usr/bin runpath", "loads code from there"),
                             ("/bin/cat '--from=/opt/my app/c'", "could become root"),
                             ("/opt/v", "runs as root, and"),
                             ("/bin/sh /etc/app-*.sh", "hides who may change"),
                             ("/bin/run-parts /var/lib/$SG_PACKAGE", "may change /var/lib/app"),
                             ("cd /var/lib && /bin/run-parts app", "may change /var/lib/app"),
                             ("/opt/s", "could become root"),
                             ("/bin/systemctl start --wait forgot", "nobody checks what that runs"),
                             (f"{drop} /bin/true; /bin/setpriv --reuid=postgres {HIS}", "stays in the group root"),
                             ("/bin/sh -c '. /etc/profile; exec $SERVER'", "hides who may change"),
                             ('/bin/sh -c "$PEV_LINE"', "could become root"),
                             (f"export LD_LIBRARY_PATH=$X:; cd /var/lib/app; {drop} {HIS}", "could become root"),
                             (f"{drop} {HIS} >>/var/lib/app/log", "could become root"),
                             ("/bin/sh ${PEV_HOME:?}/server", "runs as root, and"),
                             ("/bin/sh /var/lib/ap*/server", "hides who may change"),
                             (f"{drop} /usr/bin/env {HIS} >/dev/null", "good\naccepted")):
            with self.subTest(line):
                self.assertIn(wanted, self.check(f"{variables}service_name s\nservice_cmd {line}\n"))
        with self.subTest("an init script"):
            self.assertIn("could become root", self.check("resource_name r\nresource_plugin init-script\n"
                          f"resource_param script /bin/true\nresource_param arguments {HIS}\n"))
        with self.subTest("a log"):
            self.assertIn("is a directory", self.check("script_log_file /opt/parts\n"))
            own = "service_name s\nservice_cmd /usr/bin/yes\n"
            self.assertIn("the log would ruin it", self.check("script_log_file /usr/bin/yes\n" + own))
            self.on("node1", "mkfifo /var/lib/app/pipe")
            self.assertIn("may change", self.check("script_log_file /var/lib/app/pipe\n"))

    def no_part_of_a_line_is_roots_with_a_service_user(self):
        self.on("node1", "useradd -o -u 0 toor; useradd -G root wheel; install -m 700 /bin/true /opt/closed")
        self.machines.write("node1", "/opt/unread", "#!/bin/sh\n", 0o711)
        for user, line, wanted in (("nemo", HIS, "there is no user nemo on node1"), ("root", HIS, "other than root"),
                                   ("wheel", HIS, "id of root"), ("postgres", "/opt/closed", "may not run"),
                                   ("postgres", "/opt/unread", "may not run"),
                                   ("toor", HIS, "id of root"), ("postgres", f"/bin/su bin -c {HIS}", "only root may")):
            self.assertIn(wanted, self.check(f"service_name s\nservice_user {user}\nservice_cmd {line}\n"))
        self.assertIn("good\naccepted", self.check(
            f"service_name s\nservice_user postgres\nservice_cmd {HIS} >>/var/lib/app/log\nservice_check_interval 1\n"
            "service_check_cmd /bin/echo $(id) $HOME $(grep CapPrm /proc/self/status) >/var/lib/app/who\n"))
        self.on("node1", "hactl package add app.conf")
        self.on("node1", """cd /var/lib/app; perl -e 'symlink "$ENV{PWD}/" . "./" x 1900 . ($_ + 1), $_ for 1..38'""")
        chain = "service_name s\nservice_user postgres\nservice_cmd /var/lib/app/1\nexternal_script /typo\n"
        self.machines.wait("links of a user hide no typo", lambda: "/typo is missing" in self.check(chain))
        wanted = self.on("node1", "echo $(id postgres) ~postgres").strip() + " CapPrm: " + "0" * 16
        self.until("node1", "cat /var/lib/app/who", wanted)
        self.on("node1", "hactl package halt app; ! pgrep -f 'slee[p] 9000'")
        self.on("node1", "ln -sf /etc/made /var/lib/app/log")
        self.on("node1", "hactl package start app", check=False)
        self.until("node1", "hactl history", "cannot create /var/lib/app/log")
        self.on("node1", "hactl package halt app; hactl package remove app; test ! -e /etc/made")

    def a_unit_that_changes_after_the_check_is_not_started(self):
        self.check_unit("slash")
        self.on("node1", "hactl package add app.conf; hactl package halt app")
        self.on("node1", f"install -d -o postgres {UNITS}/slash.service.d")
        self.assertIn("slash.service.d decides what root runs", self.refused("node1", "hactl package start app"))
        self.on("node1", f"chown root {UNITS}/slash.service.d; hactl package enable app --node node1")
        self.on("node1", "hactl package halt app", check=False)
        self.on("node1", f"sed -i /User=/d {UNITS}/slash.service; systemctl daemon-reload")
        self.assertIn("is not run as root", self.refused("node1", "hactl package start app"))
        self.on("node1", "hactl package enable app --node node1; hactl package halt app", check=False)
        self.on("node1", rf"printf '%s\n' 'ExecReload=/bin/true \xff' >>{UNITS}/slash.service; systemctl daemon-reload")
        self.assertIn("does not tell its settings", self.refused("node1", "hactl package start app"))
        self.on("node1", "test ! -e /etc/made; systemctl reload mainstay")  # a new daemon looks at once
        self.until("node1", "hactl status --json", "could not run package app")

    def test_a_mount_does_not_hide_who_may_rename_it(self):
        self.boot(1)
        self.machines.write("node1", "/root/p.conf", "package_name p\nexternal_script /var/tmp/place/script\n")
        self.on("node1", f"{INSTALL}; hactl cluster init one; install -do bin /var/tmp/place; "
                         "mount -t tmpfs -o mode=755 x /var/tmp/place; cp /bin/true /var/tmp/place/script")
        self.assertIn("anybody", self.refused("node1", "hactl package add p.conf"))

    def test_the_owner_of_a_layer_of_an_overlay_counts(self):
        self.boot(1)
        self.machines.write("node1", "/root/p.conf", "package_name p\nexternal_script /mnt/script\n")
        self.on("node1", f"{INSTALL}; hactl cluster init one; mount -t tmpfs -o mode=755 x /srv; cd /srv; "
                         "mkdir -p all empty top/bin 'l o:w/bin'; cp /bin/true 'l o:w/bin/script'")
        both = r"'/srv/top:/srv/l o\:w'"
        stacked = f"{both} /srv/all; mount -t overlay x -o lowerdir=/srv/empty:/srv/all"
        for lower, his, words in ((both, "l*w", "uid 2 (through /srv/l o:w/bin"), (both, "l*w/bin", "in a layer"),
                                  (stacked, "l*w", "uid 2"), (r"'top:l o\:w'", "empty", "by its full path"),
                                  (both, "empty", "accepted")):
            with self.subTest(lower=lower, his=his):
                self.on("node1", f"cd /srv; chown bin {his}; mount -t overlay x -o lowerdir={lower} /opt; "
                                 "mount --bind /opt/bin /mnt")
                said = self.on("node1", "hactl cluster check /etc/mainstay/cluster.conf p.conf && echo accepted", False)
                self.on("node1", f"umount -l /mnt /opt; cd /srv; chown root {his}")
                self.assertIn(words, " ".join(said.split()))
