#!/usr/bin/env python3
"""What clients are told of writes in flight is true: outcomes_test.py BIN FAULT STALL

Clients of both protocols write at the coordinator, a follower and a listener.  The STALL keeps
their writes in flight: two of four members are paused, and perhaps the coordinator too.  Then the
FAULT hits one of the three machines, and more clients come.  In the end the log must have every
write that was acknowledged, and none that was reported as not written.
"""

import collections
import concurrent.futures
import pathlib
import resource
import signal
import subprocess
import sys
import tempfile
import threading
import time

import grpc
import grpc_test
from cluster import free_ports
from cluster_testing import DONE, NO_ANSWER, PATIENCE, REFUSED, UNKNOWN, check, wait_until
from links import Links
from serving import Serving, failure_in

ACKNOWLEDGED, NOT_WRITTEN, OPEN = "acknowledged", "not written", "unknown"
PLACES = ("coordinator", "follower", "listener")
STREAMED = 4  # entries
# Paused members are not to start elections.
TUNABLES = '\n[tunables]\nelection_timeout = "4s"\nwrite_deadline = "20s"\n'
# holdfast.proto: without a Failure, only these say that nothing was written.
CERTAIN = ("UNIMPLEMENTED", "UNAUTHENTICATED", "INVALID_ARGUMENT")

Report = collections.namedtuple("Report", "what name verdict position said")


def in_background(call, *arguments, **named):
    """On a thread that does not keep the test from ending."""
    future = concurrent.futures.Future()

    def run():
        try:
            future.set_result(call(*arguments, **named))
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future


def verdict_of(failure):
    return OPEN if failure.kind == "unknown" else NOT_WRITTEN


def failed_call(error):
    failure = failure_in(error)
    if failure is not None:
        return verdict_of(failure), None, f"{failure.kind}: {failure.text}"
    return NOT_WRITTEN if error.code().name in CERTAIN else OPEN, None, error.code().name


def grpc_call(what, name, call, request, seconds):
    try:
        response = call(request, timeout=seconds)
    except grpc.RpcError as error:
        return [Report(what, name, *failed_call(error))]
    return [Report(what, name, ACKNOWLEDGED, getattr(response, "position", None), "")]


def grpc_stream(stub, names, seconds):
    api, told = grpc_test.api, []
    requests = [
        api.AppendStreamRequest(
            entries=[api.AppendRequest(entry=name.encode())], patience_ms=1000 * seconds
        )
        for name in names
    ]
    try:
        for response in stub.AppendStream(iter(requests), timeout=PATIENCE + 10):
            result = response.results[0]
            if result.HasField("failure"):
                told.append((verdict_of(result.failure), None, result.failure.text))
            else:
                told.append((ACKNOWLEDGED, result.position, ""))
    except grpc.RpcError as error:
        told += [failed_call(error)] * (len(names) - len(told))
    check(len(told) == len(names), "a stream that ends well has answered all")
    return [Report("append", name, *each) for name, each in zip(names, told)]


def native(line, names):
    """Client for one entry, AppendStream for more."""
    line = [*line, "--in-flight", str(len(names))]
    done = subprocess.run(line, input="\n".join(names), capture_output=True, text=True)
    check(done.returncode in (DONE, REFUSED, NO_ANSWER, UNKNOWN), "a known exit code", None, done)
    told = [(ACKNOWLEDGED, int(position), "") for position in done.stdout.split()]
    rest = OPEN if done.returncode == UNKNOWN else NOT_WRITTEN
    told += [(rest, None, done.stderr)] * (len(names) - len(told))
    return [Report("append", name, *each) for name, each in zip(names, told)]


class Round:
    """One fault at one machine."""

    def __init__(self, test, victim, seconds):
        self.test, self.cluster, self.seconds = test, test.cluster, seconds
        coordinator = self.cluster.coordinator()
        follower, *self.others = [m for m in self.cluster.members if m != coordinator]
        self.at = dict(zip(PLACES, (coordinator, follower, self.cluster.listener)))
        self.place, self.victim = victim, self.at[victim]
        self.stubs = {place: self.cluster.stub(machine) for place, machine in self.at.items()}
        self.grpc_seconds = seconds if test.fault == "deadline" else PATIENCE
        # A client of the coordinator is not to wait for paused members.
        self.direct = self.cluster.folder / "direct.toml"
        self.direct.write_text(self.cluster.head + self.cluster.listed([coordinator]))
        self.clients = []
        self.command = None
        # The clients had given up when the fault came.
        self.is_late = False

    def names(self, count):
        self.test.count += count
        return [f"w{number}" for number in range(self.test.count - count, self.test.count)]

    def client(self, protocol, *call):
        self.clients.append((protocol, in_background(*call)))

    def append_by_grpc(self, place):
        stub, name = self.stubs[place], self.names(1)[0]
        request = grpc_test.api.AppendRequest(entry=name.encode())
        self.client("gRPC", grpc_call, "append", name, stub.Append, request, self.grpc_seconds)
        self.client("gRPC stream", grpc_stream, stub, self.names(STREAMED), self.grpc_seconds)

    def append_natively(self, place):
        line = self.cluster.line("append", "--deadline", f"{self.seconds}s", config=self.direct)
        if place != "coordinator":
            line += ["--at", self.cluster.address(self.at[place], "client_address")]
        self.client("native", native, line, self.names(1))
        self.client("native stream", native, line, self.names(STREAMED))

    def forwarded(self, place):
        return self.cluster.metric(self.at[place], "holdfast_forwarded_total")

    def end(self):
        return self.stubs["follower"].Status(grpc_test.api.StatusRequest(), timeout=PATIENCE).end

    def reaches(self, condition):
        """False: a client has ended first."""
        while not any(future.done() for _, future in self.clients):
            if condition():
                return True
            time.sleep(0.02)
        return False

    def put_in_flight(self):
        """How many writes are proposed or passed on, and have no answer; 0: that has failed."""
        api, cluster = grpc_test.api, self.cluster
        # Opens the lines to the coordinator.
        for stub in self.stubs.values():
            last = self.test.append(stub)
        self.stubs["follower"].CatchUp(api.CatchUpRequest(), timeout=PATIENCE)
        end, sent = self.end(), {place: self.forwarded(place) for place in PLACES[1:]}
        is_paused = self.test.stall == "paused_coordinator"
        cluster.pause([*self.others, *([self.at["coordinator"]] if is_paused else [])])
        for place in PLACES:
            self.append_by_grpc(place)
            self.append_natively(place)
        each = 2 * (1 + STREAMED)
        sent = {place: count + each for place, count in sent.items()}
        # One truncation and one hold, by the victim if that passes writes on.
        by = "follower" if self.place == "coordinator" else self.place
        self.test.truncated_to += 1
        to = self.test.truncated_to
        truncate = api.TruncateRequest(to=to)
        self.client(
            "gRPC", grpc_call, "truncate", to, self.stubs[by].Truncate, truncate, self.grpc_seconds
        )
        sent[by] += 1
        proposed = 0 if is_paused else len(PLACES) * each + 1
        if not self.reaches(lambda: self.end() >= end + proposed):
            return 0
        # A hold stops further proposals, and a disk fails only when one comes.
        holds = int(self.test.fault != "disk_error")
        if holds:
            name = self.names(1)[0]
            hold = api.HoldRequest(name=name, **{"from": last})
            self.client(
                "gRPC", grpc_call, "hold", name, self.stubs[by].Hold, hold, self.grpc_seconds
            )
            sent[by] += 1
        if not self.reaches(lambda: all(self.forwarded(place) >= sent[place] for place in sent)):
            return 0
        return (proposed or len(sent) * each + 1) + holds

    # --- faults: each returns the exit codes with which the victim may end; none: it goes on

    def send(self, number):
        self.cluster.processes[self.victim].send_signal(number)
        self.cluster.resume([self.victim])

    def sigterm(self):
        self.send(signal.SIGTERM)
        return [DONE]

    def sigint(self):
        self.send(signal.SIGINT)
        return [DONE]

    def sigkill(self):
        self.send(signal.SIGKILL)
        return [-signal.SIGKILL]

    def disk_error(self):
        cluster = self.cluster
        resource.prlimit(cluster.processes[self.victim].pid, resource.RLIMIT_FSIZE, (1, 1))
        if self.place == "listener":
            # It learns nothing without a quorum, but it stores its upstreams.
            nobody = cluster.folder / "nobody.toml"
            one, other = free_ports(2)
            nobody.write_text(
                f'{cluster.head}\n[[members]]\nid = 1\naddress = "127.0.0.1:{one}"\n'
                f'client_address = "127.0.0.1:{other}"\n'
            )
            upstreams = [cluster.address(member, "address") for member in cluster.members]
            own = cluster.address(self.victim, "client_address")
            line = cluster.line("listeners", "reset", own, *upstreams, config=nobody)
            subprocess.run(line, capture_output=True, timeout=PATIENCE)
        else:
            cluster.resume([self.at["coordinator"]])
            self.append_by_grpc("coordinator")
        return [10, 11]

    def hand_over(self):
        """To the follower that passes writes on."""
        cluster, coordinator = self.cluster, self.at["coordinator"]
        cluster.resume([coordinator])
        asked = ("hand-over", "--to", self.at["follower"], "--deadline", f"{PATIENCE}s")
        self.command = in_background(cluster.run, *asked, config=self.direct)
        in_flight = [future for protocol, future in self.clients if "native" in protocol]
        line = cluster.line("append", "--deadline", "200ms", config=self.direct)

        def has_begun():
            self.client("native", native, line, self.names(1))
            return "handed over" in self.clients[-1][1].result()[0].said or self.command.done()

        wait_until(has_begun, "the coordinator begins to hand over", cluster)
        self.is_late = all(future.done() for future in in_flight)
        return []

    def connection(self):
        """At the coordinator, the lines of those that pass writes on break as well."""
        self.test.links.cut(self.test.links.of(self.victim, incoming=False))
        self.await_clients()
        return []

    def deadline(self):
        self.await_clients()
        return []

    def await_clients(self):
        """Those of the victim, at least one of each protocol."""
        wait_until(
            lambda: len({protocol for protocol, f in self.clients if f.done()}) == 4,
            "clients give up",
            self.cluster,
        )

    def play(self):
        """The writes in flight at the fault, and all reports by protocol."""
        cluster, codes = self.cluster, []
        in_flight = self.put_in_flight()
        if in_flight:
            codes = getattr(self, self.test.fault)()
            for place in PLACES:
                self.append_by_grpc(place)
            self.append_natively(self.place)
        if codes:
            code = cluster.processes.pop(self.victim).wait(PATIENCE)
            check(code in codes, f"the {self.place} ends with one of {codes}, not {code}", cluster)
        cluster.resume(cluster.processes)
        if self.test.links:
            self.test.links.mend(self.test.links.of(self.victim, incoming=False))
        if self.command:
            self.command.result()
        # Python's gRPC can stay in a call past its deadline; such a client was told nothing.
        done, silent = concurrent.futures.wait([f for _, f in self.clients], 2 * PATIENCE)
        check(len(silent) <= 1, f"clients end, but {len(silent)} do not", cluster)
        reports = [(protocol, r) for protocol, f in self.clients if f in done for r in f.result()]
        if codes:
            cluster.start(self.victim)
        return 0 if self.is_late else in_flight, reports


class Test:
    def __init__(self, cluster, fault, stall):
        self.cluster, self.fault, self.stall = cluster, fault, stall
        self.count = 0
        self.truncated_to = 0
        self.reports = []
        self.links = self.add_proxies() if fault == "connection" else None

    def add_proxies(self):
        ports, targets = {}, {}
        for machine in self.cluster.machines:
            for port in ("client_address", "grpc_address"):
                key = (machine, port)
                ports[machine, key] = self.cluster.called[machine][port]
                targets[key] = self.cluster.listens[machine][port] = free_ports(1)[0]
        return Links(ports, targets)

    def append(self, stub):
        """An entry that is not judged; its position."""
        positions = []

        def is_appended():
            request = grpc_test.api.AppendRequest(entry=b"between")
            (report,) = grpc_call("append", "", stub.Append, request, PATIENCE)
            positions.append(report.position)
            return report.verdict == ACKNOWLEDGED

        wait_until(is_appended, "an append succeeds", self.cluster)
        return positions[-1]

    def judge(self, reports):
        """How many of them are in the log, which has no write in flight any more."""
        api, cluster = grpc_test.api, self.cluster
        stub = cluster.stub(cluster.coordinator())
        self.append(stub)
        pages = stub.Read(api.ReadRequest(level=api.LINEARIZABLE), timeout=PATIENCE)
        log = collections.defaultdict(list)
        for entry in (entry for page in pages for entry in page.entries):
            log[entry.entry.decode()].append(entry.position)
        holds, begin = cluster.holds(), stub.Status(api.StatusRequest(), timeout=PATIENCE).begin
        written = 0
        for protocol, report in reports:
            if report.what == "append":
                found = log[report.name]
                is_written = bool(found)
                check(len(found) < 2, f"{protocol}: {report} is at {found}", cluster)
                if report.verdict == ACKNOWLEDGED:
                    check(found == [report.position], f"{protocol}: {report} is at {found}")
            else:
                is_written = report.name in holds if report.what == "hold" else begin >= report.name
            wrong = NOT_WRITTEN if is_written else ACKNOWLEDGED
            check(report.verdict != wrong, f"{protocol}: {report}; in the log: {is_written}")
            written += is_written
        return written

    def hit(self, victim):
        # On a busy machine a client's time can be up before all writes are in flight.
        for seconds in (2, 4, 8, 16, 32):
            in_flight, reports = Round(self, victim, seconds).play()
            written = self.judge(reports)
            # A later truncation covers an earlier one.
            self.reports += [each for each in reports if each[1].what != "truncate"]
            if in_flight:
                break
        check(in_flight, "writes are in flight at the fault", self.cluster)
        counts = collections.Counter((protocol, report.verdict) for protocol, report in reports)
        verdicts = (ACKNOWLEDGED, NOT_WRITTEN, OPEN)
        told = ", ".join(
            f"{protocol} " + "/".join(str(counts[protocol, verdict]) for verdict in verdicts)
            for protocol in sorted({protocol for protocol, _ in reports})
        )
        print(
            f"{self.fault} at the {victim}, {self.stall}: {in_flight} writes in flight; "
            f"acknowledged/not written/unknown: {told}; {written} of {len(reports)} in the log",
            flush=True,
        )

    def run(self):
        self.cluster.write_files(lambda bearer: TUNABLES)
        self.cluster.begin()
        # For the truncations.
        stub = self.cluster.stub(self.cluster.coordinator())
        while self.append(stub) < 20:
            pass
        for victim in PLACES[:1] if self.fault in ("hand_over", "deadline") else PLACES:
            self.hit(victim)
        self.judge(self.reports)


def main():
    programs, fault, stall = sys.argv[1:]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("FAILED: told to stop"))
    with tempfile.TemporaryDirectory(prefix="holdfast-outcomes-") as folder:
        cluster = Serving(programs, pathlib.Path(folder), members=4)
        try:
            Test(cluster, fault, stall).run()
        finally:
            cluster.kill_all()


if __name__ == "__main__":
    main()
