#!/usr/bin/env python3
"""A proof goes on where it stopped, and counts only what has passed."""

import collections
import json
import math
import pathlib
import shutil
import tempfile
import unittest
from unittest import mock

import certificates
import proofs


class ProofsTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.ran = self.folder / "ran"
        self.ran.touch()

    def run_all(self, slices, core="a", seconds=math.inf):
        """`slices`: each proof's, as names and exit codes.  The exit code, and what has run."""
        self.ran.write_text("")
        commands = {
            proof: {n: ("sh", "-c", f"echo {n} >> {self.ran}; exit {c}") for n, c in codes.items()}
            for proof, codes in slices.items()
        }
        record = proofs.Record(self.folder / "record", core)
        code = proofs.run_all(commands, record, "commit", self.folder / "logs", seconds)
        return code, self.ran.read_text().split()

    def test_only_what_failed_is_run_again(self):
        slices = {"one": {"0.1-a": 0, "0.1-b": 12, "0.1-c": 0}, "two": {"d": 0}}
        self.assertEqual(self.run_all(slices), (proofs.FAILED, ["0.1-a", "0.1-b", "0.1-c", "d"]))
        shutil.rmtree(self.folder / "logs")  # as on another machine
        slices["one"]["0.1-b"] = 0
        self.assertEqual(self.run_all(slices), (0, ["0.1-b"]))

    def test_another_core_begins_again(self):
        slices = {"one": {"a": 0}}
        self.assertEqual(self.run_all(slices), (0, ["a"]))
        self.assertEqual(self.run_all(slices, core="b", seconds=0), (proofs.UNFINISHED, []))
        self.assertEqual(self.run_all(slices, core="b"), (0, ["a"]))
        lines = (self.folder / "record").read_text().splitlines()
        self.assertEqual([line.split("\t")[0] for line in lines], ["core", "b"])

    def test_each_slow_certificate_is_a_slice(self):
        small = [certificates.path_of(*each).name for each in certificates.EXPLORATIONS]
        slow = [certificates.path_of(*each).name for each in certificates.SLOW]
        only = [words[-1] for words in proofs.certificate_slices().values() if "--only" in words]
        self.assertEqual([name for text in only for name in small + slow if text in name], slow)

    def test_a_certificate_is_not_written_over_with_another_ending(self):
        self.enterContext(mock.patch.object(certificates, "FOLDER", self.folder))
        path = certificates.path_of("boot", "elect=1")

        def write(ending, states):
            found = {"ending": ending, "states": states, "command": "explore boot"}
            with mock.patch.object(certificates, "explore", return_value=found):
                certificates.write("program", [("boot", "elect=1")], None)

        write("exhausted", 5)
        write("exhausted", 6)
        with self.assertRaisesRegex(SystemExit, "violation, not exhausted"):
            write("violation", 7)
        self.assertEqual(json.loads(path.read_text())["states"], 6)

    def test_slices_cover_each_seed_once(self):
        covered = []
        for command in proofs.all_proofs([])["swarm"].values():
            first, count = (int(command[command.index(f) + 1]) for f in ("--seed", "--seeds"))
            covered += range(first, first + count)
        self.assertEqual(covered, list(range(1, 100_001)))

    def test_the_slices_of_each_fuzzer_add_up(self):
        runs = collections.Counter()
        for *_, count, fuzzer in proofs.all_proofs([])["fuzzers"].values():
            runs[fuzzer] += int(count)
        self.assertIn("config_fuzz", runs)
        self.assertEqual(set(runs.values()), {10_000_000})


if __name__ == "__main__":
    unittest.main()
