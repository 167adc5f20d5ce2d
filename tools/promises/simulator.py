"""What holdfast-sim knows by name, and the forms of its reports."""

import json
import pathlib
import re
import subprocess
import tempfile
from xml.etree import ElementTree

from lists import Offer
from shapes import shape_of

NAMES_NOTE = """Names in command lines, decision files, quarantines, schedules and reports.
Points are none of these: they name paths through the code, and go when these go."""
REPORTS_NOTE = """Fields of reports, and the types of their values.
.* stands for names that are listed elsewhere."""

# A rule of Mesos that is known to be wrong: fails with its first seeds, on every core.
_FAILING = ("mesos_g1", "--seed", 1, "--no-double-runs")
# Fields of reports that hold numbers by the names of other things.
COUNTS = ("undecided_reasons", "faults", "points")
_FAILED, _UNFINISHED = 12, 14


class Program:
    """Runs holdfast-sim, or a program with its commands, in a folder of its own."""

    def __init__(self, program: pathlib.Path, folder: pathlib.Path) -> None:
        self.program, self.folder = program, folder

    def run(self, *arguments: object) -> subprocess.CompletedProcess[str]:
        return subprocess.run([str(self.program), *map(str, arguments)], cwd=self.folder,
                              text=True, timeout=500, capture_output=True,
                              stdin=subprocess.DEVNULL, check=False)

    def say(self, *arguments: object, code: int = 0) -> str:
        done = self.run(*arguments)
        if done.returncode != code:
            raise SystemExit(f"FAILED: {done.args}: exit {done.returncode}, not {code}\n"
                             f"{done.stdout[-2000:]}{done.stderr[-2000:]}")
        return done.stdout

    def write(self, name: str, text: str) -> None:
        (self.folder / name).write_text(text, encoding="utf-8")

    def text(self, name: str) -> str:
        return (self.folder / name).read_text(encoding="utf-8")


def _one_of(program: Program, *arguments: object) -> list[str]:
    """What may stand where `arguments` have a name that there is not: the message lists it."""
    done = program.run(*arguments)
    listed = re.search(r"use (?:one of )?([\w-]+(?:, [\w-]+)*)", done.stderr)
    return listed[1].split(", ") if listed else []


def _names(program: Program) -> Offer:
    listed = json.loads(program.say("list", "--json"))
    offer: Offer = {}
    for kind, one in (("scenarios", "scenario"), ("properties", "property"), ("faults", "fault"),
                      ("settings", "setting")):
        offer |= {f"{one} {row['name']}": "" for row in listed[kind]}
    configurations = re.findall(r"^([a-z][\w-]+)", program.say("explore", "--list"), re.M)
    offer |= {f"configuration {name}": "" for name in configurations}
    offer |= {f"model {name}": "" for name in _one_of(program, "calibrate", "none")}
    for flag in ("--budget", "--where"):
        what = _one_of(program, "explore", configurations[0], flag, "none=1")
        offer |= {f"explore {flag} {name}=": "" for name in what}
    return offer


def shape_of_xml(output: str, text: str, offer: Offer) -> None:
    def walk(node: ElementTree.Element, name: str) -> None:
        offer[name] = "element"
        offer.update({f"{name} {attribute}=": "attribute" for attribute in node.attrib})
        for inner in node:
            walk(inner, f"{name}/{inner.tag}")
    root = ElementTree.fromstring(text)
    walk(root, f"{output} {root.tag}")


def _of_runs(program: Program, offer: Offer) -> None:
    """A run with a failure that is made small, a past one, and one in quarantine."""
    program.say("run", *_FAILING, "--no-shrink", "--out", "capsules", code=_FAILED)
    program.write("known.txt", "capsule mesos_g1-1.plan issue=#7 known\n")
    said = program.say("run", *_FAILING, "--seeds", 2, "--first", "capsules",
                       "--quarantine", "known.txt", "--shrink", "--shrink-budget", "60s",
                       "--annotate", "--json", "run.json", "--junit", "run.xml", code=_FAILED)
    shape_of("holdfast-sim run --json", program.text("run.json"), offer, COUNTS)
    shape_of_xml("holdfast-sim run --junit", program.text("run.xml"), offer)
    for level, words in re.findall(r"^::(\w+) (.*?)::", said, re.M):
        for word in re.findall(r"(?:^|,)(\w+)=", words):
            offer[f"holdfast-sim run --annotate {level} {word}="] = ""
    program.say("replay", "capsules/mesos_g1-1.plan", "--perfetto", "trace.json", code=_FAILED)
    shape_of("holdfast-sim replay --perfetto", program.text("trace.json"), offer, ("args",))


def _of_sweeps(program: Program, offer: Offer) -> None:
    program.say("sweep", "--shard", "0/1", "--scenario", *_FAILING, "--seeds", 2, "--out", "shards",
                "--shrink", "60s")
    program.say("merge", "shards", "--json", "merge.json", "--junit", "merge.xml", code=_FAILED)
    shape_of("holdfast-sim merge --json", program.text("merge.json"), offer, COUNTS)
    shape_of_xml("holdfast-sim merge --junit", program.text("merge.xml"), offer)


def _of_the_checker(program: Program, offer: Offer) -> None:
    small = ("explore", "running", "--budget", "append=1")
    # The first opening of a store takes long, so the limit ends the search after it.
    stored = ("explore", "empty", "--budget", "elect=0", "--storage", "--time", "1s")
    for arguments, code in (((*small, "--liveness"), 0), ((*small, "--walks", 5), 0),
                            (stored, _UNFINISHED), (("explore", "mesos_g3"), _FAILED)):
        program.say(*arguments, "--json", "certificate.json", code=code)
        shape_of("holdfast-sim explore --json", program.text("certificate.json"), offer, COUNTS)
    program.say("calibrate", "register", "readers-13", "--json", "models.json")
    shape_of("holdfast-sim calibrate --json", program.text("models.json"), offer)


def ask(programs: pathlib.Path) -> dict[str, Offer]:
    """By the name of the list."""
    reports: Offer = {}
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        program = Program(programs / "holdfast-sim", pathlib.Path(folder))
        shape_of("holdfast-sim list --json", program.say("list", "--json"), reports)
        _of_runs(program, reports)
        _of_sweeps(program, reports)
        _of_the_checker(program, reports)
        return {"simulator": _names(program), "simulator_reports": reports}
