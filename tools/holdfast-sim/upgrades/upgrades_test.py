"""holdfast-upgrades with the previous release: upgrades_test.py PROGRAM VERSION."""

import json
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

PROGRAM, VERSION = sys.argv[1:3]
SEEDS = 300


def deeds_in(trace):
    """Pairs of a release, and an event of a member that ran it."""
    runs, deeds = {}, set()
    for node, event, rest in re.findall(r"(?m)^ *\S+s +(\d+)  (\w+) +#\d+ ?(.*)", trace):
        if event == "booted":
            runs[node] = "today"
        elif event == "noted" and "runs release" in rest:
            runs[node] = VERSION
        else:
            deeds.add((runs[node], event))
    return deeds


class Upgrades(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def play(self, *arguments, code=0, program=PROGRAM):
        done = subprocess.run(
            [program, *map(str, arguments)], cwd=self.folder, capture_output=True, text=True
        )
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_mixed_clusters_keep_every_promise_in_every_situation(self):
        self.play("run", VERSION, "--seed", 1, "--seeds", SEEDS, "--json", "run.json")
        totals = json.loads((self.folder / "run.json").read_text())["totals"]
        self.assertEqual(totals["seeds"], SEEDS)
        self.assertLess(totals["undecided"], SEEDS // 10)
        seeds = {row["name"]: row["seeds"] for row in totals["observations"]}
        self.assertIn("takeover with a finish half done", seeds)
        self.assertEqual([name for name, count in seeds.items() if count == 0], [])

    def test_runs_that_once_failed_pass(self):
        plans = sorted(pathlib.Path(__file__).resolve().parent.glob("regress/*.plan"))
        self.assertTrue(plans)
        for plan in plans:
            with self.subTest(plan.name):
                self.play("replay", plan)

    def test_both_releases_change_the_members(self):
        deeds = ("elected", "members_changed", "members_stored", "listening", "feeding")
        wanted = {(release, deed) for release in (VERSION, "today") for deed in deeds}
        for seed in range(1, 200):
            if " log.newcomers = 0 " in self.play("describe", VERSION, "--seed", seed):
                continue
            wanted -= deeds_in(self.play("replay", seed, "--scenario", VERSION, "--trace"))
            if not wanted:
                return
        self.fail(f"never: {wanted}")

    def test_the_same_runs_pass_without_the_release(self):
        trace = self.play("replay", 1, "--scenario", f"without-{VERSION}", "--trace")
        self.assertNotIn("runs release", trace)

    def test_a_failure_replays_from_what_was_printed(self):
        # The canary's bug is in today's members only.
        flags = ("--set", "canary=1", "--failures", 1, "--no-shrink", "--json", "run.json")
        told = self.play("run", VERSION, "--seed", 1, "--seeds", 1000, *flags, code=12)
        failure = json.loads((self.folder / "run.json").read_text())["failures"][0]
        self.assertIn(failure["replay"], told)
        for arguments in (shlex.split(failure["replay"])[1:], ["replay", failure["file"]]):
            self.assertIn(failure["violations"][0]["property"], self.play(*arguments, code=12))

    def test_the_checker_exhausts_every_mixture(self):
        def states(*flags):
            told = self.play("explore", VERSION, *flags)
            counts = re.findall(r"exhausted: .*\n  (\S+) states", told)
            return [int(n.replace(",", "")) for n in counts]

        every = states()
        self.assertEqual(len(every), 8)
        [one_way] = states("--upgraded", "none", "--budget", "downgrade=0")
        [neither] = states("--upgraded", "none", "--budget", "upgrade=0")
        self.assertTrue(neither < one_way < every[0], (neither, one_way, every))

    def test_bad_usage_is_refused(self):
        for arguments, text in (
            (("explore", "0.0.9"), "is not a release"),
            (("explore", "--upgraded", "4"), "members from 1 to 3"),
            (("explore", "--budget", "upgrade"), "is not a valid budget"),
            (("explore", "--budget", "change=1"), "cannot change"),
            (("explore", "--links"), "--links"),
            (("run", VERSION, "--seed", 1, "--set", "store=memory"), "set store to leveldb"),
            (("run", VERSION, "--seed", 1, "--set", "log.first_format=5"), "cannot found a log"),
        ):
            with self.subTest(arguments):
                self.assertIn(text, self.play(*arguments, code=2))

    def test_a_missing_plug_in_names_its_commit(self):
        (self.folder / "bin").mkdir()
        alone = shutil.copy(PROGRAM, self.folder / "bin")
        told = self.play("run", code=2, program=alone)
        self.assertRegex(told, r"commit [0-9a-f]{7,}.*git fetch --unshallow")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
