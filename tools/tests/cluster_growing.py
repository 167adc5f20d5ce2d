"""A real cluster with machines that may join it, for tests and measurements."""

import json
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence

from cluster import DONE, REFUSED, Cluster, free_ports
from cluster_testing import PATIENCE, check, wait_until

FOUNDERS = (1, 2, 3)
# Machines that may join; their files have no member id.
SPARE = (4, 5, 6, 7)


class Growing(Cluster):
    """Three members, and machines that learn the log without a vote until they join."""

    def __init__(
        self,
        programs: pathlib.Path | str,
        folder: pathlib.Path,
        spare: Sequence[int] = SPARE,
        more: str = "",
        tables: str = "",
    ) -> None:
        super().__init__(programs, folder)
        ports = free_ports(3 * len(FOUNDERS) + 4 * len(spare))
        self.configure(ports[:9], more, lambda bearer: tables)
        text = self.client_config.read_text()
        head, _, members = text.partition("\n[[members]]")
        self.addresses = {i: f"127.0.0.1:{ports[3 * (i - 1)]}" for i in FOUNDERS}
        self.clients, self.http, self.grpc = {}, {}, {}
        for machine, own, clients, http, grpc in zip(spare, *(ports[i::4] for i in range(9, 13))):
            self.addresses[machine] = f"127.0.0.1:{own}"
            self.clients[machine] = f"127.0.0.1:{clients}"
            self.http[machine] = f"127.0.0.1:{http}"
            self.grpc[machine] = f"127.0.0.1:{grpc}"
            self.config(machine).write_text(
                f'{head}\n[member]\ndata_directory = "{self.data(machine).name}"\n'
                f'address = "127.0.0.1:{own}"\nclient_address = "127.0.0.1:{clients}"\n'
                f'http_address = "127.0.0.1:{http}"\ngrpc_address = "127.0.0.1:{grpc}"\n'
                f"\n[[members]]{members}"
            )
        self.initialise()

    def member(
        self, *arguments: object, deadline: str = f"{PATIENCE}s"
    ) -> subprocess.CompletedProcess[str]:
        line = [
            str(self.programs / "holdfast"),
            "member",
            *map(str, arguments),
            "--config",
            str(self.client_config),
            "--deadline",
            deadline,
        ]
        return subprocess.run(
            line, capture_output=True, text=True, timeout=2 * PATIENCE, check=False
        )

    def change(self, *arguments: object) -> None:
        done = self.member(*arguments)
        check(
            done.returncode == DONE, f"member {' '.join(map(str, arguments))} is done", self, done
        )

    def refused(
        self, why: str, *arguments: object, code: int = REFUSED, deadline: str = "2s"
    ) -> None:
        """Repeats the command, which can give another reason while a machine starts."""
        before = self.listed()

        def is_refused() -> bool:
            done = self.member(*arguments, deadline=deadline)
            print(done.stderr, end="")
            check(done.returncode != DONE, "the command fails", self, done)
            check(self.listed() == before, "the members are the same", self, done)
            return done.returncode == code and why in done.stderr

        wait_until(is_refused, f"exit {code}, and it says: {why}", self)

    def listed(self) -> dict[str, int]:
        done = self.member("list", "--json")
        check(done.returncode == DONE, "the members are listed", self, done)
        return {row["address"]: row["member"] for row in json.loads(done.stdout)["members"]}

    def id_of(self, machine: int) -> int:
        return self.listed()[self.addresses[machine]]

    def machines(self) -> set[int]:
        return {machine for machine, address in self.addresses.items() if address in self.listed()}


def run_case(
    cases: Sequence[Callable[[Growing], None]], begin: Callable[[str, pathlib.Path, str], Growing]
) -> None:
    """The case that the command line names: BIN CASE.  `begin` gets both, and a folder."""
    programs, name = sys.argv[1:]
    case = next(case for case in cases if case.__name__ == name)
    with tempfile.TemporaryDirectory(prefix="holdfast-growing-") as folder:
        cluster = begin(programs, pathlib.Path(folder) / "cluster", name)
        try:
            case(cluster)
        finally:
            cluster.kill_all()
    print(f"{name}: passed")
