"""A crowd of idle connections and readers of events, small enough for every run; crowd.py on its own is the whole one."""
import statistics

import crowd
from case import SANITIZED, ClusterTest, thorough, timed

KIB_EACH_MAX = 1024 if SANITIZED else 96  # a connection's buffer of 64 KiB, if all of it was filled
RATIO_MAX = 10  # on a machine that does other things, too


@timed
@thorough("it opens a thousand connections")
class CrowdOfReaders(ClusterTest):
    def test_takes_little_memory_each_and_holds_up_no_acknowledgement(self):
        self.cluster.flags = ["--quiet", "--heartbeat", "1000"]
        took, each = crowd.run(self.cluster, idle=1000, readers=150, rate=20, seconds=2, turns=1)
        self.assertLess(max(each), KIB_EACH_MAX)
        median_s = {what: statistics.median(times) / 1000 for what, times in took.items()}
        self.note_time("the median append beside the crowd", median_s["crowd"], RATIO_MAX * median_s["alone"])
