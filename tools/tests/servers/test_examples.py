"""The servers that the manual names run, and lose what it says."""

import json
import pathlib
import re
import subprocess

import pytest

from page_testing import ROOT, blocks_of, check_excerpt, commands_of, shows

VARYING = re.compile(r"(?<!\.)\d+|(?<=get )c|(?<=append )c| faults?| operations?")


@pytest.mark.night("servers")
def test_tutorial(shell, monkeypatch):
    """The seed that fails depends on Debian's builds, so the page's own is replaced."""
    # One command plays twenty seeds, and shrinks a failure.  The page shows the smallest run, for
    # which a busy machine needs more than the minute of --shrink.
    monkeypatch.setattr("page_testing.TIMEOUT", 600)
    seed = "2"
    for _, language, block in blocks_of((ROOT / "docs/start/first-server.md").read_text()):
        if language == "toml":
            check_excerpt(block, "tools/examples/servers/redis.toml")
            shell.save("redis.toml", block)
        for command, shown in commands_of(block) if language == "console" else []:
            typed = command.replace("--shrink", "--shrink-budget 10m")
            code, printed = shell.run(typed.replace("redis-2", f"redis-{seed}"))
            assert code == (12 if "FAILED" in printed else 0), printed
            assert shows(VARYING.sub("...", shown), printed), printed
            seed = (re.findall(r"seed (\d+) FAILED", printed) or [seed])[0]


def failures_of_two_equal_runs(simulator, file, seeds):
    reports = []
    for report in ("first.json", "second.json"):
        subprocess.run([simulator.program, "exec", file, "run", "--seed=1", f"--seeds={seeds}",
                        f"--failures={seeds}", "--no-shrink", "--no-double-runs", "--json", report],
                       cwd=simulator.folder, stdout=subprocess.DEVNULL, check=False)
        reports.append(json.loads((simulator.folder / report).read_text()))
    assert reports[0]["exit_code"] in (0, 11, 12)
    assert reports[0]["fingerprint"] == reports[1]["fingerprint"]
    return reports[0]["failures"]


@pytest.mark.night("servers")
@pytest.mark.usefixtures("examples")
def test_etcd_passes_once_it_is_ready(simulator):
    assert failures_of_two_equal_runs(simulator, "etcd.toml", 100) == []


@pytest.mark.night("servers")
@pytest.mark.usefixtures("examples")
def test_etcd_has_a_bug_in_its_first_start(simulator):
    file = simulator.folder / "etcd.toml"
    text = re.sub("(?m)^ready = .*", "", file.read_text())
    file.write_text(text.replace("calls_max = 20", 'calls_max = 10\nfaults = ["power"]'))
    told = simulator("exec", file, "run", "--seed=1", "--seeds=400", "--sim-time=3s", "--no-shrink",
                     "--no-double-runs", exit_code=10).stdout
    plan = re.search(r"plan file: (\S+)", told)[1]
    trace = simulator("exec", file, "replay", plan, "--trace", exit_code=10).stdout
    assert re.search("has lost changes of /data/member/snap/db.*bbolt", trace, re.DOTALL)


@pytest.mark.usefixtures("examples")
def test_redis_works_with_a_client_that_stays_alive(simulator):
    files = {"toml": "redis_busy.toml", "python": "redis_client.py"}
    for _, language, block in blocks_of((ROOT / "docs/test/server-clients.md").read_text()):
        if language in files:
            check_excerpt(block, f"tools/examples/servers/{files[language]}")
    assert "seed 1 passed" in simulator("exec", "redis_busy.toml", "run", "--seed", 1,
                                        "--seeds", 1, "--no-double-runs").stdout


@pytest.mark.night("servers")
@pytest.mark.usefixtures("examples")
def test_zookeeper_elects_and_serves(simulator):
    assert failures_of_two_equal_runs(simulator, "zookeeper.toml", 1) == []
    told = simulator("exec", "zookeeper.toml", "run", "--seed=1", "--seeds=1", "--no-double-runs")
    assert re.search(r"reported leader +[1-9]", told.stdout)
    assert re.search(r"call put +[1-9]\d* ok", told.stdout)


@pytest.mark.usefixtures("examples")
def test_nats_works_without_faults(simulator):
    told = simulator("exec", "nats.toml", "replay", 1, "--sim-time", "1ms", "--trace").stdout
    assert "published as message" in told


@pytest.mark.night("servers")
@pytest.mark.usefixtures("examples")
def test_nats_loses_writes(simulator):
    failures = failures_of_two_equal_runs(simulator, "nats.toml", 30)
    assert any(each["property"] == "nothing_lost"
               for failure in failures for each in failure["violations"])


@pytest.mark.usefixtures("examples")
def test_redis_rewrites_its_log(simulator):
    file = simulator.folder / "redis.toml"
    file.write_text(file.read_text().replace("everysec", "always") + """
        [calls.rewrite]
        run = ["redis-cli", "-e", "-h", "{node}", "bgrewriteaof"]""")
    told = simulator("exec", file, "replay", 1, "--trace").stdout
    assert "Background AOF rewrite finished successfully" in told


@pytest.mark.night("servers")
@pytest.mark.usefixtures("examples")
def test_postgres_loses_commits_only_without_fsync(simulator):
    file = simulator.folder / "postgres.toml"
    text = file.read_text()
    # The package would start a server, so ./dev only unpacks it, unless it is installed already.
    for root in (pathlib.Path("/"), ROOT / "build/unpacked"):
        for server in root.glob("usr/lib/postgresql/*/bin/postgres"):
            text = file.read_text().replace("/usr/lib/postgresql/15/bin", str(server.parent))
            text = f'show = ["{root}/usr"]\n{text}' if root.name else text
    file.write_text(text)
    # PostgreSQL 15 never finishes a shutdown that begins while it recovers from a child's crash.
    for failure in failures_of_two_equal_runs(simulator, file, 20):
        told = simulator("exec", file, "replay", failure["file"], "--trace", exit_code=11).stdout
        assert re.search("reinitializing.*received smart shutdown", told, re.DOTALL), failure
    file.write_text(text.replace("-h '*'", "-h '*' -c fsync=off"))
    failures = failures_of_two_equal_runs(simulator, file, 20)
    assert any(each["property"] == "nothing_lost"
               for failure in failures for each in failure["violations"])
