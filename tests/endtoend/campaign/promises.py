"""More deeds (see deeds.py): does the cluster survive what `Protection:` says that it survives?

Each deed draws one promise from the status, and breaks that thing. The promises about nodes are tried in deeds.py.
"""
import json
import os

from cluster import PROGRAMS

from campaign.deeds import any_package, applied, deed, for_a_while, loss_of, no_restarts
from campaign.judge import Due

# The lab can break the power switch of a node only for all devices at once. This one fails while a file has its name.
BREAKABLE = """#!/bin/sh
[ -e {broken}.$1 ] && exit 1
exec {programs}/power "$2" "$3"
"""
ARBITRATORS = {"tie": 5406, "spare": 5407}  # name -> port


def can_lose_any_node(site, asked=None):
    """Not always: the status does not count on a node where a start has failed in an earlier deed."""
    return site.promises("node", asked) == site.names


def any_promise(site, dice, kind):
    """There are two of that kind. The status needs a moment to see that they work."""
    site.wait(f"either {kind} may fail", lambda: len(site.promises(kind)) == 2 and can_lose_any_node(site))
    name = dice.choice(site.promises(kind))
    print(f"      {kind} {name}", flush=True)
    return name


def loss_of_a_busy_node(site, dice):
    """A device or an arbitrator is needed only now, so only this shows that another one has taken its place."""
    node = site.owner(any_package(site, dice))
    moved = site.on(node)
    with no_restarts(site, but=moved):
        yield from loss_of(site, node, moved)


@deed(1)
def a_network_fails_that_the_status_can_do_without(site, dice):
    links = site.promises("link")
    if not links:
        return
    with no_restarts(site):
        site.split(*([node] for node in site.names), link=dice.choice(links))
        for_a_while(dice, 2, 12)
        yield Due()


@deed(1)
def a_fencing_device_fails_that_the_status_can_do_without(site, dice):
    if not can_lose_any_node(site):
        return
    broken, script = f"{site.directory}/shared/broken", "/etc/mainstay/breakable"
    for node in site.names:
        site.write(node, script, BREAKABLE.format(broken=broken, programs=PROGRAMS), 0o755)
    before = site.text
    spare = f"stonith_name spare\n  stonith_plugin stonith-exec\n  stonith_param command {script} spare %n %a\n"
    applied(site, dice, lambda text: text.replace(f"{PROGRAMS}/power", f"{script} power") + spare)
    mark = f"{broken}.{any_promise(site, dice, 'stonith')}"
    with open(mark, "w"):
        pass
    yield Due()
    yield from loss_of_a_busy_node(site, dice)
    os.remove(mark)
    applied(site, dice, lambda _: before)
    yield Due()


@deed(1)
def an_arbitrator_fails_that_the_status_can_do_without(site, dice):
    if not can_lose_any_node(site):
        return
    servers = {name: site.start_arbitrator(port) for name, port in ARBITRATORS.items()}
    lines = "tie_break arbitrator\n" + "".join(
        f"arbitrator_name {name}\n  arbitrator_plugin arbitrator-server\n  arbitrator_param host 10.77.0.200\n"
        f"  arbitrator_param port {port}\n" for name, port in ARBITRATORS.items())
    applied(site, dice, lambda text: text + lines)
    name = any_promise(site, dice, "arbitrator")
    with no_restarts(site):
        site.end(servers.pop(name))
        # The voter set names the arbitrator that counts. The other one helps only after the cluster has changed that.
        site.wait(f"the cluster does without {name}", lambda: all(
            name not in site.faults("arbitrator", node) and can_lose_any_node(site, node) for node in site.names), 120)
        yield Due()
    yield from loss_of_a_busy_node(site, dice)
    applied(site, dice, lambda text: text.replace(lines, ""))
    yield Due()
    site.end(*servers.values())


@deed(1)
def a_disk_is_formatted_and_breaks_the_ties(site, dice):
    def record():
        return json.loads(site.hactl(site.living()[0], "arbitrator", "status", disk, "--json").stdout)
    if not can_lose_any_node(site):
        return
    disk = f"{site.directory}/shared/tie"
    lines = ("tie_break arbitrator\narbitrator_name disk\n  arbitrator_plugin arbitrator-disk\n"
             f"  arbitrator_param device {disk}\n")
    site.hactl(dice.choice(site.names), "arbitrator", "format", disk)
    applied(site, dice, lambda text: text + lines)
    site.wait("the cluster counts on the disk", lambda: record()["floor"] and all(
        can_lose_any_node(site, node) for node in site.names))
    yield Due()
    yield from loss_of_a_busy_node(site, dice)
    applied(site, dice, lambda text: text.replace(lines, ""))
    yield Due()
    os.remove(disk)
