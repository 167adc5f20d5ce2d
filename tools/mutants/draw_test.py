#!/usr/bin/env python3
"""Drawn mutants: what is changed, that a switch does what its patch does, the hunt, the table."""

import itertools
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from draw_choice import choose, in_random_order
from draw_hunt import Hunter, Limits
from draw_record import Baseline, Draw, Mutant, Record, Result
from draw_table import table, totals
from mutations import SWITCH_HEADER, mutations_of, with_switches
from source_copy import Failed

HERE = pathlib.Path(__file__).resolve().parent
PATH = "protocol/a.cc"
# Every mutation of it compiles, ends, and has a defined result.
SAMPLE = """\
long sample(int low, int high) {
  long sum = 7;
  short calls = 0;
  const int weights[] = {2, 3, 5, 7, 11, 13, 17, 19, 23};
  const auto next = [&] { return ++calls; };
  if (next() < high && low != 2) sum += 100;
  if (low >= high ||
      high == 3)
    sum *= 2;
  else
    sum += std::min<long>(low, 2);
  bool flag = true;
  if (low == 1) return sum;
  sum += weights[4 + 1] * flag;
  return sum * 10 + calls;
}
"""
PRELUDE = """\
#include <cstdio>
namespace std {
template <typename T> T min(T a, T b) { return a < b ? a : b; }
template <typename T> T max(T a, T b) { return a < b ? b : a; }
}
"""


def changes(body, kind):
    text = f"void f(Position from, const Position& to, Ballot ballot) {{\n{body}\n}}\n"
    return [(m.before, m.after) for m in mutations_of(PATH, text) if kind in m.kind]


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copyfile(HERE / f"{SWITCH_HEADER}.in", self.folder / SWITCH_HEADER)
        (self.folder / "protocol").mkdir()

    def call(self, *command, **options):
        return subprocess.run(command, cwd=self.folder, capture_output=True, text=True, **options)


class OperatorsTest(unittest.TestCase):
    def test_a_comparison_takes_its_whole_operands(self):
        self.assertEqual(changes("if (a && g<T, U>(x).y + 1 <= *p) h();", "comparison"),
                         [("g<T, U>(x).y + 1 <= *p", "g<T, U>(x).y + 1 >= *p"),
                          ("g<T, U>(x).y + 1 <= *p", "g<T, U>(x).y + 1 < *p")])

    def test_templates_strings_and_comments_are_no_comparisons(self):
        self.assertEqual(changes('A<B<int>> a = g("x < y");  // x == y', "comparison"), [])

    def test_statements_are_dropped_but_declarations_are_not(self):
        body = """Guard guard(mutex); const A<B> b{1}; A& r = x; auto [p, q] = g(); A* s;
                  struct L { void m(); }; x.y->z(1); ++n; if (a) return; a[i] = 2; return;"""
        self.assertEqual(changes(body, "statement"),
                         [("x.y->z(1);", ""), ("++n;", ""), ("return;", "{}"), ("a[i] = 2;", "")])

    def test_each_condition_is_dropped_once(self):
        self.assertEqual(changes("x = a && b && c || d;", "condition"),
                         [("b", "true"), ("a", "true"), ("c", "true"), ("d", "false"),
                          ("a && b && c", "false")])

    def test_a_wrong_operand_has_the_same_type_and_is_in_scope(self):
        body = "{ Position inner = h(); } g(from, ballot); Position late = h();"
        self.assertEqual(changes(body, "operand"), [("from", "to")])

    def test_assertions_coverage_points_and_constants_are_left_alone(self):
        body = """HOLDFAST_CHECK(a < b && c, from); if (a == b) w.tracer().reach(Point::kA);
                  constexpr int k = 1 + 1; if constexpr (a < b) {}"""
        self.assertEqual(changes(body, ""), [])
        self.assertEqual(mutations_of(PATH, "const bool k = 1 < 2;\n"), [])


class SwitchTest(InFolder):
    def test_each_switch_does_what_its_patch_does(self):
        every = mutations_of(PATH, SAMPLE)
        self.assertEqual(len({m.kind for m in every}), 6)
        # Mutations overlap, so each gets its own copy of the function.
        text, calls = PRELUDE, ""
        for number, mutation in enumerate(every, 1):
            (self.folder / PATH).write_text(SAMPLE)
            self.call("git", "apply", input=mutation.patch(SAMPLE), check=True)
            switched = with_switches(SAMPLE, {number: mutation})
            self.assertEqual(switched.count("\n"), SAMPLE.count("\n") + 2)
            text += (f"namespace switched{number} {{\n{switched}}}\n"
                     f"namespace patched{number} {{\n{(self.folder / PATH).read_text()}}}\n")
            calls += (f'std::printf("{number} %d %ld %ld %ld\\n", seed, sample(a, b), '
                      f"patched{number}::sample(a, b), switched{number}::sample(a, b));\n")
        (self.folder / "main.cc").write_text(f"""#include "{SWITCH_HEADER}"\n{text}{SAMPLE}
            int main() {{ for (int seed = 1; seed <= 25; ++seed) {{
              drawn::begin_seed(seed); const int a = seed % 5, b = seed / 5; {calls} }} }}""")
        built = self.call("g++", "-std=c++20", "-w", "main.cc", "-o", "main")
        self.assertEqual(built.returncode, 0, built.stderr)

        def rows(**switches):
            output = self.call("./main", env=os.environ | switches, check=True).stdout
            return [line.split() for line in output.splitlines()]

        off = rows(HOLDFAST_MUTANT_LOG="log")
        log = set((self.folder / "log").read_text().splitlines())
        for number, seed, original, patched, switched in off:
            self.assertEqual(switched, original)
            if patched != original:
                self.assertTrue(f"{number} {seed} differs" in log, every[int(number) - 1])
        shifted = next(n for n, m in enumerate(every, 1) if m.after == "low > high")
        self.assertEqual([seed for seed in range(26) if f"{shifted} {seed} differs" in log],
                         [6, 12, 18, 24])
        for on, mutation in enumerate(every, 1):
            for number, _, original, patched, switched in rows(HOLDFAST_MUTANT=str(on)):
                self.assertEqual(switched, patched if int(number) == on else original, mutation)


class ChoiceTest(InFolder):
    def test_the_seed_decides_and_line_numbers_do_not(self):
        def drawn(text, seed):
            return [(m.before, m.after) for m in in_random_order({PATH: text}, seed)]

        self.assertEqual(drawn(SAMPLE, 1), drawn("// moved\n" + SAMPLE, 1))
        self.assertNotEqual(drawn(SAMPLE, 1), drawn(SAMPLE, 2))

    def test_mutants_that_do_not_compile_are_replaced_in_one_step(self):
        text = ("struct A {};\nbool operator<(A, A);\n"
                + "".join(f"bool bad{i}(A a) {{ return a < A(); }}\n"
                          f"bool good{i}(int a) {{ return a < {i}; }}\n" for i in range(4)))
        checked = []

        def check(library, mutations):
            checked.append(library)
            (self.folder / PATH).write_text(with_switches(text, dict(enumerate(mutations, 1))))
            return self.call("g++", "-std=c++20", "-I.", "-fsyntax-only", PATH,
                             env=os.environ | {"LC_ALL": "C"}).stderr

        order = list(in_random_order({PATH: text}, 1))
        self.assertEqual(choose(iter(order), 4, {PATH: "a"}, check),
                         [m for m in order if "A()" not in m.before])
        self.assertEqual(checked, ["a", "a"])

    def test_an_error_at_another_line_is_traced_to_its_mutant(self):
        order = list(in_random_order({PATH: SAMPLE}, 1))
        chosen = choose(iter(order), 2, {PATH: "a"},
                        lambda _, mutations: "b.h:1:1: error: no" * (order[0] in mutations))
        self.assertEqual(chosen, order[1:3])
        with self.assertRaisesRegex(Failed, "even without mutants"):
            choose(iter(order), 2, {PATH: "a"}, lambda *_: "b.h:1:1: error: no")
        with self.assertRaisesRegex(Failed, f"only {len(order)} mutants"):
            choose(iter(order), 100, {PATH: "a"}, lambda *_: "")


# Mutant 1 is not reached, 2 never differs, and the others change the seeds 3 and 7 of 10.
SIMULATOR = """
import json, os, sys
first, count = (int(sys.argv[sys.argv.index(flag) + 1]) for flag in ("--seed", "--seeds"))
mutant, seeds = int(os.environ["HOLDFAST_MUTANT"]), range(first, first + count)
print(mutant, first, count, file=open("../../calls", "a"), flush=True)
if mutant == 0:
    open(os.environ["HOLDFAST_MUTANT_LOG"], "a").write("2 1 reached\\n" + "".join(
        f"{k} {seed} differs\\n" for k in range(3, 10) for seed in (7, 3)))
failures, code = [], 0
if (mutant == 4 and 7 in seeds) or 11 in seeds:
    failures = [{"seed": "7", "kind": "safety", "violations": [{"property": "agreement"}]}]
    code = 12
if mutant == 5 or (mutant == 6 and count == 1):
    code = 14
if mutant == 7:
    os.kill(os.getpid(), 9)
if mutant >= 8:
    ballast = b"x" * (200 << 20) if mutant == 9 else None
    while True:
        pass
json.dump({"failures": failures, "totals": {"undecided": int(code == 14)}}, open("run.json", "w"))
sys.exit(code)
"""


class HuntTest(InFolder):
    def hunter(self, limits=Limits()):
        program = self.folder / "simulator"
        program.write_text(f"#!{sys.executable} -S{SIMULATOR}")
        program.chmod(0o755)
        return Hunter(str(program), self.folder / "runs", limits)

    def test_only_seeds_that_differ_are_run(self):
        hunter = self.hunter()
        baseline = hunter.baseline(10, 1)
        self.assertEqual([hunter.hunt(number, baseline) for number in range(1, 8)], [
            Result(10, False, "not reached"), Result(10, False, "never differs"),
            Result(10, False, "reached, by 2 of 10 seeds"), Result(10, True, "agreement", 7),
            Result(10, True, "too many undecided seeds (exit 14)"),
            Result(10, False, "reached, by 2 of 10 seeds"),
            Result(10, True, "crash of the simulator (signal 9)", 3)])
        self.assertEqual((self.folder / "calls").read_text().splitlines()[:5],
                         ["0 1 10", "3 3 1", "3 7 1", "4 3 1", "4 7 1"])

    def test_a_test_that_fails_saves_the_seeds(self):
        test = self.folder / "own_test"
        test.write_text('#!/bin/sh\n[ $HOLDFAST_MUTANT != 0 ] && exit $((HOLDFAST_MUTANT == 1))\n'
                        'printf "1 0 differs\\n2 0 differs\\n" >> "$HOLDFAST_MUTANT_LOG"\n')
        test.chmod(0o755)
        hunter = self.hunter()
        baseline = hunter.baseline(10, 1, [str(test)])
        self.assertEqual([hunter.hunt(number, baseline) for number in (1, 2)],
                         [Result(10, True, "test own_test"), Result(10, False, "never differs")])

    def test_a_hang_and_growing_memory_count_as_found(self):
        baseline = self.hunter().baseline(10, 1)
        self.assertEqual(self.hunter(Limits(0, 0)).hunt(8, baseline),
                         Result(10, True, "hang (no end within 0 s of processor time)", 3))
        self.assertEqual(self.hunter(Limits(worker_bytes=100 << 20)).hunt(9, baseline),
                         Result(10, True, "more than 100 MiB of memory", 3))

    def test_the_seeds_must_pass_without_mutants(self):
        with self.assertRaisesRegex(Failed, r"all mutants off .*agreement, seed 7"):
            self.hunter().baseline(11, 1)


class TableTest(InFolder):
    def test_totals_and_rows_follow_results_and_verdicts(self):
        mutations = (m for m in mutations_of(PATH, SAMPLE) if m.line > 6 and "comparison" in m.kind)
        mutants = [Mutant(number, m.path, m.line, m.kind, m.patch(SAMPLE))
                   for number, m in enumerate(itertools.islice(mutations, 4), 1)]
        record = Record(self.folder)
        record.put_draw(Draw("commit abc", "program", mutants))
        record.put_baseline(Baseline(10, 1, [], {}))
        record.put_result(1, Result(10, True, "agreement", 7))
        record.put_result(2, Result(10, False, "not reached"))
        record.put_result(3, Result(10, False, "reached, by 2 of 10 seeds"))
        record.put_result(4, Result(5, True, "of another number of seeds", 1))
        self.assertEqual(totals(record), "4 mutants: 0 found by tests, 1 more by seeds, 2 survived "
                                         "(not sorted yet: 2), 1 not hunted yet")
        record.put_result(4, Result(10, True, "test log_test"))
        record.put_verdict(mutants[1], "none", "a | b\n<i>")
        self.assertEqual(totals(record), "4 mutants: 1 found by tests, 1 more by seeds, 2 survived "
                                         "(harmless: 1, not sorted yet: 1)")
        rows = table(record, "command").splitlines()[-4:]
        self.assertTrue(rows[0].endswith("| found: agreement, seed 7 |  |"), rows[0])
        self.assertEqual(rows[1], r"| 2 | `protocol/a.cc:7` | shifted comparison "
                                  r"| `if (low >= high \|\|` → `if (low > high \|\|` "
                                  r"| survived: not reached | harmless, because a \| b \<i\> |")
        self.assertTrue(rows[2].endswith("| not sorted yet |"), rows[2])
        record.clear()
        self.assertEqual((record.draw(), len(record.verdicts())), (None, 1))
        record.put_verdict(mutants[1], "data", "it does")
        self.assertEqual(list(record.verdicts().values()), [["data", "it does"]])
        record.put_verdict(mutants[1], "none", "")
        self.assertEqual(record.verdicts(), {})


if __name__ == "__main__":
    unittest.main()
