#!/usr/bin/env python3
"""Tests of the program of tools/examples/primary_backup: own_protocol_test.py PROGRAM CASE"""

import json
import re

from sim_testing import call, check, expect_exit, play

BUG = ("--with", "early_answer")
CLAIM = r"a read returns .*'acknowledged' was set at #(\d+)\)"


def failure_of(result):
    return [claim[0] for claim in re.finditer(CLAIM, result.stdout)][-1]


def passes(folder):
    """Without the bug, neither seeds nor schedules fail."""
    expect_exit(seeds := call("run", "--seeds", 100, cwd=folder), 0)
    check("100 passed, 0 failed, 0 undecided" in seeds.stdout, "all seeds come to their end", seeds)
    expect_exit(explored := call("explore", cwd=folder), 0)
    check("exhausted" in explored.stdout, "all schedules are explored", explored)
    expect_exit(call("explore", "--states", 100, cwd=folder), 14)


def finds(folder):
    """Both find the bug, tell a short story, draw it, and write a file that fails again."""
    for command, flags in (("run", ["--shrink"]), ("explore", [])):
        expect_exit(found := call(command, *BUG, *flags, "--html", "page.html", cwd=folder), 12)
        # `run` names the failed seed first, and then the shrunk run.
        told = found.stdout.split("shrunk: ")[-1]
        check("impact: a write that was acknowledged" in told, "it names the impact", found)
        claim = re.search(CLAIM, told)
        check(claim and re.search(rf" acknowledged +#{claim[1]} ", told),
              "it names the claim", found)
        story = re.findall(r"^[ *]+\d+\.\d{6}s .*", told, re.M)
        check(len(story) <= 30 and sum(" crashed " in line for line in story) == 1,
              "one crash is all it takes", found)
        page = (folder / "page.html").read_text()
        data = json.loads(re.search(r'<script id="data"[^>]*>(.*?)</script>', page, re.S)[1])
        check(data["run"]["failures"][0]["property"] == "nothing_lost", "the page has the failure")
        check("acknowledged" in dict(data["kinds"]) and data["messages"]["sent"],
              "and the events and frames")
        file = folder / re.search(r"replay: +\S+ replay (\S+)", told)[1]
        expect_exit(again := call("replay", file, cwd=folder), 12)
        check(failure_of(again) == failure_of(found), "the file fails in the same way", again)
        file.write_text(re.sub(r"(?m)^(scenario )?with early_answer\n", "", file.read_text()))
        corrected = call("replay", file, cwd=folder)
        expect_exit(corrected, 0 if command == "run" else 2)
        check(command == "run" or "is not possible" in corrected.stderr,
              "the early answer is not sent", corrected)


def refuses(folder):
    """What is wrong with a command or a file is named."""
    head = "holdfast-plan 1\nscenario protocol primary_backup\n"
    files = {"other": "holdfast-plan 1\n", "nodes": head, "switch": head + "scenario with x\n",
             "request": head + "option nodes 2\noperation erase at=1s node=1\n",
             "event": head + "scenario schedule\noperation boot 9\n", "text": "hello\n"}
    for name, text in files.items():
        (folder / name).write_text(text)
    for line, words in (
            ("", "use one of run, replay, shrink"),
            ("run --seeds 0", "at least 1"),
            ("run --seed", "--seed: 1 required"),
            ("explore --seeds 1", "--seeds"),
            ("run --with x", "use early_answer"),
            ("replay", "SEED|FILE is required"),
            ("replay nowhere", "nowhere"),
            ("replay other --with early_answer", "for seeds"),
            ("replay other", "use the program that wrote the file"),
            ("replay nodes", "it has 3 nodes"),
            ("replay switch", "'x' is not a switch"),
            ("replay request", "call=erase arg=1' is not a request"),
            ("replay event", "'boot 9'"),
            ("replay text", "line 1")):
        expect_exit(refused := call(*line.split(), cwd=folder), 2)
        check(words in refused.stderr, f"'{line}': the message has {words}", refused)


CASES = {case.__name__: case for case in (passes, finds, refuses)}

if __name__ == "__main__":
    play(CASES)
