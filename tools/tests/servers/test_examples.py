"""The servers that the manual names run, and lose what it says."""

import json
import re

import pytest

from page_testing import ROOT, blocks_of, check_excerpt, commands_of, shows

VARYING = re.compile(r"(?<!\.)\d+|(?<=get )c|(?<=append )c| faults?| operations?")


def test_tutorial(shell):
    """The seed that fails depends on Debian's builds, so the page's own is replaced."""
    seed = "2"
    for _, language, block in blocks_of((ROOT / "docs/start/first-server.md").read_text()):
        if language == "toml":
            check_excerpt(block, "tools/examples/servers/redis.toml")
            shell.save("redis.toml", block)
        for command, shown in commands_of(block) if language == "console" else []:
            code, printed = shell.run(command.replace("redis-2", f"redis-{seed}"))
            assert code == (12 if "FAILED" in printed else 0), printed
            assert shows(VARYING.sub("...", shown), printed), printed
            seed = (re.findall(r"seed (\d+) FAILED", printed) or [seed])[0]


def fingerprint(simulator, file, *arguments, exit_code=0):
    simulator("exec", file, "run", "--seed", 1, "--no-shrink", "--no-double-runs", *arguments,
              "--json", "run.json", exit_code=exit_code)
    return json.loads((simulator.folder / "run.json").read_text())["fingerprint"]


@pytest.mark.usefixtures("examples")
@pytest.mark.parametrize("seeds", [2, pytest.param(100, marks=pytest.mark.night("servers"))])
def test_etcd_passes_and_repeats(simulator, seeds):
    first, second = (fingerprint(simulator, "etcd.toml", "--seeds", seeds) for _ in range(2))
    assert first == second


@pytest.mark.usefixtures("examples")
def test_nats_works_without_faults(simulator):
    told = simulator("exec", "nats.toml", "replay", 1, "--sim-time", "1ms", "--trace").stdout
    assert "published as message" in told


@pytest.mark.night("servers")
@pytest.mark.usefixtures("examples")
def test_nats_loses_writes(simulator):
    told = simulator("exec", "nats.toml", "run", "--seed", 1, "--seeds", 100, "--no-shrink",
                     exit_code=12).stdout
    assert "nothing_lost" in told
