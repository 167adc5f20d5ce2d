#!/usr/bin/env python3
"""lintian has no error and no warning for the Debian packages: lintian_test.py BUILD-DIRECTORY"""

import pathlib
import subprocess
import sys
import tempfile

from cluster_testing import check


def main():
    with tempfile.TemporaryDirectory(prefix="holdfast-lintian-") as folder:
        config = pathlib.Path(sys.argv[1], "CPackConfig.cmake")
        subprocess.run(["cpack", "--config", config, "-B", folder], check=True)
        packages = sorted(pathlib.Path(folder).glob("*.deb"))
        check(len(packages) == 3, f"three packages: {packages}")
        # With --show-overrides it would fail on what is overridden, too.
        flags = ["--no-cfg", "--allow-root", "--fail-on", "error,warning"]
        check(
            subprocess.run(["lintian", *flags, *packages]).returncode == 0, "lintian accepts them"
        )
    print("lintian: passed")


if __name__ == "__main__":
    main()
