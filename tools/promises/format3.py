"""What only a log in format 3 shows: roles in the log, and members that all move.  Also the
commands that add to the folder of `new-cluster`."""

import pathlib
import re
import tempfile

import beside  # noqa: F401  finds cluster
from changed import Observer, configure
from lists import Offer
from running import found_in_format, started

from cluster import Cluster, free_ports
from ports import free_block

NOTE = """Seen at three members with [tls] and [roles], which found their log in format 3, get roles
in the log, and all move to other ports.  format3.py has the steps."""

_FOUNDED = [
    "upgrade --check", "append --lines lines", "append keyed --key 7:1 --after 0",
    "append x --after 0", "submit x", "query x", "retention set --size 1GiB --yes",
    "upgrade --finish --format 3", "upgrade --finish --format 4", "roles show --json",
]
_ROLES = [
    "roles set read", "roles set truncate --nobody --json",
    "roles set read reader audit --json", "roles set administer ops --json",
    "roles set truncate ops", "roles show --json", "roles import",
]
_BY_ROLE = ["roles show", "roles set read writer", "roles off", "read", "append x",
            "retention hold billing --from 1"]
_WITH_ROLES = [
    "retention show --json", "backup --output copy --json", "backup --output older --format 1",
    "backup --output other --at MEMBER --format 2", "roles off --json", "roles off",
]
_MOVED = ["member move --all", "member move --all --old-machine-is-off", "append moved",
          "member config --write reader.toml", "member config --write none.toml"]
_STOPPED = ["check data1 --json", "check-backup copy --json"]

# The later commands ask the members of this cluster.  Its ports are reserved, so nobody answers.
_NEW_CLUSTER = ("new-cluster 127.0.0.1 127.0.0.1 127.0.0.1 --name made --tls --client shop:read "
                "--port PORT --client-port CLIENT-PORT --http-port HTTP-PORT --grpc-port GRPC-PORT")
_PORTS = {"PORT": 0, "CLIENT-PORT": 10, "HTTP-PORT": 20, "GRPC-PORT": 30}
_FOLDER = [
    "new-member made 127.0.0.1", "new-member none 127.0.0.1", "new-listener made 127.0.0.1",
    *["new-client made billing:append,read"] * 2, "new-client made audit:none",
    "renew-certificates made", "renew-certificates made client-shop",
    "renew-certificates made none", "renew-certificates made --authorities",
    *["prepare-restore made member1 member2 member3 --input copy --output restored"] * 2,
    "prepare-restore made member1 member2 member3 --input lines --output damaged",
]


def _with_roles(seen: Observer) -> None:
    seen.call(_FOUNDED, "founded in format 3")
    seen.call(["roles import --json"], "with a member's file", "member1")
    seen.call(_ROLES, "with roles in the log")
    for client in ("reader", "writer"):
        seen.call(_BY_ROLE, f"as {client}", client)
    seen.call(_WITH_ROLES, "with roles in the log")


def _move(cluster: Cluster) -> None:
    """Gives the stopped members other ports in all files."""
    old = cluster.ports()
    new = dict(zip(map(str, old), map(str, free_ports(len(old)))))
    for file in cluster.folder.glob("*.toml"):
        file.write_text(re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda port: new.get(port[0], port[0]),
                               file.read_text()))


def ask(programs: pathlib.Path) -> dict[str, Offer]:
    """By the name of the list."""
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        cluster = Cluster(programs, pathlib.Path(folder, "cluster"))
        configure(cluster, free_ports(3))
        found_in_format(3, cluster)
        seen = Observer(cluster)
        seen.table.words = {"MEMBER": f"127.0.0.1:{cluster.ports_of(2)[1]}"}
        with started(cluster):
            _with_roles(seen)
        _move(cluster)
        with started(cluster):
            seen.call(_MOVED, "all members have moved")
        seen.type(_STOPPED, "members are down")
        first = free_block([offset + machine for offset in _PORTS.values() for machine in range(5)])
        seen.table.words = {word: str(first + offset) for word, offset in _PORTS.items()}
        seen.type([_NEW_CLUSTER], "anywhere")
        seen.type(_FOLDER, "in the folder of a cluster", "--deadline 100ms")
        files = {f"written {file.relative_to(cluster.folder)}": ""
                 for name in ("made", "restored")
                 for file in (cluster.folder / name).rglob("[!.]*") if file.is_file()}
    return {"format3_exit_codes": seen.table.codes, "format3_files": files,
            "format3_json": seen.json}
