"""The calls of a client, each written once for Client and AsyncClient (_waiting.py)."""

import math
from collections.abc import Iterable
from typing import Any

from . import _reads, _writes
from ._arguments import (bytes_of, checked_key, checked_keys, list_of_bytes, require_number,
                         seconds_of, start_of)
from ._call import UNSURE, Call, Needs
from ._connection import Failed
from ._machines import Machines
from ._messages import LINEARIZABLE, LOCAL, request_of
from ._results import Answer, Entry, Error, EventPage, Key, Unavailable
from ._stream import Source
from ._waiting import Steps


class Calls:
    def __init__(self, machines: Machines, silence: float) -> None:
        self.machines = machines
        self._silence = silence
        self._writer = _writes.Writer()

    def append(self, data: bytes, *, key: Key | None = None, after: int | None = None,
               timeout: float = 10.0) -> Steps[int]:
        """Appends an entry once, and returns its position when a quorum has it on disk.

        After OutcomeUnknown, pass its `key` and `after` to repeat the append.
        """
        return self._write(_writes.APPEND, bytes_of("data", data), key, after, timeout)

    def submit(self, command: bytes, *, key: Key | None = None, after: int | None = None,
               timeout: float = 10.0) -> Steps[Answer]:
        """Has the cluster's service apply a command once, and returns its answer.

        After OutcomeUnknown, pass its `key` and `after` to repeat the command.
        """
        return self._write(_writes.COMMANDS, bytes_of("command", command), key, after, timeout)

    def append_many(self, entries: Iterable[bytes], *, keys: Iterable[Key] | None = None,
                    after: int | None = None, batch_timeout: float = 10.0) -> Steps[list[int]]:
        """Appends the entries in their order, thousands at a time, and returns their positions.

        It raises Incomplete if it fails after it may have written something.
        """
        data = list_of_bytes("entries", entries)
        call = self._call(Needs.COORDINATOR, "batch_timeout", batch_timeout)
        positions = yield from self._writer.write(call, _writes.ENTRIES, data,
                                                  checked_keys(keys, len(data)), after)
        _writes.require_success(positions)
        _writes.require_order(positions)
        return positions

    def submit_many(self, commands: Iterable[bytes], *, keys: Iterable[Key] | None = None,
                    after: int | None = None, any_order: bool = False,
                    batch_timeout: float = 10.0) -> Steps[list[Answer]]:
        """Has the service apply each command once, in order.  Returns the answer to each.

        With `any_order` it is much faster, because no command waits for the one before it.
        It raises Incomplete if it fails after it may have written something.
        """
        data = list_of_bytes("commands", commands)
        own = checked_keys(keys, len(data))
        if own and len({key.client for key in own}) < len(own):
            raise ValueError("two of the `keys` have the same `client`, and a service keeps only "
                             "the last command of each; give each command a `client` of its own")
        call = self._call(Needs.COORDINATOR, "batch_timeout", batch_timeout)
        kind = _writes.COMMANDS if any_order else _writes.COMMANDS._replace(batch_max=1)
        answers = yield from self._writer.write(call, kind, data, own, after)
        _writes.require_success(answers)
        return answers

    def query(self, question: bytes, *, stale: bool = False,
              timeout: float = 10.0) -> Steps[Answer]:
        """Asks the service.  The answer includes every command that was answered before the call.

        A stale query needs no quorum, and may lack the latest commands.
        """
        request = request_of("Query", {"question": bytes_of("question", question), "stale": stale})
        call = self._call(Needs.OWN_STATE if stale else Needs.QUORUM, "timeout", timeout)
        return _reads.query(call, request)

    def watch(self, question: bytes, *, outage_timeout: float = math.inf) -> Steps[Source[Answer]]:
        """Gives the answer to a question, and then the newest one whenever that differs."""
        request = request_of("Query", {"question": bytes_of("question", question)})
        yield from self._reach(outage_timeout)
        call = self._call(Needs.QUORUM, "outage_timeout", outage_timeout)
        return Source(call, _reads.watch(call, request))

    def dump(self, *, timeout: float = 10.0) -> Steps[EventPage]:
        """Returns the service's whole state as events, and the position for changes().

        That state includes every command that was answered before the call.
        """
        return _reads.dump(self._call(Needs.QUORUM, "timeout", timeout))

    def changes(self, start: int, *, outage_timeout: float = math.inf) -> Steps[Source[EventPage]]:
        """Gives the service's events from the `next` of an earlier page on, each event once.

        Position 0 asks for the very first event.  After Truncated, start again with dump().
        """
        require_number("start", start)
        yield from self._reach(outage_timeout)
        call = self._call(Needs.NEWS, "outage_timeout", outage_timeout)
        return Source(call, _reads.changes(call, start))

    def read(self, start: int | None = None, end: int | None = None, *, since_ms: int | None = None,
             accept_gap: bool = False, stale: bool = False,
             batch_timeout: float = 10.0) -> Steps[Source[Entry]]:
        """Gives the entries from `start` or a Unix time on, up to and including `end`.

        By default these are all entries that were acknowledged before the call.  A stale read
        needs no quorum, and may lack the latest entries.  If entries since that time may be
        truncated, it raises Truncated, unless `accept_gap` is true.
        """
        if end is not None:
            require_number("end", end)
        fields = {**start_of(start, since_ms, accept_gap), "to": end,
                  "level": LOCAL if stale else LINEARIZABLE}
        call = self._call(Needs.OWN_STATE if stale else Needs.QUORUM, "batch_timeout",
                          batch_timeout)
        # The reader's first step makes the first attempt.
        yield from ()
        return Source(call, _reads.entries(call, "Read", request_of("Read", fields)))

    def tail(self, start: int | None = None, *, since_ms: int | None = None,
             accept_gap: bool = False, outage_timeout: float = math.inf) -> Steps[Source[Entry]]:
        """Gives the entries from `start` or a Unix time on, and then waits for new ones.

        By default it begins after the entries that were acknowledged before the call.
        `accept_gap` is as in read().
        """
        fields = start_of(start, since_ms, accept_gap)
        if start is None and since_ms is None:
            call = self._first_call(Needs.NEWS, outage_timeout)
            done = yield from _repeat(call, request_of("CatchUp", {}))
            fields["from"] = done.upto + 1 if done.HasField("upto") else 0
        else:
            yield from self._reach(outage_timeout)
        call = self._call(Needs.NEWS, "outage_timeout", outage_timeout)
        return Source(call, _reads.entries(call, "Tail", request_of("Tail", fields)))

    def set_hold(self, name: str, start: int, *, timeout: float = 10.0) -> Steps[None]:
        """Keeps the entries and events from `start` on for the reader `name`, until it moves on."""
        require_number("start", start)
        return self._change(request_of("Hold", {"name": name, "from": start}), timeout)

    def release_hold(self, name: str, *, timeout: float = 10.0) -> Steps[None]:
        """Removes the hold of the reader `name`, if it has one."""
        return self._change(request_of("Hold", {"name": name}), timeout)

    def truncate(self, to: int, *, timeout: float = 10.0) -> Steps[None]:
        """Removes every position below `to`."""
        require_number("to", to)
        return self._change(request_of("Truncate", {"to": to}), timeout)

    def _call(self, needs: Needs, name: str, timeout: float) -> Call:
        return Call(self.machines, needs, seconds_of(name, timeout), self._silence)

    def _first_call(self, needs: Needs, timeout: float) -> Call:
        """An endless stream begins with a limit, so that a wrong address causes an error."""
        return self._call(needs, "outage_timeout", 10.0 if timeout == math.inf else timeout)

    def _reach(self, timeout: float) -> Steps[None]:
        call = self._first_call(Needs.OWN_STATE, timeout)
        while True:
            try:
                return (yield from call.connect())
            except Failed as failed:
                yield from call.prepare_retry(failed)

    def _write(self, kind: _writes.Kind, data: bytes, key: Key | None, after: int | None,
               timeout: float) -> Steps[Any]:
        call = self._call(Needs.COORDINATOR, "timeout", timeout)
        keys = None if key is None else [checked_key(key)]
        (outcome,) = yield from self._writer.write(call, kind, [data], keys, after)
        if isinstance(outcome, Error):
            raise outcome
        return outcome

    def _change(self, request: Any, timeout: float) -> Steps[None]:
        call = self._call(Needs.COORDINATOR, "timeout", timeout)
        try:
            yield from _repeat(call, request)
        except Unavailable as error:
            if not call.failure_kinds & UNSURE:
                raise
            raise Unavailable("the change may have been made, or may still be made; repeat the "
                              f"call. The last error: {error}") from None


def _repeat(call: Call, request: Any) -> Steps[Any]:
    """Sends a request that does no harm if it arrives twice."""
    while True:
        try:
            yield from call.connect()
            return (yield from call.send(request, call.patience(), call.check_life))
        except Failed as failed:
            yield from call.prepare_retry(failed)
