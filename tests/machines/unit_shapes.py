"""What the campaign of units draws from: kinds of servers, their places in a package, and what people do to them.

In all texts NAME is the package and the unit of its server, and SERVER is the command line of that server."""
import typing

# It stands for a container engine: the server runs outside of the unit that asks for it.
ENGINE = """#!/bin/sh
case $1 in
start) unit=engine-$2; shift 2; systemctl -q is-active $unit || systemd-run -qG -u $unit "$@" ;;
attach) exec tail -f -s 0.2 --pid "$(systemctl show --value -p MainPID engine-$2)" /dev/null ;;
stop) ! systemctl -q is-active engine-$2 || { test ! -e /run/engine-fails && systemctl stop engine-$2; } ;;
esac
"""

SERVERS = {
    "plain": "ExecStart=SERVER",
    "restarts": "ExecStart=SERVER\nRestart=always",
    "child": "KillMode=process\nExecStart=/bin/sh -c 'SERVER; exit 1'",
    "pid-file": "Type=forking\nPIDFile=/run/NAME.pid\nExecStart=/bin/sh -c 'SERVER & echo $$! >/run/NAME.pid'",
    "init-script": "Type=forking\nRemainAfterExit=yes\nGuessMainPID=no\nExecStart=/usr/bin/setsid -f SERVER",
    "session": "ExecStart=/usr/sbin/runuser -l postgres -c 'exec SERVER'",
    "left-session": "Type=oneshot\nRemainAfterExit=yes\nExecStart=/usr/sbin/runuser -l postgres -c 'setsid -f SERVER'",
    "scope": "ExecStart=/bin/sh -c 'systemd-run --scope SERVER; exit 1'",
    "hands-over": "Type=oneshot\nRemainAfterExit=yes\nExecStart=/usr/bin/docker start NAME SERVER\n"
                  "ExecStop=/usr/bin/docker stop NAME",
    "client": "ExecStartPre=/usr/bin/docker start NAME SERVER\nExecStart=/usr/bin/docker attach NAME\n"
              "ExecStop=/usr/bin/docker stop NAME",
}


class Place(typing.NamedTuple):
    top: str  # the unit of the resource
    tie: str = ""  # a line in the server's unit
    others: dict = {}
    is_optional: bool = False  # the package is well without the server


WANTS = "[Unit]\nWants=NAME.service\n"
IDLE = "[Service]\nExecStart=/usr/bin/tail -f /dev/null\n"
EMPTY = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n"
TIMER = "[Timer]\nOnActiveSec=0\nAccuracySec=1ms\n"
# Its client is never served, so the socket starts the server again after each end.
SOCKET = "[Socket]\nListenFIFO=/run/NAME.fifo\nRemoveOnStop=yes\nExecStartPost=/bin/sh -c 'echo >/run/NAME.fifo'\n"
PLACES = {
    "alone": Place("NAME.service"),
    "in-target": Place("NAME.target", "PartOf=NAME.target", {"NAME.target": WANTS}),
    "bound": Place("NAME.target", "BindsTo=NAME.target", {"NAME.target": WANTS}),
    "propagated": Place("NAME.target", "", {"NAME.target": WANTS + "PropagatesStopTo=NAME.service\n"}),
    "like-postgresql": Place("NAME_all.service", "PartOf=NAME_all.service", {"NAME_all.service": WANTS + EMPTY}),
    "bound-to-wrapper": Place("NAME_all.service", "BindsTo=NAME_all.service", {
        "NAME_all.service": WANTS + "After=NAME.service\n" + EMPTY}),
    "beside-server": Place("NAME_main.service", "PartOf=NAME_main.service", {"NAME_main.service": WANTS + IDLE}),
    "part-of-part": Place("NAME.target", "PartOf=NAME_main.service", {
        "NAME.target": "[Unit]\nWants=NAME_main.service\n",
        "NAME_main.service": WANTS + "PartOf=NAME.target\n" + IDLE}),
    "helper": Place("NAME_main.service", "Requires=NAME_main.service", {"NAME_main.service": WANTS + IDLE}, True),
    "timer": Place("NAME.timer", "", {"NAME.timer": TIMER}, True),
    "socket": Place("NAME.socket", "", {"NAME.socket": SOCKET}, True),
    "path": Place("NAME.path", "", {"NAME.path": "[Path]\nPathExists=/etc/passwd\n"}, True),
    "timer-in-target": Place("NAME.target", "", {
        "NAME.target": "[Unit]\nWants=NAME.timer\n", "NAME.timer": "[Unit]\nPartOf=NAME.target\n" + TIMER}, True),
    "part-of-job": Place("NAME_main.timer", "PartOf=NAME_main.service", {
        "NAME_main.timer": TIMER, "NAME_main.service": WANTS + IDLE}, True),
}


class Act(typing.NamedTuple):
    line: str
    is_harmless: bool = False  # the package has to stay where it is
    on_standby: bool = False


FILE = "/usr/lib/systemd/system/NAME.service"
RELOAD = "; systemctl daemon-reload"
ACTS = {
    "restart": Act("systemctl restart NAME", True),
    "restart-all": Act("systemctl restart TOP", True),
    "slow-reload": Act("systemctl reload --no-block NAME", True),
    "revert": Act("systemctl revert NAME TOP", True),
    "reexec": Act("systemctl daemon-reexec", True),
    "reset-failed": Act("systemctl reset-failed", True),
    "reload-mainstay": Act("systemctl reload mainstay", True),
    "start-on-standby": Act("systemctl start NAME; systemctl start TOP", True, True),
    "stop": Act("systemctl stop NAME"),
    "stop-all": Act("systemctl stop TOP"),
    "kill": Act("pkill -KILL -xf 'SERVER'"),
    "kill-main": Act("systemctl kill --kill-whom main -s KILL NAME"),
    "engine-fails": Act("touch /run/engine-fails"),
    "kill-plugin": Act("pkill -KILL -n mainstay-plugin"),
    "freeze": Act("systemctl freeze NAME"),
    "mask": Act("systemctl mask NAME"),
    "mask-now": Act("systemctl mask --now NAME"),
    "mask-all": Act("systemctl mask TOP"),
    "remove": Act(f"rm {FILE}{RELOAD}"),
    "typo": Act(f"sed -i s/^ExecStart=/ExecStrat=/ {FILE}{RELOAD}"),
    "untie": Act(f"sed -i '/^PartOf=/d; /^BindsTo=/d' {FILE}{RELOAD}"),
}
REPAIR = "rm -f /run/engine-fails; systemctl thaw NAME; systemctl unmask NAME TOP"


def units_of(server, place):
    own = f"[Unit]\n{PLACES[place].tie}\n[Service]\n{SERVERS[server]}\nExecReload=/bin/sleep 9\n"
    return {"NAME.service": own, **PLACES[place].others}


def is_named_limit(server, acts):
    """docs/reference/plugins.md names these."""
    if server == "client":  # its stop command may fail if the client has ended before the halt
        return "engine-fails" in acts and len(acts) > 1
    if server == "left-session":  # a Type=oneshot that leaves a server behind
        return "kill" in acts
    # Only a check sees that such a server is missing. And reset-failed says that somebody has cleaned up.
    return server == "hands-over" and any(
        set(words.split()) <= set(acts) for words in ("kill", "typo", "engine-fails reset-failed"))
