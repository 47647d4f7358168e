"""./dev machines: bare machines that boot, with the Debian packages in /root, to try things by hand.
MAINSTAY_MACHINES=NAME in the environment names the set, so that several can run side by side."""
import argparse
import os
import re
import sys

import bmc
from machines import Machines


def read_arguments():
    parser = argparse.ArgumentParser(prog="./dev machines", description=__doc__)
    verbs = parser.add_subparsers(dest="verb", required=True)
    make = verbs.add_parser("up", help="make N machines (2) and boot them")
    make.add_argument("count", metavar="N", nargs="?", type=int, choices=range(1, 10), default=2)
    make.add_argument("--networks", type=int, choices=(1, 2), default=1)
    run = verbs.add_parser("exec", help="run a command, or one quoted shell line; without one, open a shell")
    run.add_argument("node")
    run.add_argument("command", nargs=argparse.REMAINDER)
    verbs.add_parser("kill", help="cut a machine's power").add_argument("node")
    verbs.add_parser("on", help="switch a machine on, and wait until it has booted").add_argument("node")
    verbs.add_parser("down", help="remove the machines and their disks")
    return parser.parse_args()


def up(machines, count, networks):
    if os.path.exists(machines.directory):
        sys.exit("These machines exist already. ./dev machines down removes them.")
    try:
        machines.up(count, networks)
    except BaseException:
        machines.close()
        raise
    for number, name in enumerate(machines.names, 1):
        links = "  ".join(f"eth{network} 10.77.{network}.{number}/24" for network in range(networks))
        print(f"{name}  {links}  BMC 10.77.0.1{number}")
    print(f"The BMCs have the user {bmc.USER} and the password {bmc.PASSWORD}. The packages are in /root.")


def main():
    asked = read_arguments()
    name = os.environ.get("MAINSTAY_MACHINES", "default")
    if not re.fullmatch(r"[\w-]{1,30}", name):
        sys.exit("MAINSTAY_MACHINES: a name of at most 30 letters, digits and dashes was expected")
    machines = Machines(name)
    if asked.verb == "up":
        up(machines, asked.count, asked.networks)
    elif asked.verb == "down":
        machines.close()
    elif asked.node not in machines.names:
        sys.exit(f"There is no machine {asked.node}. There are: {', '.join(machines.names) or 'none'}")
    elif asked.verb == "kill":
        machines.cut_power(asked.node)
    elif asked.verb == "on":
        machines.boot(asked.node)
    else:
        command = ["bash", "-c", *asked.command] if len(asked.command) == 1 else asked.command or ["bash"]
        line = machines.inside(asked.node, *command)
        os.execvp(line[0], line)


main()
