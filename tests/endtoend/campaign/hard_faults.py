"""More deeds (see deeds.py): which faults are harder than the clean loss of one thing?

They come and go, they hit in the middle of a move, or they hit several nodes at once.
"""
import contextlib
import os
import pathlib
import signal
import subprocess

from lab import LabError, start_time, wait

from campaign.deeds import any_package, anyone, deed, for_a_while, loss_of, no_restarts
from campaign.judge import Due


# --- faults that come and go

@deed(1)
def the_daemon_is_stopped_by_a_signal(site, dice):
    def times_continued():
        logs = [pathlib.Path(site.path(node, f"/var/log/mainstay/{name}.log")) for name in ("boot", "again")]
        return sum(log.read_bytes().count(b"mainstayd was stopped by signal") for log in logs if log.exists())
    node = anyone(site, dice)
    before = times_continued()
    # A child of the daemon has the same name until its exec, so this takes the oldest.
    begun = [(start_time(pid), pid) for pid, _ in site.processes(node, "mainstayd")]
    with no_restarts(site):
        os.kill(min((int(at), pid) for at, pid in begun if at)[1], signal.SIGSTOP)
        site.wait(f"the guard of {node} lets its daemon go on", lambda: times_continued() > before)
        yield Due()


@deed(1)
def a_heartbeat_link_flaps(site, dice):
    node, link, carrier = anyone(site, dice), dice.choice(site.links[1:]), dice.random() < 0.5
    with no_restarts(site):
        for _ in range(dice.randint(3, 8)):
            site.cut(node, link, carrier=carrier)
            for_a_while(dice, 0.1, 1.5)
            site.mend(node, link)
            for_a_while(dice, 0.1, 0.8)
        # The next deed may take the other link away.
        site.wait(f"{link} works again", lambda: all(all(site.peers_by_link(n, link).values()) for n in site.names))
        yield Due()


# --- faults in the middle of a move

def any_move(site, dice):
    package = any_package(site, dice)
    source = site.owner(package)
    return package, source, dice.choice([node for node in site.names if node != source])


@contextlib.contextmanager
def during_a_move(site, dice, package, target, victim):
    """The body runs at the halt or at the start. The command has to end by itself, so it is not typed on the victim."""
    def has_come_so_far():
        seen.update(site.package(package))
        return move.poll() is not None or seen.get("node") == target or (at_halt and seen.get("state") != "running")
    at_halt, seen = dice.random() < 0.5, {}
    move = site.spawn(dice.choice([node for node in site.names if node != victim]), site.program("hactl"),
                      "package", "move", package, target, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    site.services.append(move)
    wait(f"{package} is on its way", has_come_so_far, 200, pace_s=0.002)  # a halt may be over in a few ms
    print(f"      {package} is {seen.get('state')} on {seen.get('node')}; the fault hits {victim}", flush=True)
    yield
    site.wait("hactl package move ends", lambda: move.poll() is not None, 200)
    if move.returncode not in (0, 1, 4, 5):  # done, refused or failed, no leader, not confirmed
        raise LabError(f"hactl package move: exit code {move.returncode} {move.stdout.read()}")


def a_move_without_power(site, dice, package, target, victim):
    if not site.survives("node", victim):
        return
    moved = site.on(victim) | {package}
    with no_restarts(site, but=moved), during_a_move(site, dice, package, target, victim):
        yield from loss_of(site, victim, moved)


@deed(1)
def the_target_of_a_move_loses_its_power(site, dice):
    package, _, target = any_move(site, dice)
    yield from a_move_without_power(site, dice, package, target, victim=target)


@deed(1)
def the_source_of_a_move_loses_its_power(site, dice):
    package, source, target = any_move(site, dice)
    yield from a_move_without_power(site, dice, package, target, victim=source)


@deed(1)
def the_daemon_at_the_source_of_a_move_dies(site, dice):
    package, source, target = any_move(site, dice)
    with no_restarts(site, but=[package]):
        with during_a_move(site, dice, package, target, victim=source):
            site.kill(source, "mainstayd")
        site.wait(f"{source} hears a leader", lambda: (site.status(source) or {}).get("leader"))
        yield Due(packages=[package])


# --- faults of several nodes

def cut_the_power_at_once(site, nodes):
    """A power cut of the lab takes a moment. The nodes hang first, so that none of them acts on the loss of another."""
    for node in nodes:
        site.freeze(node)
    for node in nodes:
        site.power_off(node)


@deed(1)
def all_nodes_lose_their_power(site, dice):
    """The first two that are back go on. Only a third one is lost for them, so only that one may be fenced."""
    order = dice.sample(site.names, len(site.names))
    cut_the_power_at_once(site, order)
    for node in order[:2]:
        for_a_while(dice, 0, 4)
        site.power_on(node)
    yield Due(packages=site.clients, shot=order[2:])


@deed(1)
def two_of_three_nodes_lose_their_power(site, dice):
    """The third has no quorum: it has to reset itself if it runs packages, and must not if it runs none."""
    if len(site.names) != 3:
        return
    left, early, late = dice.sample(site.names, 3)
    resets, boots = [left] if site.on(left) else [], site.nodes()[left]["boots"]
    cut_the_power_at_once(site, [early, late])
    if resets:
        site.wait(f"{left} has reset itself", lambda: site.nodes()[left]["boots"] > boots)
    for_a_while(dice, 2, 6)
    yield Due(packages=site.clients, shot=resets, up=False)
    site.power_on(early)
    yield Due(packages=site.clients, shot=[late])


@deed(1)
def nobody_hears_anybody(site, dice):
    """The lease of each node may end. A node without packages has no reason to go, and nobody has one to fence it."""
    if len(site.names) != 3:
        return
    busy = [node for node in site.names if site.on(node)]
    site.split(*([node] for node in site.names))
    for_a_while(dice, 1, 8)
    site.split()
    yield Due(packages=site.clients, shot=busy)
    # A lease may still end when the new leader is known, but has not acknowledged the node yet. No status shows that.
    for_a_while(dice, 1, 2)
    yield Due(packages=site.clients, shot=busy)
