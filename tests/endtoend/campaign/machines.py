"""More deeds (see deeds.py): machines found the cluster, join it with a token, and get another build."""
import json
import os
import shutil
import subprocess
import uuid

from cluster import BUILD, PROGRAMS
from lab import LabError

from campaign.changes import all_files, hand_out, insist, text_of
from campaign.deeds import command, deed, no_restarts, takes_part, until_taken
from campaign.judge import Due
from campaign.site import Site

UPGRADE = "a node gets the present build"


# --- init, invite, join

def forget_the_cluster(site, node):
    """The manual moves /etc/mainstay away, but here it is a mount point. A script stays, because join brings none."""
    for entry in os.scandir(site.path(node, "/etc/mainstay")):
        if entry.name != "db-server":
            (shutil.rmtree if entry.is_dir() else os.remove)(entry.path)


def set_up(site, node, *words, token=""):
    """Runs init or join, and gives its answer. A lab has no systemd, so this starts the service once there is a key."""
    # All nodes have the machine id of the host at first, and join refuses a clone.
    site.run(node, "sh", "-c", f"rm -f /etc/machine-id; echo {uuid.uuid4().hex} > /etc/machine-id")
    run = site.spawn(node, site.program("hactl"), "cluster", *words, "--json", stdin=subprocess.PIPE,
                     stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    site.services.append(run)
    with run.stdin:
        run.stdin.write(token)
    key = site.path(node, "/etc/mainstay/key")
    site.wait(f"{node} has a key", lambda: os.path.exists(key) or run.poll() is not None)
    if run.poll() is None:
        site.start_service(node)
    site.wait(f"hactl cluster {words[0]} ends on {node}", lambda: run.poll() is not None, 120)
    out, err = run.stdout.read(), run.stderr.read()
    if run.returncode:
        raise LabError(f"hactl cluster {' '.join(words)} on {node}: exit code {run.returncode} {out}{err}")
    if not takes_part(site, node):
        raise LabError(f"hactl cluster {words[0]} is done, and {node} takes no part\n{site.story()}")
    return json.loads(out)["result"]


def invite(site, node):
    return json.loads(site.hactl(node, "cluster", "invite", "--json").stdout)["result"]


def join(site, node, invitation):
    set_up(site, node, "join", invitation["host"], "--token", "-", token=invitation["token"])


def must_not_join(site, node, invitation):
    run = site.run(node, site.program("hactl"), "cluster", "join", invitation["host"], "--token", "-", check=False,
                   limit_s=120, text=invitation["token"])
    if run.returncode != 1 or os.path.exists(site.path(node, "/etc/mainstay/key")):
        raise LabError(f"a former token was not refused: exit code {run.returncode} {run.stdout}{run.stderr}")


class InvitedSite(Site):
    """Its machines begin without files, as in docs/first-cluster.md.

    This is no deed, because a second cluster counts generations anew. The judge would see two active packages then.
    """

    def up(self, power=True):
        super().up(power=False)
        for node in self.names:
            forget_the_cluster(self, node)
            self.power_on(node, boot=False)
        return self

    def form(self, node="node1"):
        second, *others = [name for name in self.names if name != node]
        join(self, second, set_up(self, node, "init", "lab", "--fence", f"{PROGRAMS}/power %n %a"))
        for other in others:
            join(self, other, invite(self, second))
        self.wait_nodes({name: "running" for name in self.names})
        for package in self.packages:
            self.hactl(node, "package", "add", hand_out(self, text_of(self, package)), limit_s=200)
        # The deeds change this text, and it differs from the one that init has written.
        self.hactl(node, "cluster", "apply", *all_files(self), limit_s=200)
        return self


@deed(2)
def a_node_is_removed_and_invited_again(site, dice):
    node, host = dice.sample(site.names, 2)
    moved = site.on(node)
    with no_restarts(site, but=moved):
        site.wait_stopped(node, site.stop_service(node))
        until_taken(site, "node remove", lambda: site.hactl(host, "node", "remove", node, check=False, limit_s=200))
        site.hactl(node, "node", "reset", "--yes")
        forget_the_cluster(site, node)
        site.wait(f"{node} is removed", lambda: site.status(host) and not site.node_state(node, host))
        yield Due(packages=moved)
        superseded, invitation = invite(site, host), invite(site, host)
        must_not_join(site, node, superseded)
        join(site, node, invitation)
        yield Due()
        # A new node is in no node list of a package.
        insist(site, dice, "cluster", "apply", *all_files(site))
        yield Due()


# --- upgrades

def upgrade_detached(site, dice, node):
    with no_restarts(site):
        if not command(site, "node", "detach", node, "--reason", "upgrade", node=node):
            return
        site.wait_stopped(node, site.stop_service(node))
        site.install(node, BUILD)
        site.start_service(node)
        site.wait(f"{node} answers", lambda: site.status(node))
        insist(site, dice, "node", "attach", node)
        site.wait_nodes({node: "running"})
        yield Due()


def upgrade_with_a_reboot(site, dice, node):
    moved = site.on(node)
    with no_restarts(site, but=moved):
        if not command(site, "node", "halt", node):
            return
        site.wait_stopped(node, site.stop_service(node))
        site.power_off(node)
        site.install(node, BUILD)
        site.power_on(node)
        site.wait(f"{node} takes part", lambda: takes_part(site, node), 120)
        insist(site, dice, "node", "run", node)
        site.wait_nodes({node: "running"})
        yield Due(packages=moved)


@deed(10)
def a_node_gets_the_present_build(site, dice):
    """Only with --former. The node keeps that build, so the next deeds meet a mixed cluster."""
    node, upgrade = dice.choice(site.not_upgraded()), dice.choice([upgrade_detached, upgrade_with_a_reboot])
    print(f"      {node}: {upgrade.__name__.replace('_', ' ')}", flush=True)
    yield from upgrade(site, dice, node)
    site.wait_right_builds()
    site.hactl(node, "cluster", "check")
