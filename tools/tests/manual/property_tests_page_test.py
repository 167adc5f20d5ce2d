#!/usr/bin/env python3
"""Follows docs/test/property-tests.md on an installation: SCRIPT BUILD COMPILER"""

import pathlib
import re
import sys

import page_testing
from page_testing import ROOT, blocks_of, check, commands_of, installed_shell

# One command of the page compiles a program and runs its tests.
page_testing.TIMEOUT = 600


def main():
    build, compiler = sys.argv[1:]
    text = (ROOT / "docs/test/property-tests.md").read_text()
    blocks = blocks_of(text)
    check(2 * len(blocks) == text.count("```") > 0, "every block of the page was found")
    with installed_shell(pathlib.Path(build), compiler) as shell:
        shell.save("tickets.h", (ROOT / "tools/examples/tickets/tickets.h").read_text())
        for before, language, block in blocks:
            if language == "console":
                for command, shown in commands_of(block):
                    print(f"$ {command}", flush=True)
                    shell.must(command, shown)
            elif language:
                shell.save(re.fullmatch(r"Save this as `(.+)`:", before)[1], block)


if __name__ == "__main__":
    main()
