#!/usr/bin/env python3
"""The CPU time of a start after a crash, for a node with a history of 100,000 producers, 5,000 groups, 50,000
transactional ids and 4,000 revocations, and for one with ten times as much. Revocations stop at their limit.
The exit status is 1 if ten times the history costs more than twelve times the time."""
import contextlib
import pathlib
import statistics
import sys

import rig
import case
from closed import Access
from harness.cluster import Cluster
from history import TOPIC, History


def start_cpu_s(programs: pathlib.Path, history: History, access: Access, starts: int) -> float:
    with contextlib.closing(Cluster(programs, rig.PATIENT)) as cluster:
        node = cluster.add_node()
        cluster.ctl("topic", TOPIC, "--partitions", "1").check_returncode()
        cluster.ctl("append", "--topic", TOPIC, stdin=b"first\n").check_returncode()
        history.write(node, access)
        took = []
        for _ in range(starts):
            node.kill()
            # A checkpoint would hide the cost of the entries before it.
            for checkpoint in (node.data / "log").glob("*.checkpoint"):
                checkpoint.unlink()
            node.start()
            cluster.wait_until_serving()
            took.append(rig.cpu_s([node]))
        print(f"{history}: {', '.join(f'{seconds:.2f}' for seconds in took)} s", flush=True)
        return statistics.median(took)


def main() -> int:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--scale", type=float, default=1, help="multiplies both histories")
    parser.add_argument("--starts", type=int, default=3, help="of which the median counts")
    options = parser.parse_args()
    # The secret and the tokens come from the same programs.
    case.FOLDER = options.bin
    with contextlib.ExitStack() as stack:
        access = Access(stack.callback).use(stack.callback)
        short, long = (start_cpu_s(options.bin, History().times(factor * options.scale), access, options.starts)
                       for factor in (1, 10))
    print(f"ten times the history costs {long / short:.1f} times the CPU time")
    return 0 if long <= 12 * short else 1


if __name__ == "__main__":
    sys.exit(main())
