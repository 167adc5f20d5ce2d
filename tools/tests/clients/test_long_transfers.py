"""Reads of many pages, and streams of many requests, keep the order of the entries."""

import contextlib
import socket
import socketserver
import threading

import grpc
import pytest

import grpc_test
from cluster_testing import PATIENCE
from serving import Serving, failure_in

pytestmark = pytest.mark.real
# The sizes jump, so that some parts of a read need several pages, and others are nearly empty.
SIZES = [1000] * 2500 + [200_000] * 12 + [8] * 5000 + [900_000] * 3 + [1000] * 1500
ENTRIES = [f"{number:05}".ljust(size, "x") for number, size in enumerate(SIZES)]


@pytest.fixture
def machines(programs, tmp_path):
    """One member and one listener, both running."""
    made = Serving(programs, tmp_path, members=1)
    made.write_files()
    try:
        made.begin()
        yield made
    finally:
        made.kill_all()


def append_entries(machines):
    request_of, entries = grpc_test.api.AppendStreamRequest, [grpc_test.entry(e) for e in ENTRIES]
    requests = [request_of(entries=entries[at:at + 500], patience_ms=1000 * PATIENCE)
                for at in range(0, len(entries), 500)]
    for response in machines.stub(1).AppendStream(iter(requests), timeout=2 * PATIENCE):
        assert not any(result.HasField("failure") for result in response.results)


def copy_bytes(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


@contextlib.contextmanager
def proxy_for(machines, connections_max):
    """Yields the address of a proxy for the member, and the list of its callers."""
    callers = []

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            callers.append(self.client_address)
            if len(callers) > connections_max:
                return
            port = machines.called[1]["client_address"]
            with socket.create_connection(("127.0.0.1", port)) as member:
                threading.Thread(target=copy_bytes, args=(self.request, member)).start()
                copy_bytes(member, self.request)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}", callers
        finally:
            server.shutdown()


@pytest.mark.parametrize("connections_max", [1, 2])
def test_a_long_read_uses_a_second_connection_if_it_gets_one(machines, connections_max):
    append_entries(machines)
    with proxy_for(machines, connections_max) as (address, callers):
        words = machines.run("read", "--at", address).split()
    assert words[1::2] == ENTRIES
    assert len(callers) == 2


def test_a_long_read_keeps_to_its_range(machines):
    append_entries(machines)
    words = machines.run("read", "--local").split()
    assert words[1::2] == ENTRIES
    part = words[2 * 7:2 * 8000]
    assert machines.run("read", "--from", part[0], "--to", part[-2]).split() == part


@pytest.mark.parametrize("machine", [1, 2])
def test_a_stream_answers_all_requests_before_an_invalid_one(machines, machine):
    api = grpc_test.api
    texts = [f"{machine}.{number}" for number in range(1000)]
    requests = [api.AppendStreamRequest(entries=[grpc_test.entry(text)]).SerializeToString()
                for text in texts]
    call = machines.channel(machine).stream_stream(
        "/holdfast.v1.Log/AppendStream", response_deserializer=api.AppendStreamResponse.FromString)
    positions = []
    with pytest.raises(grpc.RpcError) as error:
        for response in call(iter([*requests, b"\xff", requests[0]]), timeout=PATIENCE):
            (result,) = response.results
            positions.append(result.position)
    assert failure_in(error.value).kind == "bad_request"
    words = machines.run("read").split()
    assert (list(map(int, words[::2])), words[1::2]) == (positions, texts)
