#!/usr/bin/python3
"""What does a large cluster cost? usage: bench_scale.py [--json] [--nodes 8,16,32,64] [--seconds N] [--runs R]

Real nodes on this machine, with one heartbeat link and member_timeout 1 s. For each size: how long `cluster apply`
takes until all nodes are in, how much CPU the nodes use at rest (over N seconds, 10), and how long a client waits
when the last node, which has no vote in a large cluster, loses its power with a package (R times, 5: the median, the
fastest and the slowest). Nothing is asserted here.
"""
import json
import os
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lab"))
from bench_load import argument  # noqa: E402
from cluster import ADDRESS, BUILD, PORT, Cluster, cluster_text, echo_package  # noqa: E402
from lab import wait  # noqa: E402
from watchers import Prober  # noqa: E402

LIMIT_S = 120


def cpu_seconds(lab):
    """Of the daemons and guards of all nodes."""
    ticks = 0
    for name in lab.names:
        for pid, _ in lab.processes(name, "mainstayd") + lab.processes(name, "mainstay-guard"):
            with open(f"/proc/{pid}/stat") as stat:
                ticks += sum(int(field) for field in stat.read().rpartition(")")[2].split()[11:13])
    return ticks / os.sysconf("SC_CLK_TCK")


def all_run(lab):
    nodes = (lab.status("node1") or {}).get("nodes", [])
    return len(nodes) == len(lab.names) and all(node["state"] == "running" for node in nodes)


def cores_at_rest(lab, seconds):
    begin, before = time.monotonic(), cpu_seconds(lab)
    time.sleep(seconds)  # pace: the measuring time itself
    elapsed = time.monotonic() - begin
    return (cpu_seconds(lab) - before) / elapsed


def wait_for_devices(lab, names):
    """Each node asks the fencing device about each other node. Here all these calls share this machine's processors."""
    for name in names:
        wait("the device has answered", lambda n=name: (lab.status(n) or {}).get("fencing", {}).get("state") in
             ("answers", "verified"), LIMIT_S, pace_s=1)


def outage_of_last_node(lab, prober, phase):
    last = lab.names[-1]
    lab.hactl("node1", "package", "move", "web", last)
    prober.wait_answer()
    time.sleep(1 + phase / 4)  # pace: the power goes at another moment between two beats each time
    begin = time.monotonic()
    lab.power_off(last)
    time.sleep(3)  # pace: asking for the status would disturb the failover
    lab.wait_running("web", lab.names[:-1])
    prober.wait_answer()
    outage = prober.outage_after(begin)
    wait("the node is back", lambda: all_run(lab), LIMIT_S, pace_s=0.5)
    wait_for_devices(lab, [last])
    return outage


def measure(lab, seconds, runs):
    lab.up()
    wait("the daemons answer", lambda: all(lab.status(name) for name in lab.names), LIMIT_S, pace_s=0.5)
    begin = time.monotonic()
    lab.apply()
    wait("all nodes are in", lambda: all_run(lab), LIMIT_S, pace_s=0.5)
    formed = time.monotonic() - begin
    wait_for_devices(lab, lab.names)
    lab.wait_running("web")
    prober = Prober(lab, "udp", ADDRESS, PORT)
    lab.probers.append(prober)
    prober.wait_answer()
    time.sleep(5)  # pace: what follows the forming is no rest
    cores = cores_at_rest(lab, seconds)
    outages = [outage_of_last_node(lab, prober, run / runs) for run in range(runs)]
    lost = sum(entry["kind"] == "node_lost" for entry in lab.history("node1")) - runs
    if lost:
        lab.keep_logs(f"{BUILD}/lab-logs/bench_scale")
    return {"nodes": len(lab.names), "formed_s": round(formed, 1), "cores": round(cores, 3),
            "percent_per_node": round(100 * cores / len(lab.names), 2), "lost_in_vain": lost,
            "failover_ms": round(statistics.median(outages)), "fastest": round(min(outages)),
            "slowest": round(max(outages))}


def main(arguments):
    rows = []
    runs = int(argument(arguments, "--runs", "5"))
    for count in (int(word) for word in argument(arguments, "--nodes", "8,16,32,64").split(",")):
        package = echo_package(nodes=("node2", f"node{count}"))
        lab = Cluster(nodes=count, text=cluster_text(count, links=("eth0",)), packages={"web": package})
        try:
            rows.append(measure(lab, int(argument(arguments, "--seconds", "10")), runs))
            print(f"{count} nodes are measured: {rows[-1]}", file=sys.stderr, flush=True)
        finally:
            lab.down()
    if "--json" in arguments:
        print(json.dumps(rows, indent=1))
        return 0
    print("  ".join(name.replace("_", " ") for name in rows[0]))
    for row in rows:
        print("  ".join(f"{value:>{len(name)}}" for name, value in row.items()))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
