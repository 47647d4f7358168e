"""An administrator who knows only Serviceguard's commands creates a cluster, runs it and halts it."""
from cluster import BUILD, Cluster, echo_package, program
from mainstay_case import MainstayCase

FOLDER = "/etc/mainstay"
# Its start calls the commands from inside a script.
SCRIPT = f"""#!/bin/sh
[ "$1" = start ] || exit 0
{BUILD}/bin/cmviewcl -f line -p job > {FOLDER}/seen && {BUILD}/bin/cmmodpkg -d -n node3 job
"""


class ServiceguardCommands(MainstayCase):
    def setUp(self):
        self.lab = Cluster(nodes=3, packages={"web": echo_package()})
        self.addCleanup(self.finish)
        self.lab.up()
        self.lab.wait("the daemons answer", lambda: all(self.lab.status(n) for n in self.lab.names))

    def cm(self, line, node="node1", code=0):
        name, *words = line.split()
        done = self.lab.run(node, program(name), *words, check=False, limit_s=60)
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout}{done.stderr}")
        return done.stderr if code else done.stdout

    def shows(self, *lines):
        self.lab.wait(f"cmviewcl shows {lines}", lambda: set(lines) <= set(self.cm("cmviewcl -vfline").splitlines()))

    def create(self):
        files = f"-C {FOLDER}/cluster.conf -P {FOLDER}/packages/web.conf"
        self.assertIn("10.77.0.0", self.cm("cmquerycl -n node1"))
        self.assertIn("no errors found", self.cm(f"cmcheckconf {files}"))
        self.lab.write("node1", f"{FOLDER}/bad", "package_name bad\nauto_run perhaps\n")
        self.assertIn("bad:2: error: auto_run", self.cm(f"cmcheckconf {files} -P {FOLDER}/bad", code=1))
        self.assertIn("Completed the cluster creation", self.cm(f"cmapplyconf {files}"))
        self.shows("status=down", "package:web|status=down", "node:node2|state=halted", "node:node3|state=halted")
        self.cm("cmruncl")
        self.shows("status=up", "package:web|status=up", "package:web|owner=node1",
                   "node:node2|interface:eth1|status=up")

    def add_package(self):
        for node in self.lab.names:
            self.lab.write(node, f"{FOLDER}/job.sh", SCRIPT, 0o755)
        text = self.cm("cmmakepkg -n job -m sg/external")
        self.lab.write("node1", f"{FOLDER}/job", text.replace("#external_script", f"external_script {FOLDER}/job.sh"))
        self.cm(f"cmapplyconf -P {FOLDER}/job")
        self.assertIn("job|node:node2|action:starting", self.cm("cmrunpkg -t -n node2 job"))
        self.shows("package:job|status=down", "package:web|status=up")
        self.cm("cmrunpkg job")
        self.shows("package:job|owner=node1", "package:job|node:node3|switching=disabled")
        self.assertIn("status=starting\n", self.lab.run("node1", "cat", f"{FOLDER}/seen").stdout)

    def apply_what_is_in_force(self):
        before = self.lab.hactl("node1", "cluster", "get").stdout
        self.cm(f"cmgetconf -c lab {FOLDER}/got")
        self.cm(f"cmgetconf -p web {FOLDER}/got-web")
        self.cm(f"cmapplyconf -C {FOLDER}/got -P {FOLDER}/got-web")
        self.assertEqual(self.lab.hactl("node1", "cluster", "get").stdout, before)
        self.lab.run("node1", "ln", "-s", f"{FOLDER}/got", f"{FOLDER}/link")
        self.assertIn("Unable to write", self.cm(f"cmgetconf -p web {FOLDER}/link", code=1))
        self.assertIn("CLUSTER_NAME", self.lab.run("node1", "cat", f"{FOLDER}/got").stdout)

    def remove_package(self):
        self.cm("cmdeleteconf -f -p job", code=1)
        self.cm("cmhaltpkg job")
        self.assertIn("not currently running", self.cm("cmhaltpkg job", code=1))
        self.assertIn("Use -f", self.cm("cmdeleteconf -p job", code=1))
        self.cm("cmdeleteconf -f -p job")
        self.assertIn("job is not a configured package name", self.cm("cmviewcl -p job", code=1))

    def halt_node(self):
        state = self.cm("cmviewcl -v -f line").replace("\nnode:node1|status=up", "\nnode:node1|status=down")
        self.lab.write("node1", f"{FOLDER}/state", state)
        self.assertEqual(self.cm(f"cmeval {FOLDER}/state"), "package:web|node:node2|action:starting\n")
        self.assertIn("web is still running", self.cm("cmhaltnode", code=1))
        self.assertIn("package:web|node:node1|action:failing\npackage:web|node:node2|action:starting\n",
                      self.cm("cmhaltnode -f -t"))
        self.cm("cmhaltnode -f")
        self.shows("node:node1|state=halted", "package:web|owner=node2", "package:web|autorun=enabled")
        self.cm("cmrunnode")
        self.shows("node:node1|status=up")

    def test_from_the_first_file_to_the_halt(self):
        self.create()
        self.add_package()
        self.apply_what_is_in_force()
        self.remove_package()
        self.halt_node()
        self.cm("cmhaltcl", code=1)
        self.cm("cmhaltcl -f")
        self.shows("status=down", "package:web|owner=unowned")
        self.cm("cmruncl -n node2 -n node3")
        self.shows("node:node1|state=halted", "package:web|owner=node2", "package:web|status=up")
