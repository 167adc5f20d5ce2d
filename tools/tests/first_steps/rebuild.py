"""Builds holdfast-run with an edit of scenarios/cluster/ in the current folder.

usage: rebuild.py BUILD OUTPUT

A whole build would take minutes.  So this script repeats only the commands of BUILD that the edit
affects, and takes all other objects from BUILD, which it does not change.
"""

import pathlib
import shlex
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
HASHED_FOLDERS = ("protocol", "storage", "sim", "scenarios", "properties")
# The unit that includes the edited header, and the unit that holds the source hash.
SOURCES = ("scenarios/cluster/member_process.cc", "real/program/build_stamp.cc")


def with_output(command: list[str], output: pathlib.Path, first: list[str]) -> list[str]:
    """The command with another output, and with `first` before the compiler's other arguments."""
    launcher = [at for at, word in enumerate(command) if word.endswith("/ccache")]
    words = command[launcher[0] + 1:] if launcher else list(command)
    words[words.index("-o") + 1] = str(output)
    if "-MF" in words:
        words[words.index("-MF") + 1] = f"{output}.d"
    return [words[0], *first, *(word for word in words[1:] if "--dependency-file" not in word)]


def compiles(command: list[str], source: str, build: pathlib.Path) -> bool:
    """Whether the command compiles `source`, alone or as a part of a unit."""
    if "-c" not in command:
        return False
    unit = build / command[command.index("-c") + 1]
    return unit == ROOT / source or f'{source}"' in unit.read_text()


def main() -> None:
    build, output = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]).absolute()
    tree = pathlib.Path("edited").absolute()
    for folder in HASHED_FOLDERS:
        shutil.copytree(ROOT / folder, tree / folder)
    shutil.copytree("scenarios", tree / "scenarios", dirs_exist_ok=True)
    subprocess.run([build / "bin/source_hash", tree, tree / "source_hash_value.h", tree / "hash.d"],
                   check=True)
    # The ninja on PATH is the test's stand-in.
    listed = subprocess.check_output(["/usr/bin/ninja", "-t", "commands", "holdfast-run"],
                                     cwd=build, text=True)
    commands = [shlex.split(line.removeprefix(": &&").removesuffix("&& :"))
                for line in listed.splitlines()]
    objects = []
    for source in SOURCES:
        objects.append(tree / f"{pathlib.Path(source).stem}.o")
        command = next(each for each in commands if compiles(each, source, build))
        subprocess.run(with_output(command, objects[-1], [f"-I{tree}"]), cwd=build, check=True)
    # The output is a link into BUILD, which the linker must not follow.
    output.unlink()
    # The new objects come first, so the linker does not take the old ones from the libraries.
    subprocess.run(with_output(commands[-1], output, [str(each) for each in objects]), cwd=build,
                   check=True)


if __name__ == "__main__":
    main()
