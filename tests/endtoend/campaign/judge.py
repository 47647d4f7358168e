"""What somebody outside sees of the cluster, held against what it says of itself."""
import json
import re
import time

from lab import LabError, wait
from watchers import prober_problems, shared_file_problems

REST_LIMIT_S = 120   # until all is at rest after a fault, on a busy machine
TRUTH_LIMIT_S = 45   # for so long status and the clients may differ
OUTAGE_MS = 4000     # longer than this without an answer is an outage
ON_THE_WAY = ("starting", "halting", "failing", "attaching", "joining")


class Due:
    """What a deed may cost."""

    def __init__(self, packages=(), shot=(), up=True, down=()):
        self.packages = set(packages)   # their clients may wait
        self.shot = set(shot)           # nodes that may be switched off
        self.up = up                    # whatever happened, every package has to run now ...
        self.down = set(down)           # ... but these


class Judge:
    def __init__(self, site):
        self.site = site
        self.events_seen = 0
        self.looked = time.monotonic()
        self.excused = set()  # an outage that was due may end after the look
        self.has_seen_damage = False  # no busy machine excuses that

    def look(self, due):
        """Problems since the last look, when `due` is what was done meanwhile."""
        problems = []
        if due.up:
            try:
                self.wait_rest()
            except LabError as problem:
                problems.append(str(problem))
        if ((self.site.status() or {}).get("quorum") or {}).get("have"):
            problems += self.untruths()
        if due.up:
            # A node that has just died is missed a moment later; what ran there starts again then.
            missing = []

            def all_run():
                missing[:] = self.missing(due)
                return not missing
            try:
                self.site.wait("what is due runs", all_run, REST_LIMIT_S)
            except LabError:
                pass
            problems += [f"{name} does not run: {self.site.package(name).get('reason')}" for name in missing]
        problems += self.undeserved(due) + self.outages(due) + self.as_damage(self.twice())
        self.looked, self.excused = time.monotonic(), due.packages
        return problems

    # --- rest

    def wait_rest(self):
        """Twice the same, and nothing on its way."""
        before = [None]

        def rests():
            status = self.site.status()
            machines = [item for item in status["nodes"] if item["name"] in self.site.names] if status else []
            words = [item["state"] for item in machines + status["packages"]] if status else []
            # A lost node may stay so; a package that waits for the proof of its end goes on.
            moving = (not words or not status["quorum"]["have"] or any(word in ON_THE_WAY for word in words)
                      or any(item["state"] == "lost" for item in status["packages"])
                      # After all were off one alone votes for a member_timeout, and status says what that means.
                      or status["quorum"]["voters"] < sum(item["state"] == "running" for item in status["nodes"]))
            now = None if moving else json.dumps(words)
            unchanged, before[0] = now is not None and now == before[0], now
            return unchanged
        self.site.wait("the cluster is at rest", rests, REST_LIMIT_S)

    # --- truth

    def claims(self):
        """package -> the node that runs it, None: it runs nowhere; as status has it."""
        status = self.site.status() or {"packages": []}
        return {p["name"]: p["node"] if p["state"] in ("running", "detached") else None for p in status["packages"]}

    def answering(self, package):
        """The node that answers the client now, None: nobody."""
        client = self.site.clients[package]
        counts = [e["t"] for e in client.events() if e["what"] == "count"]
        return client.answered_by()[0] if counts and time.monotonic() - counts[-1] < 2 else None

    def untruths(self):
        def differences():
            claims = self.claims()
            pairs = {name: (claims.get(name), self.answering(name)) for name in self.site.clients}
            return {name: pair for name, pair in pairs.items() if pair[0] != pair[1]}
        try:
            wait("status and clients agree", lambda: not differences(), TRUTH_LIMIT_S, 0.3)
            return []
        except LabError:
            return [f"status says that {name} {f'runs on {claimed}' if claimed else 'does not run'}; its client is "
                    f"answered by {seen or 'nobody'}" for name, (claimed, seen) in differences().items()]

    def missing(self, due):
        claims = self.claims()
        return [name for name in self.site.clients if not claims.get(name) and name not in due.down]

    # --- harm

    def as_damage(self, problems):
        self.has_seen_damage = self.has_seen_damage or bool(problems)
        return problems

    def undeserved(self, due):
        events = self.site.events()
        new, self.events_seen = events[self.events_seen:], len(events)
        return [f"{e['node']} was switched off by {e['by']}, and nothing was wrong with it"
                for e in new if e["what"] == "shot" and e["node"] not in due.shot]

    def outages(self, due):
        return [f"the client of {name} had no answer for {e['ms'] / 1000:.1f} s, and nothing was done to it"
                for name, client in self.site.clients.items() if name not in due.packages | self.excused
                for e in client.events() if e["what"] == "gap" and e["until"] > self.looked and e["ms"] > OUTAGE_MS]

    def twice(self):
        found = [problem for watch in self.site.watches for problem in watch.problems()]
        found += shared_file_problems(self.site.shared)
        for client in self.site.clients.values():
            found += prober_problems(client)
        servers = {node for node in self.site.living() for _, argv in self.site.processes(node, "postgres")
                   if "-D" in argv}
        return found + ([f"database servers on {' and '.join(sorted(servers))} at once"] if len(servers) > 1 else [])

    def lost_rows(self):
        """Rows that were acknowledged to the client and are not there. Only when no node runs any more."""
        kept = {e["n"] for e in self.site.clients["db"].events() if e["what"] == "row"}
        there = {int(n) for n in re.findall(r'n = "(\d+)"', self.site.ask_database("select n from kept"))}
        lost = sorted(kept - there)
        return self.as_damage([f"{len(lost)} of {len(kept)} acknowledged rows are lost: {lost[:5]}"] if lost else [])
