"""More deeds (see deeds.py): the administrator changes one thing while clients are served, and takes it back."""
import pathlib
import re

from cluster import PROGRAMS
from lab import LabError

from campaign.deeds import any_package, anyone, applied, command, deed, for_a_while, no_restarts, until_taken
from campaign.judge import Due

ADDITIONS = ("service_name extra\nservice_user nobody\nservice_cmd /bin/sleep 100000\n",
             "service_name extra\nservice_cmd /bin/sleep typo\n",
             "service_name extra\nservice_cmd /bin/sleep 100000\nservice_check_cmd /bin/false\n",
             "ip_subnet 10.77.0.0/24\nip_address 10.77.0.120\n",
             "external_script /bin/true\n",
             "pev_colour blue\n",
             "priority 7\nlog_level 3\n")
# Keywords and values to draw from. Some are not allowed, or not together: the check has to say so.
OF_THE_CLUSTER = {"heartbeat_interval": "20ms 250ms 2s", "daemon_restart_time": "0s 3s 20s",
                  "on_quorum_loss": "reset halt", "lease_halt_timeout": "1s 30s", "fencing": "required none",
                  "fence_action": "cycle off", "tie_break": "none proof arbitrator", "tie_break_delay": "1ms 4s",
                  "tie_break_timeout": "1s 60s", "fence_limit": "1 50", "heartbeat_port": "406 407 22222"}
OF_A_PACKAGE = {"auto_run": "yes no", "node_fail_fast_enabled": "yes no", "run_script_timeout": "1 60",
                "halt_script_timeout": "1 60", "halt_exit_2_is_down": "yes no", "successor_halt_timeout": "0 5",
                "script_log_file": "/var/log/mainstay/other.log /var/nowhere/log", "log_level": "0 5",
                "failover_policy": "configured_node min_package_node site_preferred", "failover_limit": "0 50",
                "priority": "1 3000", "monitored_subnet": "none 10.78.0.0/24 10.99.0.0/24",
                "package_type": "failover multi_node", "resource_restart": "none unlimited",
                "resource_check_interval": "1 5"}


def insist(site, dice, *words, editor="false"):
    line = ["env", f"EDITOR={editor}", site.program("hactl"), *words]
    until_taken(site, " ".join(words), lambda: site.run(dice.choice(site.living()), *line, check=False, limit_s=200))


def hand_out(site, text, name="given"):
    for node in site.names:
        site.write(node, f"/var/{name}.conf", text)
    return f"/var/{name}.conf"


def text_of(site, package):
    text = site.packages[package]
    return text(site) if callable(text) else text


def all_files(site, **changed):
    """The whole configuration, as from a repository. `changed`: another text for a package or "cluster", or None."""
    texts = {"cluster": site.text, **{name: text_of(site, name) for name in site.packages}, **changed}
    return [hand_out(site, text, name) for name, text in texts.items() if text]


def must_be_refused(site, dice, *words):
    if command(site, *words, node=anyone(site, dice)):
        raise LabError(f"hactl {' '.join(words)} was not refused")


def with_keywords(text, keywords, dice):
    """One to three more lines, below the first one."""
    words = dice.sample(sorted(keywords), dice.randint(1, 3))
    lines = [f"{word} {dice.choice(keywords[word].split())}" for word in words]
    print(f"      {'; '.join(lines)}", flush=True)
    first, rest = text.split("\n", 1)
    return "\n".join([first, *lines, rest])


@deed(5)
def keywords_are_changed_as_far_as_the_check_allows(site, dice):
    package = dice.choice([None, any_package(site, dice)])
    text = text_of(site, package) if package else site.text
    changed = hand_out(site, with_keywords(text, OF_A_PACKAGE if package else OF_THE_CLUSTER, dice))
    before = site.hactl(site.names[0], "cluster", "get").stdout
    edit = ["edit", *filter(None, [package]), "--yes"]
    run = site.run(anyone(site, dice), "env", f"EDITOR=cp {changed}", site.program("hactl"), *edit, check=False,
                   limit_s=200)
    if run.returncode not in (0, 1):
        raise LabError(f"hactl edit: exit code {run.returncode} {run.stdout}{run.stderr}")
    print("      " + ("refused" if run.returncode else "applied"), flush=True)
    if run.returncode and site.hactl(site.names[0], "cluster", "get").stdout == before:
        return
    for_a_while(dice, 0, 4)
    yield Due()
    insist(site, dice, *edit, editor=f"cp {hand_out(site, text)}")
    yield Due()


@deed(2)
def a_move_is_planned_and_then_done(site, dice):
    package = any_package(site, dice)
    asked = site.hactl(anyone(site, dice), "package", "move", package, "--plan", check=False)
    if asked.returncode == 1:  # refused, as the move itself may be
        print(f"      {asked.stderr.strip()}", flush=True)
        return
    plan = asked.stdout + asked.stderr
    found = re.search(rf"start {package} on (\w+).*plan-id (\S+)", plan, re.DOTALL)
    if not found:
        raise LabError(f"there is no plan to move {package}: {plan}")
    run = site.hactl(anyone(site, dice), "package", "move", package, "--plan-id", found[2], check=False, limit_s=200)
    yield Due(packages=[package] if run.returncode == 0 else [])
    if run.returncode == 0 and site.owner(package) != found[1]:
        raise LabError(f"{package} runs on {site.owner(package)}, and the plan was: {plan}")


@deed(4)
def a_running_package_gets_more_and_loses_it(site, dice):
    package = any_package(site, dice)
    text = text_of(site, package)
    insist(site, dice, "package", "change", hand_out(site, text + dice.choice(ADDITIONS)))
    if dice.random() < 0.3:
        site.kill(site.owner(package), "mainstayd")
    for_a_while(dice, 0, 6)
    yield Due()
    insist(site, dice, "edit", package, "--yes", editor=f"cp {hand_out(site, text)}")
    yield Due()


@deed(2)
def a_file_system_is_added_and_moves_while_it_is_busy(site, dice):
    package, place = any_package(site, dice), "/var/lib/misc/extra"
    text = text_of(site, package)

    def is_mounted_only_on(wanted):
        return wanted == [node for node in site.names
                          if f" {place} " in site.run(node, "cat", "/proc/self/mountinfo").stdout]
    for node in site.names:
        site.run(node, "mkdir", "-p", place)
    lines = f"fs_name tmpfs\nfs_directory {place}\nfs_type tmpfs\nfs_mount_opt -o size=1m\n"
    insist(site, dice, "package", "change", hand_out(site, text + lines))
    former = site.owner(package)
    site.wait("the file system is mounted", lambda: is_mounted_only_on([former]))
    yield Due()
    site.services.append(site.spawn(former, "env", "-C", place, "sleep", "1000"))
    target = dice.choice([node for node in site.names if node != former])
    insist(site, dice, "package", "move", package, target)
    site.wait("the file system has moved", lambda: is_mounted_only_on([target]))
    insist(site, dice, "package", "halt", package)
    insist(site, dice, "edit", package, "--yes", editor=f"cp {hand_out(site, text)}")
    yield Due(packages=[package], down=[package])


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
def a_package_follows_its_generic_resource(site, dice):
    text = ("package_name guest\nauto_run no\nservice_name guest\nservice_cmd /bin/sleep 100000\n"
            "generic_resource_name feed\ngeneric_resource_evaluation_type before_package_start\n")
    first, second = dice.sample(site.names, 2)
    with no_restarts(site):
        insist(site, dice, "package", "add", hand_out(site, text))
        must_be_refused(site, dice, "package", "start", "guest", first)
        insist(site, dice, "package", "enable", "guest")
        site.hactl(first, "resource", "set", "feed", "up")
        site.wait_running("guest", first)
        for node, value in ((second, "up"), (first, "down")):
            insist(site, dice, "resource", "set", "feed", value, "--node", node)
        site.wait_running("guest", second)
        yield Due()
        insist(site, dice, "package", "halt", "guest")
        insist(site, dice, "resource", "set", "feed", "down", "--node", second)
        insist(site, dice, "package", "remove", "guest")


@deed(1)
def the_restarts_of_a_service_are_forgotten(site, dice):
    """The service may restart once. Without the command, its second death would move the package."""
    def wait_restarts(count):
        site.wait(f"the service of web runs, and has {count} restarts", lambda: [("running", count)] == [
            (each["state"], each["restarts"]) for each in site.package("web")["services"]])

    def forget():
        insist(site, dice, "package", "reset-restarts", "web", *dice.choice([[], ["web_echo"]]))
        wait_restarts(0)
    with no_restarts(site):
        forget()  # an earlier deed may have used the restart up
        for _ in range(2):
            site.wait("the server of web is killed", lambda: site.kill(site.owner("web"), "echo_service"))
            wait_restarts(1)
            yield Due(packages=["web"])
            forget()


@deed(1)
def a_local_edit_is_undone(site, dice):
    node = anyone(site, dice)
    file = pathlib.Path(site.path(node, f"/etc/mainstay/packages/{any_package(site, dice)}.conf"))
    site.wait(f"{node} has {file.name}", file.exists)  # the deed before may have added the package a moment ago
    with no_restarts(site):
        file.write_text(file.read_text() + "pev_mistake yes\n")
        site.hactl(node, "cluster", "get", "--write")
        if "pev_mistake" in file.read_text() + site.hactl(node, "cluster", "get").stdout:
            raise LabError(f"hactl cluster get --write has not undone the edit of {file.name} on {node}")
        yield Due()


@deed(1)
def a_package_is_removed_and_put_back(site, dice):
    package = any_package(site, dice)
    with no_restarts(site, but=[package]):
        insist(site, dice, "package", "halt", package)
        others = all_files(site, **{package: None})
        must_be_refused(site, dice, "cluster", "apply", *others)
        insist(site, dice, "cluster", "apply", "--remove", package, *others)
        site.wait(f"{package} is gone", lambda: not site.package(package))
        yield Due(packages=[package], down=[package])
        insist(site, dice, "cluster", "apply", *all_files(site))
        insist(site, dice, "package", "start", package)
        yield Due(packages=[package])


@deed(1)
def a_node_list_gets_shorter(site, dice):
    package = any_package(site, dice)
    text, owner = text_of(site, package), site.owner(package)
    dropped = dice.choice([node for node in site.names if node != owner])
    with no_restarts(site):
        must_be_refused(site, dice, "package", "change", hand_out(site, text.replace(f"node_name {owner}\n", "")))
        insist(site, dice, "package", "change", hand_out(site, text.replace(f"node_name {dropped}\n", "")))
        must_be_refused(site, dice, "package", "move", package, dropped)
        yield Due()
        insist(site, dice, "package", "change", hand_out(site, text))
        yield Due()


@deed(1)
def a_package_needs_another_for_a_while(site, dice):
    package, needed = dice.sample(sorted(site.clients), 2)
    text, home = text_of(site, package), site.owner(needed)
    if site.owner(package) != home:
        insist(site, dice, "package", "move", package, home)
        yield Due(packages=[package])
    with no_restarts(site):
        lines = f"dependency_name other\ndependency_condition {needed} = UP\n"
        insist(site, dice, "package", "change", hand_out(site, text + lines))
        must_be_refused(site, dice, "package", "halt", needed)
        yield Due()
    target = dice.choice([node for node in site.names if node != home])
    insist(site, dice, "package", "move", needed, target)
    yield Due(packages=[package, needed])
    if site.owner(package) != target:
        raise LabError(f"{package} runs on {site.owner(package)}, and has not followed {needed} to {target}")
    with no_restarts(site):
        insist(site, dice, "package", "change", hand_out(site, text))
        yield Due()


@deed(1)
def two_packages_get_too_heavy_for_one_node(site, dice):
    one, other = dice.sample(sorted(site.clients), 2)
    heavy = {name: text_of(site, name) + "weight_name load\nweight_value 6\n" for name in (one, other)}
    cluster = re.sub(r"node_name \w+\n", r"\g<0>  capacity_name load\n  capacity_value 10\n", site.text)
    files, home = all_files(site, cluster=cluster, **heavy), site.owner(other)
    if site.owner(one) == home:
        must_be_refused(site, dice, "cluster", "apply", *files)
        insist(site, dice, "package", "move", one, dice.choice([node for node in site.names if node != home]))
        yield Due(packages=[one])
    with no_restarts(site):
        insist(site, dice, "cluster", "apply", *files)
        must_be_refused(site, dice, "package", "move", one, home)
        yield Due()
        insist(site, dice, "cluster", "apply", *all_files(site))
        yield Due()


@deed(1)
def a_notifier_is_added_and_tells_of_a_move(site, dice):
    package, told = any_package(site, dice), pathlib.Path(f"{site.directory}/shared/told")
    told.write_text("")
    lines = ("notifier_name operator\n  notifier_plugin notify-exec\n  notifier_event package_running\n"
             f"  notifier_param command echo $MAINSTAY_EVENT_PACKAGE >> {told}\n")
    with no_restarts(site, but=[package]):
        applied(site, dice, lambda text: text + lines)
        insist(site, dice, "package", "move", package, dice.choice([n for n in site.names if n != site.owner(package)]))
        site.wait(f"the notifier tells of {package}", lambda: package in told.read_text().split())
        applied(site, dice, lambda text: text.replace(lines, ""))
        yield Due(packages=[package])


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
    insist(site, dice, "stonith", "remove", "second")
    yield Due(shot=[node])


@deed(2)
def an_arbitrator_breaks_the_ties_for_a_while(site, dice):
    """It may be away when a node dies. Then the status must not have promised a failover."""
    if len(site.names) != 2:
        return
    server = site.start_arbitrator()
    lines = ("tie_break arbitrator\narbitrator_name tie\n  arbitrator_plugin arbitrator-server\n"
             "  arbitrator_param host 10.77.0.200\n")
    applied(site, dice, lambda text: text + lines)
    site.wait("the status counts on the arbitrator", lambda: all(site.survives("node", n) for n in site.names))
    yield Due()
    is_away = dice.random() < 0.4
    if is_away:
        site.end(server)
        site.wait("the status misses the arbitrator", lambda: not any(site.survives("node", n) for n in site.names))
        yield Due()
    node = anyone(site, dice)
    # Without a quorum the other node resets itself.
    moved, shot = (site.clients, site.names) if is_away else (site.on(node), [node])
    site.power_off(node)
    for_a_while(dice, 2, 8)
    yield Due(packages=moved, shot=shot, up=not is_away)
    if is_away:
        server = site.start_arbitrator()
    site.power_on(node)
    site.wait_nodes({name: "running" for name in site.names}, 120)
    yield Due(packages=moved, shot=shot)
    applied(site, dice, lambda text: text.replace(lines, ""))
    yield Due()
    site.end(server)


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


@deed(1)
def a_node_is_removed_and_comes_back_as_a_new_one(site, dice):
    node = anyone(site, dice)
    moved = site.on(node)
    with no_restarts(site, but=moved):
        site.wait_stopped(node, site.stop_service(node))
        site.hactl(node, "node", "reset", "--yes")
        site.power_off(node)
        insist(site, dice, "node", "remove", node)
        yield Due(packages=moved)
        # The files still name the node, and the machine has kept the key: it is added by hand.
        insist(site, dice, "cluster", "apply", *all_files(site))
        site.power_on(node)
        site.wait_nodes({node: "running"}, 120)
        yield Due()
