#!/usr/bin/env python3
"""Whether all that earlier releases offered is still there: promises_test.py BIN TOPIC

The lists are beside this file, in a folder for each release.  What is new is no matter.
"""

import pathlib
import sys

import lists
from beside import ROOT
from lists import Offer
from topics import TOPICS, Build


def main() -> None:
    if len(sys.argv) != 3 or sys.argv[2] not in TOPICS:
        sys.exit(f"usage: {sys.argv[0]} BIN TOPIC, of {', '.join(TOPICS)}")
    programs, topic = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
    releases = lists.releases()
    then: dict[str, Offer] = {}
    for release in releases:
        for file in release.glob("*.txt"):
            then[file.stem] = then.get(file.stem, {}) | lists.read(file)
    lists.require_kept(TOPICS[topic](Build(programs, ROOT), then), releases)


if __name__ == "__main__":
    main()
