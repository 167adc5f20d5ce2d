"""The line `First-seed:` of a mutant's header."""

import pathlib
import re


def note(name: str, recorded: int | None, found: int) -> str:
    """What to say if a mutant was found at another seed than its header records."""
    if found == recorded:
        return ""
    change = "is missing" if recorded is None else f"has moved from {recorded} to {found}"
    return f"; First-seed {change} (./dev mutants --write {name} records it)"


def write(file: pathlib.Path, seed: int) -> None:
    """Replaces the line, or adds it as the last of the header."""
    text = file.read_text(encoding="utf-8-sig")
    line = f"First-seed: {seed}\n"
    text, replaced = re.subn(r"(?m)^First-seed:.*\n(?: +\S.*\n)*", line, text)
    if not replaced:
        header, keyword, changes = text.partition("\nFile:")
        text = f"{header.rstrip()}\n{line}{keyword}{changes}"
    file.write_text(text, encoding="utf-8")
