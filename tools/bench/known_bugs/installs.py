"""Installs a version of a server in a folder, without root, and without starting a service."""

import pathlib
import shutil
import subprocess
from typing import Any


class CannotInstall(Exception):
    pass


def _run(package: str, command: list[str], folder: pathlib.Path) -> str:
    if not shutil.which(command[0]):
        raise CannotInstall(f"cannot install {package}, because {command[0]} is not on the PATH;"
                            " install it, or choose other rows")
    run = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                         stderr=subprocess.STDOUT, text=True)
    if run.returncode != 0:
        raise CannotInstall(f"cannot install {package}; `{' '.join(command)}` says:\n"
                            + run.stdout[-1000:].rstrip())
    return run.stdout


def install(server: dict[str, Any], folder: pathlib.Path) -> None:
    """`server` is an entry of [servers] in rows.toml.  A finished installation is kept."""
    done = folder / "installed.txt"
    if done.exists() and done.read_text() == repr(server):
        return
    shutil.rmtree(folder, ignore_errors=True)
    folder.parent.mkdir(parents=True, exist_ok=True)
    if package := server.get("conda"):
        _run(package, ["micromamba", "create", "-y", "-p", str(folder), "--override-channels",
                       "-c", "conda-forge", package], folder.parent)
    folder.mkdir(exist_ok=True)
    for package in server.get("debian", []):
        # The star stands for Debian's own revision.
        _run(package, ["apt-get", "download", package + "*" if "=" in package else package], folder)
        for archive in folder.glob("*.deb"):
            _run(package, ["dpkg-deb", "--extract", archive.name, "."], folder)
            archive.unlink()
    if package := server.get("system"):
        name, version = package.split("=")
        present = _run(package, ["dpkg-query", "-W", "-f=${Version}", name], folder)
        if not present.startswith(version):
            raise CannotInstall(f"cannot install {package}: this system has version {present}")
    else:
        done.write_text(repr(server))
