#!/usr/bin/env python3
"""One build with many mutants: that a switch does what its mutant does, and what is left out."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from block_switches import changed_blocks
from mutations import mutations_of
from source_copy import SourceCopy
from switched_build import SwitchedBuild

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
PRESETS = """{"version": 6, "configurePresets": [
  {"name": "fast", "generator": "Ninja", "binaryDir": "${sourceDir}/build/fast"}]}"""
PROJECT = """\
cmake_minimum_required(VERSION 4.4)
project(sample LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
include_directories(.)
add_executable(a protocol/a.cc)
"""


class SwitchTest(unittest.TestCase):
    def test_each_switch_does_what_its_mutant_does(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = {PATH: SAMPLE, "CMakeLists.txt": PROJECT, "CMakePresets.json": PRESETS}
        (root / "protocol").mkdir()
        for path, text in files.items():
            (root / path).write_text(text)
        dropped = next(m for m in mutations_of(PATH, SAMPLE) if m.before == "total += i;")
        build = SwitchedBuild(SourceCopy(root, list(files), root / "work"), 1, {8: dropped})
        for number, (text, _) in MUTANTS.items():
            self.assertTrue(build.add(number, {PATH: text}))
        build.add(9, {PATH: SAMPLE.replace("return 5", "return gone")})
        build.build(["a"])
        self.assertEqual(list(build.left_out), [9])
        self.assertIn("gone", build.left_out[9])
        outputs = {number: output for number, (_, output) in MUTANTS.items()}
        for on, output in (outputs | {"": "5 4", 8: "5 1"}).items():
            self.assertEqual(subprocess.check_output(
                [build.folder / "a"], env=os.environ | {"HOLDFAST_MUTANT": str(on)}, text=True),
                output, on)
        self.assertEqual(build.overlapping(2) - {9}, {1, 3, 4})

    def test_a_changed_declaration_does_not_fit(self):
        changed = SAMPLE.replace("total = 1", "total = 1 + 1")
        self.assertIsNone(changed_blocks(PATH, SAMPLE, changed))
        self.assertIsNone(changed_blocks("protocol/a.proto", SAMPLE, MUTANTS[1][0]))


if __name__ == "__main__":
    unittest.main()
