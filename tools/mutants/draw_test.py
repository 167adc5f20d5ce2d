#!/usr/bin/env python3
"""Drawn mutants: what is changed, that a switch does what its patch does, and the table."""

import itertools
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from bug_classes import CACHE, COUNTER, FLAG, TIMER, bugs_of_classes
from draw_choice import choose, in_random_order
from draw_record import Draw, Mutant, Record, Result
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
            int main(int count, char** words) {{ for (int seed = 1; seed <= 25; ++seed) {{
              const int a = seed % 5, b = seed / 5;
              if (count == 1 || std::atoi(words[1]) == seed) {{ {calls} }} }} }}""")
        built = self.call("g++", "-std=c++23", "-w", "main.cc", "-o", "main")
        self.assertEqual(built.returncode, 0, built.stderr)

        def rows(*seed, **switches):
            output = self.call("./main", *seed, env=os.environ | switches, check=True).stdout
            return [line.split() for line in output.splitlines()]

        off = [row for seed in map(str, range(1, 26))
               for row in rows(seed, HOLDFAST_MUTANT_LOG=seed)]
        logs = {seed: (self.folder / str(seed)).read_text().splitlines() for seed in range(1, 26)}
        for number, seed, original, patched, switched in off:
            self.assertEqual(switched, original)
            if patched != original:
                self.assertIn(f"{number} differs", logs[int(seed)], every[int(number) - 1])
        shifted = next(n for n, m in enumerate(every, 1) if m.after == "low > high")
        self.assertEqual([seed for seed in logs if f"{shifted} differs" in logs[seed]],
                         [6, 12, 18, 24])
        for on, mutation in enumerate(every, 1):
            for number, _, original, patched, switched in rows(HOLDFAST_MUTANT=f"999,{on}"):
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
            return self.call("g++", "-std=c++23", "-I.", "-fsyntax-only", PATH,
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


class ClassesTest(unittest.TestCase):
    @staticmethod
    def bugs(body, header=""):
        text = f"A::A() : a_{{1}} {{}}\n\nvoid A::f(Slot& slot, int left) {{\n{body}\n}}\n"
        found = bugs_of_classes({PATH: text, "protocol/a.h": header})
        return {name.removeprefix(f"{PATH} A::f: "): m.kind for name, m in found.items()}

    def test_each_class_takes_state_and_no_local_variable(self):
        body = """--size_; left -= 1; slot.sent = false; bool ok = false; ok = false; ++size_;
                  known_.erase(id); std::erase_if(old_, g); last_ = {}; names.clear();
                  timer_.set(at); due_ = loop_.now() + k; if (a) --size_; is_due_ = now > due_;"""
        self.assertEqual(self.bugs(body), {
            "size_ -= 1": COUNTER, "size_ -= 1 #2": COUNTER, "slot.sent = false": FLAG,
            "known_.erase(id)": CACHE, "std::erase_if(old_, g)": CACHE, "last_ = {}": CACHE,
            "timer_.set(at)": TIMER, "due_ = loop_.now() + k": TIMER})

    def test_a_counter_keeps_its_name_when_it_becomes_an_amount(self):
        self.assertEqual(self.bugs("bytes_.remove(n); bytes_.clear();", "Amount bytes_;"),
                         self.bugs("\n\ng(); bytes_ -= n; bytes_ = 0;"))

    def test_checks_of_state_are_left_alone(self):
        text = "void A::check_state() const {\n  if (a < b) sum_ -= 1;\n}\n"
        self.assertEqual((bugs_of_classes({PATH: text}), mutations_of(PATH, text)), ({}, []))


class TableTest(InFolder):
    def test_totals_and_rows_follow_results_and_verdicts(self):
        mutations = (m for m in mutations_of(PATH, SAMPLE) if m.line > 6 and "comparison" in m.kind)
        mutants = [Mutant(number, m.path, m.line, m.kind, m.patch(SAMPLE))
                   for number, m in enumerate(itertools.islice(mutations, 4), 1)]
        record = Record(self.folder / "draw")
        record.put_draw(Draw("commit abc", "program", mutants))
        record.put_results({1: Result(how="agreement", seed=7), 2: Result(10),
                            3: Result(10, is_reached=True, passes=2)})
        self.assertEqual(totals(record).splitlines()[-1],
                         "* all: 1 of 4 found (25%); not sorted yet: 2; not hunted yet: 1")
        record.put_results({4: Result(how="test log_test")})
        record.put_verdict(mutants[1], "none", "a | b\n<i>")
        flipped, shifted, every = totals(record).splitlines()
        self.assertEqual(every, "* all: 2 of 4 found (50%), 1 of them by tests, 67% without the "
                                "harmless ones; harmless: 1, not sorted yet: 1")
        self.assertTrue(shifted.startswith("* shifted comparison: 0 of 1 found"), shifted)
        rows = table(record, "command").splitlines()[-4:]
        self.assertTrue(rows[0].endswith("| found: agreement, seed 7 |  |"), rows[0])
        self.assertEqual(rows[1], r"| 2 | `protocol/a.cc:7` | shifted comparison "
                                  r"| `if (low >= high \|\|` → `if (low > high \|\|` "
                                  "| survived: not reached in 10 seeds "
                                  r"| harmless, because a \| b \<i\> |")
        self.assertTrue(rows[2].endswith("| not sorted yet |"), rows[2])
        record.clear()
        self.assertEqual((record.draw(), len(record.verdicts())), (None, 1))
        record.put_verdict(mutants[1], "data", "it does")
        self.assertEqual(list(record.verdicts().values()), [["data", "it does"]])
        record.put_verdict(mutants[1], "none", "")
        self.assertEqual(record.verdicts(), {})


if __name__ == "__main__":
    unittest.main()
