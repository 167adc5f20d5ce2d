#!/usr/bin/env python3
"""Capsules in a build whose members wait a tenth longer for everything: timeouts_test.py PROGRAM CASE

A recorded failure (scenarios/recorded/*.plan) is played by another build than the one that recorded it.  It must fail the
same property there, or the replay must name the first event that differs.
"""

import pathlib
import re
import subprocess
import sys

import sim_testing
from sim_testing import check, play

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools" / "lint"), str(ROOT / "tools" / "mutants")]

from source_copy import SourceCopy  # noqa: E402
from tree import Tree  # noqa: E402

CAPSULES = sorted((ROOT / "scenarios" / "recorded").glob("*.plan"))
SETTINGS = "scenarios/plan/cluster_options.cc"
# Where a member gets its options, and every time among them is made longer.
HERE = "  NodeOptions member = options;\n"
LONGER = """  for (const Setting& setting : NodeOptions::settings())
    if (setting.unit == Setting::Unit::kTime) setting.set(member, setting.value_in(member) * 11 / 10);
"""
DIFFERS = re.compile(r"the first event that differs from the recorded run is\n  .*#(\d+)|"
                     r"the run ends before event #(\d+) of the recorded one")


def slow_down(tree):
    path = tree / SETTINGS
    text = path.read_text(encoding="utf-8")
    check(text.count(HERE) == 1, f"{SETTINGS} sets a member's options once, as '{HERE.strip()}'")
    path.write_text(text.replace(HERE, HERE + LONGER), encoding="utf-8")


def replay(program, *arguments):
    return subprocess.run([str(program), "replay", *map(str, arguments)], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, errors="replace", timeout=300)


def recorded(path, name):
    return re.search(rf"^scenario recorded\.{name} (\w+)$", path.read_text(encoding="utf-8"), re.M)[1]


def fingerprint(result):
    return re.search(r"^fingerprint (\w+)$", result.stdout, re.M)[1]


def core(program):
    said = subprocess.run([str(program), "--version"], capture_output=True, text=True, check=True).stdout
    return re.search(r"core (\w+)", said)[1]


def current(_):
    """A change of the protocol can outdate a recording; its first lines say how to record it again."""
    check(len(CAPSULES) >= 5, "there are capsules")
    for path in CAPSULES:
        property_ = recorded(path, "property")
        here = replay(sim_testing.PROGRAM, path)
        check(here.returncode == 12 and property_ in here.stdout, f"{path.name} fails {property_} here", here)


def longer(_):
    work = ROOT / "build" / "timeouts"
    slow = SourceCopy(ROOT, Tree(ROOT).files, work).build(slow_down)
    check(core(slow) != core(sim_testing.PROGRAM), "the two builds differ in what decides a run")
    parted, otherwise = 0, 0
    for path in CAPSULES:
        property_ = recorded(path, "property")
        here, there = replay(sim_testing.PROGRAM, path), replay(slow, path)
        otherwise += fingerprint(here) != fingerprint(there)
        named = DIFFERS.search(there.stdout)
        parted += named is not None
        same = there.returncode == 12 and ("the failure that was recorded\n" in there.stdout or
                                           "the recorded property fails again" in there.stdout)
        check(same or named, f"{path.name} fails {property_} there, too, or says where it parts", there)
        print(f"{path.name}: {property_} {'again' if same else 'not again'}, "
              f"{'first differs at event #' + (named[1] or named[2]) if named else 'the same events'}")
    # A run that is over before the first timer is due is the same in both.
    check(otherwise > 0, "longer times are seen in a run")
    check(parted > 0, "a run parts from what was recorded, and the event is named")
    print(f"{len(CAPSULES)} capsules, {otherwise} go otherwise, {parted} of them part from what was recorded")


if __name__ == "__main__":
    play({"current": current, "longer": longer})
