#!/usr/bin/env python3
"""Writes down what a release offers: gather.py BIN [TOPIC...]      (no TOPIC: all)

BIN has the programs of the release: build/release/bin.  The lists go into the folder of their
version, beside this file; from then on the tests promises_* compare every build with them.  The
topic `libraries` builds the programs in cpp/ of that folder, so write those first.
"""

import argparse
import json
import pathlib
import subprocess
import tempfile

import libraries
import lists
import service
from beside import ROOT
from topics import NOTES, TOPICS, Build

ALL = [*TOPICS, "libraries"]


def version_of(programs: pathlib.Path) -> str:
    said = subprocess.run([str(programs / "holdfast-sim"), "list", "--json"], capture_output=True,
                          text=True, check=True)
    return str(json.loads(said.stdout)["version"])


def of_libraries(release: pathlib.Path, build: pathlib.Path,
                 installed: pathlib.Path | None) -> dict[str, lists.Offer]:
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as name:
        prefix = installed or libraries.install(build, pathlib.Path(name, "installed"))
        programs = libraries.build(release, prefix.resolve(), pathlib.Path(name, "programs"))
        return libraries.ask(programs, prefix) | service.ask(programs, build / "bin")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("bin", type=pathlib.Path, metavar="BIN")
    parser.add_argument("topics", nargs="*", metavar="TOPIC", help=f"of {', '.join(ALL)}")
    parser.add_argument("--sources", type=pathlib.Path, default=ROOT, metavar="DIR",
                        help="what BIN was built from (default: the sources around this file)")
    parser.add_argument("--installed", type=pathlib.Path, metavar="DIR",
                        help="where its libraries are installed (default: install them again)")
    arguments = parser.parse_args()
    if unknown := [topic for topic in arguments.topics if topic not in ALL]:
        parser.error(f"there is no topic {unknown[0]}; there are {', '.join(ALL)}")
    programs = arguments.bin.resolve()
    version = version_of(programs)
    folder = pathlib.Path(__file__).resolve().parent / version
    folder.mkdir(exist_ok=True)
    for topic in arguments.topics or ALL:
        if topic == "libraries":
            offers = of_libraries(folder, programs.parent, arguments.installed)
        else:
            offers = TOPICS[topic](Build(programs, arguments.sources.resolve()), None)
        for name, offer in offers.items():
            lists.write(folder / f"{name}.txt", version, NOTES[name], offer)
            print(f"{folder.name}/{name}.txt: {len(offer)} things")


if __name__ == "__main__":
    main()
