#!/usr/bin/env python3
"""Shows that ./dev check fails where it must, in scratch copies, and only there."""

import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.insert(0, str(HERE))

import check_layers  # noqa: E402
import documents  # noqa: E402
import limits  # noqa: E402
import literals  # noqa: E402
import mutant_files  # noqa: E402
import replacements  # noqa: E402
import rooms  # noqa: E402
import scripts  # noqa: E402
import tidy  # noqa: E402
from tree import Source, Tree  # noqa: E402

MACHINE_PATH = "/" + "work/main/x"

# A tree of two layers that passes every check.
CLEAN = {
    "CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
project(scratch LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_VERIFY_INTERFACE_HEADER_SETS ON)
set(HOLDFAST_TESTS ON)
include(tools/cmake/HoldfastLayer.cmake)
enable_testing()
add_subdirectory(protocol/env)
add_subdirectory(storage)
""",
    "protocol/env/CMakeLists.txt": "holdfast_layer(env HEADERS tick.h SOURCES tick.cc)\n",
    "protocol/env/tick.h": """#pragma once

namespace holdfast {

// The number after `n`.
int tick(int n);

}  // namespace holdfast
""",
    "protocol/env/tick.cc": """#include "protocol/env/tick.h"

namespace holdfast {

int tick(int n) {
  return n + 1;
}

}  // namespace holdfast
""",
    "storage/CMakeLists.txt": "holdfast_layer(storage HEADERS shelf.h SOURCES shelf.cc DEPS env)\n",
    "storage/shelf.h": """#pragma once

#include <vector>

namespace holdfast {

struct Shelf {
  std::vector<int> books;
};

int next_free(const Shelf& shelf);

}  // namespace holdfast
""",
    "storage/shelf.cc": """#include "storage/shelf.h"

#include "protocol/env/tick.h"

namespace holdfast {

int next_free(const Shelf& shelf) {
  return tick(static_cast<int>(shelf.books.size()));
}

}  // namespace holdfast
""",
}


def write(folder, files):
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)


class DevCheck(unittest.TestCase):
    """The whole ./dev check, as people and CI call it, in a scratch tree."""

    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory()
        cls.scratch = pathlib.Path(cls.folder.name) / "tree"
        cls.scratch.mkdir()
        for path in ("dev", ".clang-format", ".clang-tidy", "CMakePresets.json", "tools/packages.txt"):
            (cls.scratch / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / path, cls.scratch / path)
        for path in ("tools/lint", "tools/cmake"):
            shutil.copytree(ROOT / path, cls.scratch / path, ignore=shutil.ignore_patterns("__pycache__"))
        # Only the scripts above came along.
        unlinted = cls.scratch / scripts.UNLINTED
        here = [line for line in unlinted.read_text().splitlines() if (cls.scratch / line).exists()]
        unlinted.write_text("\n".join(here) + "\n")
        (cls.scratch / "tools/lint/fixed_limits.txt").write_text("")
        # The copied files name these pages.
        pages = ("reference/building", "program/cpp", "internals/architecture", "operate/upgrading",
                 "internals/adr/0004-results-of-storage", "internals/testing", "internals/mutants",
                 "start/first-service", "start/first-simulation", "internals/releasing", "README")
        write(cls.scratch, {f"docs/{page}.md": "# A page\n" for page in pages} | CLEAN)
        write(cls.scratch, {rooms.ARCHITECTURE: "# A page\n\nThe folders are `protocol/env` and `storage`.\n"})

    @classmethod
    def tearDownClass(cls):
        cls.folder.cleanup()

    def setUp(self):
        write(self.scratch, CLEAN)

    def dev_check(self, *arguments):
        run = subprocess.run(["./dev", "check", *arguments], cwd=self.scratch, capture_output=True, text=True,
                             stdin=subprocess.DEVNULL)
        return run.returncode, run.stdout + run.stderr

    def replace(self, path, old, new):
        text = CLEAN[path]
        self.assertIn(old, text)
        (self.scratch / path).write_text(text.replace(old, new))

    def assert_found(self, *expected):
        status, output = self.dev_check()
        self.assertEqual(status, 1, output)
        for part in expected:
            self.assertIn(part, output)

    def test_clean_tree_passes(self):
        status, output = self.dev_check()
        self.assertEqual(status, 0, output)
        self.assertIn("check: clean in 4 sources", output)

    def test_wrong_include_direction(self):
        self.replace("protocol/env/tick.cc", '#include "protocol/env/tick.h"\n',
                     '#include "protocol/env/tick.h"\n\n#include "storage/shelf.h"\n')
        self.assert_found("protocol/env/tick.cc:3: layer: protocol/env/ may not include storage/")

    def test_unformatted_file(self):
        self.replace("storage/shelf.cc", "  return tick(", "    return   tick(")
        self.assert_found("storage/shelf.cc:7: format: run clang-format -i storage/shelf.cc")

    def test_header_that_does_not_stand_alone(self):
        # The .cc compiles: it includes what the header forgot before the header.
        self.replace("storage/shelf.h", "#include <vector>\n\n", "")
        self.replace("storage/shelf.cc", '#include "storage/shelf.h"\n\n#include "protocol/env/tick.h"\n',
                     '#include <vector>\n\n#include "protocol/env/tick.h"\n\n#include "storage/shelf.h"\n')
        self.assert_found("storage/shelf.h:6: stand-alone: does not compile by itself", "include what it uses")

    def test_header_whose_source_includes_it_first(self):
        self.replace("storage/shelf.h", "#include <vector>\n\n", "")
        self.assert_found("storage/shelf.h:6: clang-diagnostic-error: ")

    def test_wall_clock_in_protocol(self):
        self.replace("protocol/env/tick.cc", '#include "protocol/env/tick.h"\n',
                     '#include "protocol/env/tick.h"\n\n#include <chrono>\n')
        text = (self.scratch / "protocol/env/tick.cc").read_text()
        (self.scratch / "protocol/env/tick.cc").write_text(text.replace(
            "return n + 1;",
            "return n + static_cast<int>(std::chrono::system_clock::now().time_since_epoch().count());"))
        self.assert_found("protocol/env/tick.cc:3: clock:", "protocol/env/tick.cc:8: clock: `system_clock`")

    def test_names_and_sizes(self):
        self.replace("storage/shelf.cc", "namespace holdfast {\n",
                     "namespace holdfast {\n\nint AddAll(int a, int b, int c, int d, int e, int f) {\n"
                     "  return a + b + c + d + e + f;\n}\n")
        self.assert_found("storage/shelf.cc:7: readability-identifier-naming:",
                          "storage/shelf.cc:7: readability-function-size:")
        self.assertEqual(self.dev_check("--skip", "clang-tidy")[0], 0)
        self.assertEqual(self.dev_check("clang-tidy")[0], 1)

    def test_wrong_choice_of_checks(self):
        for arguments, text in [(["x"], "there is no check x"), (["--skip", "x"], "there is no check x"),
                                (["--skip", "format", "format"], "leaves no check")]:
            status, output = self.dev_check(*arguments)
            self.assertEqual(status, 2, output)
            self.assertIn(text, output)

    def test_sources_compiled_together_are_still_checked_one_by_one(self):
        self.replace("storage/CMakeLists.txt", "SOURCES shelf.cc", "SOURCES own.cc shelf.cc")
        own = self.scratch / "storage/own.cc"
        self.addCleanup(own.unlink)
        own.write_text("namespace holdfast {\nnamespace {\n\nint tick(int Last) {\n  return Last;\n}\n\n"
                       "}  // namespace\n}  // namespace holdfast\n")
        self.assert_found("storage/shelf.cc:8: together: storage/own.cc has a tick() of its own",
                          "storage/own.cc:4: readability-identifier-naming:")

    def test_layer_that_needs_more_than_it_declares_does_not_link(self):
        self.assertEqual(self.dev_check()[0], 0)
        self.replace("storage/CMakeLists.txt", " DEPS env", "")
        run = subprocess.run(["./dev", "build"], cwd=self.scratch, capture_output=True, text=True,
                             stdin=subprocess.DEVNULL)
        self.assertEqual(run.returncode, 1, run.stdout)
        self.assertIn("undefined reference to `holdfast::tick(int)'", run.stderr)


class Rules(unittest.TestCase):
    """One source per rule that has it, and one that looks like it and is fine."""

    BROKEN = {
        "unordered": "std::unordered_map<int, int> seen;",
        "random": "int n = rand();",
        "clock": "auto now = std::chrono::steady_clock::now();",
        "thread": "std::thread worker(run);",
        "environment": 'const char* home = std::getenv("HOME");',
        "pointer-key": "std::map<const Node*, int> ranks;",
        "double": "const double rate = 1;",
        "thread_local": "thread_local int depth;",
        "static": "void f() {\n  static int calls = 0;\n}",
        "static ": "namespace holdfast {\nint calls = 0;\n}",
        "static  ": "namespace {\nstd::map<int, int> seen{{1, 2}};\n}",
        "catch-all": "void f() {\n  try {\n  } catch (...) {\n  }\n}",
        "disabled-test": "TEST(A, DISABLED_b) { EXPECT_TRUE(false); }",
        "empty-test": "TEST(A, b) {\n  // Later.\n}",
        "empty-test ": "TEST(A, b) {\n  std::vector<int> v;\n  v.push_back(1);\n}",
        "dead-code": "// next = begin + 1;",
        "error-text": 'void f() {\n  if (failure_->text.starts_with("the disk")) stop();\n}',
        "error-text ": "void f() {\n  if (status.error().text.find(kWords) == 0) stop();\n}",
        "error-text  ": 'void f() {\n  if (failed.text == "busy") wait();\n}',
        "banner": "// Copyright somebody.",
        "marker": "int n = 0;  // NOLINT",
    }
    FINE = [
        "// An unordered_map would do, a double too; catch (...) would not.",
        'const char* text = "std::thread, rand(), 1.5, TODO";',
        "Instant time() const;",
        "Knob::time(knobs);",
        "const auto at = clock.time();",
        "static constexpr int kLimit = 1'000'000;",
        "static Value nop();",
        "namespace a::b {\nconst std::map<int, int> kSeen{{1, 2}};\nusing X = int;\nenum class E { kA = 1 };\n}",
        "namespace {\nint f(int n = 1) {\n  int x = n;\n  return x;\n}\nstruct S {\n  int n = 0;\n};\n}",
        'extern "C" int f(int a) {\n  int b = a;\n  b++;\n  return b;\n}',
        "#define X(a) \\\n  int a = 0;\nX(b)\nclass C;\nint next(int);",
        "static const std::map<Position, int> kTable = {};",
        "struct S {\n  std::map<NodeId, Node*> nodes;\n};",
        "TEST(A, b) {\n  EXPECT_EQ(1, 1);\n}",
        "struct S {\n  void run() { EXPECT_EQ(1, 1); }\n};\nTEST(A, b) {\n  S s;\n  s.run();\n}",
        "void f() {\n  print(failure.text.substr(0, failure.text.find('\\n')));\n}",
        'void f() {\n  if (text.starts_with("0x") || failed.text == "") stop();\n}',
        "// It holds, then; the rest follows.",
        "// as the pair (ballot, position);",
        "// lint: allow(double) printed only\nconst double rate = 1;",
        "const int n = f();  // NOLINT(bugprone-use-after-move): moved back above",
    ]

    def rules_of(self, text, path="protocol/x.cc"):
        return {finding.rule for finding in tidy.check_source(Source(path, text + "\n"))}

    def test_every_rule_finds_its_own(self):
        for rule, text in self.BROKEN.items():
            with self.subTest(rule):
                self.assertIn(rule.strip(), self.rules_of(text))

    def test_what_only_looks_like_it_passes(self):
        for text in self.FINE:
            with self.subTest(text):
                self.assertEqual(self.rules_of(text), set())

    def test_determinism_is_asked_only_where_it_holds(self):
        self.assertEqual(self.rules_of(self.BROKEN["clock"], "real/ports/clock.cc"), set())
        self.assertEqual(self.rules_of(self.BROKEN["catch-all"], "real/ports/clock.cc"), {"catch-all"})

    def test_the_rules_of_mesos_stay_with_the_tests(self):
        planted = "void f(NodeOptions& options) { options.mesos_compat.d1 = true; }"
        self.assertEqual(self.rules_of(planted, "real/daemon/daemon.cc"), {"mesos-compat"})
        self.assertEqual(self.rules_of(planted, "real/cli/main.cc"), {"mesos-compat"})
        self.assertEqual(self.rules_of(planted, "scenarios/cluster.cc"), set())
        self.assertEqual(self.rules_of(planted, "real/daemon/daemon_test.cc"), set())

    def test_marker_needs_reason_and_finding(self):
        self.assertEqual(self.rules_of("const double r;  // lint: allow(double)"), {"marker"})
        self.assertEqual(self.rules_of("const int r;  // lint: allow(double) it is printed"), {"marker"})

    def test_file_cap(self):
        self.assertEqual(self.rules_of("\n" * 799), set())
        self.assertEqual(self.rules_of("\n" * 800), {"file-size"})

    def test_header_needs_its_pragma(self):
        self.assertEqual(self.rules_of("// About.\nint f();", "sim/x.h"), {"pragma-once"})
        self.assertEqual(self.rules_of("// About.\n#pragma once\nint f();", "sim/x.h"), set())


class Trees(unittest.TestCase):
    """Rules about more than one file."""

    def found(self, check, files):
        with tempfile.TemporaryDirectory() as folder:
            write(pathlib.Path(folder), files)
            return {(f.path, f.rule) for f in check(Tree(folder))}

    def test_dead_files(self):
        files = dict(CLEAN)
        files["storage/lost.cc"] = '#include "storage/shelf.h"\n'
        files["storage/CMakeLists.txt"] += "# lost_too.cc\n"
        self.assertEqual(self.found(tidy.check, files),
                         {("storage/lost.cc", "dead-file"), ("storage/CMakeLists.txt", "dead-code")})

    def test_a_limit_is_lowered_or_listed(self):
        header = {"storage/shelf.h": "constexpr std::size_t kBooksMax = 9;\n"}
        lowered = {"storage/shelf.cc": '#include "storage/shelf.h"\nAmount a{Limit::kBooks, kBooksMax};\n'}
        elsewhere = {"storage/desk.cc": "Amount a{Limit::kBooks, kBooksMax};\n"}
        listed = {limits.TABLE: "# A format.\nstorage/shelf.h kBooksMax\n"}
        self.assertEqual(self.found(limits.check, header | elsewhere), {("storage/shelf.h", "limit")})
        self.assertEqual(self.found(limits.check, header | lowered), set())
        self.assertEqual(self.found(limits.check, header | listed), set())
        self.assertEqual(self.found(limits.check, header | lowered | listed), {(limits.TABLE, "limit")})

    def test_header_nobody_includes(self):
        files = dict(CLEAN)
        files["storage/CMakeLists.txt"] = files["storage/CMakeLists.txt"].replace("shelf.h", "shelf.h spare.h")
        files["storage/spare.h"] = "#pragma once\n"
        self.assertEqual(self.found(tidy.check, files), {("storage/spare.h", "dead-file")})

    def test_paths_of_this_machine_and_unfinished_work(self):
        files = dict(CLEAN)
        files["README.md"] = f"See {MACHINE_PATH}.\n"
        files["storage/CMakeLists.txt"] += "# TODO: more\n"
        self.assertEqual(self.found(tidy.check, files),
                         {("README.md", "machine-path"), ("storage/CMakeLists.txt", "unfinished")})

    def test_what_documents_name_exists(self):
        files = dict(CLEAN)
        files["scenarios/catalog/catalog.cc"] = 'const char* names[] = {"duel"};\n'
        files["scenarios/CMakeLists.txt"] = "catalog/catalog.cc a_test.cc\n"
        files["scenarios/a_test.cc"] = "TEST(A, Is) { EXPECT_TRUE(true); }\n"
        named = "`scenarios/a_test.cc`: `A.Is`; scenario `duel`; `scenarios/compat/NAME.plan`\n"
        files["docs/fine.md"] = named
        self.assertEqual(self.found(tidy.check, files), set())
        for broken in (named.replace("A.Is", "A.Was"), named.replace("a_test", "b_test"), named.replace("duel", "trio")):
            files["docs/fine.md"] = broken
            self.assertEqual(self.found(tidy.check, files), {("docs/fine.md", "doc-link")})

    def layers(self, path, include):
        return {rule for _, rule in self.found(check_layers.check, {path: f"#include {include}\n"})}

    def test_every_arrow_of_the_table(self):
        folders = [layer for layer in check_layers.ALLOWED if layer != check_layers.MODEL]
        for own in folders:
            for theirs in folders:
                legal = own == theirs or theirs in check_layers.ALLOWED[own]
                with self.subTest(f"{own} -> {theirs}"):
                    self.assertEqual(self.layers(f"{own}/x.cc", f'"{theirs}/y.h"'), set() if legal else {"layer"})

    def test_a_folder_belongs_to_the_layer_above_it(self):
        self.assertEqual(self.layers("protocol/paxos/x.cc", '"protocol/codec/y.h"'), set())
        self.assertEqual(self.layers("storage/files/x.cc", '"protocol/paxos/y.h"'), {"layer"})

    def test_a_large_folder_is_a_warning(self):
        most = {f"tools/x/{number}.py": "" for number in range(rooms.SOURCES_MAX)}
        self.assertEqual(self.found(rooms.warnings, most | {"tools/x/page.html": "", "tools/x/y/z.cc": ""}), set())
        self.assertEqual(self.found(rooms.warnings, most | {"tools/x/z.cc": ""}), {("tools/x/0.py", "room-size")})
        self.assertEqual(self.found(rooms.check, most | {"tools/x/z.cc": ""}), set())
        core = {path.replace("tools/", "protocol/"): text for path, text in most.items()}
        self.assertEqual(self.found(rooms.warnings, core | {"protocol/x/z.cc": ""}), {("protocol/x/0.py", "room-size")})

    def test_a_folder_has_a_line_in_the_architecture(self):
        files = {rooms.ARCHITECTURE: "| `real/a` | one topic; see `real/b/b.h` |\n", "real/a/a.h": "", "real/a/tests/t.cc": ""}
        self.assertEqual(self.found(rooms.check, files), set())
        self.assertEqual(self.found(rooms.check, files | {"real/b/b.h": ""}), {("real/b/b.h", "room-topic")})

    def test_folders_in_a_circle(self):
        files = {
            "real/a/a.h": '#include "real/b/b.h"\n#include "real/a/more.h"\n', "real/a/more.h": "",
            "real/b/b.h": '#include "real/c/c.h"\n', "real/c/c.h": "#include <real/a/more.h>\n",
        }
        self.assertEqual(self.found(rooms.check, files), set())
        files["real/c/c_test.cc"] = '#include "real/a/more.h"\n'
        self.assertEqual(self.found(rooms.check, files), {
            ("real/a/a.h", "room-cycle"), ("real/b/b.h", "room-cycle"), ("real/c/c_test.cc", "room-cycle")})

    def test_what_only_benchmarks_may_include(self):
        self.assertEqual(self.layers("sim/x_bench.cc", '"sim/y_bench.h"'), set())
        self.assertEqual(self.layers("tools/bench/x.cc", '"sim/y_bench.h"'), set())
        for path in ["sim/x.cc", "sim/x_test.cc", "tools/x.cc", "scenarios/x.cc"]:
            with self.subTest(path):
                self.assertEqual(self.layers(path, '"sim/y_bench.h"'), {"layer"})

    def test_the_blanks_that_matter(self):
        table = check_layers.ALLOWED
        self.assertFalse({"protocol", "protocol/codec", "storage"} & set(table["sim"]), "sim knows no Paxos")
        self.assertFalse({"sim", "storage"} & set(table["properties"]), "judges know events only")
        self.assertFalse({"protocol", "storage", "sim"} & set(table["real/ports"]), "real/ports knows no Paxos")
        for layer, may in table.items():
            programs = "tools"
            self.assertTrue(layer.startswith(programs) or not any(l.startswith(programs) for l in may),
                            f"{layer} includes a program")

    def test_what_comes_from_outside(self):
        self.assertEqual(self.layers("sim/x.cc", "<leveldb/env.h>"), set())
        self.assertEqual(self.layers("protocol/x.cc", "<leveldb/env.h>"), {"layer"})
        self.assertEqual(self.layers("protocol/x.cc", "<gtest/gtest.h>"), {"layer"})
        self.assertEqual(self.layers("protocol/x_test.cc", "<gtest/gtest.h>"), set())
        self.assertEqual(self.layers("storage/x.cc", '"storage/store_conformance.h"'), {"layer"})
        self.assertEqual(self.layers("protocol/x.cc", '"types.h"'), {"include-path"})
        self.assertEqual(self.layers("extra/x.cc", "<map>"), {"layer"})


class Documents(unittest.TestCase):
    """The manual is about today's product, and its links lead somewhere."""

    FINE = """# A page

A replica answers `20 May 2020` and [links](docs/b.md#the-second-part-of-b), [folders](docs) and
[others](https://example.org/x#y). Keys such as 0000000001 are no hashes, nor is 1,234,567.

| {wide} |

```
{wide} and has times: 2026-01-02T03:04:05 [no](link.md), mend
```
"""
    OTHER = "# B\n\n## The *second* part: `of` B\n"

    def found(self, readme: str, **files: str) -> list[tuple[str, int, str]]:
        with tempfile.TemporaryDirectory() as folder:
            pages = {"README.md": readme, "docs/b.md": self.OTHER, "storage/notes.md": "anew\n"}
            write(pathlib.Path(folder), pages | files)
            return sorted((f.path, f.line, f.rule) for f in documents.check(Tree(folder)))

    def test_a_plain_page_passes(self) -> None:
        self.assertEqual(self.found(self.FINE.replace("{wide}", "wider than prose " * 9)), [])

    def test_words(self) -> None:
        for wrong in ("Made on 2026-11-30.", "Measured on 20 May 2026.", "In December 2026 it was.",
                      "As of 4e87213 it holds.", "```\ncore fed54b0bc209b2eb\n```",
                      "It was 4.2 in earlier runs.", "Whoever calls", "It waits for ever.",
                      "It begins anew.", "It asks in vain.", "Mend the file.",
                      "It befalls a member.", "The flag wants at most one hour."):
            line = 2 if wrong.startswith("```") else 1
            self.assertEqual(self.found(wrong), [("README.md", line, "doc-words")], wrong)

    def test_links(self) -> None:
        for wrong in ("[a](docs/c.md)", "[a](docs/b.md#third)", "[a](#b)", "![a](docs/a.png)"):
            found = self.found(f"# A\n\n{wrong}\n")
            self.assertEqual(found, [("README.md", 3, "doc-link")], wrong)
        below = {"docs/adr/0001.md": "[b](../b.md#b)\n"}
        self.assertEqual(self.found("[notes](storage/notes.md)\n", **below), [])

    def test_a_link_out_of_the_packaged_folder(self) -> None:
        outside = {"docs/adr/0001.md": "[a](../../README.md#a)\n"}
        self.assertEqual(self.found("# A\n", **outside), [("docs/adr/0001.md", 1, "doc-link")])

    def test_pages_that_other_files_name(self) -> None:
        for name, text in (("tools/main.cc", '\nputs("see docs/b.md");\n'),
                           ("tools/a.service", "\nfile:///usr/share/doc/holdfast/b.md\n")):
            self.assertEqual(self.found("# A\n", **{name: text}), [])
            self.assertEqual(self.found("# A\n", **{name: text.replace("b.md", "c.md")}),
                             [(name, 2, "doc-link")])

    def test_sizes(self) -> None:
        self.assertEqual(self.found("word " * 21), [("README.md", 1, "doc-columns")])


class Literals(unittest.TestCase):
    """Texts of programs are in plain English; comments and names are not looked at."""

    def found(self, name: str, text: str) -> list[tuple[int, str]]:
        with tempfile.TemporaryDirectory() as folder:
            write(pathlib.Path(folder), {name: text})
            return [(f.line, f.rule) for f in literals.check(Tree(folder))]

    def test_cpp(self) -> None:
        fine = '// Whoever reads this.\nvoid mend();\nconst char* const a = "it recommends amendments";\n'
        self.assertEqual(self.found("storage/a.cc", fine), [])
        for wrong in ('"Whoever calls"', '"once\\nanew"', 'R"(in vain)"', '"it wants at "\n    "most 1"',
                      '"mends"', '"is told of it"', '"for ever"', '"befalls"'):
            found = self.found("storage/a.cc", f"{fine}const char* const b = {wrong};\n")
            self.assertEqual(found, [(4, "text-words")], wrong)

    def test_python(self) -> None:
        fine = '"""A tool."""\n\n\ndef mend():\n    """Whoever calls."""\n    return "a"  # anew\n'
        self.assertEqual(self.found("tools/a.py", fine), [])
        self.assertEqual(self.found("tools/a.py", fine.replace("A tool", "Mends")), [(1, "text-words")])
        self.assertEqual(self.found("tools/a.py", fine.replace('"a"', 'f"{a} anew"')), [(6, "text-words")])


class Scripts(unittest.TestCase):
    """flake8, eslint, mypy and shellcheck look at new scripts, and only at these."""

    UNTYPED = "def twice(n):\n    return 2 * n\n"
    FAULTS = {
        "flake8": ("tools/a.py", "import os\n", ["tools/a.py:1: F401: 'os' imported but unused"]),
        "eslint": ("tools/a.js", "const a = 1;\nif (a == b) a();\n",
                   ["tools/a.js:2: eqeqeq: ", "tools/a.js:2: no-undef: 'b' is not defined"]),
        "mypy": ("tools/a.py", UNTYPED, ["tools/a.py:1: no-untyped-def: "]),
        "shellcheck": ("tools/a", "#!/usr/bin/env bash\nls $1\n", ["tools/a:2: SC2086: "]),
    }

    def checked(self, check: str, files: dict[str, str], *unlinted: str) -> tuple[int, str]:
        with tempfile.TemporaryDirectory() as folder:
            listed = "".join(f"{path}\n" for path in ("# Older.", *unlinted))
            write(pathlib.Path(folder), files | {scripts.UNLINTED: listed})
            run = subprocess.run([sys.executable, HERE / "check.py", "--root", folder, check],
                                 capture_output=True, text=True)
            return run.returncode, run.stdout + run.stderr

    def test_faults_are_found_in_new_scripts_only(self) -> None:
        for check, (path, text, expected) in self.FAULTS.items():
            with self.subTest(check):
                status, output = self.checked(check, {path: text})
                self.assertEqual(status, 1, output)
                for part in expected:
                    self.assertIn(part, output)
                status, output = self.checked(check, {path: text}, path)
                self.assertEqual(status, 0, output)

    def test_what_does_not_parse(self) -> None:
        for check, (path, _, _) in self.FAULTS.items():
            with self.subTest(check):
                text = "#!/bin/sh\nif (\n" if check == "shellcheck" else "if (\n"
                status, output = self.checked(check, {path: text})
                self.assertEqual(status, 1, output)
                self.assertIn(f"{path}:", output)

    def test_modules(self) -> None:
        status, output = self.checked("eslint", {"tools/a.mjs": "export const a = 1;\nlet b;\n"})
        self.assertEqual(status, 1, output)
        self.assertIn("tools/a.mjs:2: no-unused-vars: ", output)

    def test_types(self) -> None:
        typed = "from a import twice\n\nFOUR: int = twice(2)\nFOUR = ''\n"
        files = {"tools/a.py": self.UNTYPED, "tools/b.py": typed, "tools/more/b.py": "import yaml\n",
                 "tools/b_test.py": self.UNTYPED}
        status, output = self.checked("mypy", files, "tools/a.py")
        self.assertIn("tools/b.py:4: assignment: ", output)
        self.assertIn("check: 1 finding in", output)

    def test_the_list_only_shrinks(self) -> None:
        self.assertEqual(self.checked("unlinted", {"tools/a.py": ""}, "tools/a.py")[0], 0)
        status, output = self.checked("unlinted", {"tools/b.py": ""}, "tools/a.py")
        self.assertEqual(status, 1, output)
        self.assertIn(f"{scripts.UNLINTED}:2: unlinted: tools/a.py does not exist", output)


class Mutants(unittest.TestCase):
    """What is wrong with a file of properties/mutants/ is said when it is written, or when the sources move on."""

    HEADER = "Breaks: counting\nSeen: nowhere\nCaught-by: agreement\n"
    CHANGE = """
File: storage/shelf.cc
Replace:
  return tick(static_cast<int>(shelf.books.size()));
With:
  return static_cast<int>(shelf.books.size());
"""

    def found(self, text, name="miscount.mutant", **changed):
        files = dict(CLEAN) | {"properties/agreement.h": '    .name = "agreement",\n', f"properties/mutants/{name}": text}
        with tempfile.TemporaryDirectory() as folder:
            write(pathlib.Path(folder), files | changed)
            return [f.text for f in mutant_files.check(Tree(folder))]

    def assert_wrong(self, text, part, **more):
        texts = self.found(text, **more)
        self.assertEqual(len(texts), 1, texts)
        self.assertIn(part, texts[0])

    def test_a_whole_one_passes(self):
        self.assertEqual(self.found(self.HEADER + self.CHANGE), [])

    def test_header(self):
        self.assert_wrong(self.HEADER.replace("Seen: nowhere\n", "") + self.CHANGE, "lacks Seen")
        self.assert_wrong(self.HEADER.replace("agreement", "harmony") + self.CHANGE, "no property harmony")
        self.assert_wrong(self.HEADER + "Speed: slow\n" + self.CHANGE, "no field Speed")
        self.assert_wrong(self.HEADER + "First-seed: soon\n" + self.CHANGE, "'soon' is no seed")
        tested = self.HEADER.replace("Caught-by: agreement", "Test: a b")
        self.assert_wrong(tested + "First-seed: 3\n" + self.CHANGE, "only to a mutant with Caught-by")
        self.assert_wrong(self.HEADER + "Explored: running\n" + self.CHANGE, "and a budget")
        self.assertEqual(self.found(self.HEADER + "Explored: boot elect=1\n" + self.CHANGE), [])

    def test_each_property_needs_a_mutant_of_its_own(self):
        more = {"properties/voting.h": '    .name = "voting",\n'}
        self.assert_wrong(self.HEADER + self.CHANGE, "no mutant shows that voting can fail", **more)
        both = self.HEADER.replace("agreement", "agreement, voting")
        self.assertEqual(len(self.found(both + self.CHANGE, **more)), 2)

    def test_what_it_may_change(self):
        self.assert_wrong(self.HEADER, "no change")
        self.assert_wrong(self.HEADER + self.CHANGE.replace("storage/shelf.cc", "tools/shelf.cc"), "changes tools/shelf.cc")
        self.assert_wrong(self.HEADER + self.CHANGE.replace("storage/", "storage/../"), "changes storage/../shelf.cc")
        long = self.CHANGE + 17 * "  more();\n"
        self.assert_wrong(self.HEADER + long, "changes 19 lines")
        self.assert_wrong(self.HEADER + self.CHANGE, "only mutants", name="miscount.txt")

    def test_a_gate_is_for_the_testbed(self):
        header = self.HEADER.replace("Caught-by: agreement", "Gate: 1000")
        self.assert_wrong(header + self.CHANGE, "with a Gate breaks the testbed")
        self.assert_wrong(header.replace("1000", "many") + self.CHANGE, "needs a number of seeds")
        self.assert_wrong(self.HEADER + "Gate: 1000\n" + self.CHANGE, "needs either")

    def test_crlf_and_a_bom_read_like_a_clean_file(self):
        self.assertEqual(self.found("\ufeff" + (self.HEADER + self.CHANGE).replace("\n", "\r\n")), [])

    def test_malformed_changes(self):
        for change, part in (
            ("Replace:\n  a;\n", "order 'File Replace' is wrong"),
            ("Remove:\n  a;\nIn: f\n", "order 'File Remove In' is wrong"),
            ("Replace:\n  a;\nWiht:\n  b;\n", "'Wiht:' is no part of a change"),
            ("Remove: a;\n", "'a;' is misplaced after 'Remove:'"),
            ("  a;\nRemove:\n  b;\n", "'a;' is misplaced after 'File:'"),
            ("Remove:\n  // a comment\n", "'Remove:' is empty"),
            ("Replace:\n  a(1);\nWith:\n  a( 1 );\n", "'With:' repeats 'a(1);'"),
            ("Remove:\n  shelf.books\nRemove:\n  books.size()\n", "overlaps another change"),
        ):
            self.assert_wrong(self.HEADER + "File: storage/shelf.cc\n" + change, part)
        self.assert_wrong(self.HEADER + "Remove:\n  a;\n", "order 'Remove' is wrong")

    def test_sources_that_moved_on(self):
        text, source = self.HEADER + self.CHANGE, CLEAN["storage/shelf.cc"]
        self.assert_wrong(text, "found 0 times in storage/shelf.cc; copy the present code",
                          **{"storage/shelf.cc": source.replace("tick(", "tick(1 + ")})
        self.assert_wrong(text, "found 2 times in storage/shelf.cc (lines 8, 19); name the enclosing function",
                          **{"storage/shelf.cc": 2 * source})
        self.assert_wrong(text.replace("shelf.cc", "rack.cc"), "there is no file storage/rack.cc")
        self.assert_wrong(text.replace("Replace:", "In: last_free\nReplace:"), "'last_free' was found 0 times")

    def changed(self, source, change):
        return replacements.replaced(source, replacements.parse("File: a.cc\n" + change))

    def test_comments_and_white_space_are_ignored(self):
        source = '// f(a, "xy");\n  f( a,  // first\n    /* second */ "x"\n    "y");  // done\n'
        self.assertEqual(self.changed(source, 'Replace:\n  f(a, "xy");\nWith:\n  g();\n'),
                         '// f(a, "xy");\n  g();  // done\n')

    def test_names_and_strings_match_only_as_a_whole(self):
        for source, old in (("refill();", "fill();"), ('f("a b");', 'f("ab");'), ('f("g();");', "g();"),
                            ('f("a//b");', 'f("a//c");'), ("int x;", "intx;")):
            with self.assertRaisesRegex(mutant_files.Refused, "found 0 times"):
                self.changed(source, f"Remove:\n{old}\n")

    def test_the_rest_of_a_line_stays(self):
        self.assertEqual(self.changed("  a();\n  b();\n", "Remove:\n  a();\n"), "  b();\n")
        self.assertEqual(self.changed("{ a(); b(); }\n", "Replace:\n  a();\nWith:\n  c();  // bug\n"),
                         "{ c();  // bug\n b(); }\n")

    def test_an_anchor_is_a_block_and_no_call(self):
        source = ("void f();\nA::A() : x_{1}, y_{2} { n(); }\nvoid g() { f(); if (f()) { n(); } }\n"
                  "void f() { if (a) { n(); } }\nvoid h() { n(); if (a) { n(); } }\n")
        for anchors, before in (("In: A::A", "y_{2} { "), ("In: f", "f() { if (a) { "),
                                ("In: h\nIn: if (a)", "n(); if (a) { ")):
            self.assertEqual(self.changed(source, f"{anchors}\nReplace:\nn();\nWith:\nm();\n"),
                             source.replace(before + "n();", before + "m();"))

    def test_changes_do_not_see_each_other(self):
        self.assertEqual(self.changed("a;\nb;\n", "Replace:\na;\nWith:\nb;\nReplace:\nb;\nWith:\na;\n"), "b;\na;\n")

    def test_applied_to_all_files_or_to_none(self):
        more = "File: protocol/env/tick.cc\nReplace:\n  return n + 1;\nWith:\n  return n;\n"
        mutant = mutant_files.parse("miscount.mutant", self.HEADER + self.CHANGE + more)
        self.assertEqual(mutant.files, ("protocol/env/tick.cc", "storage/shelf.cc"))
        with tempfile.TemporaryDirectory() as folder:
            tick, shelf = (pathlib.Path(folder, path) for path in mutant.files)
            write(pathlib.Path(folder), CLEAN)
            mutant_files.apply(folder, mutant)
            self.assertIn("return n;", tick.read_text())
            self.assertNotIn("tick(static", shelf.read_text())
            tick.write_text(CLEAN["protocol/env/tick.cc"])
            with self.assertRaisesRegex(mutant_files.Refused, "miscount.mutant: .* found 0 times in storage/shelf.cc"):
                mutant_files.apply(folder, mutant)
            self.assertEqual(tick.read_text(), CLEAN["protocol/env/tick.cc"])


if __name__ == "__main__":
    unittest.main()
