"""The connection to one machine.  Only its own threads call gRPC.

gRPC's locks are not reentrant, and its state does not survive a fork.  So the program's threads
reach gRPC only through a SimpleQueue, which signal handlers, finalisers and the child of a fork can
use without harm.
"""

import atexit
import collections
import contextlib
import enum
import functools
import queue
import socket
import threading
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import grpc

from ._certificates import Credentials
from ._messages import CLASSES, PACKAGE, RESPONSES, STREAMS
from ._waiting import Bell

_CHANNEL_OPTIONS = [
    # Otherwise gRPC shares one connection, and its pause after failures, among all channels.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_retries", 0),
    # Like the command `holdfast`, the client ignores a proxy that is set for the Internet.
    ("grpc.enable_http_proxy", 0),
    ("grpc.keepalive_time_ms", 10_000),
    # On a slow link the answer to a ping waits behind entries.
    ("grpc.keepalive_timeout_ms", 60_000),
    ("grpc.http2.ping_timeout_ms", 60_000),
    ("grpc.http2.max_pings_without_data", 0),
    # The members' entry_bytes_max limits the size of responses.
    ("grpc.max_receive_message_length", -1),
]
# gRPC at a member ends a larger request with a status that leaves its outcome unknown.
_REQUEST_BYTES_MAX = 64 << 20
# The kinds for statuses without a Failure.  The first three prove that nothing was done.
_KIND_OF_STATUS = {
    grpc.StatusCode.UNIMPLEMENTED: "bad_request",
    grpc.StatusCode.INVALID_ARGUMENT: "bad_request",
    grpc.StatusCode.UNAUTHENTICATED: "not_allowed",
    grpc.StatusCode.DEADLINE_EXCEEDED: "silent",
}


class Failed(Exception):
    """One attempt has failed.

    `failure` is a message Failure.  Beside the kinds of holdfast.proto it has four of this client:
    "silent" and "broken" for a request without an answer, and "unreachable" and "certificate" for
    an unsent one.
    """

    def __init__(self, kind: str, text: str) -> None:
        super().__init__(text)
        self.failure = CLASSES["Failure"](kind=kind, text=text)

    @staticmethod
    def sent(failure: Any) -> "Failed":
        failed = Failed(failure.kind, failure.text)
        failed.failure.CopyFrom(failure)
        return failed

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


class Lane(enum.Enum):
    """Checks have a channel of their own, so that they do not wait behind a large entry."""

    CALLS = enum.auto()
    CHECKS = enum.auto()


class Request(NamedTuple):
    lane: Lane
    method: str
    message: bytes
    timeout: float | None
    metadata: list[tuple[str, str]]


class Exchange:
    """A request and its responses."""

    def __init__(self, request: Request, bell: Bell) -> None:
        self.request = request
        self.has_ended = False
        # A watch is read all the time, and each response replaces the one before.
        self._is_watch = request.method == "Watch"
        # Gets a response or a Failed.  A stream puts one after each want(), or None at its end.
        self.arrived: collections.deque[Any] = collections.deque(
            maxlen=1 if self._is_watch else None)
        self._wanted: queue.SimpleQueue[bool] = queue.SimpleQueue()
        self._bell = bell

    def want(self) -> None:
        if not self._is_watch:
            self._wanted.put(True)

    def end(self) -> None:
        self.has_ended = True
        self._wanted.put(False)

    def put(self, response: Any) -> None:
        self.arrived.append(response)
        self._bell.ring()

    def take(self) -> Any:
        """Returns the response that has arrived, or raises its Failed."""
        if isinstance(response := self.arrived.popleft(), Failed):
            raise response
        return response

    def deliver(self, receive: Callable[[], Any]) -> bool:
        """Returns whether more responses may follow."""
        try:
            response = receive()
        except grpc.RpcError as error:
            response = Failed.of(error)
        except (ValueError, grpc.FutureCancelledError):
            # gRPC raises the first one if the channel has been closed.
            response = Failed("broken", "the connection is closed")
        self.put(response)
        return response is not None and not isinstance(response, Failed)

    def deliver_stream(self, call: Any) -> None:
        """Needs a thread of its own, because gRPC's iterator has no time limit."""
        while (self._is_watch or self._wanted.get()) and self.deliver(lambda: next(call, None)):
            pass


class Connection:
    """Any thread may call its methods, and none of them waits."""

    def __init__(self, address: str, credentials: Credentials | None) -> None:
        host, _, port = address.rpartition(":")
        self.host, self._port = _usual_form(host.strip("[]")), int(port)
        self.credentials = credentials
        # The IP addresses and ports of the host; None until the look-up has ended.
        self.endpoints: list[tuple[str, int]] | None = None
        self.is_closed = False
        self._jobs: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        # Only the thread uses these three.
        self._channels: dict[Lane, Any] = {}
        self._calls: dict[Exchange, Any] = {}
        self._why_unreachable = ""
        self.thread = threading.Thread(target=self._run, name="holdfast-connection", daemon=True)
        self.thread.start()

    @contextlib.contextmanager
    def exchange(self, request: Request, bell: Bell) -> Iterator[Exchange]:
        """Sends the request, and cancels it when the block ends."""
        exchange = Exchange(request, bell)
        try:
            if (size := len(request.message)) > _REQUEST_BYTES_MAX:
                exchange.put(Failed("too_large", f"the request has {size} bytes, and no member "
                                                 "takes more than 64 MiB; split it"))
            else:
                self._jobs.put(functools.partial(self._start, exchange))
                if self.is_closed:
                    exchange.put(Failed("broken", "the connection is closed"))
            yield exchange
        finally:
            exchange.end()
            self._jobs.put(functools.partial(self._end, exchange))

    def close(self) -> None:
        self.is_closed = True
        self._jobs.put(None)

    def _run(self) -> None:
        # The look-up is the system's.  gRPC's own one waits for the name server even if /etc/hosts
        # has the name.
        try:
            found = socket.getaddrinfo(self.host.encode(), self._port, type=socket.SOCK_STREAM)
            self.endpoints = [_endpoint_of(each[4]) for each in found]
        except OSError as error:
            self.endpoints = []
            self._why_unreachable = f"the look-up of {self.host} has failed: {error.strerror}"
        try:
            while job := self._jobs.get():
                job()
        finally:
            self.is_closed = True
            while self._channels:
                self._channels.popitem()[1].close()
            self._calls.clear()
            _with_channels.discard(self)

    def _channel(self, lane: Lane) -> Any:
        if lane not in self._channels:
            _with_channels.add(self)
            target = _target_of(self.endpoints or [])
            name = self.host.partition("%")[0]
            authority = f"[{name}]:{self._port}" if ":" in name else f"{name}:{self._port}"
            options = [*_CHANNEL_OPTIONS, ("grpc.default_authority", authority)]
            self._channels[lane] = (
                grpc.insecure_channel(target, options) if self.credentials is None
                else grpc.secure_channel(target, self.credentials.for_grpc,
                                         [*options, ("grpc.ssl_target_name_override", name)]))
        return self._channels[lane]

    def _start(self, exchange: Exchange) -> None:
        if not self.endpoints:
            return exchange.put(Failed("unreachable", self._why_unreachable))
        # The caller may have given up during the look-up.
        if exchange.has_ended:
            return None
        lane, method, *arguments = exchange.request
        signature = (f"/{PACKAGE}.Log/{method}", None, CLASSES[RESPONSES[method]].FromString)
        if method in STREAMS:
            call = self._channel(lane).unary_stream(*signature)(*arguments)
            threading.Thread(target=exchange.deliver_stream, args=[call], name="holdfast-stream",
                             daemon=True).start()
        else:
            call = self._channel(lane).unary_unary(*signature).future(*arguments)
            call.add_done_callback(lambda done: exchange.deliver(done.result))
        self._calls[exchange] = call

    def _end(self, exchange: Exchange) -> None:
        if (call := self._calls.pop(exchange, None)) is not None:
            call.cancel()


def _usual_form(host: str) -> str:
    """gRPC compares an IPv6 address with those of the certificate as text."""
    address, percent, zone = host.partition("%")
    with contextlib.suppress(OSError):
        address = socket.inet_ntop(socket.AF_INET6, socket.inet_pton(socket.AF_INET6, address))
    return address + percent + zone


def _endpoint_of(found: Any) -> tuple[str, int]:
    zone = found[3] if len(found) == 4 else 0
    return (f"{found[0]}%{zone}" if zone else found[0]), found[1]


def _target_of(endpoints: list[tuple[str, int]]) -> str:
    """A target has addresses of one family, so IPv4 addresses are mapped if there are others."""
    if not any(":" in host for host, _ in endpoints):
        return "ipv4:" + ",".join(f"{host}:{port}" for host, port in endpoints)
    hosts = [(host if ":" in host else f"::ffff:{host}", port) for host, port in endpoints]
    return "ipv6:" + ",".join(f"[{host.replace('%', '%25')}]:{port}" for host, port in hosts)


_with_channels: set[Connection] = set()


@atexit.register
def _await_closing() -> None:
    """The interpreter must not end while a thread is shutting gRPC down."""
    for connection in list(_with_channels):
        if connection.is_closed:
            connection.thread.join(timeout=5)
