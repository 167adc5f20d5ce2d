"""The calls of a client."""

import collections
import contextlib
import math
import secrets
from collections.abc import Generator, Iterable, Iterator
from typing import Any, Self

from . import _config
from ._call import UNSURE, Call, Needs
from ._certificates import Certificates
from ._connection import Failed
from ._machines import Machines
from ._messages import LINEARIZABLE, LOCAL, request_of
from ._results import Answer, ConfigError, Entry, Error, Key, OutcomeUnknown, Refused, Unavailable

# An attempt of a write gets the time that its bytes need at this rate, in addition to its patience.
_SLOW_BYTES_PER_SECOND = 50_000
# A query ends after this many broken connections, because it may be killing the machines.
_BROKEN_MAX = 2
# How many writes with an unknown outcome a client remembers.
_UNKNOWN_MAX = 1024


class Client:
    """A client of one cluster.  Threads may share it.  Fork only before the first call.

    Each call goes from machine to machine until its `timeout` in seconds has passed, and then
    raises Unavailable.  A refusal that no retry can change raises Refused.
    """

    def __init__(self, addresses: str | Iterable[str], *, cluster: int | None = None,
                 tls: _config.Tls | None = None, follow_members: bool = True,
                 silence: float = 3.0) -> None:
        """Connects at the first call.  `addresses` are gRPC addresses of members or listeners.

        Without `cluster`, the client keeps to the cluster of the first machine that answers.
        Without `follow_members`, it calls only `addresses`, as behind a load balancer.  It leaves a
        machine that gives no sign of life for `silence` seconds.
        """
        given = [addresses] if isinstance(addresses, str) else list(addresses)
        if not given:
            raise ConfigError("the list of addresses is empty; name the grpc_address of a member")
        if cluster is not None:
            _require_number("cluster", cluster, least=1)
        _require_seconds("silence", silence)
        self._silence = min(silence, 1e6)
        self._machines = Machines(
            [_config.checked_address(address, "addresses") for address in given], cluster,
            Certificates(tls) if tls else None, follow_members)
        # The last keys of the sessions that have no write in flight.
        self._idle_sessions: collections.deque[Key] = collections.deque()
        # The key and the `after` of recent writes whose outcome is unknown.
        self._unknown: collections.deque[tuple[Key, int]] = collections.deque(maxlen=_UNKNOWN_MAX)

    @classmethod
    def open(cls, config: _config.Path | None = None, *, follow_members: bool = True,
             silence: float = 3.0) -> Self:
        """Reads a client's TOML file, the only one in a folder, or that of $HOLDFAST_CONFIG."""
        found = _config.load(config)
        return cls(found.addresses, cluster=found.cluster, tls=found.tls,
                   follow_members=follow_members, silence=silence)

    @property
    def cluster(self) -> int | None:
        """The cluster's id, once it is known.  Store it with each position that you keep.

        It changes when a restored cluster takes this client over.
        """
        return self._machines.cluster

    def close(self) -> None:
        """Closes the connections.  Calls in progress end with an Error.  It never waits."""
        self._machines.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def append(self, data: bytes, *, key: Key | None = None, after: int | None = None,
               timeout: float = 10.0) -> int:
        """Appends an entry once, and returns its position when a quorum has it on disk.

        After OutcomeUnknown, pass its `key` and `after` to repeat the append.
        """
        request = request_of("Append", {"entry": _bytes_of("data", data)})
        return int(self._write(request, key, after, timeout).position)

    def submit(self, command: bytes, *, key: Key | None = None, after: int | None = None,
               timeout: float = 10.0) -> Answer:
        """Has the cluster's service apply a command once, and returns its answer.

        After OutcomeUnknown, pass its `key` and `after` to repeat the command.
        """
        request = request_of("Submit", {"command": _bytes_of("command", command)})
        response = self._write(request, key, after, timeout)
        return Answer(response.position, response.answer)

    def query(self, question: bytes, *, stale: bool = False, timeout: float = 10.0) -> Answer:
        """Asks the service.  The answer includes every command that was answered before the call.

        A stale query needs no quorum, and may lack the latest commands.
        """
        request = request_of("Query", {"question": _bytes_of("question", question), "stale": stale})
        response = _query(self._call(Needs.OWN_STATE if stale else Needs.QUORUM, timeout), request)
        return Answer(response.position, response.answer)

    def watch(self, question: bytes, *, timeout: float = math.inf) -> Generator[Answer, None, None]:
        """Yields the answer to a question, and then each answer that differs from the one before.

        Answers that last only a moment may be left out.  `timeout` limits each outage.
        """
        request = request_of("Query", {"question": _bytes_of("question", question)})
        self._reach(timeout)
        return _watch(self._call(Needs.QUORUM, timeout), request)

    def read(self, start: int | None = None, end: int | None = None, *, since_ms: int | None = None,
             accept_gap: bool = False, stale: bool = False,
             timeout: float = 10.0) -> Generator[Entry, None, None]:
        """Yields the entries from `start` or a Unix time on, up to and including `end`.

        By default these are all entries that were acknowledged before the call.  A stale read
        needs no quorum, and may lack the latest entries.  `timeout` applies to each page.  If
        entries since that time may be truncated, it raises Truncated, unless `accept_gap` is true.
        """
        if end is not None:
            _require_number("end", end)
        fields = {**_start_of(start, since_ms, accept_gap), "to": end,
                  "level": LOCAL if stale else LINEARIZABLE}
        call = self._call(Needs.OWN_STATE if stale else Needs.QUORUM, timeout)
        return _entries(call, "Read", request_of("Read", fields))

    def tail(self, start: int | None = None, *, since_ms: int | None = None,
             accept_gap: bool = False, timeout: float = math.inf) -> Generator[Entry, None, None]:
        """Yields the entries from `start` or a Unix time on, and then waits for new ones.

        By default it begins after the entries that were acknowledged before the call.  `timeout`
        limits each outage.  `accept_gap` is as in read().
        """
        fields = _start_of(start, since_ms, accept_gap)
        if start is None and since_ms is None:
            fields["from"] = self._next_position(timeout)
        else:
            self._reach(timeout)
        return _entries(self._call(Needs.COORDINATOR, timeout), "Tail", request_of("Tail", fields))

    def _call(self, needs: Needs, timeout: float) -> Call:
        _require_seconds("timeout", timeout)
        return Call(self._machines, needs, timeout, self._silence)

    def _first_call(self, needs: Needs, timeout: float) -> Call:
        """An endless stream begins with a limit, so that a wrong address causes an error."""
        return self._call(needs, 10.0 if timeout == math.inf else timeout)

    def _reach(self, timeout: float) -> None:
        call = self._first_call(Needs.OWN_STATE, timeout)
        while True:
            try:
                return call.connect()
            except Failed as failed:
                call.prepare_retry(failed)

    def _next_position(self, timeout: float) -> int:
        call = self._first_call(Needs.COORDINATOR, timeout)
        while True:
            try:
                call.connect()
                done = call.send(request_of("CatchUp", {}), call.patience(), call.check_life)
                return int(done.upto) + 1 if done.HasField("upto") else 0
            except Failed as failed:
                call.prepare_retry(failed)

    def _write(self, request: Any, key: Key | None, after: int | None, timeout: float) -> Any:
        call = self._call(Needs.COORDINATOR, timeout)
        if key is None and after is not None:
            raise ValueError("`after` needs `key`; pass both as OutcomeUnknown has them")
        try:
            if key is None:
                return self._write_in_session(call, request)
            key = _checked_key(key)
            # A newer `after` could hide the earlier attempt.
            first_after = dict(self._unknown.copy()).get(key) if after is None else after
            return _write(call, request, key, first_after)
        except OutcomeUnknown as unknown:
            self._unknown.append((unknown.key, unknown.after))
            raise

    def _write_in_session(self, call: Call, request: Any) -> Any:
        try:
            last = self._idle_sessions.pop()
        except IndexError:
            last = Key(secrets.randbits(63) | 1, 0)
        key = Key(last.client, last.sequence + 1)
        # After an unknown outcome the session is not used again, because a later command would
        # replace the answer that a repeat needs.
        try:
            response = _write(call, request, key, None)
        except (Refused, Unavailable):
            self._idle_sessions.append(key)
            raise
        self._idle_sessions.append(key)
        return response


def _write(call: Call, request: Any, key: Key, after: int | None) -> Any:
    request.key.client, request.key.sequence = key
    # The caller passes `after` only to repeat a write whose outcome is unknown.
    may_have_written = after is not None
    if after is not None:
        _require_number("after", after)
        request.after = after
    transfer_seconds = request.ByteSize() / _SLOW_BYTES_PER_SECOND
    while True:
        try:
            call.connect()
            # A higher `after` could hide an earlier attempt that is in the log.
            if not may_have_written:
                request.after = call.machines.chosen
            response = call.send(request, call.patience(transfer_seconds), call.check_life)
            call.machines.note_chosen(response.position)
            return response
        except Failed as failed:
            failure = failed.failure
            if failure.kind == "bad_request" and failure.HasField("position"):
                # The key belongs to other bytes, so no attempt has written these, or ever will.
                may_have_written = False
            if failure.too_old and (may_have_written or not failure.HasField("position")):
                raise OutcomeUnknown(failure.text, key, request.after, True) from None
            if failure.too_old:
                # No attempt has written anything, so the next one may have a newer `after`.
                call.machines.note_chosen(failure.position)
            elif failure.kind in UNSURE:
                may_have_written = True
            with _unknown_if(may_have_written, key, request.after):
                call.prepare_retry(failed)
        except Error:
            with _unknown_if(may_have_written, key, request.after):
                raise


@contextlib.contextmanager
def _unknown_if(may_have_written: bool, key: Key, after: int) -> Iterator[None]:
    """Turns an Error into OutcomeUnknown, since it says nothing about an earlier attempt."""
    try:
        yield
    except Error as error:
        if not may_have_written:
            raise
        raise OutcomeUnknown(
            "outcome unknown: the write may be in the log, or may still be added; repeat it with "
            f"key={key} and after={after}. The last error: {error}", key, after, False) from None


def _query(call: Call, request: Any, is_proven: bool = False) -> Any:
    """A question may hold up or crash a service, so a machine that may have begun it keeps it.

    That does not hold for a question that `is_proven`, because a service has answered it before.
    """
    may_have_begun = False
    broken = 0

    def on_silence() -> None:
        nonlocal may_have_begun
        if not may_have_begun:
            call.check_life()
            may_have_begun = True

    while True:
        may_have_begun = False
        try:
            call.connect()
            return call.send(request, math.inf, on_silence)
        except Failed as failed:
            call.machines.require_open()
            kind, text = failed.failure.kind, failed.failure.text
            broken += kind == "broken"
            # A member that stops also ends the queries that it has begun.
            if may_have_begun and not is_proven and kind in (*UNSURE, "stopping"):
                call.leave()
                raise Unavailable(f"a machine had the query, and has not answered ({text}); the "
                                  "query is not sent to another member. Allow more time, or ask "
                                  "for less") from None
            if broken >= _BROKEN_MAX and not is_proven:
                call.leave()
                raise Unavailable("two connections ended during the query, which may have stopped "
                                  "members; the query is not sent to another member. Look at the "
                                  "members' logs before you repeat it") from None
            call.prepare_retry(failed)


def _watch(call: Call, query: Any) -> Generator[Answer, None, None]:
    call.renew()
    previous: Any = None
    while True:
        # Each machine first gets a query.  Its answer ends an outage, which a stream that has
        # nothing new to send cannot show.
        first = _query(call, query, is_proven=previous is not None)
        if previous is None or first.answer != previous.answer:
            yield Answer(first.position, first.answer)
        previous = first
        call.renew()
        request = request_of("Watch", {"question": query.question, "previous": previous})
        try:
            with contextlib.closing(call.stream(request)) as responses:
                for previous in responses:
                    yield Answer(previous.position, previous.answer)
            raise Failed("stopping", "the machine has ended the stream")
        except Failed as failed:
            call.prepare_retry(failed)


def _entries(call: Call, method: str, request: Any) -> Generator[Entry, None, None]:
    call.renew()
    while True:
        try:
            call.connect()
            with contextlib.closing(call.stream(request)) as pages:
                for page in pages:
                    for entry in page.entries:
                        key = Key(entry.key.client, entry.key.sequence)
                        yield Entry(entry.position, entry.entry, entry.time_ms,
                                    key if any(key) else None)
                    if method == "Read" and request.HasField("to") and page.next > request.to:
                        return
                    # Until the first entry, the entries that follow may still be too early.
                    if page.entries or not request.HasField("since_ms"):
                        request.ClearField("since_ms")
                        setattr(request, "from", page.next)
            if method == "Read":
                return
            raise Failed("stopping", "the machine has ended the stream")
        except Failed as failed:
            call.prepare_retry(failed)


def _bytes_of(name: str, value: object) -> bytes:
    if not isinstance(value, (bytes, bytearray, memoryview)):
        raise TypeError(f"`{name}` must be bytes, not {type(value).__name__}; encode it first")
    return bytes(value)


def _require_number(name: str, value: object, least: int = 0) -> None:
    if isinstance(value, bool) or not isinstance(value, int) or not least <= value < 1 << 64:
        raise ValueError(f"`{name}` must be a whole number from {least} to 2^64-1, not {value!r}")


def _require_seconds(name: str, value: object) -> None:
    if not isinstance(value, (int, float)) or not value > 0:
        raise ValueError(f"`{name}` must be a number of seconds above 0, not {value!r}")


def _checked_key(key: Key) -> Key:
    key = Key(*key)
    _require_number("key.client", key.client)
    _require_number("key.sequence", key.sequence)
    if not any(key):
        raise ValueError("Key(0, 0) means no key, so a retry could write twice; use another key, "
                         "or leave `key` out")
    return key


def _start_of(start: int | None, since_ms: int | None, accept_gap: bool) -> dict[str, int | None]:
    if accept_gap and since_ms is None:
        raise ValueError("`accept_gap` needs `since_ms`; after Truncated, read from its `begin`")
    if start is not None and since_ms is not None:
        raise ValueError("both `start` and `since_ms` are given; pass only one of them")
    for name, value in (("start", start), ("since_ms", since_ms)):
        if value is not None:
            _require_number(name, value)
    return {"from": start, "since_ms": since_ms, "accept_gap": accept_gap}
