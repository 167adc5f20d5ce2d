"""clang-tidy reads every changed file, in few units."""

import pathlib

import clang_tidy
from tree import Tree

FILES = {"a.h": "", "b.h": '#include "a.h"\n', "c.h": "", "small.cc": '#include "a.h"\n',
         "large.cc": '#include "b.h"\n#include "c.h"\n'}
UNITS = {name: ("c++", [f"{name}.cc"]) for name in ("small", "large")}


def test_the_units_that_read_a_change(tmp_path):
    for path, text in FILES.items():
        (tmp_path / path).write_text(text)

    def chosen(*changed):
        return sorted(clang_tidy.reading(Tree(tmp_path), UNITS, set(changed)))

    assert chosen("README.md") == []
    assert chosen("small.cc") == chosen("a.h") == ["small"]
    assert chosen("a.h", "large.cc") == ["large"]
    assert chosen("small.cc", "b.h") == ["large", "small"]


def test_without_the_commit_every_file_counts_as_changed():
    tree = Tree(pathlib.Path(__file__).parents[2])
    assert tree.changed_since("0" * 12) == tree.changed_since("") == set(tree.files)
