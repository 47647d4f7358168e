"""More deeds (see deeds.py): the administrator changes one thing while clients are served, and takes it back."""
from cluster import PROGRAMS, program

from campaign.deeds import any_package, anyone, deed, for_a_while, until_taken
from campaign.judge import Due

ADDITIONS = ("service_name extra\nservice_user nobody\nservice_cmd /bin/sleep 100000\n",
             "service_name extra\nservice_cmd /bin/sleep typo\n",
             "service_name extra\nservice_cmd /bin/sleep 100000\nservice_check_cmd /bin/false\n",
             "ip_subnet 10.77.0.0/24\nip_address 10.77.0.120\n",
             "external_script /bin/true\n",
             "pev_colour blue\n",
             "priority 7\nlog_level 3\n")


def insist(site, dice, *words, editor="false"):
    line = ["env", f"EDITOR={editor}", program("hactl"), *words]
    until_taken(site, " ".join(words), lambda: site.run(dice.choice(site.living()), *line, check=False, limit_s=200))


def hand_out(site, text):
    for node in site.names:
        site.write(node, "/var/given.conf", text)
    return "/var/given.conf"


@deed(4)
def a_running_package_gets_more_and_loses_it(site, dice):
    package = any_package(site, dice)
    text = site.packages[package]
    text = text(site) if callable(text) else text
    insist(site, dice, "package", "change", hand_out(site, text + dice.choice(ADDITIONS)))
    if dice.random() < 0.3:
        site.kill(site.owner(package), "mainstayd")
    for_a_while(dice, 0, 6)
    yield Due()
    insist(site, dice, "edit", package, "--yes", editor=f"cp {hand_out(site, text)}")
    yield Due()


@deed(1)
def a_package_comes_and_goes(site, dice):
    text = ("package_name guest\nauto_run no\nservice_name guest\nservice_cmd /bin/sleep 100000\n"
            "generic_resource_name lun\ngeneric_resource_evaluation_type before_package_start\n")
    insist(site, dice, "package", "add", hand_out(site, text))
    insist(site, dice, "resource", "set", "lun", "up")
    insist(site, dice, "package", "start", "guest")
    yield Due()
    for verb in ("halt", "remove"):
        insist(site, dice, "package", verb, "guest")


@deed(1)
def a_package_is_in_maintenance(site, dice):
    package = dice.choice(["web", "db"])
    for words in (["disable"], ["reset-restarts"], ["maintenance", "on"]):
        insist(site, dice, "package", *words, package)
    yield Due()
    insist(site, dice, "package", "maintenance", "off", package)


@deed(1)
def a_package_is_started_partly(site, dice):
    package = dice.choice(["web", "db"])
    steps = dice.choice([["--to", "address"], ["--without", "service"]])
    for words in (["disable"], ["maintenance", "on"], ["halt"], ["start", *steps], ["halt", "--partial"],
                  ["maintenance", "off"]):
        insist(site, dice, "package", *words, package)
    yield Due(packages=[package], down=[package])


@deed(1)
def the_key_is_changed(site, dice):
    insist(site, dice, "cluster", "key", "new", "--yes")
    yield Due()


@deed(1)
def the_cluster_is_detached(site, dice):
    insist(site, dice, "cluster", "detach")
    for_a_while(dice, 0, 4)
    insist(site, dice, "cluster", "attach")
    yield Due()


@deed(1)
def a_second_device_is_added_and_tested(site, dice):
    node = anyone(site, dice)
    moved = site.on(node)
    insist(site, dice, "stonith", "add", "second", "stonith-exec", f"command={PROGRAMS}/power %n %a")
    line = ["node", "fence", node, "--device", "second", "--yes"]
    until_taken(site, "node fence", lambda: site.hactl(min(set(site.names) - {node}), *line, check=False, limit_s=200))
    yield Due(packages=moved, shot=[node])
    insist(site, dice, "edit", "--yes", editor=f"cp {hand_out(site, site.text)}")
    yield Due(shot=[node])


@deed(1)
def a_node_is_added_and_never_comes(site, dice):
    insist(site, dice, "node", "add", "node9", "10.77.0.9", "eth1=10.78.0.9")
    yield Due()
    insist(site, dice, "node", "remove", "node9")


@deed(1)
def a_node_is_reset_and_joins_again(site, dice):
    node = anyone(site, dice)
    moved = site.on(node)
    site.wait_stopped(node, site.stop_service(node))
    site.hactl(node, "node", "reset", "--yes")
    site.power_off(node)
    site.power_on(node)
    yield Due(packages=moved)
