"""The machines of a cluster: their addresses, their connections, and which one to call next."""

import contextlib
import math
import os
import queue
import threading
import weakref
from collections.abc import Iterator
from typing import Any

import grpc

from ._messages import CLASSES, PACKAGE, RESPONSES, STREAMS, request_of
from ._results import Error

_CHANNEL_OPTIONS = [
    # Otherwise gRPC shares one connection, and its pause after failures, among all channels.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_retries", 0),
    ("grpc.keepalive_time_ms", 10_000),
    # On a slow link the answer to a ping waits behind entries.
    ("grpc.keepalive_timeout_ms", 60_000),
    ("grpc.http2.ping_timeout_ms", 60_000),
    ("grpc.http2.max_pings_without_data", 0),
    # The members' entry_bytes_max limits the size of responses.
    ("grpc.max_receive_message_length", -1),
]
# The kinds for statuses without a Failure.  The first three prove that nothing was done.
_KIND_OF_STATUS = {
    grpc.StatusCode.UNIMPLEMENTED: "bad_request",
    grpc.StatusCode.INVALID_ARGUMENT: "bad_request",
    grpc.StatusCode.UNAUTHENTICATED: "not_allowed",
    grpc.StatusCode.DEADLINE_EXCEEDED: "silent",
}


class Failed(Exception):
    """One attempt has failed.

    `failure` is a message Failure.  Beside the kinds of holdfast.proto it has three of this client:
    "silent" and "broken" for a request without an answer, and "unreachable" for an unsent one.
    """

    def __init__(self, kind: str, text: str) -> None:
        super().__init__(text)
        self.failure = CLASSES["Failure"](kind=kind, text=text)

    @staticmethod
    def of(error: Any) -> "Failed":
        code = error.code()
        text = f"{code.name}: {error.details()}"
        if code == grpc.StatusCode.UNIMPLEMENTED:
            text = "the machine does not know this call; check the address, or upgrade the machine"
        failed = Failed(_KIND_OF_STATUS.get(code, "broken"), text)
        if sent := dict(error.trailing_metadata() or ()).get("holdfast-failure-bin"):
            failed.failure.ParseFromString(sent)
        return failed


class Machine:
    """The connections to one member or listener.  They close when nothing refers to them."""

    def __init__(self, address: str, credentials: Any) -> None:
        self.address = address
        # The times of the last check of its status, and of its last answer to a call.
        self.checked_at = self.answered_at = -math.inf
        # Checks have a connection of their own, so that they do not wait behind a large entry.
        self.for_calls, self.for_checks = (
            grpc.insecure_channel(f"dns:///{address}", _CHANNEL_OPTIONS) if credentials is None
            else grpc.secure_channel(f"dns:///{address}", credentials, _CHANNEL_OPTIONS)
            for _ in range(2))


class Machines:
    """What all threads of one client know about its cluster."""

    def __init__(self, addresses: list[str], cluster: int | None, credentials: Any,
                 follows_members: bool) -> None:
        self.cluster = cluster
        # The highest position that is known to be chosen.
        self.chosen = 0
        self._given = addresses
        self._credentials = credentials
        self._follows_members = follows_members
        self._listed: dict[object, str] = {}
        self._list_version = 0
        self._address = addresses[0]
        self._current: Machine | None = None
        self._in_use: weakref.WeakSet[Machine] = weakref.WeakSet()
        self._is_closed = False
        self._process = os.getpid()
        self._lock = threading.Lock()

    def addresses(self) -> list[str]:
        """The given addresses stay, because the client may be unable to reach the listed ones."""
        return list(dict.fromkeys([*self._listed.values(), *self._given]))

    def require_open(self) -> None:
        if os.getpid() != self._process:
            raise Error("this client was opened before a fork, and would reuse the keys of the "
                        "parent process; open a client in each process")
        if self._is_closed:
            raise Error("this client is closed; open a new one")

    def current(self) -> Machine:
        self.require_open()
        with self._lock:
            self.require_open()
            if self._current is None:
                self._current = Machine(self._address, self._credentials)
                self._in_use.add(self._current)
            return self._current

    def leave(self, machine: Machine, coordinator: str) -> None:
        """Turns to the named coordinator or the next machine, unless another thread has done so."""
        with self._lock:
            if machine is not self._current:
                return
            known = self.addresses()
            if coordinator and (self._follows_members or coordinator in known):
                self._address = coordinator
            elif machine.address in known:
                self._address = known[(known.index(machine.address) + 1) % len(known)]
            else:
                self._address = known[0]
            self._current = None

    def note_chosen(self, position: int) -> None:
        with self._lock:
            self.chosen = max(self.chosen, position)

    def note_status(self, status: Any, listed: Any) -> None:
        with self._lock:
            self.cluster = self.cluster or status.cluster
            if status.cluster != self.cluster:
                raise Failed("refused", f"this is cluster {status.cluster}, not {self.cluster}; "
                                        "check the address")
            self.chosen = max(self.chosen, status.learned)
            if not self._follows_members or listed.version < self._list_version:
                return
            self._list_version = listed.version
            # An older release lists no gRPC addresses, and a machine that is to join has no id.
            members = {member.id or member.grpc_address:
                       member.grpc_address or self._listed.get(member.id, "")
                       for member in (*listed.members, *listed.goal)}
            self._listed = {member: address for member, address in members.items() if address}

    def start(self, channel: Any, method: str, request: Any, timeout: float) -> Any:
        """Sends a request.  Returns gRPC's future, or its iterator for a stream."""
        metadata = [("holdfast-cluster", str(self.cluster))] if self.cluster else []
        # gRPC's deadline overflows for very long times.
        limit = timeout if timeout < 1e8 else None
        signature = (f"/{PACKAGE}.Log/{method}", type(request).SerializeToString,
                     CLASSES[RESPONSES[method]].FromString)
        with self._lock:
            self.require_open()
            if method in STREAMS:
                return channel.unary_stream(*signature)(request, limit, metadata)
            return channel.unary_unary(*signature).future(request, limit, metadata)

    def ask(self, channel: Any, method: str, timeout: float) -> Any:
        """Like start(), for a method whose request has no fields."""
        return self.start(channel, method, request_of(method, {}), timeout)

    def close(self) -> None:
        with self._lock:
            self._is_closed, self._current = True, None
            machines = list(self._in_use)
        for machine in machines:
            machine.for_calls.close()
            machine.for_checks.close()


def result_of(future: Any) -> Any:
    try:
        return future.result()
    except grpc.RpcError as error:
        raise Failed.of(error) from None


class Stream:
    """Receives from a stream on a thread, because gRPC's iterator has no time limit."""

    def __init__(self, call: Any) -> None:
        self._call = call
        self._wanted: queue.SimpleQueue[bool] = queue.SimpleQueue()
        # Gets one item after each want(): a response, a Failed, or None at the end of the stream.
        self.arrived: queue.SimpleQueue[Any] = queue.SimpleQueue()

    def want(self) -> None:
        self._wanted.put(True)

    @contextlib.contextmanager
    def receiving(self) -> Iterator["Stream"]:
        threading.Thread(target=self._receive, name="holdfast-stream", daemon=True).start()
        try:
            yield self
        finally:
            self._wanted.put(False)
            self._call.cancel()

    def _receive(self) -> None:
        while self._wanted.get():
            try:
                self.arrived.put(next(self._call, None))
            except grpc.RpcError as error:
                self.arrived.put(Failed.of(error))
            except ValueError as error:
                # gRPC raises this if another thread has closed the channel.
                self.arrived.put(Failed("broken", str(error)))
