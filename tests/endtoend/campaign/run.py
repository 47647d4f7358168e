#!/usr/bin/python3
"""Weeks of an administrator's life with real daemons, at random, judged from outside.

usage: dev campaign [--minutes M] [--seed S] [--only WORD] [--twice] [--former DIR]

Each lab has two or three machines and three packages: a service, a web server, a database. One thing after another
happens to it (deeds.py, changes.py, hard_faults.py, promises.py, machines.py).
One lab in three is founded with `cluster init` and `join`, the others with copied files.
After each one a judge (judge.py) compares what status says with what clients get, looks for
whatever is active twice, for nodes that were switched off without a reason, for rows that were acknowledged and are
gone. A lab ends with its first problem, or after 25 deeds. --seed S makes the same things happen in the same order;
--only: deeds whose name has that word. --twice: a lab that finds a problem is made again with the same seed, and only
what it finds then counts as failed: for a machine that is busy with other things as well. A package that was active
twice, or a lost row, always counts.
--former DIR: the build folder of an earlier commit, with bin/, plugins/ and lib/. All nodes begin with that build, and
a deed upgrades one at a time. So the other deeds happen in a mixed cluster too.
"""
import os
import random
import sys
import time
import traceback

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), os.path.join(os.path.dirname(HERE), "lab")]
from cluster import BUILD  # noqa: E402
from lab import LabError  # noqa: E402

import campaign.changes  # noqa: E402, F401
import campaign.hard_faults  # noqa: E402, F401
import campaign.promises  # noqa: E402, F401
from campaign.deeds import DEEDS, put_right  # noqa: E402
from campaign.judge import Due, Judge  # noqa: E402
from campaign.machines import UPGRADE, InvitedSite  # noqa: E402
from campaign.site import Site  # noqa: E402

DEEDS_OF_A_LAB = 25


def say(text):
    print(text, flush=True)


def problems_of(site, judge, name, dice):
    """Does it, looks after each part of it, puts everything right, looks again. None: it did nothing."""
    last = None
    for due in DEEDS[name][1](site, dice):
        problems = judge.look(due)
        if problems:
            return problems
        last = due
    if last is None:
        return None
    put_right(site)
    return judge.look(Due(packages=last.packages, shot=last.shot))


def live(site, judge, seed, end, names):
    """One lab until `end`: (deeds that went well, problems)."""
    dice = random.Random(seed)
    done = drawn = 0
    site.begin()
    judge.wait_rest()
    judge.look(Due(packages=site.clients))
    while done < DEEDS_OF_A_LAB and time.monotonic() < end:
        names = [each for each in names if each != UPGRADE or site.not_upgraded()]
        if not names:
            break
        name = dice.choices(names, [DEEDS[each][0] for each in names])[0]
        begin = time.monotonic()
        say(f"  {done + 1:2}  {name}")
        try:
            problems = problems_of(site, judge, name, random.Random(f"{seed} {drawn}"))
        except (LabError, OSError) as problem:
            where = traceback.extract_tb(problem.__traceback__)[1:]
            problems = [f"{problem}\n  at {' < '.join(f'{at.name}:{at.lineno}' for at in reversed(where))}"]
        if problems:
            told = "\n" in "".join(problems)
            return done, [f"after '{name}' ({time.monotonic() - begin:.0f} s):", *problems,
                          *([] if told else [site.story()])]
        drawn += 1
        if problems is None:
            say("      nothing was done, so this does not count")
        else:
            done += 1
    for node in site.names:
        site.power_off(node)
    return done, judge.lost_rows()


def one_lab(seed, end, names, former):
    dice = random.Random(f"lab {seed}")
    nodes, kind = dice.choice([2, 3, 3]), dice.choice([Site, Site, InvitedSite])
    site = kind(nodes=nodes, member_timeout="1s", former=former)
    say(f"==> lab {seed}: {nodes} nodes" + (", founded with init and join" if kind is InvitedSite else ""))
    judge = Judge(site)
    try:
        done, problems = live(site, judge, seed, end, names)
    except (LabError, OSError) as problem:
        done, problems = 0, [f"the cluster does not form: {problem}"]
    for problem in problems:
        say(f"PROBLEM {problem}")
    if problems:
        where = f"{BUILD}/lab-logs/campaign-{seed}"
        site.keep_logs(where)
        options = f"--seed {seed}" + (f" --former {former}" if former else "")
        say(f"        again: ./dev campaign {options}; the nodes' logs: {where}")
    site.down()
    return done, bool(problems), judge.has_seen_damage


def option(arguments, name, default):
    return arguments[arguments.index(name) + 1] if name in arguments[:-1] else default


def against_former(former):
    """Why that folder won't do. Empty if it does."""
    if os.path.realpath(former) == os.path.realpath(BUILD):
        return "it is the present build"
    parts = ("bin/mainstay-guard", "bin/mainstayd", "bin/mainstay-plugin-host", "bin/hactl", "plugins", "lib")
    return ", ".join(f"{part} is missing" for part in parts if not os.path.exists(f"{former}/{part}"))


def main(arguments):
    if "--help" in arguments or "-h" in arguments:
        print(__doc__)
        return 0
    end = time.monotonic() + 60 * float(option(arguments, "--minutes", 5))
    seed = int(option(arguments, "--seed", time.time()))
    former = option(arguments, "--former", None)
    if former and against_former(former):
        print(f"--former {former}: {against_former(former)}", file=sys.stderr)
        return 2
    possible = sorted(name for name in DEEDS if former or name != UPGRADE)
    names = [name for name in possible if option(arguments, "--only", "") in name]
    if not names:
        print(f"no such deed; there are: {', '.join(possible)}", file=sys.stderr)
        return 2
    passed = failed = 0
    while time.monotonic() < end:
        done, bad, damage = one_lab(seed, end, names, former)
        if bad and not damage and "--twice" in arguments:
            say("        once more, to see whether it was the machine")
            again, bad, _ = one_lab(seed, time.monotonic() + 300, names, former)
            done += again
        passed, failed, seed = passed + done, failed + bad, seed + 1
    print(f"{passed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
