"""What only a cluster shows whose upgrade is finished: times, retention, listeners, roles, changed
members and a rescue."""

import json
import pathlib
import tempfile

import beside  # noqa: F401  finds cluster
from behaviour import Table
from lists import Offer
from running import get, of_metrics
from shapes import shape_of

from cluster import MEMBERS, Cluster, free_ports
from cluster_testing import ALL, PATIENCE, Authority, votes, wait_until

NOTE = """Seen at three members with [tls] and [roles], which finish their upgrade, get a
listener and a retention, and let the listener replace a member.  changed.py has the steps."""

_LISTENER = MEMBERS + 1
_ROLES = '\n[roles]\nread = ["reader"]\nappend = ["writer"]\n'
_DEADLINE = f"--deadline {PATIENCE}s"
_WITH_SUBCOMMANDS = ("member", "rescue", "retention", "roles")

_UNFINISHED = ["upgrade", "upgrade --check", "retention set --age 7d", "member remove 3 --two",
               "append untimed", "upgrade --finish", "upgrade --finish", "append --lines lines"]
# In these, words in capitals stand for addresses.
_WITH_A_LISTENER = [
    "append forwarded --at MEMBER", "catchup --at LISTENER", "read --at LISTENER",
    "read --json", "read --since 1h --times", "read --since never", "read --since 1h --from 0",
    "retention set", "retention set --age never",
    "retention set --age 7d --size 1GiB --dry-run --json",
    "retention set --age 7d --size 1GiB --json", "retention hold billing --from 1 --json",
    "retention hold billing", "retention hold gone --from 1", "retention release gone --json",
    "retention show --json", "truncate --to 3", "truncate --to 1 --at MEMBER",
    "retention hold late --from 0", "listeners --json", "listeners --at MEMBER", "status --json",
    "backup --output copy --json",
]
_BY_ROLE = ["status", "member list", "listeners", "read", "catchup", "retention show",
            "retention hold billing --from 2", "append x", "truncate --to 1", "hand-over",
            "retention set --age 8d", "member remove 3 --two", "upgrade --finish"]
_CHANGES = [
    "member list --json", "member config", "member add", "member remove 9", "member remove 3",
    "member replace 9 NEWCOMER", "member replace 3 NEWCOMER", "member list --json", "member config",
    "append after", "status --json", "read --member 4",
]
_RESCUE = [
    "rescue read data1 --output one", "rescue read data1 --output one",
    "rescue read none --output other", "rescue read data1", "rescue merge lines --output other",
    "rescue merge one one --output other", "rescue merge one --output rescued --json",
    "check-backup rescued --json", "check-backup copy --json", "check data1 --json",
    "dump data1 --json", "doctor --config client.toml --deadline 200ms --json",
]
_FOUNDING = ["new-cluster", "new-cluster a b c --client shop:read",
             *["new-cluster a b c --name made --tls --client shop:read,append"] * 2]


class Observer:
    """Types commands at one cluster, and gathers the lists."""

    def __init__(self, cluster: Cluster, *listener_http: int) -> None:
        self.cluster = cluster
        self.table = Table(cluster.programs, cluster.folder)
        self.http_ports = dict(enumerate([*cluster.http_ports(), *listener_http], 1))
        self.json: Offer = {}
        self.http: Offer = {}
        self.metrics: Offer = {}

    def type(self, lines: list[str], when: str, more: str = "") -> None:
        for line in lines:
            printed = self.table.run(f"holdfast {line}", when, more)
            if line.endswith("--json"):
                words = line.split()
                command = words[:2] if words[0] in _WITH_SUBCOMMANDS else words[:1]
                shape_of(f"holdfast {' '.join(command)} --json", printed, self.json)

    def call(self, lines: list[str], when: str, client: str = "client") -> None:
        self.type(lines, when, f"--config {client}.toml {_DEADLINE}")

    def page(self, machine: int, path: str) -> str:
        return get(self.http_ports[machine], path)[1]

    def has_listener(self) -> bool:
        """The command, and the pages of a member, show it with all that they can say of it."""
        printed = self.table.result_of("holdfast status --json --config client.toml")[1]
        return all("lag" in (json.loads(text).get("listeners") or [{}])[0]
                   for text in (printed, self.page(1, "/cluster.json")))

    def has_retention(self) -> bool:
        """Keeps the metrics that it sees, since a change of the coordinator removes some again."""
        for member in ALL:
            page = self.page(member, "/metrics")
            if "\nholdfast_hold_position{" in page and "\nholdfast_log_bytes{" in page:
                self.metrics |= of_metrics(page)
                return True
        return False

    def visit(self) -> None:
        for machine, name in ((1, "a member"), (_LISTENER, "a listener")):
            for path in ("/", "/metrics", "/healthz", "/readyz", "/readyz?verbose", "/status.json",
                         "/cluster.json", "/none"):
                self.http[f"GET {path} at {name}"] = get(self.http_ports[machine], path)[0]
        shape_of("GET /cluster.json", self.page(1, "/cluster.json"), self.json)
        for machine in self.http_ports:
            shape_of("GET /status.json", self.page(machine, "/status.json"), self.json)
            self.metrics |= of_metrics(self.page(machine, "/metrics"))


def configure(cluster: Cluster, ports: list[int]) -> None:
    """`ports` are the listener's: for members, clients and HTTP."""
    members = Authority(cluster.folder / "certificates", "members")
    clients = Authority(cluster.folder / "certificates", "clients")

    def tables(bearer: str) -> str:
        if bearer == "client":
            return str(members.table(bearer))
        return f"""{members.table(bearer)}client_authority = "{clients.certificate}"\n{_ROLES}"""

    cluster.configure(free_ports(4 * MEMBERS), tables=tables)
    plain = cluster.client_config.read_text().partition("[tls]")[0]
    own = "".join(f'{key} = "127.0.0.1:{port}"\n'
                  for key, port in zip(("address", "client_address", "http_address"), ports))
    cluster.config(_LISTENER).write_text(
        f'{plain}[member]\ndata_directory = "data{_LISTENER}"\n{own}{tables("listener")}')
    for name in ("reader", "writer"):
        table = clients.table(name).replace(str(clients.certificate), str(members.certificate))
        (cluster.folder / f"{name}.toml").write_text(plain + table)
    (cluster.folder / "lines").write_text("one\ntwo\nthree\n")


def _while_it_runs(seen: Observer) -> None:
    cluster = seen.cluster
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    seen.call(_UNFINISHED, "until the upgrade is finished")
    cluster.start(_LISTENER)
    wait_until(seen.has_listener, "the listener is known", cluster)
    seen.call(_WITH_A_LISTENER, "with a listener")
    # The coordinator reports the retention from its next look at it on.
    wait_until(seen.has_retention, "the retention is in the metrics", cluster)
    wait_until(seen.has_listener, "the listener is known", cluster)
    seen.visit()
    for client in ("reader", "writer"):
        seen.call(_BY_ROLE, f"as {client}", client)
    seen.type([f"listeners --config client.toml {_DEADLINE} {command}"
               for command in ("kick MEMBER", "reset NEWCOMER")], "with a listener")
    seen.call(_CHANGES, "the listener replaces a member")
    seen.type(["rescue read data1 --output one"], "members run")
    # Its exit code depends on the machine.
    examined = seen.table.result_of("holdfast doctor --json --config member1.toml")[1]
    shape_of("holdfast doctor --json", examined, seen.json)


def ask(programs: pathlib.Path) -> dict[str, Offer]:
    """By the name of the list."""
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        cluster = Cluster(programs, pathlib.Path(folder, "cluster"))
        ports = free_ports(3)
        configure(cluster, ports)
        seen = Observer(cluster, ports[2])
        seen.table.words = {"MEMBER": f"127.0.0.1:{cluster.ports_of(2)[1]}",
                            "NEWCOMER": f"127.0.0.1:{ports[0]}",
                            "LISTENER": f"127.0.0.1:{ports[1]}"}
        cluster.initialise()
        cluster.start_all()
        try:
            _while_it_runs(seen)
        finally:
            cluster.stop_all()
        seen.type(_RESCUE, "members are down")
        seen.type(_FOUNDING, "anywhere")
        made = cluster.folder / "made"
        files = {f"holdfast new-cluster writes {file.relative_to(made)}": ""
                 for file in made.rglob("[!.]*") if file.is_file()}
    return {"changed_exit_codes": seen.table.codes, "changed_files": files,
            "changed_http": seen.http, "changed_json": seen.json, "changed_metrics": seen.metrics}
