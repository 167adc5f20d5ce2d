"""The slow checks, and the files whose change makes each of them due."""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    checks: str  # for people
    commands: tuple[str, ...]  # run in the root, one after the other
    triggers: tuple[str, ...]  # paths from the root; * also matches /
    sources_max: int | None = None  # also due when more C++ files than this have changed


JOBS = (
    Job("lint", "clang-tidy on all sources, and every header alone",
        ("./dev check --all headers clang-tidy",),
        (".clang-tidy", "tools/lint/clang_tidy.py", "tools/lint/headers.py"),
        # ./dev check reads every file that changed since this job ran, and must stay short.
        sources_max=50),
    Job("sanitized", "parsers, fibers, files and sockets under ASan and UBSan",
        ("./dev test --sanitized",),
        ("protocol/fiber/*", "protocol/codec/*", "protocol/text/*", "protocol/link/*",
         "protocol/client/encoding/*", "storage/files/*", "storage/key_format.*", "real/wire/*",
         "real/ports/*", "real/trace/*")),
    Job("upgrades", "seeds and schedules beside the code of each earlier release",
        ("./dev test --night upgrades",),
        ("*.proto", "protocol/codec/*", "storage/key_format.*", "scenarios/releases/*",
         "tools/holdfast-sim/upgrades/*")),
    Job("installed", "the packages, and programs that compile against them",
        ("./dev test --night installed",),
        ("real/api/*", "tools/cmake/*", "tools/package/*", "tools/testing/gtest.h",
         "tools/testing/program.h", "tools/testing/protocol.h", "tools/testing/rapidcheck.h",
         "tools/testing/simulation.h",
         "tools/tests/linking_test.py", "tools/tests/package_test.py", "tools/tests/kv/*",
         "tools/tests/manual/first_service_test.py", "docs/start/first-service.md",
         "tools/tests/first_steps/*", "docs/start/first-simulation.md",
         "scenarios/cluster/eager_disk.h")),
    Job("optimised", "the programs compile with -O2, and play the same seeds as with -O1",
        ("./dev build optimised holdfast holdfastd holdfast-run",
         "./dev build fast holdfast-run",
         "python3 tools/night/same_seeds.py 2000 build/optimised build/fast"),
        ("CMakePresets.json", "tools/cmake/HoldfastLayer.cmake", "tools/night/same_seeds.py")),
    Job("mutants", "the processor time until the named mutants are found has not risen much",
        ("./dev mutants --cost",),
        ("scenarios/catalog/swarm.cc",)),
    Job("servers", "the shipped programs, etcd and NATS under many seeds of holdfast-sim exec",
        ("./dev test --night servers",),
        ("tools/testing/exec/*", "tools/testing/posix/*", "tools/tests/servers/*",
         "tools/examples/servers/*")),
    Job("tools", "the slow tests of sweeps, calibration, explore --storage and the lint scripts",
        ("./dev test --night tools",),
        ("tools/holdfast-sim/farm/*", "tools/tests/sim_farm_test.py", "sim/explore/*",
         "scenarios/calibration/*", "tools/tests/calibrate_test.py", "storage/*",
         "scenarios/explore/storage_check*", "tools/tests/explore_test.py", "tools/lint/*.py")),
    Job("overload", "no append fails at the highest rate under a size limit",
        ("./dev build release holdfast holdfastd",
         "python3 tools/bench/counts.py build/release/bin --steps retention"),
        ("protocol/paxos/coordinator_repeats.cc", "protocol/paxos/links.cc",
         "tools/bench/counts.py")),
    Job("chart", "what Helm renders from the chart",
        ("./dev test --night chart",),
        ("tools/package/chart/*", "tools/tests/kubernetes/test_chart.py")),
    Job("site", "the manual builds as a site, and a broken link fails that build",
        ("./dev docs", "./dev test --night site"),
        # ./dev check tests the links of every change.
        ("tools/site/*", "docs/README.md")),
)
