"""What happens to a cluster in its weeks: the administrator's commands, and faults.

Each deed is a generator. It does something and yields what that may cost (Due); the judge looks; then it goes on, and
mends at its end what it has broken. After its end everything has to run.
"""
import contextlib
import os
import shutil
import signal
import time

from cluster import end_of_journal
from lab import LabError

from campaign.judge import Due

DEEDS = {}  # name -> (weight, function of the site and of the dice)


def deed(weight):
    def add(function):
        DEEDS[function.__name__.replace("_", " ")] = (weight, function)
        return function
    return add


def for_a_while(dice, low, high):
    """How long a fault lasts is a part of it: nothing tells its end."""
    time.sleep(dice.uniform(low, high))  # pace: of the fault


def command(site, *words, node=None):
    """As somebody types it, on any node. Refused is an answer like any other; anything else but done is not."""
    node = node or site.living()[0]
    run = site.hactl(node, *words, check=False, limit_s=200)
    if run.returncode not in (0, 1):
        raise LabError(f"hactl {' '.join(words)} on {node}: exit code {run.returncode} {run.stdout}{run.stderr}")
    if run.returncode:
        print(f"      refused: {run.stderr.strip()}", flush=True)
    return run.returncode == 0


def until_taken(site, what, attempt):
    """A refusal may last for a moment, while links change or a node catches up. The administrator tries again."""
    said = [""]

    def taken():
        run = attempt()
        said[0] = run.stdout + run.stderr
        if run.returncode not in (0, 1, 3, 4, 5):  # done, refused, no daemon, no leader, not confirmed
            raise LabError(f"exit code {run.returncode}")
        return run.returncode == 0
    try:
        site.wait(f"hactl {what} works", taken)
    except LabError as problem:
        raise LabError(f"hactl {what} says: {said[0]}\n{problem}") from problem


def anyone(site, dice):
    return dice.choice(site.names)


def any_package(site, dice):
    return dice.choice(sorted(site.clients))


@contextlib.contextmanager
def no_restarts(site, but=()):
    """A quick restart is no outage for the judge. The generation of the package shows it."""
    def generations():
        return {name: site.package(name).get("generation") for name in site.clients if name not in but}
    before = generations()
    yield
    if generations() != before:
        raise LabError(f"packages were restarted: the generations were {before}, and are {generations()}")


def loss_of(site, node, moved):
    """The node loses its power, and the cluster has to get over that without help. Then the node comes back."""
    known = max((entry["index"] for entry in site.history()), default=0)
    site.power_off(node)
    # Until the others miss the node all seems well, and the judge would have nothing to look at.
    site.wait(f"the cluster misses {node}", lambda: any(
        entry["index"] > known and (entry["kind"], entry.get("node")) == ("node_lost", node)
        for entry in site.history()))
    yield Due(packages=moved, shot=[node])
    site.power_on(node)
    site.wait(f"{node} takes part", lambda: takes_part(site, node), 120)
    yield Due(packages=moved, shot=[node])


# --- the administrator

@deed(4)
def a_package_is_moved(site, dice):
    package = any_package(site, dice)
    target = dice.choice([n for n in site.names if n != site.owner(package)])
    command(site, "package", "move", package, target)
    yield Due(packages=[package])


@deed(2)
def a_package_is_halted_and_started(site, dice):
    package = any_package(site, dice)
    command(site, "package", "halt", package)
    yield Due(packages=[package], down=[package])
    command(site, "package", "enable", package)
    yield Due(packages=[package])


@deed(1)
def a_package_is_pinned(site, dice):
    package, node = any_package(site, dice), anyone(site, dice)
    command(site, "package", "pin", package, node)
    command(site, "package", "move", package)
    yield Due(packages=[package])
    command(site, "package", "unpin", package)


@deed(2)
def a_node_is_halted_and_runs_again(site, dice):
    node = anyone(site, dice)
    moved = site.on(node)
    command(site, "node", "halt", node)
    yield Due(packages=moved)
    command(site, "node", "run", node)


@deed(3)
def a_service_is_stopped_and_started(site, dice):
    """systemctl stop, start: nobody may be shot for it, whether it ran packages or not."""
    node = anyone(site, dice)
    moved = site.on(node)
    site.wait_stopped(node, site.stop_service(node))
    for_a_while(dice, 0, 8)
    yield Due(packages=moved)
    site.start_service(node)
    yield Due()


@deed(3)
def a_machine_reboots_in_good_order(site, dice):
    node = anyone(site, dice)
    moved = site.on(node)
    site.wait_stopped(node, site.stop_service(node))
    site.power_off(node)
    for_a_while(dice, 0, 8)
    yield Due(packages=moved)
    site.power_on(node)
    yield Due()


@deed(2)
def all_machines_are_powered_off_in_good_order(site, dice):
    """As a UPS script does it: each stops its service, then its power goes, and nobody waits for anybody."""
    order = dice.sample(site.names, len(site.names))
    guards = {}
    for node in order:
        guards[node] = site.stop_service(node)
        for_a_while(dice, 0, 2)
    for node in order:
        site.wait_stopped(node, guards[node])
        site.power_off(node)
    yield Due(packages=site.clients, up=False)
    for node in dice.sample(site.names, len(site.names)):
        site.power_on(node)
    yield Due(packages=site.clients)


@deed(2)
def an_upgrade_of_a_detached_node(site, dice):
    node = anyone(site, dice)
    if not command(site, "node", "detach", node):
        return
    site.wait_stopped(node, site.stop_service(node))
    site.start_service(node)
    site.wait(f"{node} answers", lambda: site.status(node))
    command(site, "node", "attach", node)
    site.wait(f"{node} is attached", lambda: site.node_state(node) == "running")
    yield Due()


@deed(1)
def the_cluster_is_halted_and_runs_again(site, dice):
    command(site, "cluster", "halt")
    yield Due(packages=site.clients, up=False)
    command(site, "cluster", "run")
    yield Due(packages=site.clients)


def applied(site, dice, change):
    """The newest file, changed and applied on some node. The administrator copies it to the others, or forgets to."""
    node = anyone(site, dice)
    site.text = change(site.text)
    for each in [node, *dice.sample(site.names, dice.randrange(len(site.names) + 1))]:
        site.write(each, "/etc/mainstay/cluster.conf", site.text)
    until_taken(site, "cluster apply", lambda: site.apply(node, check=False))
    # A node updates its files a moment after each change. A file that takes this change back so soon looks outdated,
    # and is replaced. `apply` has then found nothing new.
    if site.run(node, "cat", "/etc/mainstay/cluster.conf").stdout != site.text:
        site.write(node, "/etc/mainstay/cluster.conf", site.text)
        until_taken(site, "cluster apply", lambda: site.apply(node, check=False))


@deed(2)
def the_member_timeout_is_changed(site, dice):
    applied(site, dice, lambda text: text.replace("member_timeout 1s", "member_timeout 1200ms")
            if "member_timeout 1s" in text else text.replace("member_timeout 1200ms", "member_timeout 1s"))
    yield Due()


@deed(1)
def all_heartbeat_addresses_change_at_once(site, dice):
    for number, node in enumerate(site.names, 1):
        for i, link in enumerate(site.links):
            site.run(node, "ip", "addr", "replace", f"10.{87 + i}.0.{number}/24", "dev", link)
    there = "subnet 10.77.0.0/24\n"
    applied(site, dice, lambda text: text.replace("heartbeat_ip 10.7", "heartbeat_ip 10.8").replace(
        "member_timeout", there + "member_timeout", 1))
    yield Due()
    applied(site, dice, lambda text: text.replace("heartbeat_ip 10.8", "heartbeat_ip 10.7").replace(there, ""))
    yield Due()


# --- faults

@deed(4)
def a_node_loses_its_power(site, dice):
    node = anyone(site, dice)
    promised, moved = site.survives("node", node), site.on(node)
    site.power_off(node)
    for_a_while(dice, 0, 5)
    yield Due(packages=moved if promised else site.clients, shot=[node], up=promised)
    site.power_on(node)
    yield Due(packages=() if promised else site.clients, shot=[node])


@deed(2)
def a_machine_hangs(site, dice):
    node = anyone(site, dice)
    promised, moved = site.survives("node", node), site.on(node)
    site.freeze(node)
    for_a_while(dice, 0, 6)
    if site.power(node) == "on":
        site.thaw(node)
    yield Due(packages=moved if promised else site.clients, shot=[node])


@deed(2)
def a_node_is_cut_off(site, dice):
    node = anyone(site, dice)
    site.split([node], [n for n in site.names if n != node])
    for_a_while(dice, 1, 6)
    site.split()
    # With two nodes either may be the one that goes on.
    shot = site.names if len(site.names) == 2 else [node]
    yield Due(packages=site.clients if len(site.names) == 2 else site.on(node) | set(site.clients), shot=shot)


@deed(2)
def a_link_is_down_for_a_while(site, dice):
    node, link = anyone(site, dice), dice.choice(site.links[1:])
    site.cut(node, link, direction=dice.choice(["from", "to", "both"]))
    for_a_while(dice, 1, 5)
    yield Due()
    site.mend(node, link)


@deed(2)
def the_cable_to_the_clients_is_pulled(site, dice):
    node = site.owner(any_package(site, dice))
    moved = site.on(node)
    site.cut(node, site.links[0], carrier=True)
    site.wait(f"the packages have left {node}", lambda: not site.on(node))
    yield Due(packages=moved)
    site.mend(node, site.links[0])


@deed(1)
def the_switch_of_the_clients_restarts(site, dice):
    with no_restarts(site):
        for node in site.names:
            site.cut(node, site.links[0], carrier=True)
        for_a_while(dice, 1, 15)
        for node in dice.sample(site.names, len(site.names)):
            site.mend(node, site.links[0])
            for_a_while(dice, 0, 2)
        yield Due(packages=site.clients)


def server_of(site, package):
    """The first process of what serves the package, outside's number."""
    node = site.owner(package)
    program = {"web": "echo_service", "db": "postgres", "pages": "nginx"}[package]
    found = site.processes(node, program) if node else []
    if package == "db":
        found = [item for item in found if "-D" in item[1]]
    return [pid for pid, _ in found]


@deed(5)
def a_server_dies(site, dice):
    """At any age: also in the first seconds after a move."""
    package = any_package(site, dice)
    if dice.random() < 0.5:
        command(site, "package", "move", package, dice.choice([n for n in site.names if n != site.owner(package)]))
        for_a_while(dice, 0, 4)
    known = max((entry["index"] for entry in site.history()), default=0)
    killed = 0
    for pid in server_of(site, package):
        try:
            os.kill(pid, signal.SIGKILL)
            killed += 1
        except ProcessLookupError:
            pass  # a child that went with its parent
    # A resource is looked at every few seconds: until then all seems well, and its end would count as of the next deed.
    if killed:
        site.wait(f"the cluster sees that {package} has died", lambda: any(
            entry["index"] > known and entry.get("package") == package for entry in site.history()))
    yield Due(packages=[package])


@deed(3)
def the_daemon_dies(site, dice):
    node = anyone(site, dice)
    site.kill(node, dice.choice(["mainstayd", "mainstayd", "mainstay-plugin-host"]))
    yield Due()
    # The new one has a part in nothing before the cluster has taken it in.
    site.wait(f"{node} hears a leader", lambda: (site.status(node) or {}).get("leader"))


@deed(1)
def the_guard_dies(site, dice):
    node = anyone(site, dice)
    moved, boots = site.on(node), site.nodes()[node]["boots"]
    site.kill(node, "mainstay-guard")

    def reset():
        return site.power(node) == "off" or site.nodes()[node]["boots"] > boots
    site.wait(f"the daemon of {node} has ended", lambda: reset() or not site.processes(node, "mainstayd"))
    for_a_while(dice, 1, 1)
    if not reset():  # it had no packages, whatever was known of it: the service manager starts the service again
        site.start_service(node)
    yield Due(packages=moved, shot=[node])


@deed(1)
def a_fencing_device_is_broken_when_it_is_needed(site, dice):
    node = anyone(site, dice)
    moved = site.on(node)
    site.fault(node, "fail")
    site.power_off(node)
    for_a_while(dice, 2, 6)
    yield Due(packages=moved if len(site.names) > 2 else site.clients, shot=[node], up=False)
    site.fault(node)
    yield Due(packages=moved if len(site.names) > 2 else site.clients, shot=[node])


@deed(1)
def a_dead_node_is_certified_down(site, dice):
    node = anyone(site, dice)
    moved = site.on(node) if len(site.names) > 2 else site.clients
    site.fault(node, "fail")
    site.power_off(node)
    line = [site.program("hactl"), "cluster", "run", "--certify-down", node]
    until_taken(site, "cluster run", lambda: site.run(site.living()[0], *line, check=False, limit_s=200, text=node))
    yield Due(packages=moved, shot=[node])


def damage_store(store, backup, dice):
    damage = dice.choice(["emptied", "end lost", "garbage", "backup"])
    print(f"      {damage}", flush=True)
    if damage == "backup":
        shutil.rmtree(store)
        shutil.copytree(backup, store)
    elif damage == "end lost":
        os.truncate(f"{store}/mainstay.db-wal", end_of_journal(f"{store}/mainstay.db-wal") * 9 // 10)
    else:
        for name in ("mainstay.db", "mainstay.db-wal"):
            with open(f"{store}/{name}", "wb" if damage == "emptied" else "r+b") as file:
                file.write(dice.randbytes(8192 if damage == "garbage" else 0))


@deed(1)
def a_store_is_removed_while_its_node_has_the_only_vote(site, dice):
    node = anyone(site, dice)
    others = [name for name in site.names if name != node]
    shutil.rmtree(f"{site.disk(node)}/var/lib/mainstay", ignore_errors=True)  # the daemon may be writing it again
    for name in others:
        command(site, "node", "halt", name)
    yield Due(packages=site.clients)
    site.power_off(node)
    site.power_on(node)
    site.wait(f"{node} takes part", lambda: takes_part(site, node))
    yield Due(packages=site.clients, shot=[node])
    for name in others:
        command(site, "node", "run", name)


@deed(2)
def a_store_is_damaged_while_its_node_is_off(site, dice):
    def is_told_to_reset():
        try:
            return "hactl node reset" in site.hactl(node, "status", check=False).stderr
        except LabError:
            return False  # a fence has its power off
    node = anyone(site, dice)
    store, backup = f"{site.disk(node)}/var/lib/mainstay", f"{site.directory}/backup"
    shutil.rmtree(backup, ignore_errors=True)
    shutil.copytree(store, backup)
    for verb in ("disable", "enable"):
        command(site, "package", verb, "web")
    promised, moved = site.survives("node", node), site.on(node)
    site.fault(node, "fail")  # or a fence would switch it on before the damage is done
    site.power_off(node)
    damage_store(store, backup, dice)
    site.fault(node)
    # With two nodes the survivor may have tried its fence while the device was broken.
    due = moved if promised and len(site.names) > 2 else site.clients
    yield Due(packages=due, shot=[node], up=promised)
    site.power_on(node)
    # If no daemon can start, hactl has to name the way out.
    site.wait(f"{node} takes part, or hactl says what to do", lambda: takes_part(site, node) or is_told_to_reset(), 120)
    if not takes_part(site, node) and is_told_to_reset():
        site.wait_stopped(node, site.stop_service(node))
        site.hactl(node, "node", "reset", "--yes")
        site.power_off(node)
        site.power_on(node)
        site.wait(f"{node} takes part", lambda: takes_part(site, node), 120)
    yield Due(packages=due, shot=[node])


# --- in the end

def takes_part(site, node):
    """By its own words: the others may not have noticed yet that it was away."""
    own = site.status(node) or {}
    return (own.get("quorum") or {}).get("have") and site.node_state(node, node) in ("running", "halted", "detached")


def put_right(site):
    """What an administrator does when all faults are over: power, links, and everything that was switched off."""
    site.split()
    for node in site.names:
        site.fault(node)
        site.power_on(node)
    site.wait("the cluster has a leader", lambda: ((site.status() or {}).get("quorum") or {}).get("have"), 120)
    site.wait("all nodes take part", lambda: all(takes_part(site, node) for node in site.names), 120)
    for item in site.status()["nodes"]:
        if item["state"] == "halted":
            command(site, "node", "run", item["name"])
    for item in site.status()["packages"]:
        for node in item["disabled_on"]:
            command(site, "package", "enable", item["name"], "--node", node)
        if not item["switching"]:
            command(site, "package", "enable", item["name"])
