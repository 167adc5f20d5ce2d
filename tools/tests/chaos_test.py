#!/usr/bin/env python3
"""Half a minute of tools/tests/chaos.py, and that its judges are awake: chaos_test.py BUILD-DIRECTORY"""

import argparse
import json
import pathlib
import random
import shutil
import sys
import tempfile

import chaos
import chaos_surroundings
from cluster import DONE

USAGE, SAFETY = 2, 12


def check(condition, what, result=None):
    if not condition:
        sys.exit(f"FAILED: {what}\n{'' if result is None else result.stdout[-3000:] + result.stderr[-3000:]}")


def check_objection(world, notes, file, change, what):
    """With one file of notes changed, the judges object."""
    changed = world.folder / "changed.notes"
    lines = file.read_text().splitlines()
    change(lines)
    changed.write_text("\n".join(lines) + "\n")
    result = chaos.judge(world, [changed if other == file else other for other in notes])
    check(result.returncode == SAFETY, f"the judges object when {what}", result)
    check(json.loads(result.stdout)["violations"], "and say to what", result)


def forget_entry(lines):
    # Remove the newest entry, because the judges excuse those below any requested truncation.
    del lines[max(i for i, line in enumerate(lines) if " read_entry " in line)]


def change_position(lines):
    for i in reversed(range(len(lines))):
        words = lines[i].split(" ")
        if words[2] == "append_returned" and words[4] == "0":
            lines[i] = " ".join([*words[:5], str(int(words[5]) + 1)])
            return


def test_judges(world, notes, deeds):
    everything = [*notes, deeds]
    result = chaos.judge(world, everything)
    check(result.returncode == DONE, "the judges have nothing to object to", result)
    check(not json.loads(result.stdout)["missing"], "the judges lack no input", result)
    kinds = json.loads(result.stdout)["kinds"]
    enough = kinds["append_returned"] > 100 and kinds["read_entry"] > 100 and kinds["booted"] > 3
    check(enough, "there is enough to judge", result)
    final, writers = notes[-1], notes[0]
    check_objection(world, everything, final, forget_entry, "an entry is missing in the last reading")
    check_objection(world, everything, writers, change_position, "an append is acknowledged at another position")
    wiped = world.folder / "nothing.notes"
    wiped.write_text("")
    result = chaos.judge(world, [wiped if file == writers else file for file in everything])
    check(result.returncode == SAFETY, "the judges object to what nobody asked for", result)


def test_bad_input(world, deeds):
    wrong = world.folder / "wrong.notes"
    for line, complaint in (("7 1 jumped", "there is no event 'jumped'"), ("7 one crash", "must be TIME NODE EVENT"),
                            ("7 1 crash\n6 1 crash", "is earlier than the line before"),
                            ("7 100 append_called 5", "append_called needs 4 words, not 1"),
                            ("7 1 crash 4", "crash needs 0 words"), ("7 1 crash x", "has a word that is not a number")):
        wrong.write_text(line + "\n")
        result = chaos.judge(world, [wrong])
        place = f"wrong.notes:{len(line.splitlines())}: "
        check(result.returncode == USAGE and place + complaint in result.stderr, f"'{line}' is refused", result)
    result = chaos.judge(world, [world.folder])
    check(result.returncode == USAGE and "cannot be read" in result.stderr, "a folder is not taken for empty notes", result)
    whole = world.traces[0].read_bytes()
    for bytes_left, complaint in ((100, "too short"), (4096 + 8 + 20, "no record at byte 4104")):
        cut = world.folder / "cut.trace"
        cut.write_bytes(whole[:bytes_left])
        world.traces[0], kept = cut, world.traces[0]
        result = chaos.judge(world, [deeds])
        world.traces[0] = kept
        check(result.returncode == USAGE and complaint in result.stderr and "cut.trace" in result.stderr,
              f"a trace of {bytes_left} bytes is refused", result)


def test_unborn(world):
    born = list(world.traces)
    for name, content in (("empty", b""), ("zeros", bytes(4096))):
        unborn = world.folder / f"{name}.trace"
        unborn.write_bytes(content)
        world.traces.append(unborn)
    world.traces.append(world.folder / "never.trace")
    world.forget_unborn()
    check(world.traces == born, f"traces of members that were killed at once are left out, and no others: {world.traces}")


def test_killed_while_it_starts(world, notes):
    """A member lists its directory in several events, and a kill may come after any of them."""
    world.surroundings[1] = chaos_surroundings.Surroundings(
        world.folder / "again", world.build / "test" / "libchaos_preload.so", world.cluster.log(1))
    world.start(1)
    chaos_surroundings.Surrounding(world, 1).expect(lambda: 1 in world.statuses(), "answers")
    chaos.Kill(world, 1).begin()
    trace = world.traces[-1]
    whole = trace.read_bytes()
    end = 4096 + 8
    for events in range(1, 7):
        end += int.from_bytes(whole[end:end + 4], "little")
        end += -end % 8
        trace.write_bytes(whole[:end].ljust(len(whole), b"\0"))
        result = chaos.judge(world, notes)
        check(result.returncode == DONE, f"the judges accept a start that ends after {events} events", result)


def test_end_at_birth(world):
    world.start(1)
    chaos.Stop(world, 1).begin()


def main():
    arguments = argparse.Namespace(seed=20240229, seconds=15, gap=1.0, only=None, finish=False)
    random.seed(arguments.seed)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-chaos-test-"))
    # Under ASan on two busy cores, a member cannot answer 200 readers within their deadline.
    if b"__asan_init" in (pathlib.Path(sys.argv[1]) / "bin" / "holdfastd").read_bytes():
        chaos_surroundings.READERS = 10
    # This build plays the older release as well.
    world = chaos.World(sys.argv[1], folder, sys.argv[1])
    try:
        notes, counts = chaos.storm(world, arguments, lambda *_: None, first=chaos_surroundings.FAULTS)
    except chaos.ClusterError as error:
        sys.exit(f"FAILED: {error}")
    print(dict(counts))
    check(counts.total() >= 3, f"there were faults: {counts}")
    check(counts["ChangeRelease"] >= 1, f"members changed to the other release: {counts}")
    deeds = folder / "deeds.notes"
    otherwise = chaos.replay(world)
    check(otherwise is None, f"all lives can be replayed: {otherwise}")
    test_unborn(world)
    test_judges(world, notes, deeds)
    test_bad_input(world, deeds)
    test_killed_while_it_starts(world, [*notes, deeds])
    test_end_at_birth(world)
    shutil.rmtree(folder)
    print("chaos: passed")


if __name__ == "__main__":
    main()
