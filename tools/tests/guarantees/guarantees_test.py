#!/usr/bin/env python3
"""The table of guarantees names only what exists: guarantees_test.py PROGRAM CTEST BUILD-DIRECTORY

Needs tools/lint on PYTHONPATH.
"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import documents
import mutant_files

ROOT = pathlib.Path(__file__).resolve().parents[3]
PROGRAM, CTEST, BUILD = sys.argv[1:]


def output_of(*line):
    return subprocess.run(line, stdout=subprocess.PIPE, text=True, check=True).stdout


def ctest_names():
    # In the build directory itself, CTest would replace the log of the tests that are running.
    with tempfile.TemporaryDirectory() as folder:
        build = pathlib.Path(BUILD).resolve()
        pathlib.Path(folder, "CTestTestfile.cmake").write_text(f'subdirs("{build}")\n')
        listed = json.loads(output_of(CTEST, "--test-dir", folder, "--show-only=json-v1"))
    return {test["name"] for test in listed["tests"]}


def googletest_cases():
    return {
        f"{suite}.{case}"
        for folder in ("protocol", "real", "scenarios", "storage", "tools/tests")
        for file in (ROOT / folder).rglob("*_test.cc")
        for suite, case in re.findall(r"^TEST(?:_F)?\((\w+),\s*(\w+)\)", file.read_text(), re.M)
    }


class Guarantees(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        listed = json.loads(output_of(PROGRAM, "list", "--json"))
        cls.rows = listed["guarantees"]
        cls.judges = {row["name"] for row in listed["properties"]}
        cls.tests = ctest_names()
        cls.cases = googletest_cases()

    def mistakes_in(self, row):
        path, _, section = row["page"].partition("#")
        if not (ROOT / path).is_file():
            yield f"there is no page {path}"
        elif section and section not in documents.anchors_of((ROOT / path).read_text()):
            yield f"there is no section {row['page']}"
        if row["judge"] and row["judge"] not in self.judges:
            yield f"there is no judge {row['judge']}"
        if bool(row["judge"]) == bool(row["why_no_seed"]):
            yield "a row needs either a judge or a reason why no seed checks it"
        test, _, case = (row["test"] or "").partition(" ")
        if test and test not in self.tests:
            yield f"there is no CTest test {test}"
        if case and case not in self.cases:
            yield f"there is no GoogleTest case {case}"
        if row["mutant"]:
            yield from self.mistakes_in_mutant(row)

    def mistakes_in_mutant(self, row):
        file = ROOT / "properties" / "mutants" / f"{row['mutant']}{mutant_files.SUFFIX}"
        if not file.is_file():
            yield f"there is no mutant {row['mutant']}"
            return
        mutant = mutant_files.parse(file, file.read_text())
        if row["judge"] and row["judge"] not in mutant.caught_by:
            yield f"Caught-by of {mutant.name} lacks {row['judge']}"
        if not row["judge"] and " ".join(mutant.test) != row["test"]:
            yield f"Test of {mutant.name} is not {row['test']}"

    def test_every_row_names_what_exists(self):
        found = [f"{row['statement']} {why}" for row in self.rows for why in self.mistakes_in(row)]
        if found:
            self.fail("correct tools/holdfast-sim/guarantees.cc:\n" + "\n".join(found))

    def test_wrong_rows_are_noticed(self):
        judged = next(row for row in self.rows if row["judge"] == "durability" and row["mutant"])
        tested = next(row for row in self.rows if not row["judge"] and row["mutant"])
        for row, change, said in (
            (judged, {"page": "none.proto"}, "no page"),
            (judged, {"page": "README.md#none"}, "no section"),
            (judged, {"judge": "none"}, "no judge"),
            (judged, {"judge": "steady"}, "lacks steady"),
            (judged, {"mutant": "none"}, "no mutant"),
            (judged, {"test": "none"}, "no CTest test"),
            (judged, {"test": "log_test LogTest.None"}, "no GoogleTest case"),
            (tested, {"test": "log_test"}, "is not log_test"),
            (tested, {"why_no_seed": None}, "either a judge or a reason"),
        ):
            self.assertIn(said, "\n".join(self.mistakes_in(row | change)))

    def test_the_text_has_every_row_and_shows_the_gaps(self):
        text = " ".join(output_of(PROGRAM, "list").split())
        for row in self.rows:
            evidence = f"test {row['test']}" if row["test"] else "not tested"
            if row["judge"]:
                mutant = f"mutant {row['mutant']}" if row["mutant"] else "no mutant"
                evidence = f"judge {row['judge']}, {mutant}"
            wanted = f"{row['statement']} {row['page']} {evidence}"
            self.assertTrue(wanted in text, f"the text lacks: {wanted}")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
