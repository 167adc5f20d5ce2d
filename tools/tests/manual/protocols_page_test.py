#!/usr/bin/env python3
"""Checks the excerpts and commands of docs/test/protocols.md: protocols_page_test.py PROGRAM"""

import pathlib
import subprocess
import sys
import tempfile

from page_testing import ROOT, blocks_of, check, check_excerpt, commands_of, shows

EXAMPLE = "tools/examples/primary_backup"
SOURCES = {"cpp": f"{EXAMPLE}/primary_backup.cc", "cmake": f"{EXAMPLE}/CMakeLists.txt"}


def main():
    program = pathlib.Path(sys.argv[1]).resolve()
    text = (ROOT / "docs/test/protocols.md").read_text()
    blocks = blocks_of(text)
    check(2 * len(blocks) == text.count("```") > 0, "every block of the page was found")
    with tempfile.TemporaryDirectory(prefix="holdfast-manual-") as folder:
        for _, language, block in blocks:
            if language != "console":
                check_excerpt(block, SOURCES[language])
                continue
            for command, shown in commands_of(block):
                done = subprocess.run(
                    ["bash", "-c", command], cwd=folder, text=True, capture_output=True,
                    env={"PATH": f"{program.parent}:/usr/bin:/bin"}, check=False)
                code = 12 if "(safety)" in shown else 0
                check(done.returncode == code and shows(shown, done.stdout),
                      f"$ {command}\nexit code {done.returncode}\n--- the page shows\n{shown}"
                      f"--- it printed\n{done.stdout}{done.stderr}")


if __name__ == "__main__":
    main()
