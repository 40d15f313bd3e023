#!/usr/bin/env python3
"""Jobs per second with and without share.order=key: three nodes on loopback, in turns, with the same keyed jobs.

Needs Go. docs/internals/measuring.md describes the method."""
import statistics

import rig
from small_kafka import Connection
from small_kafka_share import configure
from versus_kafka_queues import ROWS, running


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=["rate", "single", "http"], default=["rate", "single", "http"],
                        help="the rows, as in versus_kafka_queues.py")
    parser.add_argument("--keys", type=int, default=1000, help="the jobs have these keys in turn")
    parser.add_argument("--workers", type=int, default=16, help="the size of the group")
    parser.add_argument("--seconds", type=float, default=4, help="of a turn")
    parser.add_argument("--rounds", type=int, default=3, help="the turns of each order, whose median is shown")
    options = parser.parse_args()
    print(f"{'':8}{'none':>12}{'key':>12}{'ratio':>12}", flush=True)
    with running("bellwether", options) as queues:
        for row in options.only:
            rates: dict[str, list[float]] = {"none": [], "key": []}
            for order in [*rates] * options.rounds:
                queues.create(1)
                with Connection(queues.port_of(lambda metadata: metadata["controller"])) as kafka:
                    configs = {"share.order": order, "share.window.mode": "unfinished"}
                    assert configure(kafka, queues.queue, configs) == 0
                rates[order].append(queues.run(f"-workers={options.workers}", f"-duration={options.seconds}s",
                                               f"-keys={options.keys}", *ROWS[row][0])["per_s"])
            unordered, ordered = map(statistics.median, rates.values())
            print(f"{row:8}{unordered:12.0f}{ordered:12.0f}{ordered / unordered:12.2f}", flush=True)


if __name__ == "__main__":
    main()
