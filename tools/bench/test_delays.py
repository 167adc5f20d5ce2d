"""The delaying proxy.  A busy machine adds time, so only the least times are tested."""

import contextlib
import os
import socket
import time

import pytest

from delays import Delays
from ports import free_ports

ROUND_TRIP = 0.1
pytestmark = pytest.mark.real


@pytest.fixture
def delays():
    with contextlib.closing(Delays(round(ROUND_TRIP * 1000))) as made:
        yield made


@pytest.fixture
def ends(delays):
    """The two ends of a connection through the proxy."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(30)
        [port] = delays.in_front_of([listener.getsockname()[1]])
        with socket.create_connection(("127.0.0.1", port), 30) as caller:
            with listener.accept()[0] as called:
                called.settimeout(30)
                yield caller, called


def test_bytes_and_the_end_take_half_a_round_trip(ends):
    caller, called = ends
    # The first bytes also wait for the handshake, which would hide a missing delay.
    caller.sendall(b"first")
    assert called.recv(5) == b"first"
    for source, sink in ((caller, called), (called, caller)):
        began = time.monotonic()
        source.sendall(b"x")
        assert sink.recv(1) == b"x"
        assert time.monotonic() - began >= ROUND_TRIP / 2
    began = time.monotonic()
    called.close()
    assert caller.recv(1) == b""
    assert time.monotonic() - began >= ROUND_TRIP / 2


def test_a_reader_that_is_late_gets_all_bytes_in_order(ends):
    caller, called = ends
    # The kernel buffers less than this, so the proxy has to keep the rest.
    data = os.urandom(20 << 20)
    caller.sendall(data)
    caller.close()
    time.sleep(3 * ROUND_TRIP)
    with called.makefile("rb") as received:
        assert received.read() == data


def test_a_refused_connection_ends(delays):
    [port] = delays.in_front_of(free_ports(1))
    with socket.create_connection(("127.0.0.1", port), 30) as caller:
        caller.sendall(b"x")
        assert caller.recv(1) == b""
