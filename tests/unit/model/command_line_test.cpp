// Which files a command line runs as root.
#include "base/command_line.hpp"

#include <algorithm>
#include <catch2/catch.hpp>

namespace {

bool line_runs(const std::string& line, const std::string& path) {
    auto files = mainstay::files_run_by(line);
    return files.program == path || files.script == path || std::count(files.more.begin(), files.more.end(), path) > 0;
}

}  // namespace

TEST_CASE("a program is found wherever it stands in the line") {
    for (const char* line : {"/srv/p",
                             "/srv/p; true",
                             "/bin/true&&/srv/p",
                             "/bin/cat x | '/srv'/p",
                             "(/srv/p)",
                             "start-stop-daemon --exec=/srv/p",
                             "su -c /srv/p",
                             "runuser -u root -- /srv/p",
                             "chroot / /srv/p",
                             "systemd-run --scope /srv/p",
                             "systemd-run -p Nice=1 /srv/p",
                             "nsenter --net=/x /srv/p",
                             "nsenter -t 1 -n /srv/p",
                             "setpriv --no-new-privs /srv/p",
                             "sudo /srv/p",
                             "sudo -uroot /srv/p",
                             "nohup </dev/null /srv/p",
                             "sh </etc/x /srv/p",
                             "true; exec 0</dev/null /srv/p",
                             "cd /srv </dev/null && ./p",
                             "cd /srv || cd /opt; ./p",
                             "cd /srv; (cd /opt && ./x &); ./p",
                             "eval exec /srv/p",
                             "bash -c 'pushd /srv; ./p'",
                             "bash -c 'cat <(/srv/p)'",
                             "trap /srv/p EXIT",
                             "nodejs /srv/p",
                             "python3 -E /srv/p",
                             "sh -c -- /srv/p",
                             "perl -I/srv/p -e 1",
                             "env --chdir=/srv sh p",
                             "env --chdir /srv sh p",
                             "env -C/srv sh p",
                             "cd /srv; sh -e p ARG",
                             "cd /srv; perl p ARG",
                             "start-stop-daemon --start --startas ./p --chdir /srv",
                             "sh -c -e /srv/p",
                             "bash -co pipefail '/srv/p x'",
                             "su -s /srv/p root",
                             "systemd-run -E DBUser=x /srv/p",
                             "systemd-run -p User=root /srv/p",
                             "choom -n 100 -- /srv/p",
                             "sudo -D /srv sh p",
                             "unshare --wd=/srv sh p",
                             "systemd-run --working-directory /srv sh p",
                             "sudo -u root /srv/p",
                             "setpriv --reuid=0 /srv/p",
                             "setpriv --euid a /srv/p",
                             "su -lc /srv/p",
                             "start-stop-daemon -S --exec /srv/p",
                             "start-stop-daemon -S --exec /srv/p -- -c /etc/app.conf",
                             "/srv/p>/dev/null",
                             "2>&1 >/x /srv/p",
                             "/usr/bin/env -i A='b c' /srv/p",
                             "env -u A -C /srv ./p",
                             "env -S '/srv/p x'",
                             "/bin/bash -o pipefail /srv/p",
                             "/bin/sh -ec 'cd /srv; exec ./p'",
                             "cd /srv && python3.11 -u p",
                             "sh </srv/p",
                             ". /srv/p; /bin/x",
                             "nice -n 5 timeout -k 1 5 /srv/p",
                             "timeout -vk 5 900 /srv/p",
                             "runuser --user=root -- /srv/p",
                             "su --command=/srv/p",
                             "env --split-string=/srv/p",
                             "setpriv --securebits +noroot_locked /srv/p",
                             "flock /run/l /srv/p",
                             "flock /run/l -c '/srv/p x'",
                             "/bin/x \"$(/srv/p)\"",
                             "/bin/x `/srv/p`",
                             "while true; do /srv/p; done",
                             "PATH=/bin:/srv/p x",
                             "export LD_PRELOAD=/srv/p; x",
                             "/srv/p/$NAME",
                             "java -Xmx1g -jar /srv/p",
                             "perl -I /lib /srv/p",
                             "runuser -u app -- /bin/x; /srv/p"}) {
        CAPTURE(line);
        CHECK(line_runs(line, "/srv/p"));
    }
}

TEST_CASE("arguments, and what another user runs, are no programs of root") {
    for (const char* line :
         {"runuser -u app -- /srv/p", "su app -c '/bin/x; /srv/p'", "nice x -D /srv/p", "su -c /srv/p app",
          "setpriv --regid a --reuid=a /srv/p", "sudo -u a /srv/p", "systemd-run -p User=a /srv/p",
          "start-stop-daemon -S -x /srv/p -c a", "/bin/sh /opt/x /srv/p", "flock /srv/p /bin/x", "HOME=/srv/p /bin/x",
          "/bin/x >>/srv/p", "python3 -m http.server -d /srv/p", "/bin/x '$(/srv/p)'", "", "$(", "`", "'", "\\"}) {
        CAPTURE(line);
        CHECK_FALSE(line_runs(line, "/srv/p"));
    }
}
