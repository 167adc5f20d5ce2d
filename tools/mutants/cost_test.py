#!/usr/bin/env python3
"""The cost of named mutants: that a switch does what its mutant does, and the file of times."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import cost_table
from block_switches import fits, with_blocks
from cost_table import Cost
from mutations import SWITCH_HEADER

PATH = "protocol/a.cc"
SAMPLE = """\
#include <cstdio>
struct Sum {
  int total = 1;
  int add(int n) {
    switch (n) {
      case 1:
        return 5;
    }
    for (int i = 0; i < n; ++i) {
      if (i == 3) break;
      total += i;
    }
    return total;
  }
};
int main() {
  std::printf("%d %d", Sum().add(1), Sum().add(9));
}
"""
MUTANTS = {
    1: (SAMPLE.replace("return 5", "return 6"), "6 4"),
    2: (SAMPLE.replace("      if (i == 3) break;\n", ""), "5 37"),
    3: (SAMPLE.replace("total += i", "total *= 2").replace("add(1)", "add(2)"), "4 8"),
    4: (SAMPLE.replace("<cstdio>\n", "<cstdio>\n#include <cstdlib>\n")
        .replace("= 1;\n", "= 1;\n  int more = -7;\n").replace("n total", "n std::abs(more)"),
        "5 7"),
}


class SwitchTest(unittest.TestCase):
    def test_each_switch_does_what_its_mutant_does(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(pathlib.Path(__file__).with_name(f"{SWITCH_HEADER}.in"), folder / SWITCH_HEADER)
        texts = {number: text for number, (text, _) in MUTANTS.items()}
        (folder / "a.cc").write_text(with_blocks(PATH, SAMPLE, texts))
        subprocess.run(["g++", "-std=c++20", "-w", "a.cc"], cwd=folder, check=True)
        for number, (_, output) in (MUTANTS | {0: (SAMPLE, "5 4")}).items():
            switch = {"HOLDFAST_MUTANT": str(number)}
            self.assertEqual(subprocess.check_output([folder / "a.out"], env=os.environ | switch,
                                                     text=True), output, number)

    def test_a_changed_declaration_does_not_fit(self):
        self.assertFalse(fits(PATH, SAMPLE, SAMPLE.replace("total = 1", "total = 1 + 1")))
        self.assertFalse(fits("protocol/a.proto", SAMPLE, MUTANTS[1][0]))


def found(seconds):
    return Cost(seconds, 7, "agreement", "members")


class TableTest(unittest.TestCase):
    RECORDED = {"a": found(1), "b": found(100), "c": Cost(120, None, "not found", "")}

    def test_the_file_keeps_every_field(self):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "cost.tsv"
        cost_table.write(file, self.RECORDED)
        self.assertEqual(cost_table.read(file), self.RECORDED)


if __name__ == "__main__":
    unittest.main()
