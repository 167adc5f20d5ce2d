#!/usr/bin/env python3
"""The hunt of many mutants together, with a stand-in for the simulator, and the limits of a run."""

import pathlib
import sys
import tempfile
import unittest

from hunt import Hunt, Hunted
from switched_runs import HANG, UNDECIDED, Ended, SwitchedRuns


class HuntTest(unittest.TestCase):
    def hunt(self, mutants, failure, seeds=100, reached=lambda seed, on: range(1, 1000)):
        """`failure(seed, on)` decides each run.  Returns the finds by number."""
        self.runs = []

        def play(seed, on, seconds):
            self.runs.append((seed, set(on)))
            places = frozenset(reached(seed, set(on)))
            return Ended(failure(seed, set(on) & places) or "", 1 + (seed > 1), places, places)

        self.search = Hunt(play, mutants, lambda _: None)
        self.search.run(range(1, seeds + 1), 1)
        return {mutant.number: mutant.found for mutant in mutants if mutant.found}

    def test_survivors_share_one_pass(self):
        found = self.hunt([Hunted(n) for n in range(1, 65)],
                          lambda seed, on: seed in on & {20, 50} and "agreement")
        self.assertEqual(found, {20: (20, "agreement"), 50: (50, "agreement")})
        self.assertLess(len(self.runs), 100 + 2 * 14)
        self.assertEqual(self.search.cost(50), 49)

    def test_a_pair_is_no_find_and_is_kept_apart(self):
        found = self.hunt([Hunted(n) for n in range(1, 9)],
                          lambda seed, on: ({2, 7} <= on or seed == 60 and 7 in on) and "progress")
        self.assertEqual(found, {7: (60, "progress")})
        self.assertEqual({seed for seed, on in self.runs if {2, 7} <= on}, {1})

    def test_a_mutant_within_the_block_of_another_gets_its_own_run(self):
        found = self.hunt([Hunted(1, apart={2}), Hunted(2, apart={1})],
                          lambda seed, on: seed == 5 and 2 in on and "agreement",
                          reached=lambda seed, on: [1] if 1 in on else [1, 2])
        self.assertEqual(found, {2: (5, "agreement")})

    def test_a_hang_is_a_find_but_a_few_undecided_seeds_are_not(self):
        def failure(seed, on):
            return HANG if 1 in on else (2 in on or (3 in on and seed < 4)) and UNDECIDED

        self.assertEqual(self.hunt([Hunted(n) for n in range(1, 5)], failure),
                         {1: (1, HANG), 2: (10, "too many undecided seeds")})

    def test_only_the_named_properties_count_and_the_recorded_seed_comes_first(self):
        mutants = [Hunted(1, ("agreement",)), Hunted(2, ("lists",)), Hunted(3, ("voting",), 70)]
        found = self.hunt(mutants, lambda seed, on: on and ("agreement" if seed == 9 else "voting"))
        self.assertEqual(found, {1: (9, "agreement"), 3: (70, "voting")})
        self.assertEqual(mutants[1].miss_text(100),
                         "caught by agreement (seed 9), voting (seed 1), not by lists")

    def test_a_seed_that_fails_without_mutants_finds_none(self):
        self.assertEqual(self.hunt([Hunted(1)], lambda seed, on: seed == 3 and "agreement"), {})
        self.assertEqual(self.search.broken, {3: "agreement"})


class RunsTest(unittest.TestCase):
    def test_a_run_is_stopped_when_it_hangs_or_grows(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        runs, python = SwitchedRuns(folder, 100 << 20), [sys.executable, "-Sc"]
        self.assertEqual(runs.run([*python, "while True: pass"], [], 0).failure, HANG)
        grows = "import time; ballast = b'x' * (200 << 20); time.sleep(600)"
        self.assertEqual(runs.run([*python, grows], [], 600).failure, "more than 100 MiB of memory")
        dies = 'echo "$HOLDFAST_MUTANT differs" >> "$HOLDFAST_MUTANT_LOG"; kill -9 $$'
        ended = runs.run(["sh", "-c", dies], [7], 600)
        self.assertEqual((ended.failure, ended.differs), ("no_abort", {7}))


if __name__ == "__main__":
    unittest.main()
