#!/usr/bin/env python3
"""source_hash_test.py PROGRAM: which changes of a tree change its source hash."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

PROGRAM = sys.argv.pop(1)
TREE = {
    "protocol/a.cc": '#include "protocol/b.h"\nint a = 1;\n',
    "protocol/b.h": "int b = 2;\n",
    "storage/c.proto": "message C {}\n",
    "sim/explore/d.cc": "int d;\n",
    "scenarios/script/e.cc": "int e;\n",
    "properties/f_test.cc": "int f;\n",
}


def hash_of(changes, *flags):
    with tempfile.TemporaryDirectory() as root:
        for name, text in (TREE | changes).items():
            if text is not None:
                path = pathlib.Path(root, name)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text)
        return subprocess.check_output([PROGRAM, root, *flags], text=True)


class SourceHash(unittest.TestCase):
    def test_a_move_with_new_includes_and_comments_keeps_it(self):
        moved = {"protocol/a.cc": None,
                 "protocol/z/a.cc": '// A.\n#include "protocol/y/b.h"\nint a =\n  1;\n',
                 "protocol/b.h": None, "protocol/y/b.h": TREE["protocol/b.h"]}
        self.assertEqual(hash_of(moved), hash_of({}))

    def test_code_and_schemas_change_it(self):
        for name in ("protocol/a.cc", "protocol/b.h", "storage/c.proto", "sim/new.cc",
                     "scenarios/subjects/services/new.cc"):
            self.assertNotEqual(hash_of({name: "changed"}), hash_of({}), name)

    def test_tests_and_scripts_do_not(self):
        for name in ("properties/f_test.cc", "protocol/tests/g.h", "scenarios/script/e.cc",
                     "tools/h.cc"):
            self.assertEqual(hash_of({name: "changed"}), hash_of({}), name)

    def test_the_checker_counts_on_request(self):
        changed = {"sim/explore/d.cc": "changed"}
        self.assertEqual(hash_of(changed), hash_of({}))
        self.assertNotEqual(hash_of(changed, "--with-checker"), hash_of({}, "--with-checker"))


if __name__ == "__main__":
    unittest.main()
