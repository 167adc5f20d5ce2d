"""docs/reference/holdfast-sim.md has the commands and flags that the programs have, and no others.

The page groups and shortens what the programs' own manuals say, so it is written by hand.
"""

import re

import pytest

from page_testing import ROOT
from references import options_of, sections_of, without_roff

PAGE = ROOT / "docs/reference/holdfast-sim.md"


def rows_of_page():
    """Each row of a table as a dict by column, with the heading above it as "commands"."""
    heading, columns = "", []
    for line in PAGE.read_text().splitlines():
        cells = [cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
        if line.startswith("#"):
            heading = line.lstrip("# ")
        if not line.startswith("|"):
            columns = []
        elif not columns:
            columns = cells
        elif not line.startswith("|---"):
            yield {"commands": heading} | dict(zip(columns, cells, strict=True))


def described(subject):
    """{command: {(flag, whether it takes a value): meaning}}"""
    rows = [row for row in rows_of_page() if subject in (row.get("only for") or subject)]
    commands = {re.search(r"\w+", row["command"])[0]: {} for row in rows if "command" in row}
    for row in rows:
        for flag, value in re.findall(r"`(--[\w-]+)( ?)", row.get("flag", "")):
            for command in commands.keys() & row["commands"].split(", "):
                commands[command][flag, bool(value)] = row["meaning"]
    return commands


def offered(program):
    """The same, from the program's manual."""
    return {without_roff(command): {(name.split()[0], " " in name): text
                                    for name, text in options_of(section) if name.startswith("--")}
            for command, section in sections_of(program, "SS").items()}


def names_of(commands):
    return {*commands, *(f"{command} {flag}{' VALUE' * takes_value}"
                         for command, flags in commands.items() for flag, takes_value in flags)}


@pytest.mark.parametrize("program, subject", [
    ("bin/holdfast-sim", "the log"),
    ("test/kv_store_test", "a state machine"),
    ("test/primary_backup", "a protocol"),
], ids=["log", "state_machine", "protocol"])
def test_commands_and_flags(programs, program, subject):
    of_program = names_of(offered(programs.parent / program))
    of_page = names_of(described(subject))
    assert not of_program - of_page, f"add to {PAGE}: {sorted(of_program - of_page)}"
    assert not of_page - of_program, f"{program} no longer has: {sorted(of_page - of_program)}"


def test_every_flag_has_a_command():
    commands = set(described("the log"))
    for row in rows_of_page():
        assert "flag" not in row or set(row["commands"].split(", ")) <= commands, row


def test_defaults(programs):
    page = described("the log")
    defaults = [(command, flag, default[1])
                for command, flags in offered(programs / "holdfast-sim").items()
                for flag, text in flags.items()
                if (default := re.search(r"\(default ([\w./-]+)(?:[,;)]| in all)", text))]
    assert len(defaults) > 10
    for command, flag, default in defaults:
        assert re.search(rf"default `?{re.escape(default)}\b", page[command][flag]), \
            f"the default of {command} {flag[0]} is {default}"


def test_exit_codes(programs):
    notes = " ".join(section.partition("exit codes:")[2]
                     for section in sections_of(programs / "holdfast-sim", "SS").values())
    of_page = {code for row in rows_of_page() for code in re.findall(r"\d+", row.get("code", ""))}
    # The manual does not name 143, the code after SIGTERM.
    assert set(re.findall(r"\b\d+\b", notes)) | {"143"} == of_page
