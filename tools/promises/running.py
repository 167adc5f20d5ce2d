"""What only a running cluster shows: metrics, HTTP routes, and the JSON that is about it."""

import contextlib
import pathlib
import re
import subprocess
import tempfile
import urllib.error
import urllib.request
from collections.abc import Iterator

import beside  # noqa: F401  finds cluster
from lists import Offer
from shapes import shape_of

from cluster import MEMBERS, Cluster, free_ports
from cluster_testing import ALL, DAMAGED, DONE, PATIENCE, Authority, check, votes, wait_until

NOTE = """Seen at three members with [tls], after an append, a read, a truncation, a hand-over and a
backup.  null: there may be no value."""

# Labels whose values are all there from the start, for people who select by them.  The values of
# others come when something happens: log_events.txt has the names of events.
_FIXED = ("kind", "lane", "port", "reason", "status", "what")
_VIOLATED = 12
_ROUTES = ("/", "/metrics", "/healthz", "/readyz", "/status.json")


@contextlib.contextmanager
def started(cluster: Cluster) -> Iterator[None]:
    """All members vote when the block begins, and are stopped when it ends."""
    cluster.start_all()
    try:
        wait_until(lambda: votes(cluster), "all members vote", cluster)
        yield
    finally:
        cluster.stop_all()


def found_in_format(number: int, cluster: Cluster) -> None:
    for member in ALL:
        file = cluster.config(member)
        file.write_text(file.read_text().replace("[member]\n", f"[member]\nformat = {number}\n"))
    cluster.initialise()


def _say(cluster: Cluster, program: str, *arguments: object, code: int = DONE) -> str:
    """What the program prints."""
    words = [str(cluster.programs / program), *map(str, arguments)]
    result = subprocess.run(words, capture_output=True, text=True, stdin=subprocess.DEVNULL,
                            timeout=2 * PATIENCE, check=False)
    check(result.returncode == code, f"{' '.join(words)}: exit {code}", cluster, result)
    return result.stdout


def _call(cluster: Cluster, command: str, *arguments: object) -> str:
    return _say(cluster, "holdfast", command, "--config", cluster.client_config, *arguments)


def _tailed(cluster: Cluster) -> str:
    """The first line of `tail --json`."""
    words = [str(cluster.programs / "holdfast"), "tail", "--config", str(cluster.client_config),
             "--json", "--from", "0"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        line = process.stdout.readline()
        process.kill()
    return line


def _get(cluster: Cluster, member: int, path: str) -> tuple[str, str]:
    return get(cluster.http_ports()[member - 1], path)


def get(port: int, path: str) -> tuple[str, str]:
    """Status and type, and what is there."""
    url = f"http://127.0.0.1:{port}{path}"
    try:
        with urllib.request.urlopen(url, timeout=PATIENCE) as answer:
            return f"{answer.status} {answer.headers['Content-Type']}", answer.read().decode()
    except urllib.error.HTTPError as error:
        return f"{error.code} {error.headers['Content-Type']}", error.read().decode()


def of_metrics(text: str) -> Offer:
    """Of a page for Prometheus."""
    offer: Offer = {}
    for name, kind in re.findall(r"^# TYPE (\w+) (\w+)$", text, re.M):
        offer[name] = kind
        for labels in re.findall(rf"^{name}(?:_bucket|_count|_sum)?\{{(.*?)\}} ", text, re.M):
            for label, value in re.findall(r'(\w+)="(.*?)"', labels):
                offer[f"{name} label {label}"] = ""
                if label in _FIXED:
                    offer[f'{name} {label}="{value}"'] = ""
    return offer


def _loads(cluster: Cluster, offer: Offer) -> None:
    timeline = cluster.folder / "timeline"
    # Its account has an element for each whole second.
    load = _call(cluster, "bench", "--json", "--time", "2100ms", "--warm-up", "0s",
                 "--timeline", timeline)
    shape_of("holdfast bench --json", load, offer, ("errors",))
    shape_of("holdfast bench --timeline", timeline.read_text(), offer)
    steady = _call(cluster, "bench", "--json", "--rate", 50, "--time", "100ms", "--warm-up", "0s")
    shape_of("holdfast bench --rate --json", steady, offer, ("errors",))


def _while_it_runs(cluster: Cluster, offer: Offer) -> None:
    lines, raw, copy = (cluster.folder / name for name in ("lines", "raw", "copy"))
    lines.write_text("one\ntwo\nthree\n")
    raw.write_bytes(b"\xff\x00")
    _call(cluster, "append", "--lines", lines)
    _call(cluster, "append", "--file", raw)
    shape_of("holdfast read --json", _call(cluster, "read", "--json"), offer)
    shape_of("holdfast tail --json", _tailed(cluster), offer)
    _call(cluster, "truncate", "--to", 2)
    _call(cluster, "hand-over")
    _call(cluster, "catchup")
    _loads(cluster, offer)
    copied = _call(cluster, "backup", "--json", "--output", copy)
    shape_of("holdfast backup --json", copied, offer)
    checked = _say(cluster, "holdfast", "check-backup", copy, "--json")
    shape_of("holdfast check-backup --json", checked, offer)
    shape_of("GET /status.json", _get(cluster, 1, "/status.json")[1], offer)
    shape_of("holdfast status --json", _call(cluster, "status", "--json"), offer)


def _of_what_is_left(cluster: Cluster, offer: Offer) -> None:
    """Of a member that is down, of directories, and of what members wrote."""
    cluster.stop(3)
    unreachable = _call(cluster, "status", "--json", "--deadline", "2s")
    shape_of("holdfast status --json", unreachable, offer)
    cluster.stop_all()
    for command in ("check", "dump"):
        said = _say(cluster, "holdfast", command, cluster.data(3) / "log", "--json")
        shape_of(f"holdfast {command} --json", said, offer)
    for manifest in (cluster.data(2) / "log").glob("MANIFEST-*"):
        manifest.write_bytes(b"x" * 100)
    damaged = _say(cluster, "holdfast", "check", cluster.data(2) / "log", "--json", code=DAMAGED)
    shape_of("holdfast check --json", damaged, offer)
    traces = [cluster.folder / f"trace{member}" for member in ALL]
    # By these notes nobody has asked for what is in the log.
    (notes := cluster.folder / "notes").write_text("1 100 append_called 1 1 0 0\n")
    judged = _say(cluster, "holdfast-sim", "judge", *traces, "--members", MEMBERS, "--json",
                  "--notes", notes, code=_VIOLATED)
    shape_of("holdfast-sim judge --json", judged, offer, ("kinds",))
    lines = [line for line in cluster.log(3).read_text().splitlines() if '"ready"' in line]
    shape_of('a line with log.format = "json"', lines[0], offer)


def _tables(authority: Authority, bearer: str) -> str:
    return str(authority.table(bearer)) + '\n[log]\nformat = "json"\n'


def ask(programs: pathlib.Path) -> dict[str, Offer]:
    """By the name of the list."""
    json: Offer = {}
    http: Offer = {}
    metrics: Offer = {}
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        authority = Authority(pathlib.Path(folder, "certificates"), "authority")
        cluster = Cluster(programs, pathlib.Path(folder, "cluster"))
        cluster.configure(free_ports(4 * MEMBERS), tables=lambda bearer: _tables(authority, bearer))
        cluster.initialise()
        for member in ALL:
            cluster.start(member, "--trace", cluster.folder / f"trace{member}")
        try:
            wait_until(lambda: votes(cluster), "all members vote", cluster)
            _while_it_runs(cluster, json)
            for route in _ROUTES:
                http[f"GET {route}"] = _get(cluster, 1, route)[0]
            for member in ALL:
                metrics |= of_metrics(_get(cluster, member, "/metrics")[1])
            _of_what_is_left(cluster, json)
        finally:
            cluster.stop_all()
    return {"metrics": metrics, "http": http, "json": json}
