#!/usr/bin/env python3
"""A proof goes on where it stopped, and counts only what has passed."""

import math
import pathlib
import tempfile
import unittest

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
        code = proofs.run_all(commands, proofs.Record(self.folder / core, "commit"), seconds)
        return code, self.ran.read_text().split()

    def test_a_failure_ends_its_proof_and_is_run_again(self):
        slices = {"one": {"0.1-a": 0, "0.1-b": 12, "0.1-c": 0}, "two": {"d": 0}}
        self.assertEqual(self.run_all(slices), (proofs.FAILED, ["0.1-a", "0.1-b", "d"]))
        slices["one"]["0.1-b"] = 0
        self.assertEqual(self.run_all(slices), (0, ["0.1-b", "0.1-c"]))

    def test_another_core_begins_again(self):
        slices = {"one": {"a": 0}}
        self.assertEqual(self.run_all(slices), (0, ["a"]))
        self.assertEqual(self.run_all(slices, core="b", seconds=0), (proofs.UNFINISHED, []))

    def test_slices_cover_each_seed_once(self):
        covered = []
        for command in proofs.all_proofs([])["swarm"].values():
            first, count = (int(command[command.index(f) + 1]) for f in ("--seed", "--seeds"))
            covered += range(first, first + count)
        self.assertEqual(covered, list(range(1, 100_001)))


if __name__ == "__main__":
    unittest.main()
