#!/usr/bin/env python3
"""Who may do what, and by which way: access_test.py BIN CASE, with tools/tests on PYTHONPATH"""

import contextlib
import pathlib
import subprocess
import sys
import tempfile

import grpc
import grpc_test
from cluster import Cluster, free_ports
from cluster_testing import (
    ALL,
    DONE,
    PATIENCE,
    REFUSED,
    USAGE,
    Authority,
    await_members,
    check,
    the_coordinator,
    wait_until,
)
from links import Links

ROLES = """
[roles]
read = ["reader", "both"]
append = ["writer", "both"]
truncate = ["janitor"]
administer = ["client"]
"""


@contextlib.contextmanager
def cluster_in(folder, tables=lambda bearer: ""):
    cluster = Cluster(PROGRAMS, folder / "cluster")
    cluster.configure(free_ports(12), tables=tables)
    grpc_test.generate(folder)
    try:
        yield cluster
    finally:
        cluster.kill_all()


def start(cluster):
    cluster.initialise()
    cluster.start_all()
    return await_members(cluster)


def edit(file, old, new):
    text = file.read_text()
    check(old in text, f"{file} has {old}")
    file.write_text(text.replace(old, new))


def holdfast(*arguments):
    return subprocess.run(
        [PROGRAMS / "holdfast", *map(str, arguments)],
        text=True,
        capture_output=True,
        timeout=2 * PATIENCE,
    )


def check_member(cluster, member):
    return subprocess.run(
        [PROGRAMS / "holdfastd", "--check", "--config", cluster.config(member)],
        text=True,
        capture_output=True,
    )


def credentials(members, clients, name):
    certificate, key = clients.issue(name)
    return grpc.ssl_channel_credentials(
        members.certificate.read_bytes(), key.read_bytes(), certificate.read_bytes()
    )


def client_table(members, clients, name):
    certificate, key = clients.issue(name)
    own = f'certificate = "{certificate}"\nkey = "{key}"'
    return f'\n[tls]\n{own}\nauthority = "{members.certificate}"\n'


def roles(folder):
    members, clients = Authority(folder / "m", "members"), Authority(folder / "c", "clients")

    def tables(bearer):
        if bearer == "client":
            return client_table(members, clients, bearer)
        return members.table(bearer, f'client_authority = "{clients.certificate}"\n') + ROLES

    with cluster_in(folder, tables) as cluster:
        leader = start(cluster)
        check(
            cluster.call("upgrade", "--finish").returncode == DONE, "an administrator may", cluster
        )
        head = cluster.client_config.read_text().partition("\n[tls]")[0]
        # A client that calls itself a member is none.
        files = {
            name: folder / f"{name}.toml"
            for name in ("reader", "writer", "both", "janitor", "member1")
        }
        for name, file in files.items():
            file.write_text(head + client_table(members, clients, name))
        other = f"127.0.0.1:{cluster.ports_of(leader % 3 + 1)[1]}"
        allowed = {
            ("status",): set(files),
            ("member", "list"): set(files),
            ("append", "x"): {"writer", "both"},
            ("append", "--at", other, "x"): {"writer", "both"},
            ("read", "--since", "1h"): {"reader", "both"},
            ("read", "--local"): {"reader", "both"},
            ("retention", "release", "r"): {"reader", "both"},
            ("truncate", "--to", "1"): {"janitor"},
            ("truncate", "--at", other, "--to", "1"): {"janitor"},
            ("retention", "set", "--age", "1s", "--yes"): set(),
            ("hand-over",): set(),
            ("member", "remove", "3", "--two"): set(),
        }
        for command, names in allowed.items():
            for name, file in files.items():
                done = holdfast(*command, "--config", file, "--deadline", f"{PATIENCE}s")
                if name in names:
                    check(done.returncode == DONE, f"{name} may {command}", cluster, done)
                else:
                    check(
                        done.returncode == REFUSED and f'"{name}" lacks the role' in done.stderr,
                        f"{name} may not {command}",
                        cluster,
                        done,
                    )
        check(len(cluster.call("read").stdout.splitlines()) == 4, "only what was allowed happened")
        done = cluster.call("append", "x", config=cluster.config(1))
        check(done.returncode == DONE, "a member's own file may do everything", cluster, done)
        roles_by_grpc(cluster, grpc_test.Clients(cluster, credentials(members, clients, "writer")))
        wrong_roles(cluster, members, clients)


def roles_by_grpc(cluster, writer):
    """And they change under a connection that stands."""
    api = grpc_test.api
    denied = grpc.StatusCode.PERMISSION_DENIED
    for stub in writer.stubs.values():
        stub.Append(grpc_test.entry("x"), timeout=PATIENCE)
        for call in (
            lambda: stub.Read(api.ReadRequest(), timeout=PATIENCE),
            lambda: stub.Truncate(api.TruncateRequest(to=1), timeout=PATIENCE),
            lambda: stub.ChangeMembers(api.ChangeMembersRequest(cancel=True), timeout=PATIENCE),
        ):
            check(grpc_test.failure_of(call, denied).kind == "not_allowed", "a writer only appends")
    for change in (("append", "--nobody"), ("read", "*")):
        done = holdfast("roles", "set", *change, "--config", cluster.client_config)
        check(done.returncode == DONE, f"the role {change[0]} changes", cluster, done)
    done = cluster.call("catchup")
    check(done.returncode == DONE, "all members have the change", cluster, done)
    stub = writer.stubs[1]
    check(list(stub.Read(api.ReadRequest(), timeout=PATIENCE)), "anybody reads now")
    grpc_test.failure_of(lambda: stub.Append(grpc_test.entry("x"), timeout=PATIENCE), denied)
    request = api.AppendStreamRequest(entries=[grpc_test.entry("x")])
    result = next(stub.AppendStream(iter([request]), timeout=PATIENCE)).results[0]
    check(result.failure.kind == "not_allowed", "nor in a stream")
    check(
        cluster.log(1).read_text().count("request_refused") in range(1, 9),
        "refusals are logged, not each",
        cluster,
    )
    writer.close()


def wrong_roles(cluster, members, clients):
    file = cluster.config(2)
    good = file.read_text()
    for old, new, says in (
        (f'client_authority = "{clients.certificate}"', "", "an authority of the clients' own"),
        ("client_authority =", 'mode = "prefer"\nclient_authority =', "finish the change to TLS"),
        ("[tls]" + good.partition("[tls]")[2].partition("[roles]")[0], "", "needs [tls]"),
        ('["janitor"]', '"janitor"', "roles.truncate: must be a list"),
        ('["janitor"]', "[7]", "roles.truncate: must be a list"),
        ("administer", "admin", "expected one of read, append, truncate, administer"),
    ):
        file.write_text(good.replace(old, new))
        done = check_member(cluster, 2)
        check(done.returncode == USAGE and says in done.stderr, f"it says: {says}", result=done)


class Writer:
    """Appends all the time, one line after the other."""

    def __init__(self, cluster, config):
        self.cluster = cluster
        self.output = config.with_suffix(".out")
        self.lines = subprocess.Popen(["yes", "line"], stdout=subprocess.PIPE)
        with open(self.output, "w") as output:
            self.process = subprocess.Popen(
                [PROGRAMS / "holdfast", "append", "--config", config, "--deadline", f"{PATIENCE}s"],
                stdin=self.lines.stdout,
                stdout=output,
            )
        self.lines.stdout.close()

    def goes_on(self):
        before = self.output.stat().st_size
        wait_until(lambda: self.output.stat().st_size > before, "appends go on", self.cluster)

    def end(self):
        self.goes_on()
        self.lines.kill()
        self.lines.wait()
        check(self.process.poll() is None, "no append has failed", self.cluster)
        self.process.kill()
        self.process.wait()


def tls_change(folder):
    """From clear text to TLS in the three rounds of docs/operate/access.md, under appends."""
    members, signer = Authority(folder / "m", "members"), Authority(folder / "c", "clients")
    trusted = f'client_authority = "{signer.certificate}"\n'
    roles = '[roles]\nadminister = ["client"]\nappend = ["g"]'
    with cluster_in(folder) as cluster:
        start(cluster)
        clear, secure = folder / "clear.toml", folder / "secure.toml"
        clear.write_text(cluster.client_config.read_text())
        secure.write_text(clear.read_text() + client_table(members, signer, "client"))

        def round_of(change, writer):
            for member in ALL:
                check(cluster.stop(member) == DONE, "it stops", cluster)
                change(member)
                cluster.start(member)
                await_members(cluster)
                writer.goes_on()

        def allow(member):
            with open(cluster.config(member), "a") as file:
                file.write(members.table(f"member{member}", f'{trusted}mode = "allow"\n'))

        def append_by_grpc(with_tls):
            clients = grpc_test.Clients(
                cluster, credentials(members, signer, "g") if with_tls else None
            )
            for stub in clients.stubs.values():
                stub.Append(grpc_test.entry("x"), timeout=PATIENCE)
            clients.close()

        old = Writer(cluster, clear)
        round_of(allow, old)
        new = Writer(cluster, secure)
        append_by_grpc(True)
        round_of(lambda member: edit(cluster.config(member), '"allow"', '"prefer"'), old)
        append_by_grpc(False)
        old.end()
        cluster.client_config.write_text(secure.read_text())
        round_of(lambda member: edit(cluster.config(member), 'mode = "prefer"', roles), new)
        new.end()
        done = cluster.call("append", "--deadline", "1s", "x", config=clear)
        check(
            done.returncode != DONE and "[tls]" in done.stderr,
            "clear text has ended",
            cluster,
            done,
        )
        grpc_test.failure_of(lambda: append_by_grpc(False), grpc.StatusCode.UNAVAILABLE)
        append_by_grpc(True)


def behind_nat(folder):
    """Members listen at other ports than they are called at; a client reaches only one."""
    inner = dict(zip(ALL, zip(*[iter(free_ports(6))] * 2)))

    def tables(bearer):
        if bearer == "client":
            return ""
        member, client = inner[int(bearer[-1])]
        return (
            f'\n[listen]\naddress = "127.0.0.1:{member}"\nclient_address = "127.0.0.1:{client}"\n'
        )

    with cluster_in(folder, tables) as cluster:
        doors = [(member, kind) for member in ALL for kind in (0, 1)]
        nat = Links(
            {("any", door): cluster.ports_of(door[0])[door[1]] for door in doors},
            {door: inner[door[0]][door[1]] for door in doors},
        )
        leader = start(cluster)
        other = leader % 3 + 1
        lines = "".join(f"{number}\n" for number in range(500))
        at = ["--at", f"127.0.0.1:{inner[other][1]}", "--deadline", f"{PATIENCE}s"]
        done = cluster.call("append", *at, "--in-flight", 64, stdin=lines)
        check(done.returncode == DONE, "a member passes appends on", cluster, done)
        read = "".join(
            row.partition("\t")[2] + "\n" for row in cluster.call("read").stdout.splitlines()
        )
        check(read == lines, "in their order", cluster)

        # As behind a firewall that lets only the members' own traffic through.
        nat.cut([("any", (leader, 1))])
        clients = grpc_test.Clients(cluster)
        failure = grpc_test.failure_of(
            lambda: clients.stubs[other].Append(grpc_test.entry("x"), timeout=PATIENCE),
            grpc.StatusCode.FAILED_PRECONDITION,
        )
        check(
            failure.coordinator_address == clients.addresses[leader - 1]
            and "cannot call" in failure.text,
            f"a client is sent on: {failure}",
        )
        clients.close()
        nat.close()
        edit(cluster.config(1), str(inner[1][1]), str(inner[1][0]))
        done = check_member(cluster, 1)
        check(
            done.returncode == USAGE and "listen.client_address" in done.stderr,
            "one port twice",
            result=done,
        )


def no_redirects(folder):
    """A client of one member, through hand-overs and a killed coordinator."""
    with cluster_in(folder) as cluster:
        leader = start(cluster)
        clients = grpc_test.Clients(cluster)
        api = grpc_test.api
        own, third = leader % 3 + 1, (leader + 1) % 3 + 1
        results, stop = [], []

        def requests():
            for number in range(10**9):
                wait_until(lambda: stop or number < len(results) + 2000, "answers come", cluster)
                if stop:
                    return
                yield api.AppendStreamRequest(
                    entries=[grpc_test.entry(str(number), 9, number + 1)],
                    patience_ms=1000 * PATIENCE,
                )

        responses = clients.stubs[own].AppendStream(requests())

        def take(count):
            results.extend(next(responses).results[0] for _ in range(count))

        for to in (third, own, leader):
            take(1000)
            check(
                cluster.call("hand-over", "--to", to).returncode == DONE, "it hands over", cluster
            )
        take(3000)
        planned = {result.failure.kind for result in results} - {""}
        cluster.kill(the_coordinator(cluster) if the_coordinator(cluster) != own else third)
        take(4000)
        stop.append(True)
        results.extend(response.results[0] for response in responses)
        kinds = {result.failure.kind for result in results} - {""}
        print(f"{len(results)} appends; failures in hand-overs: {planned}; in all: {kinds}")
        check(
            kinds <= {"unknown", "lost_election"} and not results[-1].HasField("failure"),
            f"no redirect: {kinds}",
            cluster,
        )
        written = [
            (result.position, number)
            for number, result in enumerate(results)
            if not result.HasField("failure")
        ]
        check(written == sorted(written), "the stream's order is kept")
        pages = clients.stubs[own].Read(api.ReadRequest(level=api.LINEARIZABLE), timeout=PATIENCE)
        log = [(entry.position, int(entry.entry)) for page in pages for entry in page.entries]
        sure = [
            (position, number)
            for position, number in log
            if results[number].failure.kind != "unknown"
        ]
        check(
            sure == written and len({number for _, number in log}) == len(log),
            "each is in the log as was said, once",
        )
        health(cluster, clients, own)
        clients.close()


def health(cluster, clients, member):
    def says(service):
        ask = clients.channels[member - 1].unary_unary("/grpc.health.v1.Health/Check")
        return ask(bytes([0x0A, len(service)]) + service, timeout=PATIENCE)

    serving, not_serving = b"\x08\x01", b"\x08\x02"
    wait_until(lambda: says(b"") == says(b"holdfast.v1.Log") == serving, "it serves", cluster)
    for other in set(cluster.processes) - {member}:
        cluster.kill(other)
    wait_until(lambda: says(b"") == not_serving, "without a quorum it does not", cluster)


if __name__ == "__main__":
    PROGRAMS = pathlib.Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory() as scratch:
        cases = (roles, tls_change, behind_nat, no_redirects)
        {case.__name__: case for case in cases}[sys.argv[2]](pathlib.Path(scratch))
    print("passed")
