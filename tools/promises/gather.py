#!/usr/bin/env python3
"""Writes down what a release offers: gather.py BIN [TOPIC...]      (no TOPIC: all)

BIN has the programs of the release: build/release/bin.  The lists go into the folder of their
version, beside this file; from then on the tests promises_* compare every build with them.  The
lists have only the lines that no earlier folder has.  The topic `libraries` builds the programs in
cpp/ of that folder, so write those first.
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
# These lists are about the programs in a release's own cpp/, so an equal line of an earlier release
# is another promise.  The flags in library_commands are the same for all programs of one kind.
OF_OWN_PROGRAMS = ("library_exit_codes", "library_files", "library_reports", "service_")


def version_of(programs: pathlib.Path) -> str:
    said = subprocess.run([str(programs / "holdfast-sim"), "list", "--json"], capture_output=True,
                          text=True, check=True)
    return str(json.loads(said.stdout)["version"])


def of_libraries(release: pathlib.Path, build: pathlib.Path,
                 installed: pathlib.Path | None) -> dict[str, lists.Offer]:
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as name:
        prefix = installed or libraries.install(build, pathlib.Path(name, "installed"))
        programs = libraries.build(release, prefix.resolve(), pathlib.Path(name, "programs"))
        return (libraries.ask(release, programs, prefix)
                | service.ask(release, programs, build / "bin"))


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
    folder = pathlib.Path(__file__).resolve().parent / version_of(programs)
    folder.mkdir(exist_ok=True)
    earlier = lists.releases()[:lists.releases().index(folder)]
    for topic in arguments.topics or ALL:
        if topic == "libraries":
            offers = of_libraries(folder, programs.parent, arguments.installed)
        else:
            offers = TOPICS[topic](Build(programs, arguments.sources.resolve()), None)
        for name, offer in offers.items():
            count = lists.write_new(folder / f"{name}.txt", NOTES[name], offer,
                                    [] if name.startswith(OF_OWN_PROGRAMS) else earlier)
            print(f"{folder.name}/{name}.txt: {count} of {len(offer)} things are new")


if __name__ == "__main__":
    main()
