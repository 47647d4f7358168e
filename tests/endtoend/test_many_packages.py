"""The most packages that a cluster may have. How short member_timeout may be then is a matter of the benchmark."""
import unittest

from bench_load import measure_packages, sleeper
from cluster import Cluster

COUNT = 300


class ManyPackages(unittest.TestCase):
    def test_they_start_together_and_are_changed_and_no_node_resets_itself(self):
        lab = Cluster(packages={f"p{i}": sleeper(i, "as it was") for i in range(COUNT)}, member_timeout="1s")
        self.addCleanup(lab.down)
        seen = measure_packages(lab, COUNT, seconds=0)
        self.assertEqual([said for said in seen["applies_s"] if isinstance(said, str)], [])
        self.assertEqual((seen["running"], seen["leases_lost"], seen["resets"]), (COUNT, 0, 0))
        self.assertEqual({item["generation"] for item in lab.status()["packages"]}, {1})
