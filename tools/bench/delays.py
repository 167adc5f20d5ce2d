"""A TCP proxy on loopback that delays all bytes, so that members seem to be far apart.

delays.py ROUND-TRIP-MS PORT:TARGET...

It passes connections to each PORT on to the port TARGET.  Bytes, and the end of a connection,
arrive half a round trip late, and up to a millisecond more.  A new connection first waits a round
trip, as for its handshake.  Nothing is lost, and there is no limit on bandwidth.  The proxy prints
a line once it listens, and ends when its standard input does.
"""

import collections
import contextlib
import pathlib
import selectors
import socket
import subprocess
import sys
import time

sys.path.insert(1, str(pathlib.Path(__file__).resolve().parents[1] / "tests"))

from ports import free_ports  # noqa: E402

# The proxy looks at its sockets at most this often, which bounds its processor time at any load.
TICK_SECONDS = 0.001
READ_BYTES = 1 << 18


class Direction:
    """The bytes on their way from one socket to another."""

    def __init__(self, source: socket.socket, sink: socket.socket, opens: float) -> None:
        self.source, self.sink, self.opens = source, sink, opens
        # Each piece has the time at which it was sent.  An empty piece stands for the end.
        self.pieces: collections.deque[tuple[float, memoryview]] = collections.deque()
        self.is_over = False

    def read(self, now: float) -> bool:
        """Queues what has arrived.  Returns False once the source has ended."""
        while True:
            try:
                data = self.source.recv(READ_BYTES)
            except BlockingIOError:
                return True
            except OSError:
                data = b""
            self.pieces.append((max(now, self.opens), memoryview(data)))
            if len(data) < READ_BYTES:
                return bool(data)

    def deliver(self, sent_until: float) -> None:
        """Passes on the pieces that were sent until then, as far as the sink takes them."""
        while self.pieces and self.pieces[0][0] <= sent_until:
            sent, data = self.pieces[0]
            try:
                if data:
                    data = data[self.sink.send(data):]
                else:
                    self.is_over = True
                    self.sink.shutdown(socket.SHUT_WR)
            except BlockingIOError:
                return
            except OSError:
                # The sink is gone, and the opposite direction reports that to the source.
                data = data[:0]
            if data:
                self.pieces[0] = (sent, data)
                return
            self.pieces.popleft()


class Proxy:
    def __init__(self, round_trip: float, targets: dict[int, int]) -> None:
        self.round_trip = round_trip
        self.connections: list[tuple[Direction, Direction]] = []
        self.selector = selectors.DefaultSelector()
        self.selector.register(sys.stdin, selectors.EVENT_READ)
        for port, target in targets.items():
            listener = socket.create_server(("127.0.0.1", port))
            self.selector.register(listener, selectors.EVENT_READ, (listener, target))

    def accept(self, listener: socket.socket, target: int, now: float) -> None:
        caller, called = listener.accept()[0], socket.socket()
        for end in (caller, called):
            end.setblocking(False)
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # A refusal shows as an error of the first read, and so reaches the caller as an end.
        called.connect_ex(("127.0.0.1", target))
        opens = now + self.round_trip
        pair = Direction(caller, called, opens), Direction(called, caller, now)
        self.connections.append(pair)
        for direction in pair:
            self.selector.register(direction.source, selectors.EVENT_READ, direction)

    def deliver(self, now: float) -> float | None:
        """Returns the seconds until the next piece is due; None if there is none."""
        sent_until, waits = now - self.round_trip / 2, []
        for pair in list(self.connections):
            for direction in pair:
                direction.deliver(sent_until)
                if direction.pieces:
                    waits.append(max(0, direction.pieces[0][0] - sent_until - TICK_SECONDS))
            if all(direction.is_over for direction in pair):
                self.connections.remove(pair)
                for direction in pair:
                    direction.source.close()
        return min(waits, default=None)

    def run(self) -> None:
        wait = None
        while True:
            ready = self.selector.select(wait)
            now = time.monotonic()
            for key, _ in ready:
                if key.data is None:
                    return
                if not isinstance(key.data, Direction):
                    self.accept(key.data[0], key.data[1], now)
                elif not key.data.read(now):
                    self.selector.unregister(key.fileobj)
            wait = self.deliver(now)
            time.sleep(max(0, now + TICK_SECONDS - time.monotonic()))


class Delays:
    """Runs the proxy as a process of its own.  With a round trip of 0 there is no proxy."""

    def __init__(self, round_trip_ms: int) -> None:
        self.round_trip_ms = round_trip_ms
        self.processes = contextlib.ExitStack()

    def in_front_of(self, targets: list[int]) -> list[int]:
        """Returns the ports at which the ports `targets` are reached with the delay."""
        if not self.round_trip_ms:
            return targets
        ports = free_ports(len(targets))
        line = [sys.executable, __file__, str(self.round_trip_ms),
                *(f"{port}:{target}" for port, target in zip(ports, targets))]
        process = self.processes.enter_context(
            subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        if not (process.stdout and process.stdout.readline()):
            raise OSError("the delaying proxy did not start")
        return ports

    def close(self) -> None:
        self.processes.close()


def main() -> None:
    pairs = (text.split(":") for text in sys.argv[2:])
    proxy = Proxy(int(sys.argv[1]) / 1000, {int(port): int(target) for port, target in pairs})
    print("listening", flush=True)
    proxy.run()


if __name__ == "__main__":
    main()
