#!/usr/bin/env python3
"""Follows docs/start/first-service.md on an installation: first_service_test.py BUILD COMPILER"""

import pathlib
import re
import sys

import page_testing
from page_testing import ROOT, blocks_of, check, commands_of, installed_shell

EXAMPLE = ROOT / "tools/examples/tickets"
# One command of the page compiles two programs, which takes a minute on an idle machine.
page_testing.TIMEOUT = 600


def main():
    build, compiler = sys.argv[1:]
    text = (ROOT / "docs/start/first-service.md").read_text()
    blocks = blocks_of(text)
    check(2 * len(blocks) == text.count("```") > 0, "every block of the page was found")
    with installed_shell(pathlib.Path(build), compiler) as shell:
        for before, language, block in blocks:
            if language == "console":
                for command, shown in commands_of(block):
                    print(f"$ {command}", flush=True)
                    shell.type(command, shown)
                continue
            name = re.fullmatch(r"Save this as `(.+)`:", before)[1]
            check(block == (EXAMPLE / name).read_text(), f"{name} is that of the example")
            shell.save(name, block)


if __name__ == "__main__":
    main()
