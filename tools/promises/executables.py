"""What `holdfast-sim exec` does with the files in 0.4.0/exec, which use every key."""

import pathlib
import re
import shutil
import tempfile

from behaviour import Table
from libraries import add_reports
from lists import Offer
from shapes import shape_of

NOTE = """Seen with the files in 0.4.0/exec.  executables.py has the steps.
.* stands for names that are listed elsewhere."""

_COMMANDS = ("run", "list", "describe", "replay", "shrink", "diff", "export", "soak", "sweep",
             "merge")
_REPORTS = "--json run.json --junit run.xml"
_LINES = [
    "none.toml", "check.sh", "keys.toml none", "keys.toml describe --seed 1",
    f"keys.toml run --seed 1 --seeds 5 --jobs 1 {_REPORTS}",
    f"forgets.toml run --seed 1 --seeds 20 --jobs 1 --failures 1 --no-shrink {_REPORTS}",
    "forgets.toml replay forgets.plan",
    *(f"{check}.toml describe --seed 1" for check in ("register", "list")),
]


def ask(programs: pathlib.Path) -> dict[str, Offer]:
    """By the name of the list."""
    commands: Offer = {}
    reports: Offer = {}
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as name:
        folder = pathlib.Path(name, "exec")
        shutil.copytree(pathlib.Path(__file__).with_name("0.4.0") / "exec", folder)
        text = (folder / "forgets.toml").read_text()
        for check in ("register", "list"):
            (folder / f"{check}.toml").write_text(text.replace('"set"', f'"{check}"'))
        table = Table(programs, folder)
        for words in _LINES:
            table.run(line := f"holdfast-sim exec {words}", "anywhere")
            add_reports(folder, line, reports)
        shape_of("the input of a check", (folder / "history.json").read_text(), reports)
        for command in _COMMANDS:
            said = table.result_of(f"holdfast-sim exec keys.toml {command} --help")[1]
            commands |= {f"holdfast-sim exec FILE {command} {flag}": ""
                         for flag in re.findall(r"^  (--[a-z][\w-]*)", said, re.M)}
    return {"exec_commands": commands, "exec_exit_codes": table.codes, "exec_reports": reports}
