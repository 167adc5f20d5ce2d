"""A transfer that moves is neither given up nor repeated, whichever link is slow.

Each transfer takes longer than the timeout that it must outlast, and mostly sleeps meanwhile.
"""

import concurrent.futures
import json
import re
import subprocess

import pytest

import grpc_test
from cluster import NO_ANSWER
from cluster_testing import PATIENCE, wait_until
from ports import free_ports
from serving import Serving
from slow_proxy import SlowProxy

pytestmark = [pytest.mark.real, pytest.mark.night("operations")]
ENTRY = "x" * 600_000
BYTES_MAX = 1.3 * len(ENTRY)
# A client leaves a silent member after 3 s.
WRITE_SECONDS = 4
DEADLINE = ("--deadline", f"{PATIENCE}s")
# Clients call member 1 first.
FOLLOWER, COORDINATOR = 1, 3


class Proxied(Serving):
    """Three members and a listener, with a proxy before each port but that for HTTP."""

    def __init__(self, programs, folder):
        super().__init__(programs, folder)
        self.entry_file = folder / "entry"
        self.entry_file.write_text(ENTRY)
        self.proxies = {"address": {}, "client_address": {}, "grpc_address": {}}
        for port, proxies in self.proxies.items():
            for member, own in zip(self.members, free_ports(len(self.members))):
                self.listens[member][port] = own
                proxies[member] = SlowProxy(self.called[member][port], own)

    def slow_down(self, port, seconds, members=None):
        """From now on, the entry takes this long through each of these ports."""
        for member in members or self.members:
            self.proxies[port][member].rate = len(ENTRY) / seconds

    def counts(self, port, direction="forth"):
        return {member: proxy.count(direction) for member, proxy in self.proxies[port].items()}

    def entries(self):
        return self.run("read", *DEADLINE).split()[1::2]


@pytest.fixture
def machines(programs, tmp_path):
    made = Proxied(programs, tmp_path)
    made.write_files()
    try:
        made.begin()
        made.run("hand-over", "--to", COORDINATOR, *DEADLINE)
        assert made.coordinator() == COORDINATOR
        yield made
    finally:
        made.kill_all()
        for proxies in made.proxies.values():
            for proxy in proxies.values():
                proxy.close()


@pytest.fixture
def pool():
    with concurrent.futures.ThreadPoolExecutor(8) as made:
        yield made


@pytest.mark.parametrize("in_flight", [1, 2], ids=["call", "stream"])
def test_a_slow_client_sends_its_entry_once(machines, in_flight):
    machines.slow_down("client_address", WRITE_SECONDS)
    machines.run("append", "--lines", machines.entry_file, "--in-flight", in_flight, *DEADLINE)
    assert len(ENTRY) < sum(machines.counts("client_address").values()) < BYTES_MAX


def test_a_member_that_stops_during_a_transfer_is_left(machines, pool):
    machines.slow_down("client_address", PATIENCE, [COORDINATOR])
    appended = pool.submit(machines.run, "append", "--file", machines.entry_file, *DEADLINE)
    wait_until(lambda: machines.counts("client_address")[COORDINATOR] > len(ENTRY),
               "the proxy has taken the entry", machines)
    machines.pause([COORDINATOR])
    assert int(appended.result()) > 0


@pytest.mark.parametrize("port", ["client_address", "address"])
def test_a_forwarded_entry_crosses_each_link_once(machines, port):
    machines.slow_down(port, WRITE_SECONDS, [COORDINATOR] if port == "client_address" else None)
    at = machines.address(FOLLOWER, "client_address")
    machines.run("append", "--file", machines.entry_file, "--at", at, *DEADLINE)
    counts = machines.counts("client_address")
    assert len(ENTRY) < counts[FOLLOWER] < BYTES_MAX
    assert len(ENTRY) < counts[COORDINATOR] < BYTES_MAX


def test_slow_links_between_members_are_awaited_and_shown(machines, pool):
    machines.slow_down("address", 2 * WRITE_SECONDS)
    appended = pool.submit(machines.run, "append", "--file", machines.entry_file, *DEADLINE)
    shown = set()

    def has_backlog():
        links = json.loads(machines.page(COORDINATOR, "/status.json"))["links"]
        if [link["to"] for link in links if link["backlog_bytes"] > 1000
                and link["backlog_age_ms"] > 0 and link["round_trip_us"] > 0] == [1, 2]:
            shown.add("json")
        if any(link.backlog_bytes > 1000 for link in machines.status(COORDINATOR).links):
            shown.add("grpc")
        if machines.metric(COORDINATOR, "holdfast_link_backlog_bytes") > 1000:
            shown.add("metrics")
        return len(shown) == 3

    wait_until(has_backlog, "the coordinator shows its backlog", machines)
    text = machines.run("status")
    row = r"^between 1 and 3 +\d+\.\d ms  \d+(\.\d)? KiB to 1, for \d+\.\d s$"
    assert re.search(row, text, re.M)
    assert "member move" not in text
    assert text.startswith(("Writes are slow", "Appends work."))
    appended.result()
    assert sum(machines.counts("client_address").values()) < BYTES_MAX
    assert machines.entries() == [ENTRY]


def test_a_slow_page_is_awaited_unless_a_deadline_is_given(machines, pool):
    position = machines.run("append", "--file", machines.entry_file, *DEADLINE).strip()
    # The default of --deadline is 10 s.
    machines.slow_down("client_address", 10.5)
    machines.slow_down("grpc_address", 10.5)
    backup = machines.folder / "backup"
    backed_up = pool.submit(machines.run, "backup", "--output", backup)
    read = pool.submit(machines.run, "read")
    request = grpc_test.api.ReadRequest(level=grpc_test.api.LINEARIZABLE)
    pages = pool.submit(list, machines.stub(FOLLOWER).Read(request))
    with subprocess.Popen(machines.line("tail", "--from", position), stdout=subprocess.PIPE,
                          text=True) as tail:
        try:
            assert tail.stdout.readline().split() == [position, ENTRY]
        finally:
            tail.kill()
    assert read.result().split() == [position, ENTRY]
    assert sum(len(page.entries) for page in pages.result()) == 1
    backed_up.result()
    assert backup.stat().st_size > len(ENTRY)
    assert sum(machines.counts("client_address", "back").values()) < 3 * BYTES_MAX
    assert machines.call("read", "--deadline", "1s").returncode == NO_ANSWER


def test_grpc_without_a_deadline_waits_while_a_forwarded_entry_moves(machines, pool):
    # Without a deadline, a member allows 10 s.
    machines.slow_down("client_address", 10, [COORDINATOR])
    api, stub = grpc_test.api, machines.stub(FOLLOWER)
    requests = iter([api.AppendStreamRequest(entries=[grpc_test.entry(ENTRY)])])
    streamed = pool.submit(list, machines.stub(2).AppendStream(requests))
    assert stub.Append(grpc_test.entry(ENTRY)).position > 0
    assert streamed.result()[0].results[0].position > 0
