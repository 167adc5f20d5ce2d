#!/usr/bin/env python3
"""Follows a tutorial of docs/start as a reader does: tutorial_test.py BIN PAGE

Every command is typed as it stands, except that its ports are moved to free ones.
"""

import re
import sys

from page_testing import ROOT, blocks_of, check, check_excerpt, commands_of, new_shell

# The source of the C++ excerpts; the test `examples` builds and runs it.
EXAMPLE = "tools/examples/copy_lines.cc"


def type_block(shell, block, positions):
    """`positions` maps those that appends print on the page to those that they print here."""
    for command, shown in commands_of(block):
        if re.search(r"\bappend\b", command):
            position = shell.must(command).strip()
            check(position.isdigit(), f"'{command}' prints a position, not '{position}'")
            known = positions.setdefault(shown.strip(), position)
            check(position == known, f"'{command}' prints {known} again, not {position}")
        else:
            if re.match(r"cat |holdfast read", command):
                shown = re.sub(r"^\d+", lambda on_page: positions[on_page[0]], shown, flags=re.M)
            shell.type(command, shown)
        print(f"$ {command}")


def main():
    programs, page = sys.argv[1:]
    text = (ROOT / "docs/start" / page).read_text()
    blocks = blocks_of(text)
    check(2 * len(blocks) == text.count("```") > 0, "every block of the page was found")
    positions = {}
    with new_shell(programs) as shell:
        for before, language, block in blocks:
            if language == "console":
                type_block(shell, block, positions)
            elif language == "cpp":
                check_excerpt(block, EXAMPLE)
            else:
                name = re.fullmatch(r"Save this as `(.+)`:", before)
                check(name, f"the page says where to save this block: {block}")
                shell.save(name[1], block)


if __name__ == "__main__":
    main()
