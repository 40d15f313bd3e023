#!/usr/bin/env python3
"""How long clients pause at handovers, partitions, hung disks and floods. This runs the cluster tests that are marked
`@timed`, one at a time, and enforces the time limits that a run of the tests only prints. The exit status is 1 if a
limit is exceeded."""
import os
import sys
import unittest

import rig


def main() -> int:
    parser = rig.parser_of(__doc__)
    parser.add_argument("words", nargs="*", metavar="WORD", help="run only the tests whose names contain such a word")
    parser.add_argument("--list", action="store_true", help="print the names of the tests instead")
    options = parser.parse_args()
    # The modules of the tests read these variables when they are imported.
    os.environ.update(BELLWETHER_BIN=str(options.bin), BELLWETHER_JUDGE_TIMES="1")
    import folders
    import run
    tests = run.tests_of(unittest.TestLoader().loadTestsFromNames([path.stem for path in folders.test_files()]))
    chosen = [test for test in tests if (hasattr(test, "timed") or hasattr(run.method_of(test), "timed"))
              and any(word in run.short_name(test) for word in options.words or [""])]
    if not chosen:
        parser.error("no timed test has such a name")
    if options.list:
        print(*map(run.short_name, chosen), sep="\n")
        return 0
    result = unittest.TextTestRunner(verbosity=2, resultclass=run.Result).run(unittest.TestSuite(chosen))
    return 0 if result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
