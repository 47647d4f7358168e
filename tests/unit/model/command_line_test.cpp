// Which files a command line runs as root.
#include "base/command_line.hpp"

#include <algorithm>
#include <catch2/catch.hpp>

#include "base/named_paths.hpp"
#include "base/shell_words.hpp"
#include "model/rules/root_commands.hpp"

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
                             "unshare -Urmw /srv sh p",
                             "systemd-run --working-directory /srv sh p",
                             "sudo -u root /srv/p",
                             "setpriv --reuid=0 /srv/p",
                             "setpriv --reuid 4294967296 /srv/p",
                             "setpriv --euid a /srv/p",
                             "su -lc /srv/p",
                             "su a \"$(A=$(x ')') /srv/p)\"",
                             "test \"$(timeout $((2*5)) /srv/p)\"",
                             "PATH=/srv/p su a",
                             "LD_PRELOAD=/srv/p /bin/su a",
                             "su -f --preserve-environment -c /srv/p",
                             "su root -c /srv/p argument",
                             "runuser -u root -- env /srv/p",
                             "start-stop-daemon -S -c root:root -x /srv/p",
                             "sudo -u '#0' /srv/p",
                             "tini -- chronic strace -o x /srv/p",
                             "start-stop-daemon -S --exec /srv/p",
                             "start-stop-daemon -S --exec /srv/p -- -c /etc/app.conf",
                             "/srv/p>/dev/null",
                             "2>&1 >/x /srv/p",
                             "/usr/bin/env -i A='b c' /srv/p",
                             "env -u A -C /srv ./p",
                             "env -S '/srv/p x'",
                             "env -S A=1 sh -c 'exec /srv/p x'",
                             "/bin/bash -o pipefail /srv/p",
                             "/bin/sh -ec 'cd /srv; exec ./p'",
                             "cd /srv && python3.11 -u p",
                             "sh </srv/p",
                             ". /srv/p; /bin/x",
                             "nice -n 5 timeout -k 1 5 /srv/p",
                             "timeout -vk 5 900 /srv/p",
                             "runuser --user=root -- /srv/p",
                             "runuser -u app /srv/p -u root",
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
    for (const char* line : {"runuser -u app -- /srv/p",
                             "su app -c '/bin/x; /srv/p'",
                             "nice x -D /srv/p",
                             "su -c /srv/p app",
                             "su -s /bin/sh - app -c /srv/p",
                             "runuser --user=app /srv/p",
                             "runuser -uapp /srv/p",
                             "env PYTHONPATH=/srv/p A=1 setpriv --reuid a x",
                             "PATH=/srv/p exec /bin/su a",
                             "setpriv --regid a --reuid=a /srv/p",
                             "sudo -u a /srv/p",
                             "systemd-run -p User=a /srv/p",
                             "start-stop-daemon -S -x /srv/p -c a",
                             "/bin/sh /opt/x /srv/p",
                             "flock /srv/p /bin/x",
                             "HOME=/srv/p /bin/x",
                             "/bin/x >>/srv/p",
                             "python3 -m http.server -d /srv/p",
                             "/bin/x '$(/srv/p)'",
                             "",
                             "$(",
                             "`",
                             "'",
                             "\\"}) {
        CAPTURE(line);
        CHECK_FALSE(line_runs(line, "/srv/p"));
    }
}

TEST_CASE("a path that root is given is found, also behind programs and options that nobody knows") {
    for (const char* line : {"unknown --with what /srv/p",
                             "node inspect /srv/p",
                             "x --load=/srv/p",
                             "x -L/srv/p",
                             "x a,b:/srv/p:c",
                             "java @/srv/p",
                             "NODE_OPTIONS='--require /srv/p' x",
                             "cd /srv/p && python3 -m server",
                             "cd /srv; cd p; perl -I. -Mx",
                             "x srv/p",
                             "su $UNSET -c /srv/p",
                             "su --comm 'exec /srv/p'",
                             "cd /srv/p && runuser -u app x *",
                             "PATH=/srv/p /usr/bin/env su app",
                             "start-stop-daemon -S -c app --output /srv/p -x y",
                             "cd /srv/p && flock lock su app",
                             "perl -e 'do \"/srv/p\"'",
                             "cat /srv/p | sh",
                             "P=/srv/p; $P",
                             "setpriv --reuid app x >>/srv/p",
                             "cd /srv; setpriv --reuid app x >p",
                             "flock /srv/p setpriv --reuid app x",
                             "setpriv --reuid app x $(cat /srv/p)",
                             "su app -c x; y /srv/p",
                             "sh -c 'su app -c x; y /srv/p'",
                             "setpriv --reuid 0 x /srv/p",
                             "x /srv/p su app",
                             "sudo -g app x /srv/p"}) {
        CAPTURE(line);
        CHECK(mainstay::paths_named_by(line).contains("/srv/p"));
    }
    CHECK(mainstay::paths_named_by("cd /srv && setpriv --reuid app x >&- 2>1") == std::set<std::string>{"/srv/1"});
    for (const char* line :
         {"env -C /etc awk -f p", "env --chdir=/etc awk -f p", "make -C/etc -f p", "unshare -w /etc awk -f p",
          "cd -P -- /etc && awk -f p", "pushd /etc; awk -f p", "x --opts=url=http://h/,plugin=/etc/p"})
        CHECK(mainstay::paths_named_by(line).contains("/etc/p"));
    CHECK(mainstay::paths_named_by("CDPATH=/var/lib; cd app").contains("$CDPATH"));
    CHECK_FALSE(mainstay::paths_named_by("x /dev/fd/../root/p").empty());
    CHECK(mainstay::paths_named_by("x $SGE_ROOT/y").contains("$SGE_ROOT/y"));
    CHECK(mainstay::paths_named_by("x ${SG_HOME}/y").contains("${SG_HOME}/y"));
    CHECK(mainstay::paths_named_by("x ${SGSBIN}/y").contains("/usr/sbin/y"));
    CHECK(mainstay::paths_named_by("x /srv/a:1/y").contains("/srv/a:1/y"));
    CHECK(mainstay::paths_named_by("x --from=/srv/a,b/y").contains("/srv/a,b/y"));
    CHECK(mainstay::paths_named_by("x ~app/y ~root/y ~/y") == std::set<std::string>{"~app/y", "/root/y"});
}

TEST_CASE("a path that only another user is given is not root's concern") {
    for (const char* line :
         {"setpriv --reuid app /srv/p", "cd /srv/p && HOME=/srv/p exec setpriv --reuid app ./x 2>&1",
          "su - app -c 'x >/srv/p'", "unknown runuser -u app -- /srv/p", "sh -c 'exec sudo -u app /srv/p'",
          "x >/dev/stderr", "if ! test -e /srv/p; then exit; fi", "curl http://h:$PORT/p", "awk '{print $2/1024}'",
          "curl http://$HOST/p", "", "$(", "`", "'", "\\", "cd", "'' ''"}) {
        CAPTURE(line);
        CHECK(mainstay::paths_named_by(line).empty());
    }
}

TEST_CASE("a variable is replaced only where its value is sure") {
    const mainstay::shell_variables known{{"A", "/former"}, {"A", "/srv"}, {"B", "x; y"}, {"E", ""}};
    CHECK(mainstay::with_variables("$A/p ${A}x $AB $B ${A:-y} $E$A $", known) == "/srv/p /srvx $AB $B /srv /srv $");
    CHECK(mainstay::with_variables("A=/opt; $A/p ${", known) == "A=/opt; $A/p ${");
}

TEST_CASE("a directory of the whole system is known in any spelling") {
    for (const char* path : {"/", "/etc/.", "/var//lib/", "/opt/../etc", "/.."})
        CHECK(mainstay::is_of_the_whole_system(path));
    for (const char* path : {"etc", "/etc/app", "/etc/../opt"}) CHECK_FALSE(mainstay::is_of_the_whole_system(path));
}

TEST_CASE("only a plain change of the user gets no warning") {
    for (const char* line :
         {"/bin/x -u app", "/sbin/runuser -u app -- /opt/x -u root * >/dev/null 2>&1",
          "/bin/su - app -c 'cd /; x * >y'", "/bin/su app -c /opt/x", "/bin/su app -c '[ -S /opt/x ]'",
          "/bin/setpriv --reset-env --reuid=app --regid=1001 --init-groups /usr/bin/env /opt/x -v"}) {
        CAPTURE(line);
        CHECK(mainstay::slips_in_command(line, true).empty());
    }
    for (const char* line :
         {"/bin/sh -c 'cd /opt && exec runuser -u app x *'", "/bin/su app -c x -Groot", "/bin/su $WHO -c x",
          "/sbin/runuser -u app -g root -- x", "/sbin/runuser -u app -- x $(y)", "/sbin/runuser -u app -- x 2>1",
          "/sbin/runuser -u app -- x | sh", "/bin/setpriv --reuid app --regid app --init-groups /home/app/x",
          "/bin/setpriv --reuid app --regid app --init-groups --ambient-caps +all x", "/bin/sudo -u app x"}) {
        CAPTURE(line);
        CHECK(mainstay::slips_in_command(line, true).size() == 1);
        CHECK(mainstay::slips_in_command(line, false).empty());
    }
}

TEST_CASE("setpriv gets a warning for a group that leads to root") {
    for (const std::string groups : {"--regid disk --init-groups", "--regid=docker --clear-groups"})
        CHECK(mainstay::slips_in_command("/bin/setpriv --reuid app " + groups + " /usr/bin/env x", true).size() == 1);
}

TEST_CASE("a shell may find its script in the search path") {
    for (const char* line : {"/bin/bash tool", ". tool", "source tool"}) {
        CAPTURE(line);
        CHECK_THAT(mainstay::files_run_by(line).names, Catch::VectorContains(std::string("tool")));
    }
}

TEST_CASE("a line is plain if it is one program with its arguments") {
    for (const char* line :
         {"", "/bin/sleep infinity", "/opt/x -c /etc/x >>/var/log/x 2>&1", "TZ=UTC exec nice -n 5 /opt/x find",
          "/usr/bin/env A=1 timeout -s TERM 5 /bin/sh -e /opt/x", "/bin/sh /opt/x -c 1", "python3 -m app -c 1",
          "curl -f http://[::1]/?a", "pgrep -f 'x.*y'", "mail -s \"${MAINSTAY_EVENT}\" root", "[ -e /run/x ]",
          "java -cp /opt/x.jar Main", "/bin/su app -c 'cd /; x'", "$SGSBIN/cmrunserv"}) {
        CAPTURE(line);
        CHECK(mainstay::is_plain_command(line));
    }
    for (const char* line : {"cd /etc && ./x",
                             "a | b",
                             "/opt/x $(y)",
                             "/opt/x `y`",
                             "/opt/x$((1))",
                             "/opt/x ${A:=/b}",
                             "/opt/*/x",
                             "/opt/x ~root/y",
                             "$X",
                             "/bin/sh -ec x",
                             "nice bash -o errexit -c x",
                             "perl -ne x",
                             "node --eval x",
                             "python3 -Bc x",
                             "env -C /etc x",
                             "find /etc -exec x {} +",
                             "timeout 5 flock /run/x y",
                             "su root -c x",
                             "run-parts /etc/x",
                             "PAGER='sh x' /opt/x"}) {
        CAPTURE(line);
        CHECK_FALSE(mainstay::is_plain_command(line));
    }
}

TEST_CASE("a relative path may stand right behind its option") {
    for (const char* line : {"perl -Iopt/app", "perl -wIopt/app", "java @opt/app"}) {
        CAPTURE(line);
        CHECK(mainstay::paths_named_by(line).contains("/opt/app"));
    }
}
