#!/usr/bin/python3
"""Does load on a machine look like a failure? usage: bench_load.py [--json] [--seconds N] [--timeout T] [--packages P]

Three nodes on this machine, member_timeout T (1 s), and two processes per core that only compute, for N seconds
(600). Counted: members lost, elections, fences, and what a client missed. Nothing is asserted here.

With --packages P the load is the cluster's own: P packages start at once, and then their descriptions are changed by
five applies, N seconds (5) apart; T is 150 ms then.
"""
import collections
import json
import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lab"))
from cluster import ADDRESS, PORT, Cluster, echo_package  # noqa: E402
from lab import Lab, wait  # noqa: E402
from watchers import Prober  # noqa: E402

BUSY_PER_CORE = 2
COUNTED = ("node_lost", "fence_requested", "node_fenced", "package_starting", "package_failed")


def argument(arguments, name, fallback):
    return arguments[arguments.index(name) + 1] if name in arguments else fallback


def measure(lab, seconds):
    lab.up()
    lab.form()
    lab.wait_running("web")
    prober = Prober(lab, "udp", ADDRESS, PORT)
    lab.probers.append(prober)
    prober.wait_answer()
    leader = lab.wait("a leader all agree on", lab.leader)
    known = len(lab.history())
    busy = [subprocess.Popen(["/bin/sh", "-c", "while :; do :; done"], start_new_session=True)
            for _ in range(BUSY_PER_CORE * os.cpu_count())]
    begin, leaders, loads = time.monotonic(), [leader], []
    try:
        while time.monotonic() - begin < seconds:
            time.sleep(1)  # pace: the measuring time itself
            loads.append(os.getloadavg()[0])
            now = lab.leader()
            if now and now != leaders[-1]:
                leaders.append(now)
    finally:
        for process in busy:
            Lab.end(process)
    kinds = collections.Counter(entry["kind"] for entry in lab.history()[known:])
    return {"seconds": round(time.monotonic() - begin), "machine": f"{os.cpu_count()} CPUs",
            "busy_processes": len(busy), "load": {"median": sorted(loads)[len(loads) // 2], "max": max(loads)},
            "changes_of_leader": len(leaders) - 1, **{kind: kinds[kind] for kind in COUNTED},
            "longest_gap_ms": prober.outage_after(begin)}


def sleeper(number, described):
    """A package that needs nothing, with as many lines as usual ones have."""
    variables = "".join(f"pev_setting_{i} value {i} of package {number}\n" for i in range(12))
    return (f"package_name p{number}\npackage_description {described}\nservice_name p{number}_sleep\n"
            f"service_cmd /bin/sleep 1000000\n{variables}")


def logged(lab, text):
    """How often the daemons have said it."""
    found = 0
    for name in lab.names:
        with open(lab.path(name, "/var/log/mainstay/mainstayd.log"), errors="replace") as log:
            found += sum(text in line for line in log)
    return found


def running(lab):
    return sum(p["state"] == "running" for p in (lab.status() or {}).get("packages", []))


def measure_packages(lab, count, seconds):
    lab.up()
    begin = time.monotonic()
    lab.form()
    wait(lambda: f"{count} packages run\n{lab.story()}", lambda: running(lab) == count, 300, pace_s=1)
    result = {"packages": count, "started_s": round(time.monotonic() - begin, 1), "applies_s": []}
    for turn in range(5):
        for number in range(0, count, 3):
            lab.write("node1", f"/etc/mainstay/packages/p{number}.conf", sleeper(number, f"changed {turn} times"))
        begin = time.monotonic()
        done = lab.apply(check=False)
        result["applies_s"].append(round(time.monotonic() - begin, 2) if done.returncode == 0 else done.stderr.strip())
        time.sleep(seconds)  # pace: what an apply starts may show later
    return result | {"running": running(lab), "elections": logged(lab, "leads the cluster in term"),
                     "leases_lost": logged(lab, "the lease has ended"), "resets": logged(lab, "this node resets")}


def main(arguments):
    count = int(argument(arguments, "--packages", "0"))
    packages = {f"p{i}": sleeper(i, "as it was") for i in range(count)}
    lab = Cluster(packages=packages or {"web": lambda lab: echo_package(shared=lab.shared)},
                  member_timeout=argument(arguments, "--timeout", "150ms" if count else "1s"))
    try:
        result = measure_packages(lab, count, int(argument(arguments, "--seconds", "5"))) if count else \
            measure(lab, int(argument(arguments, "--seconds", "600")))
    finally:
        lab.down()
    if "--json" in arguments:
        print(json.dumps(result, indent=1))
    else:
        for name, value in result.items():
            print(f"{name.replace('_', ' '):20} {value}")
    calm = {"running": count, "elections": 1, "leases_lost": 0, "resets": 0}
    return 1 if count and not calm.items() <= result.items() else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
