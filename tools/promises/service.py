"""What only a cluster shows that runs a service: the program `service` in cpp/ of a release."""

import json
import pathlib
import tempfile

import beside  # noqa: F401  finds cluster
from changed import Observer
from lists import Offer
from running import found_in_format_3, of_metrics, started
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


def _while_it_runs(seen: Observer) -> None:
    cluster = seen.cluster
    seen.call(_RUNNING, "a service runs")
    wait_until(lambda: _has_snapshot(seen), "all members have a snapshot", cluster)
    shape_of("GET /status.json", seen.page(1, "/status.json"), seen.json)
    for member in ALL:
        seen.metrics |= of_metrics(seen.page(member, "/metrics"))
    wait_until(lambda: _has_stopped(seen), "a member stops", cluster)
    seen.table.add("the service, apply() throws", f"exit {cluster.stop(cluster.ended()[0])}")


def _about_the_service(offer: Offer) -> Offer:
    return {thing: how for thing, how in offer.items()
            if any(word in thing for word in ("service", "submit", "query"))}


def ask(programs: pathlib.Path, commands: pathlib.Path) -> dict[str, Offer]:
    """By the name of the list; nothing for a release without a service."""
    if not (programs / "service").exists():
        return {}
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        served = as_holdfastd(programs, commands, pathlib.Path(folder, "bin"))
        cluster = Cluster(served, pathlib.Path(folder, "cluster"))
        cluster.configure(free_ports(3 * MEMBERS))
        found_in_format_3(cluster)
        # More than the service's snapshot_after_bytes.
        (cluster.folder / "long").write_text("x" * 5000)
        seen = Observer(cluster)
        seen.table.words = {"MEMBER": f"127.0.0.1:{cluster.ports_of(2)[1]}"}
        seen.type(["submit x", "query x"], "nobody answers",
                  "--config client.toml --deadline 200ms")
        with started(cluster):
            _while_it_runs(seen)
    return {"service_exit_codes": seen.table.codes, "service_json": _about_the_service(seen.json),
            "service_metrics": _about_the_service(seen.metrics)}
