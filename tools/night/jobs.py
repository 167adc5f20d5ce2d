"""The table of slow jobs."""

import dataclasses
import json
import pathlib
import random
import re
import subprocess
from collections.abc import Callable, Iterable, Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
CERTIFICATES = "scenarios/explore/certificates"
LARGE_ABOVE_STATES = 20_000_000
SHRUNK_MUTANTS = 20

SIM = "build/release/bin/holdfast-sim"
BUILD_SIM = ("./dev build release holdfast-sim",)


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    checks: str  # for people
    # Each slice is a command that runs in the root.  A function is called after the builds.
    slices: tuple[str, ...] | Callable[[], Iterable[str]]
    builds: tuple[str, ...] = ()  # these run every time, before the slices
    triggers: tuple[str, ...] = ()  # paths from the root; * also matches /
    only_by_name: bool = False


def seeds(scenario: str, count: int, each: int, program: str = SIM) -> tuple[str, ...]:
    return tuple(f"{program} run {scenario} --out build/night/failures --seed {first} "
                 f"--seeds {each}" for first in range(1, count, each))


def other_scenarios() -> Iterator[str]:
    listed = subprocess.check_output([SIM, "list", "--json"], cwd=ROOT)
    for scenario in json.loads(listed)["scenarios"]:
        if not scenario["planted"] and scenario["name"] not in ("swarm", "wipes"):
            yield from seeds(scenario["name"], 1000, 1000)


def previous_release() -> Iterator[str]:
    program = "build/release/bin/holdfast-upgrades"
    release = (ROOT / "tools/previous_release.txt").read_text().splitlines()[-1].split()[0]
    yield f"{program} explore {release}"
    yield from seeds(release, 20_000, 5000, program)


def fuzzers() -> Iterator[str]:
    for corpus in sorted((ROOT / "tools/fuzz/corpus").iterdir()):
        yield f"./dev fuzz --seconds 300 {corpus.name}"


def certificates(*, large: bool) -> Iterator[str]:
    for path in sorted((ROOT / CERTIFICATES).glob("*.json")):
        if (json.loads(path.read_bytes())["states"] > LARGE_ABOVE_STATES) == large:
            yield f"python3 tools/mutants/certificates.py --slow --write --only {path.name} {SIM}"


def shrunk_mutants() -> Iterator[str]:
    """Each release draws other ones."""
    names = [path.stem for path in sorted((ROOT / "properties/mutants").glob("*.mutant"))
             if re.search("^Caught-by:", path.read_text(), re.M)]
    draw = random.Random((ROOT / "tools/previous_release.txt").read_text())
    return (f"./dev mutants {name}" for name in draw.sample(names, SHRUNK_MUTANTS))


JOBS = (
    Job("lint", "clang-tidy on all sources, and every header alone",
        ("./dev check --all headers clang-tidy",),
        triggers=(".clang-tidy", "tools/lint/clang_tidy.py", "tools/lint/headers.py")),
    Job("sanitized", "parsers, fibers, files and sockets under ASan and UBSan",
        ("./dev test --sanitized",),
        triggers=("protocol/fiber/*", "protocol/codec/*", "protocol/text/*", "protocol/link/*",
                  "protocol/client/encoding/*", "storage/files/*", "storage/key_format.*",
                  "real/wire/*", "real/ports/*", "real/trace/*")),
    Job("upgrades", "a few seeds and schedules beside the code of the previous release",
        ("./dev test --night upgrades",),
        triggers=("*.proto", "protocol/codec/*", "storage/key_format.*", "scenarios/releases/*",
                  "scenarios/cluster/rollout.*", "protocol/server/follow_members.*",
                  "tools/holdfast-sim/upgrades/*")),
    Job("rolling", "a real cluster of the previous release is upgraded under load",
        ("./dev test --night rolling",),
        triggers=("*.proto", "protocol/link/*", "protocol/client/encoding/*", "real/config/*",
                  "tools/tests/operator/test_rolling.py")),
    Job("installed", "the packages, and programs that compile against them",
        ("./dev test --night installed",),
        triggers=("real/api/*", "tools/cmake/*", "tools/package/*", "tools/testing/gtest.h",
                  "tools/testing/program.h", "tools/testing/protocol.h",
                  "tools/testing/rapidcheck.h", "tools/testing/simulation.h",
                  "tools/tests/linking_test.py", "tools/tests/package_test.py", "tools/tests/kv/*",
                  "tools/tests/manual/first_service_test.py", "docs/start/first-service.md",
                  "tools/tests/first_steps/*", "docs/start/first-simulation.md",
                  "scenarios/cluster/eager_disk.h")),
    Job("optimised", "the programs compile with -O2, and play the same seeds as with -O1",
        ("python3 tools/night/same_seeds.py 2000 build/optimised build/fast",),
        builds=("./dev build optimised holdfast holdfastd holdfast-run",
                "./dev build fast holdfast-run"),
        triggers=("CMakePresets.json", "tools/cmake/HoldfastLayer.cmake",
                  "tools/night/same_seeds.py")),
    Job("operations", "real clusters go through restores, new authorities, slow links and releases",
        ("./dev test --night operations",),
        triggers=("real/cli/*", "real/backup/*", "real/daemon/*", "real/member/*", "real/wire/*",
                  "protocol/service/*", "tools/tests/files/*")),
    Job("servers", "the model of Linux, and our programs, etcd, NATS and other servers under exec",
        ("./dev test --night servers",),
        triggers=("tools/testing/exec/*", "tools/testing/posix/*", "tools/tests/servers/*",
                  "tools/tests/libraries/*", "tools/examples/servers/*",
                  "docs/start/first-server.md")),
    Job("python", "the slow tests of the clients for Python, and most of those with asyncio",
        ("./dev test --night python",), triggers=("real/python/*", "tools/tests/python/*")),
    Job("ext4", "the simulated disk can lose all that a real ext4 loses; needs root",
        ("build/release/test/ext4_comparison 1 5000",),
        builds=("./dev build release ext4_comparison",),
        triggers=("sim/disk/file_system.*", "sim/disk/power_loss.cc", "tools/tests/disk/*")),
    Job("tools", "the slow tests of sweeps, the model checker, pictures, mutants and lint",
        ("./dev test --night tools",),
        triggers=("tools/holdfast-sim/farm/*", "tools/tests/sim_farm_test.py", "sim/explore/*",
                  "scenarios/calibration/*", "tools/tests/calibrate_test.py", "storage/*",
                  "scenarios/explore/*.cc", "scenarios/subjects/*", "tools/tests/explore_test.py",
                  "tools/holdfast-sim/picture/*", "tools/mutants/*", "tools/tests/chaos*",
                  "tools/bench/known_bugs/*", "docs/ci/*", "tools/lint/*.py")),
    Job("overload", "no append fails at the highest rate under a size limit",
        ("python3 tools/bench/counts.py build/release/bin --steps retention",),
        builds=("./dev build release holdfast holdfastd",),
        triggers=("protocol/paxos/coordinator_repeats.cc", "protocol/paxos/links.cc",
                  "tools/bench/counts.py")),
    Job("chart", "what Helm renders from the chart",
        ("./dev test --night chart",),
        triggers=("tools/package/chart/*", "tools/tests/kubernetes/test_chart.py")),
    Job("deployment", "the pages for operators under systemd and Kubernetes; needs root",
        ("./dev test --night deployment",),
        triggers=("tools/package/*", "tools/cmake/Package.cmake", "tools/cmake/Runtime.cmake",
                  "tools/tests/operator/*", "tools/tests/kubernetes/*", "docs/operate/*")),
    Job("site", "the manual builds as a site, and a broken link fails that build",
        ("./dev docs", "./dev test --night site"),
        triggers=("tools/site/*", "docs/README.md")),
    Job("long", "all tests, also the long ones, in the preset release", ("./dev test --long",)),
    Job("debug", "the everyday tests under ASan and UBSan", ("./dev test --preset dev",)),
    Job("swarm", "100,000 seeds of the default run", seeds("swarm", 100_000, 5000), BUILD_SIM),
    Job("new-seeds", "10,000 seeds of the default run, from a random one on",
        (f"{SIM} run --out build/night/failures --seeds 10000",), BUILD_SIM),
    Job("wipes", "200,000 seeds of the scenario wipes", seeds("wipes", 200_000, 50_000), BUILD_SIM),
    Job("scenarios", "1,000 seeds of each other scenario without a planted bug",
        other_scenarios, BUILD_SIM),
    Job("releases", "20,000 seeds and one search beside the code of the previous release",
        previous_release, ("./dev build release holdfast-upgrades",)),
    Job("chaos", "three real members under faults, for 30 minutes",
        ("./dev chaos --seconds 1800 --seed 1",)),
    Job("fuzzers", "each fuzzer for 5 minutes", fuzzers),
    Job("certificates", "the searches with at most 20 million states; writes their certificates",
        lambda: certificates(large=False), BUILD_SIM),
    Job("mutants", "each named mutant is found",
        ("./dev mutants --find-only --switched --resume",)),
    Job("shrunk-mutants", f"{SHRUNK_MUTANTS} mutants are also shrunk and exported", shrunk_mutants),
    Job("large-certificates", "the larger searches, which need 16 GB of memory",
        lambda: certificates(large=True), BUILD_SIM, only_by_name=True),
)
