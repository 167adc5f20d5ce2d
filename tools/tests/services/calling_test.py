#!/usr/bin/env python3
"""How clients call a service: calling_test.py BIN CASE"""

import json
import os
import pty
import shutil
import subprocess

import grpc
import grpc_test
from cluster import DONE, NO_ANSWER, REFUSED
from cluster_testing import PATIENCE, UNKNOWN, USAGE, Authority, check, wait_until
from service_cluster import WAIT, run_case
from serving import failure_in

Code = grpc.StatusCode
HOSTILE = b"\x1b[2J\xff\x00"


def own_command_line(cluster):
    def run(*flags):
        return subprocess.run([cluster.program, *flags], capture_output=True, text=True)

    shown = run("--help").stdout
    check("test_ledger: one member of a holdfast service" in shown and "14 the service" in shown
          and "holdfastd" not in shown and "--record" not in shown, f"its own help: {shown}")
    check(run("--version").stdout.startswith("test_ledger with holdfast "), "its version")
    check(run("--check", "--config", cluster.config(1)).returncode == DONE, "--check works")
    for flags, says in ((["--config", cluster.client_config], "has no [member] table"),
                        (["--config", cluster.config(1), "--record", "file"], "--record: ")):
        done = run(*flags)
        check(done.returncode == USAGE and done.stderr.startswith("test_ledger: ")
              and says in done.stderr, f"it says: {says}", result=done)


def on_terminal(cluster, *arguments):
    ours, theirs = pty.openpty()
    subprocess.run(cluster.line(*arguments, *WAIT), stdout=theirs, check=True)
    os.close(theirs)
    shown = b""
    while not shown.endswith(b"\n"):
        shown += os.read(ours, 4096)
    os.close(ours)
    return shown


def bytes_of_users(cluster):
    file = cluster.folder / "command"
    file.write_bytes(b"echo " + HOSTILE)
    check(cluster.attempt("submit", "--raw", "--file", file, *WAIT).stdout == HOSTILE + b"\n",
          "a pipe gets the bytes")
    shown = json.loads(cluster.run("submit", "--file", file, "--json", *WAIT))
    check(shown["hex"] == HOSTILE.hex(), "JSON has them in hex")
    check(on_terminal(cluster, "submit", "--file", file) == rb"\x1b[2J\xff\x00" b"\r\n"
          and on_terminal(cluster, "query", "echo \x1b[2J") == rb"\x1b[2J" b"\r\n",
          "a terminal gets text")
    cluster.fails(REFUSED, r"there is no question \x1b[2J", "query", "\x1b[2J", *WAIT)
    file.write_bytes(bytes(1 << 20))
    cluster.fails(REFUSED, "too_large", "submit", "--file", file, *WAIT)


def keys(cluster):
    first = cluster.submit("transfer a bank x 5", "--key", "7:1", "--json")
    check(cluster.submit("transfer a bank x 5", "--key", "7:1", "--json", *cluster.at(2)) == first,
          "a repeat gets the first answer and position")
    cluster.fails(REFUSED, "belongs to another command", "submit", "echo", "--key", "7:1", *WAIT)
    lines = cluster.attempt("submit", "--key", "7:2", *WAIT, stdin=b"echo one\necho two\n")
    check(lines.stdout == b"one\ntwo\n", "each line is a command", cluster, lines)
    late = cluster.attempt("submit", "transfer a bank x 5", "--key", "7:1", *WAIT)
    check(late.returncode == UNKNOWN and b"has a later command" in late.stderr
          and b"--key" not in late.stderr, "no repeat is advised that cannot help", cluster, late)
    check(cluster.numbers("transfers", 3) == {"a": 1}, "the transfer is applied once")
    cluster.fails(USAGE, "--key", "submit", "echo", "--key", "0:0")
    cluster.fails(USAGE, "--at", "query", "size", "--at", "")


def commands(cluster):
    cluster.found()
    own_command_line(cluster)
    keys(cluster)
    bytes_of_users(cluster)
    cluster.fails(REFUSED, "holdfast submit", "append", "entry", *WAIT)
    cluster.fails(REFUSED, "holdfast submit", "bench", "--yes", *WAIT)
    cluster.fails(REFUSED, "takes no limits", "retention", "set", "--size", "1GiB", *WAIT)
    kept = cluster.run("retention", "show", *WAIT)
    check("keeps the latest snapshot" in kept, f"the log of a service is truncated: {kept}")
    cluster.fails(REFUSED, "the service needs", "truncate", "--to", 1 << 40, *WAIT)

    bench = ("bench", "--submit", "transfer b bank x 1", "--time=500ms", "--warm-up=0s", "--json",
             "--yes")
    counts = []

    def is_measured():
        report = json.loads(cluster.attempt(*bench, *WAIT).stdout)
        check(not report["errors"], f"no command of the benchmark fails: {report}", cluster)
        counts.append(report["appends"])
        return counts[-1] > 0

    wait_until(is_measured, "the benchmark counts commands", cluster)
    check(cluster.numbers("transfers", 1)["b"] >= sum(counts), "they are applied", cluster)
    wait_until(lambda: cluster.metric(1, "holdfast_service_snapshot_bytes"), "a snapshot", cluster)
    wait_until(lambda: all(words in " ".join(cluster.attempt("status").stdout.decode().split())
                           for words in ("Commands work.", " ready ", "has a snapshot of")),
               "status shows the service", cluster)

    cluster.kill(2)
    cluster.kill(3)
    check(cluster.run("query", "size", "--stale", *WAIT) == "0\n", "a stale query needs no quorum")
    cluster.fails(NO_ANSWER, "", "query", "size", "--deadline", "300ms")


def answer_of(cluster, call, request):
    """Repeats the call through elections, as a client would."""
    answers = []

    def is_answered():
        try:
            answers.append(call(request, timeout=PATIENCE))
        except grpc.RpcError as error:
            answers.append(error)
            failure = failure_in(error)
            return failure and (failure.too_old or error.code() in (
                Code.INVALID_ARGUMENT, Code.PERMISSION_DENIED) or failure.kind == "refused")
        return True

    wait_until(is_answered, "a call is answered", cluster)
    return answers[-1]


def refusal_of(cluster, call, request, code):
    error = answer_of(cluster, call, request)
    check(isinstance(error, grpc.RpcError) and error.code() == code, f"{code}: {error}", cluster)
    return failure_in(error)


def by_grpc(cluster):
    api = grpc_test.api
    cluster.found()
    cluster.up(4)

    def keyed(sequence, command, **more):
        return api.SubmitRequest(command=command, key=api.Key(client=7, sequence=sequence), **more)

    transfer = keyed(1, b"transfer a bank x 5", after=0)
    first = answer_of(cluster, cluster.stub(4).Submit, transfer)
    check(first.answer == b"1" and first.cluster == cluster.id(), f"a listener submits: {first}")
    for machine in cluster.processes:
        stub = cluster.stub(machine)
        check(answer_of(cluster, stub.Submit, transfer) == first, "a repeat gets the same answer")
        for stale in (False, True):
            question = api.QueryRequest(question=b"transfers", stale=stale)
            got = answer_of(cluster, stub.Query, question)
            check((got.position, got.cluster) == (first.position, first.cluster)
                  and got.answer == b"a 1\n", f"machine {machine} answers a query: {got}")
        service = cluster.status(machine).service
        check(service.ready and service.next > first.position and service.sessions == 1,
              f"its status has the service: {service}")

    check(answer_of(cluster, stub.Submit, keyed(2, b"echo " + HOSTILE)).answer == HOSTILE, "bytes")
    late = refusal_of(cluster, stub.Submit, transfer, Code.ABORTED)
    check(late.too_old and not late.HasField("position"), f"an old command is refused: {late}")
    for call, request, kind in (
            (stub.Submit, keyed(2, b"echo other"), "bad_request"),
            (stub.Submit, keyed(3, b"echo", after=2 ** 64 - 1), "bad_request"),
            (stub.Submit, keyed(3, bytes((1 << 20) - 47)), "too_large"),
            (stub.Submit, keyed(3, bytes(5 << 20)), "too_large"),
            (stub.Query, api.QueryRequest(question=b"echo " + bytes((1 << 20) + 1)), "too_large"),
            # The ledger's exception repeats the question.
            (stub.Query, api.QueryRequest(question=HOSTILE[:-1] * 50_000), "bad_request"),
            (stub.Append, api.AppendRequest(entry=b"entry"), "bad_request")):
        failure = refusal_of(cluster, call, request, Code.INVALID_ARGUMENT)
        check(failure.kind == kind, f"the kind is {kind}: {failure}")
    largest = keyed(3, b"echo ".ljust((1 << 20) - 48))
    check(answer_of(cluster, stub.Submit, largest).answer == largest.command[5:], "the largest")
    for call, request in ((stub.Submit, keyed(4, b"echo")), (stub.Query, api.QueryRequest())):
        def elsewhere(request, timeout):
            return call(request, timeout=timeout, metadata=[("holdfast-cluster", "1")])
        refusal_of(cluster, elsewhere, request, Code.FAILED_PRECONDITION)


def roles(cluster):
    api = grpc_test.api
    members = Authority(cluster.folder / "members", "members")
    clients = Authority(cluster.folder / "clients", "clients")

    def client_table(name):
        certificate, key = clients.issue(name)
        files = (members.certificate, key, certificate)
        cluster.credentials = grpc.ssl_channel_credentials(*(f.read_bytes() for f in files))
        return f'\n[tls]\nauthority = "{files[0]}"\nkey = "{key}"\ncertificate = "{certificate}"\n'

    def tables(bearer):
        if bearer == "client":
            return client_table(bearer)
        return members.table(bearer, f'client_authority = "{clients.certificate}"\n') + (
            '\n[roles]\nappend = ["writer"]\nread = ["reader"]\nadminister = ["client"]\n')

    cluster.found(tables)
    cluster.up(4)
    calls = {"writer": ("submit", "Submit", api.SubmitRequest(command=b"echo yes")),
             "reader": ("query", "Query", api.QueryRequest(question=b"echo yes"))}
    for name in calls:
        config = cluster.folder / f"{name}.toml"
        config.write_text(cluster.head + cluster.listed(cluster.members) + client_table(name))
        for allowed, (command, method, request) in calls.items():
            call = getattr(cluster.stub(4), method)
            if name == allowed:
                check(cluster.run(command, "echo yes", *WAIT, config=config) == "yes\n"
                      and answer_of(cluster, call, request).answer == b"yes", f"{name}: {command}")
            else:
                cluster.fails(REFUSED, "not_allowed", command, "echo no", *WAIT, config=config)
                refusal_of(cluster, call, request, Code.PERMISSION_DENIED)


def plain_member(cluster):
    """One member was started with holdfastd by mistake."""
    cluster.found()
    cluster.submit("transfer first bank client0 1")
    cluster.stop(3)
    for flags in ([], ["--check"]):
        done = subprocess.run([cluster.programs / "holdfastd", "--config", cluster.config(3),
                               *flags], capture_output=True, text=True, timeout=PATIENCE)
        check(done.returncode == 4 and "log of a service" in done.stderr, "refused", cluster, done)
    shutil.rmtree(cluster.data(3))
    cluster.start(3)
    wait_until(lambda: "runs a service, and the other does not" in cluster.log(3).read_text(),
               "the others refuse it", cluster)
    wait_until(lambda: b"Member 3 does not run the service"
               in cluster.attempt("doctor", "--json", *WAIT).stdout, "doctor says so", cluster)
    for command in (("hand-over", "--to", 3), ("truncate", "--to", 1, *cluster.at(3))):
        done = cluster.attempt(*command, "--deadline", "1s")
        check(done.returncode != DONE, f"{command} fails", cluster, done)
    for _ in range(6):
        check(cluster.submit("echo yes") == "yes", "the service goes on", cluster)
    check(cluster.own_status(3)["status"] == "EMPTY", "it has not recovered", cluster)
    cluster.stop(3)
    cluster.up(3)
    check(cluster.numbers("transfers", 3) == {"first": 1}, "the service recovers", cluster)
    done = cluster.attempt("submit", "echo", "--key", "9:1", "--after", 99999, *WAIT)
    check(b"beyond the end" in done.stderr and b"same command" not in done.stderr,
          "a repeat that cannot work is not advised", cluster, done)


if __name__ == "__main__":
    run_case(commands, by_grpc, roles, plain_member)
