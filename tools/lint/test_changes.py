"""clang-tidy reads every changed file, in few units, and reports only on our code."""

import json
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


def test_only_our_own_use_of_a_deprecated_name_is_a_finding(tmp_path):
    root = tmp_path / "tree"
    (root / clang_tidy.COMMANDS).mkdir(parents=True)
    (root / ".clang-tidy").write_text("WarningsAsErrors: '*'\nHeaderFilterRegex: '.*'\n")
    (tmp_path / "library.h").write_text("[[deprecated]] int old();\nint used = old();\n")
    (root / clang_tidy.COMMANDS / "compile_commands.json").write_text(
        json.dumps([{"directory": str(root), "file": "a.cc", "command": f"c++ -c {root}/a.cc"}]))

    def findings(code):
        (root / "a.cc").write_text(f'#include "{tmp_path}/library.h"\n{code}\n')
        return [found[:3] for found in
                clang_tidy._analyse(Tree(root), str(root / "a.cc"), "a.cc", clang_tidy.QUICK)]

    assert findings("") == []
    assert findings("int ours = old();") == [
        ("a.cc", 2, "clang-diagnostic-deprecated-declarations")]
