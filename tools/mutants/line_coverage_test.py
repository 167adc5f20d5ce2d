#!/usr/bin/env python3
"""How `./dev coverage` counts the lines in gcov's reports."""

import unittest

import line_coverage


def report(file, *counts):
    lines = [{"line_number": number, "count": count} for number, count in counts]
    return {"files": [{"file": file, "lines": lines}]}


class Counting(unittest.TestCase):
    def test_a_line_counts_once_and_only_in_the_given_sources(self):
        reports = [report("../../protocol/a/x.cc", (1, 5), (1, 0), (2, 0), (3, 0)),
                   report("protocol/a/x.cc", (2, 1)),
                   report("protocol/y.cc", (7, 0)),
                   report("protocol/a/x.h", (9, 1)),
                   report("other_protocol/y.cc", (8, 1))]
        lines = line_coverage.lines_in(reports, ["protocol/a/x.cc", "protocol/y.cc"])
        rows = [row.split() for row in line_coverage.table(lines).splitlines()]
        self.assertEqual(rows, [["protocol", "0", "of", "1", "0.0%"],
                                ["protocol/a", "2", "of", "3", "66.7%"],
                                ["all", "2", "of", "4", "50.0%"]])


if __name__ == "__main__":
    unittest.main()
