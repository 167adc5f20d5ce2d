"""What only a cluster shows that runs a service: the program `service` in cpp/ of a release."""

import json
import pathlib
import re
import tempfile

import beside  # noqa: F401  finds cluster
from changed import Observer
from lists import Offer
from running import found_in_format, get, of_metrics, started
from shapes import shape_of

from cluster import MEMBERS, Cluster, free_ports
from cluster_testing import ALL, wait_until

NOTE = """Seen at three members that run cpp/service.cc, after commands and a snapshot.  Of the
status and the metrics, this has only what is about the service.  service.py has the steps."""

_RUNNING = [
    "submit 'take A1'", "submit 'take A2' --json", "submit 'take A3' --key 7:1",
    "submit 'take A3' --key 7:1 --after 0", "submit x --key 7", "submit --file none",
    "submit 'take A4' --at MEMBER", "query A1", "query A1 --json", "query A1 --stale",
    "query A1 --at MEMBER", "query", "append x", "retention set --age 7d", "read",
    "backup --output copy",
    # These come last: they cause snapshots, whose truncations could overtake a read.
    "submit --file long", "bench --submit x --time 100ms --warm-up 0s",
]


def as_holdfastd(programs: pathlib.Path, commands: pathlib.Path,
                 folder: pathlib.Path) -> pathlib.Path:
    """Makes a folder with `holdfast` of `commands`, and the service in the place of holdfastd."""
    folder.mkdir()
    (folder / "holdfast").symlink_to(commands / "holdfast")
    (folder / "holdfastd").symlink_to(programs / "service")
    return folder


def _has_snapshot(seen: Observer) -> bool:
    """Keeps the fields that it sees, since a busy member may miss the next request."""
    status = seen.table.result_of("holdfast status --json --config client.toml")[1]
    shape_of("holdfast status --json", status, seen.json)
    services = [row.get("service", {}) for row in json.loads(status)["members"]]
    return all(service.get("ready") and service.get("snapshot") for service in services)


def _has_stopped(seen: Observer) -> bool:
    """Members stop at this command, so its client may get any failure."""
    seen.table.result_of("holdfast submit throw --config client.toml --deadline 500ms")
    return bool(seen.cluster.ended())


def _note_status(seen: Observer) -> None:
    wait_until(lambda: _has_snapshot(seen), "all members have a snapshot", seen.cluster)
    shape_of("GET /status.json", seen.page(1, "/status.json"), seen.json)
    for member in ALL:
        seen.metrics |= of_metrics(seen.page(member, "/metrics"))


def _services(seen: Observer) -> list[dict[str, object]]:
    return [row.get("service", {}) for row in seen.cluster.statuses().values()]


def _restart(cluster: Cluster, member: int, *arguments: str) -> None:
    cluster.stop(member)
    cluster.start(member, *arguments)


def _wait_for_all(seen: Observer, field: str, value: object) -> None:
    wait_until(lambda: [each.get(field) for each in _services(seen)] == [value] * MEMBERS,
               f"the service of all members has {field} = {value}", seen.cluster)


def _with_versions(seen: Observer) -> None:
    """The members have [settings] that choose the first release of the class."""
    cluster = seen.cluster
    seen.call(["submit 'take A1'", "upgrade --check"], "the first release runs")
    for member in ALL:
        _restart(cluster, member, "--", "release=2")
    _wait_for_all(seen, "newest", 2)
    _wait_for_all(seen, "ready", True)
    seen.call(["upgrade --check", "upgrade --finish"], "the second release runs")
    _wait_for_all(seen, "version", 2)
    seen.call(["service snapshot", "submit 'take A2'", "service snapshot --accept 9"], "version 2")
    with seen.table.started("holdfast query A2 --watch --json --config client.toml") as lines:
        shape_of("holdfast query --watch --json", next(lines), seen.json)
    wait_until(lambda: "desk_service" in seen.page(1, "/metrics"), "report() has run", cluster)


def _with_other_answers(seen: Observer) -> None:
    cluster = seen.cluster
    _restart(cluster, 3, "--", "release=2", "differs=true")
    seen.call(["submit 'take A3'"], "a member differs")
    wait_until(lambda: any(each.get("suspended") for each in _services(seen)),
               "that member is suspended", cluster)
    seen.table.add("GET /readyz, suspended", get(seen.http_ports[3], "/readyz")[0])
    seen.call(["backup --output copy", "service snapshot --accept 1"], "a member differs")
    _wait_for_all(seen, "suspended", False)
    for settings in ("release=2", "release=2 differs=true", "release=1"):
        seen.table.run(f"holdfastd --replay copy -- {settings}", "version 2")


def _with_skipped_command(seen: Observer) -> None:
    cluster = seen.cluster
    wait_until(lambda: _has_stopped(seen), "a member stops", cluster)
    flag = re.findall(r"--skip \d+:\w+", cluster.log(cluster.ended()[0]).read_text())[-1]
    cluster.stop_all()
    for member in ALL:
        cluster.start(member, *flag.split(), "--", "release=2")
    _wait_for_all(seen, "ready", True)
    seen.call(["submit 'take A4'"], "a command is skipped")


def _in_format_4(seen: Observer) -> None:
    cluster = seen.cluster
    for member in ALL:
        file = cluster.config(member)
        file.write_text(file.read_text() + "\n[settings]\nrelease = 1\ndiffers = false\n")
    found_in_format(4, cluster)
    with started(cluster):
        _with_versions(seen)
        _note_status(seen)
        _with_other_answers(seen)
        _with_skipped_command(seen)


def _in_format_3(seen: Observer) -> None:
    cluster = seen.cluster
    found_in_format(3, cluster)
    # More than the service's snapshot_after_bytes.
    (cluster.folder / "long").write_text("x" * 5000)
    seen.table.words = {"MEMBER": f"127.0.0.1:{cluster.ports_of(2)[1]}"}
    seen.type(["submit x", "query x"], "nobody answers", "--config client.toml --deadline 200ms")
    with started(cluster):
        seen.call(_RUNNING, "a service runs")
        _note_status(seen)
        wait_until(lambda: _has_stopped(seen), "a member stops", cluster)
        seen.table.add("the service, apply() throws", f"exit {cluster.stop(cluster.ended()[0])}")


# By the release whose service they are for.
_STEPS = {"0.3.0": _in_format_3, "0.4.0": _in_format_4}


def _about_the_service(offer: Offer) -> Offer:
    return {thing: how for thing, how in offer.items()
            if any(word in thing for word in ("service", "submit", "query"))}


def ask(release: pathlib.Path, programs: pathlib.Path, commands: pathlib.Path) -> dict[str, Offer]:
    """By the name of the list; nothing for a release without a service."""
    if not (programs / "service").exists():
        return {}
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        served = as_holdfastd(programs, commands, pathlib.Path(folder, "bin"))
        cluster = Cluster(served, pathlib.Path(folder, "cluster"))
        cluster.configure(free_ports(3 * MEMBERS))
        seen = Observer(cluster)
        _STEPS[release.name](seen)
    return {"service_exit_codes": seen.table.codes, "service_json": _about_the_service(seen.json),
            "service_metrics": _about_the_service(seen.metrics)}
