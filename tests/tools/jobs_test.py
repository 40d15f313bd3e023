"""How many compilers tools/jobs allows, on machines with eight cores whose /proc and /sys are made up."""
import os
import pathlib
import subprocess
import tempfile
import unittest

PROGRAM = pathlib.Path(__file__).resolve().parents[2] / "tools/jobs"
GIB = 1 << 30


def jobs(free_gib=64, groups="0::/\n", limits=None, preset="quick", **environment):
    files = {"bin/nproc": "#!/bin/sh\necho 8\n", "proc/meminfo": f"MemAvailable: {free_gib << 20} kB\n",
             "proc/self/cgroup": groups,
             **{f"sys/fs/cgroup/{name}": f"{limit}\n" for name, limit in (limits or {}).items()}}
    with tempfile.TemporaryDirectory() as root:
        for name, text in files.items():
            path = pathlib.Path(root, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755)
        environment["PATH"] = f"{root}/bin:{os.defpath}"
        return int(subprocess.check_output([PROGRAM, preset, root], env=environment))


class Jobs(unittest.TestCase):
    def test_follow_the_cores_and_the_free_memory(self):
        self.assertEqual([8, 5, 2, 1, 1], [jobs(free_gib) for free_gib in (64, 16, 7, 4, 1)])

    def test_follow_what_the_preset_needs(self):
        self.assertEqual([6, 4, 3], [jobs(14, preset=preset) for preset in ("release", "quick", "asan-quick")])

    def test_follow_the_limits_of_a_container(self):
        self.assertEqual(1, jobs(limits={"memory.max": 4 * GIB, "cpu.max": "max 100000"}))
        self.assertEqual(2, jobs(limits={"memory.max": "max", "cpu.max": "150000 100000"}))

    def test_follow_the_limit_of_a_higher_group(self):
        limits = {"user/memory.max": 6 * GIB, "user/shell/memory.max": "max"}
        self.assertEqual(2, jobs(groups="0::/user/shell\n", limits=limits))

    def test_follow_control_groups_of_version_1(self):
        """A container sees its own group at the top of the tree, but its name in the host's tree."""
        groups = "4:memory:/docker/a\n3:cpu,cpuacct:/docker/a\n"
        limits = {"memory/memory.limit_in_bytes": 9223372036854771712, "cpu,cpuacct/cpu.cfs_quota_us": -1,
                  "cpu,cpuacct/cpu.cfs_period_us": 100000}
        self.assertEqual(8, jobs(groups=groups, limits=limits))
        self.assertEqual(1, jobs(groups=groups, limits=limits | {"memory/memory.limit_in_bytes": 4 * GIB}))
        self.assertEqual(3, jobs(groups=groups, limits=limits | {"cpu,cpuacct/cpu.cfs_quota_us": 300000}))

    def test_are_what_the_user_asks_for(self):
        self.assertEqual(12, jobs(4, JOBS="12"))


if __name__ == "__main__":
    unittest.main()
