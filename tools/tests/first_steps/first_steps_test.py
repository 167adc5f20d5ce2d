#!/usr/bin/env python3
"""Types the commands of README.md or of the simulator's tutorial: first_steps_test.py BUILD CASE

The commands go through the real ./dev, in a folder that looks like a fresh clone.  Only apt and the
build tools are replaced: "building" a program links it into build/fast/bin.  In the case
first_simulation_fixed, a build after the reader's edit really compiles it (rebuild.py).
"""

import contextlib
import pathlib
import re
import shlex
import shutil
import sys
import tempfile

import page_testing
from page_testing import ROOT, blocks_of, check, check_excerpt, commands_of, new_shell

BUILD = pathlib.Path(sys.argv[1]).resolve()
TUTORIAL = "docs/start/first-simulation.md"
EDITED = "scenarios/cluster/eager_disk.h"
REBUILD = shlex.join([sys.executable, str(ROOT / "tools/tests/first_steps/rebuild.py"), str(BUILD)])
PROGRAMS = shlex.quote(str(BUILD / "bin"))
STUBS = {
    "dpkg-query": 'for name in "${@:3}"; do echo "installed ${name//\\*/1}"; done',
    "apt-get": "exit 1",
    "cmake": "mkdir -p build/fast/bin; touch build/fast/build.ninja",
    # Building holdfast-sim takes minutes, which these pages do not announce.
    "ninja": '[[ $* != *holdfast-sim* ]] || exit 1\n'
             f'git diff --quiet || exec {REBUILD} "$2/bin/holdfast-run"\n'
             f'for name in "${{@:5}}"; do ln -sf {PROGRAMS}/"$name" "$2/bin"; done',
    "ctest": 'echo "ctest $*"',
    "g++": "exit 1",
}


@contextlib.contextmanager
def fresh_clone():
    with tempfile.TemporaryDirectory() as programs, new_shell(programs) as shell:
        shutil.rmtree(shell.folder / "build")
        for name in ("dev", "CMakePresets.json"):
            shutil.copy(ROOT / name, shell.folder)
        (shell.folder / "tools").symlink_to(ROOT / "tools")
        (shell.folder / "stubs").mkdir()
        for name, body in STUBS.items():
            (shell.folder / "stubs" / name).write_text(f"#!/bin/bash\n{body}\n")
            (shell.folder / "stubs" / name).chmod(0o755)
        shutil.copytree(ROOT / "scenarios/cluster", shell.folder / "scenarios/cluster")
        shell.must(f"git init --quiet && git add {EDITED}")
        shell.must('export PATH="$PWD/stubs:$PATH"')
        yield shell


def shows_lines(shown, printed):
    """A line `...` stands for any lines, and `...` within a line for any part of that line."""
    pattern = "".join(
        r"(?:.*\n)*" if line.strip() == "..." else
        re.escape(line.rstrip()).replace(r"\.\.\.", ".*") + r" *\n" for line in shown.splitlines())
    return re.fullmatch(pattern, printed) is not None


def type_block(shell, block):
    for command, shown in commands_of(block):
        code, printed = shell.run(command)
        report = f"$ {command}\nexit {code}\n--- the page shows\n{shown}--- it printed\n{printed}"
        check(shows_lines(shown, printed), report)
        check(code == (12 if "FAILED" in printed else 0), report)
        for replay in re.findall(r"^  replay: +(.*)", printed, re.M):
            check(shell.run(replay)[0] == 12, f"the printed command fails again: {replay}")
        print(f"$ {command}")


def follow(shell, text, *sources):
    """Types the console blocks of a page, and finds its C++ in `sources`."""
    blocks = blocks_of(text)
    check(2 * len(blocks) == text.count("```") > 0, "every block of the page was found")
    for _, language, block in blocks:
        if language == "console":
            type_block(shell, block)
        elif language == "cpp":
            code = re.sub(r"(?m)^ +", "", "".join((ROOT / one).read_text() for one in sources))
            for part in re.sub(r"(?m)^ +", "", block).split("\n\n"):
                check(part in code, f"one of {sources} has these lines:\n{part}")
        elif language == "toml":
            check_excerpt(block, "tools/examples/servers/redis.toml")
        else:
            check(language == "sh", f"the test knows what to do with this block:\n{block}")


def first_simulation():
    """Stops after the reader's edit, because the rest of the page must compile."""
    text = (ROOT / TUTORIAL).read_text()
    with fresh_clone() as shell:
        follow(shell, text[:text.index("## Check the fix")], EDITED)
        shell.must(f"git restore {EDITED}")
        check("```sh" not in text, "every command is in a block that is typed")
        check("monotonic" in (shell.folder / "canary.html").read_text(), "the page has the failure")
        report = re.search(r"^shrunk: .*?^  replay: ", text, re.M | re.S)[0].splitlines()
        check(len(report) <= 25 and "..." not in map(str.strip, report), "it is shown whole")
        verbose = shell.run("./dev sim canary --verbose --shrink")[1]
        for words in ("commit ends", "inevitable from here on", "simulated time"):
            check(words in verbose, f"--verbose adds '{words}':\n{verbose}")


def first_simulation_fixed():
    page_testing.TIMEOUT = 600  # one command compiles
    with fresh_clone() as shell:
        follow(shell, (ROOT / TUTORIAL).read_text(), EDITED)
        shell.must("git diff --exit-code")


def readme():
    text = (ROOT / "README.md").read_text()
    with fresh_clone() as shell:
        follow(shell, text, "tools/tests/first_steps/readme_program.cc",
               "tools/examples/tickets/tickets.h", "tools/examples/tickets/main.cc")
        named = set(re.findall(r"(?:^|`|\$ )(\./dev [a-z][a-z ]*[a-z])", text, re.M))
        named = {command.split("  ")[0] for command in named}
        typed = {f"./dev {words}"
                 for words in ("sim", "sim canary", "test", "cluster", "help", "build")}
        # The site has tests of its own, and the test `package` runs cpack and installs.
        check(named == typed | {"./dev docs"}, f"every command of the README is tested: {named}")
        # The test sim_points plays all 1,000 seeds.
        shell.must("./dev sim --seed 1 --budget 1s", "...seeds ... passed, 0 failed, ...")
        shell.must("./dev test", "...ctest --test-dir build/fast ...left to ./dev night: ...")
        shell.must("./dev help", "usage: ...")
        shell.must("./dev cluster --port 7001 >cluster.log 2>&1 & cluster=$!")
        shell.must("cat cluster.log", "...Ctrl-C stops them...")
        shell.must(shlex.quote(str(BUILD / "test/readme_program")), "a majority has synced ...")
        shell.must('kill "$cluster"; wait "$cluster"')
        shell.must("./dev build", "...configuring release...")
    for page in sorted((ROOT / "docs").glob("*/*.md")):
        check(f"]({page.relative_to(ROOT)})" in text, f"the README's index has {page}")


if __name__ == "__main__":
    cases = (first_simulation, first_simulation_fixed, readme)
    {case.__name__: case for case in cases}[sys.argv[2]]()
