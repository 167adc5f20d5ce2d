"""A TCP proxy on loopback with a limited rate.

The proxy takes all bytes at once and passes them on slowly, so a sender cannot tell from its own
socket how many have arrived.  Each direction of each connection has the full rate.
"""

import contextlib
import queue
import socket
import socketserver
import threading
import time

PIECE_BYTES = 8 << 10


class Handler(socketserver.BaseRequestHandler):
    server: "SlowProxy"

    def handle(self) -> None:
        target = ("127.0.0.1", self.server.target)
        with contextlib.suppress(OSError), socket.create_connection(target) as called:
            back = threading.Thread(target=self.copy, args=(called, self.request, "back"),
                                    daemon=True)
            back.start()
            self.copy(self.request, called, "forth")
            back.join()

    def copy(self, source: socket.socket, sink: socket.socket, direction: str) -> None:
        pieces: queue.SimpleQueue[bytes] = queue.SimpleQueue()

        def take() -> None:
            with contextlib.suppress(OSError):
                while piece := source.recv(PIECE_BYTES):
                    self.server.taken[direction].append(len(piece))
                    pieces.put(piece)
            pieces.put(b"")

        threading.Thread(target=take, daemon=True).start()
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while piece := pieces.get():
                if rate := self.server.rate:
                    time.sleep(len(piece) / rate)
                sink.sendall(piece)
            sink.shutdown(socket.SHUT_WR)


class SlowProxy(socketserver.ThreadingTCPServer):
    """Passes connections to `port` on to `target`, until close() is called."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 64

    def __init__(self, port: int, target: int) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.target = target
        # Bytes a second; 0 means no limit.
        self.rate = 0.0
        # The sizes of the pieces that callers have sent ("forth"), and that came back.
        self.taken: dict[str, list[int]] = {"forth": [], "back": []}
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def count(self, direction: str) -> int:
        return sum(self.taken[direction])

    def close(self) -> None:
        self.shutdown()
        self.server_close()
