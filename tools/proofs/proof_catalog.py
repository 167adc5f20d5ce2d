"""The proofs of a release: their slices, the code that each runs, and their short checks."""

import json
import pathlib
import re
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator

from build_graph import Unusable
from proof_keys import Checkout, Code
from proof_record import Record
from proof_states import Command, Slice, series_of

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools/lint"), str(ROOT / "tools/mutants")]

import certificates  # noqa: E402
import mutants  # noqa: E402
from tree import Tree  # noqa: E402

# The proof that gates no release.
LARGE = "large-certificates"
LARGE_ABOVE_STATES = 20_000_000
SHRUNK_MUTANTS = 20

# Files whose change is never carried: a short check shows what happens, not how it is judged.
JUDGES = (r"properties/|scenarios/(run|cluster/(conditions|first_attempts|link_watch))\."
          r"|(scenarios|sim)/(?!explore/).*(judg|oracle|check|verdict)")
CHECKER = JUDGES + r"|(sim|scenarios|tools/holdfast-sim)/explore/"
TESTS = r"|.*(/tests/|/conformance/|[/_]test[_.]|_fixture\.)"

# Folders that holdfast-sim links only for other commands.  test_proof_catalog.py runs the commands
# in a copy of the program from which their functions are removed.
_NEITHER = ("scenarios/calibration", "scenarios/script", "tools/holdfast-sim/farm",
            "real/client", "real/config", "real/ports")
_NOT_IN_SEEDS = (*_NEITHER, "real/trace", "real/wire", "sim/explore")
_NOT_IN_SEARCHES = (*_NEITHER, "protocol/client", "protocol/server", "protocol/service",
                    "scenarios/cluster", "scenarios/backups", "real/record",
                    "tools/holdfast-sim/recorded", "tools/holdfast-sim/run")


def _found_in(path: pathlib.Path, pattern: str, what: str) -> str:
    if not (found := re.search(pattern, path.read_text(encoding="utf-8-sig"), re.M)):
        raise Unusable(f"{path} has no {what}; restore it, or adapt tools/proofs/proof_catalog.py")
    return found[1]


def version_of(root: pathlib.Path) -> str:
    return _found_in(root / "CMakeLists.txt", r"^project\(holdfast VERSION (\d+\.\d+\.\d+)",
                     "project(holdfast VERSION ...)")


def releases_of(root: pathlib.Path) -> list[str]:
    listed = _found_in(root / "scenarios/releases/CMakeLists.txt", r"^set\(releases\s([^)]*=[^)]*)",
                       "set(releases VERSION=COMMIT ...)")
    return re.findall(r"([\d.]+)=", re.sub("#.*", "", listed))


def code_of_seeds(preset: str) -> Code:
    return Code(preset, ("holdfast-sim",), unused=_NOT_IN_SEEDS, entry="holdfast_sim_cli")


def code_of_searches(preset: str) -> Code:
    return Code(preset, ("holdfast-sim",), ("tools/mutants/certificates.py",),
                unused=_NOT_IN_SEARCHES, entry="holdfast_log_explore")


class Catalog:
    """Each method gives the slices of the proof whose name it gets."""

    def __init__(self, checkout: Checkout, record: Record, preset: str, divisor: int) -> None:
        self.checkout, self.record, self.preset, self.divisor = checkout, record, preset, divisor
        self.sim = f"build/{preset}/bin/holdfast-sim"

    def _size(self, whole: int) -> int:
        return max(1, whole // self.divisor)

    def _play(self, code: Code, scenario: str, first: int, count: int) -> Command:
        return (f"build/{self.preset}/bin/{code.targets[0]}", "run", scenario, "--jobs", "1",
                "--out", "build/proofs/failures", "--seed", str(first),
                "--seeds", str(self._size(count)))

    def _seeds(self, proof: str, code: Code, scenario: str, firsts: range) -> Iterator[Slice]:
        check = self._play(code, scenario, 1, 2000 if scenario == "swarm" else 200)
        for first in firsts:
            command = self._play(code, scenario, first, firsts.step)
            yield Slice(proof, f"{scenario}-{first}", command, code, check=check, judges=JUDGES)

    def _oldest_first(self, proof: str, names: Iterable[str], without_series: str) -> list[str]:
        """By their last run; runs for the versions of `without_series` do not count."""
        last = {row.slice: line for line, row in enumerate(self.record.rows)
                if row.proof == proof and series_of(row.version) != without_series}
        return sorted(names, key=lambda name: last.get(name, -1))

    def swarm(self, proof: str) -> Iterable[Slice]:
        return self._seeds(proof, code_of_seeds(self.preset), "swarm", range(1, 100_000, 5000))

    def wipes(self, proof: str) -> Iterable[Slice]:
        return self._seeds(proof, code_of_seeds(self.preset), "wipes", range(1, 200_000, 50_000))

    def new_seeds(self, proof: str) -> Iterator[Slice]:
        """The code chooses them, so each change gets other seeds."""
        code = code_of_seeds(self.preset)
        first = 1_000_000 + int(self.checkout.digest_of_code(code)[:8], 16) * 10_000
        for half in (0, 1):
            command = self._play(code, "swarm", first + half * 5000, 5000)
            yield Slice(proof, f"half-{half + 1}", command, code)

    def stories(self, proof: str) -> Iterator[Slice]:
        """The scenarios that have no proof of their own, and no planted bug."""
        code = code_of_seeds(self.preset)
        self.checkout.build(self.preset, code.targets)
        listed = subprocess.check_output([self.sim, "list", "--json"], cwd=self.checkout.root)
        for scenario in json.loads(listed)["scenarios"]:
            if not scenario["planted"] and scenario["name"] not in ("swarm", "wipes"):
                yield from self._seeds(proof, code, scenario["name"], range(1, 1000, 1000))

    def upgrades(self, proof: str) -> Iterator[Slice]:
        code = Code(self.preset, ("holdfast-upgrades",))
        for release in releases_of(self.checkout.root):
            explore = (f"build/{self.preset}/bin/holdfast-upgrades", "explore", release)
            yield Slice(proof, f"{release}-explored", explore, code)
            yield from self._seeds(proof, code, release, range(1, 20_000, 5000))

    def chaos(self, proof: str) -> Iterator[Slice]:
        script = "tools/tests/chaos.py"
        programs = ("holdfast", "holdfastd", "holdfast-sim", "chaos_client")
        command = ("python3", script, "--build", f"build/{self.preset}",
                   "--seconds", str(self._size(1800)), "--seed", "1")
        yield Slice(proof, "all", command, Code(self.preset, programs, (script,)))

    def fuzzers(self, proof: str) -> Iterator[Slice]:
        """With the options of ./dev fuzz, but from the kept corpus alone, and for a time."""
        for corpus in sorted((self.checkout.root / "tools/fuzz/corpus").iterdir()):
            name, new = corpus.name, f"build/proofs/inputs/{corpus.name}"
            fuzz = (f"rm -rf {new} && mkdir -p {new} && ASAN_OPTIONS=quarantine_size_mb=10 exec "
                    f"build/fuzz/fuzz/{name} -max_total_time={self._size(300)} -entropic=0 "
                    "-max_len=4096 -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 -verbosity=0"
                    f" -artifact_prefix=build/fuzz/{name}- {new} tools/fuzz/corpus/{name}")
            inputs = self.checkout.digest_of_files(str(p) for p in corpus.rglob("*") if p.is_file())
            yield Slice(proof, name, ("sh", "-c", fuzz), Code("fuzz", (name,)), inputs)

    def searches(self, proof: str) -> Iterator[Slice]:
        code = code_of_searches(self.preset)
        script = ("python3", *code.scripts, "--slow")
        check = (*script, "--fingerprint", "--most", str(self._size(1_000_000)), self.sim)
        chosen = {}
        for search in certificates.EXPLORATIONS + certificates.SLOW:
            path = certificates.path_of(*search)
            states = json.loads(path.read_bytes())["states"] if path.exists() else 0
            if (states > LARGE_ABOVE_STATES) == (proof == LARGE):
                chosen[path.stem] = search
        for name in self._oldest_first(proof, chosen, without_series=""):
            yield Slice(proof, name, (*script, "--write", "--only", f"{name}.json", self.sim), code,
                        " ".join(chosen[name]), check, CHECKER, alone=proof == LARGE)

    def _mutant(self, proof: str, mutant: mutants.Mutant, *flags: str) -> Slice:
        """It is carried while its text, the files that it changes and its judges stay the same."""
        def has(field: str) -> bool:
            return re.search(f"^{field}", mutant.text, re.M) is not None

        script = "tools/mutants/mutants.py"
        programs = ("holdfast-upgrades" if has(r"Scenario:\s*\d") else "holdfast-sim",
                    *(f"test/{program}" for program in mutant.test[:1]))
        text = re.sub(r"^First-seed:.*\n", "", mutant.text, flags=re.M)
        judges = (CHECKER if has("Explored:") else JUDGES) + (TESTS if mutant.test else "")
        # The script builds a copy of the sources, always in the preset release.
        return Slice(proof, mutant.name, ("python3", script, *flags, mutant.name),
                     Code("release", programs, (script,)),
                     text + self.checkout.digest_of_files(mutant.files), (), judges,
                     alone=True, builds_itself=True)

    def _all_mutants(self) -> list[mutants.Mutant]:
        try:
            return list(mutants.load(Tree(self.checkout.root)))
        except mutants.Refused as problem:
            raise Unusable(f"{problem}; ./dev check mutants names all such files") from problem

    def found_mutants(self, proof: str) -> Iterable[Slice]:
        flags = ("--find-only", "--switched")
        return (self._mutant(proof, mutant, *flags) for mutant in self._all_mutants())

    def shrunk_mutants(self, proof: str) -> Iterable[Slice]:
        """Each series takes those that have waited longest."""
        by_seeds = {m.name: m for m in self._all_mutants() if "\nCaught-by:" in f"\n{m.text}"}
        names = self._oldest_first(proof, by_seeds, series_of(version_of(self.checkout.root)))
        return (self._mutant(proof, by_seeds[name]) for name in names[:SHRUNK_MUTANTS])


# Chaos mostly waits, so it begins first.  Then come those that are most likely to find a fault.
PROOFS: dict[str, Callable[[Catalog, str], Iterable[Slice]]] = {
    "chaos": Catalog.chaos,
    "swarm": Catalog.swarm,
    "new-seeds": Catalog.new_seeds,
    "wipes": Catalog.wipes,
    "stories": Catalog.stories,
    "upgrades": Catalog.upgrades,
    "fuzzers": Catalog.fuzzers,
    "certificates": Catalog.searches,
    "mutants": Catalog.found_mutants,
    "shrunk-mutants": Catalog.shrunk_mutants,
    LARGE: Catalog.searches,
}
