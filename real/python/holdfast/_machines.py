"""The machines of a cluster: their addresses, their connections, and which one to call next."""

import contextlib
import math
import os
import threading
import weakref
from typing import Any

from ._certificates import Certificates, Credentials
from ._connection import Connection, Exchange, Failed, Lane, Request
from ._results import Error
from ._waiting import Bell

# The id of the process that has made a call: this one, or one that it was forked from.
_callers: set[int] = set()


def _require_own_grpc() -> None:
    """The child of a fork shares gRPC's state with its parent, and also the keys of its clients.

    Closing all channels does not help: gRPC ends later, and some versions keep their epoll set.
    """
    if _callers and os.getpid() not in _callers:
        raise Error("this process comes from a fork after its parent had made a call, so gRPC "
                    'could hang here, or crash the parent; use the start method "spawn" of '
                    "multiprocessing, or fork before the first call")


class Machine:
    """One member or listener.  Its connection closes when nothing refers to it."""

    def __init__(self, address: str, credentials: Credentials | None) -> None:
        self.address = address
        # The times of the last check of its status, and of its last answer to a call.
        self.checked_at = self.answered_at = -math.inf
        self.connection = Connection(address, credentials)
        weakref.finalize(self, self.connection.close).atexit = False


class Machines:
    """What all threads of one client know about its cluster."""

    def __init__(self, addresses: list[str], cluster: int | None,
                 certificates: Certificates | None, follows_members: bool) -> None:
        _require_own_grpc()
        self.cluster = cluster
        # The highest position that is known to be chosen.
        self.chosen = 0
        self._given = addresses
        self._certificates = certificates
        self._follows_members = follows_members
        self._listed: dict[object, str] = {}
        self._list_version = 0
        self._address = addresses[0]
        self._current: Machine | None = None
        self._connections: list[Connection] = []
        self._is_closed = False
        # A signal handler or a finaliser may enter the client on the thread that holds the lock.
        self._lock = threading.RLock()

    def addresses(self) -> list[str]:
        """The given addresses stay, because the client may be unable to reach the listed ones."""
        return list(dict.fromkeys([*self._listed.values(), *self._given]))

    def majority(self) -> int:
        return len(self._listed or self._given) // 2 + 1

    def credentials(self) -> Credentials | None:
        return self._certificates.current() if self._certificates else None

    def require_open(self) -> None:
        _require_own_grpc()
        if self._is_closed:
            raise Error("this client is closed; open a new one")

    def current(self) -> Machine:
        self.require_open()
        _callers.add(os.getpid())
        with self._lock:
            machine = self._current
            if machine is None or machine.connection.is_closed:
                self._current = machine = Machine(self._address, self.credentials())
                self._connections.append(machine.connection)
                for closed in [each for each in self._connections if each.is_closed]:
                    with contextlib.suppress(ValueError):
                        self._connections.remove(closed)
        # close() may have missed the new connection.
        if self._is_closed:
            self.close()
        self.require_open()
        return machine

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
            if self.cluster in status.earlier_ids:
                # From now on, machines that are left of the old cluster refuse this client.  The
                # versions of a restored cluster's lists begin again.
                self.cluster, self._list_version = status.cluster, 0
            if status.cluster != self.cluster:
                raise Failed("refused", f"this is cluster {status.cluster}, not {self.cluster}; "
                                        "check the address")
            self.chosen = max(self.chosen, status.learned)
            if not self._follows_members or listed.version < self._list_version:
                return
            self._list_version = listed.version
            # The list may lack a gRPC address, and a machine that is to join has no id.
            members = {member.id or member.grpc_address:
                       member.grpc_address or self._listed.get(member.id, "")
                       for member in (*listed.members, *listed.goal)}
            self._listed = {member: address for member, address in members.items() if address}

    def exchange(self, machine: Machine, lane: Lane, request: Any, timeout: float,
                 bell: Bell) -> contextlib.AbstractContextManager[Exchange]:
        """Sends a request to the method that its type is named after."""
        self.require_open()
        message = request.SerializeToString()
        metadata = [("holdfast-cluster", str(self.cluster))] if self.cluster else []
        # gRPC's deadline overflows for very long times.
        limit = timeout if timeout < 1e8 else None
        method = request.DESCRIPTOR.name.removesuffix("Request")
        return machine.connection.exchange(Request(lane, method, message, limit, metadata), bell)

    def close(self) -> None:
        """Takes no lock, because in the child of a fork a thread that is gone may hold it."""
        self._is_closed = True
        for connection in self._connections.copy():
            connection.close()
