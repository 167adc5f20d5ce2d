"""Appends and commands: their keys, their batches, and the repeats that settle their outcomes."""

import collections
import functools
import itertools
import secrets
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from ._arguments import require_number
from ._call import UNSURE, Call
from ._connection import Failed
from ._messages import request_of
from ._results import Answer, Error, Incomplete, Key, OutcomeUnknown, Refused, Unavailable
from ._waiting import Steps

# An attempt of a write gets the time that its bytes need at this rate, in addition to its patience.
_SLOW_BYTES_PER_SECOND = 50_000
# A batch has at most this many bytes, unless it is a single write.
_BATCH_BYTES = 1 << 20
# How many writes with an unknown outcome a client remembers.
_UNKNOWN_MAX = 1024


class _Write:
    """One append or command.  Its `outcome` is None, and then a position, an Answer or an Error."""

    __slots__ = ("data", "key", "after", "last_sequence", "may_have_written", "outcome")

    def __init__(self, data: bytes, key: tuple[int, int], after: int | None,
                 last_sequence: int) -> None:
        self.data = data
        self.key = key
        self.after: Any = after
        # AppendStreamRequest.last_sequence, which all writes of a batch share.
        self.last_sequence = last_sequence
        # The caller passes `after` only to repeat a write whose outcome is unknown.
        self.may_have_written = after is not None
        self.outcome: Any = None

    def fail(self, error: Error) -> None:
        """An error says nothing about earlier attempts."""
        key = Key(*self.key)
        when = " once the last error is cured" if isinstance(error, Refused) else ""
        self.outcome = error if not self.may_have_written else OutcomeUnknown(
            "outcome unknown: the write may be in the log, or may still be added; repeat it with "
            f"key={key} and after={self.after}{when}. The last error: {error}",
            key, self.after, False)

    def note(self, call: Call, failure: Any) -> None:
        """Takes in the failure of an attempt."""
        if failure.kind == "bad_request" and failure.HasField("position"):
            # The key belongs to other bytes, so no attempt has written these, or ever will.
            self.may_have_written = False
        if failure.too_old and (self.may_have_written or not failure.HasField("position")):
            self.outcome = OutcomeUnknown(failure.text, Key(*self.key), self.after, True)
        elif failure.too_old:
            # No attempt has written anything, so the next one may have a newer `after`.
            call.machines.note_chosen(failure.position)
        elif failure.kind in UNSURE:
            self.may_have_written = True


def _send(call: Call, requests: list[Any]) -> Steps[list[Any]]:
    transfer_seconds = sum(request.ByteSize() for request in requests) / _SLOW_BYTES_PER_SECOND
    return call.send_all(requests, call.patience(transfer_seconds), call.check_life)


def _request(method: str, field: str, write: _Write) -> Any:
    request = request_of(method, {field: write.data, "after": write.after})
    request.key.client, request.key.sequence = write.key
    return request


def _send_append(call: Call, writes: list[_Write]) -> Steps[list[Any]]:
    responses = yield from _send(call, [_request("Append", "entry", each) for each in writes])
    return [each if isinstance(each, Failed) else each.position for each in responses]


def _send_commands(call: Call, writes: list[_Write]) -> Steps[list[Any]]:
    responses = yield from _send(call, [_request("Submit", "command", each) for each in writes])
    return [each if isinstance(each, Failed) else Answer(each.position, each.answer)
            for each in responses]


def _failure_of_entry(failure: Any) -> Failed:
    if failure.kind == "missing" and not failure.HasField("position"):
        # It is not this entry's turn yet.  As after an overload, it is sent again after a pause.
        return Failed("overloaded", failure.text)
    return Failed.sent(failure)


def _send_entries(call: Call, writes: list[_Write]) -> Steps[list[Any]]:
    """The stream has one request.  A second one could succeed although the first has failed."""
    request = request_of("AppendStream", {"last_sequence": writes[0].last_sequence})
    add = request.entries.add
    for write in writes:
        entry = add()
        entry.entry, entry.after = write.data, write.after
        key = entry.key
        key.client, key.sequence = write.key
    (response,) = yield from _send(call, [request])
    if isinstance(response, Failed):
        raise response
    return [_failure_of_entry(each.failure) if each.HasField("failure") else each.position
            for each in response.results]


class Kind(NamedTuple):
    """A way to send writes."""

    # Makes one attempt, and returns a result or a Failed for each write.
    send: Callable[[Call, list[_Write]], Steps[list[Any]]]
    batch_max: int
    # Entries keep their order, and share a session.  Each command needs a session of its own.
    is_ordered: bool


APPEND = Kind(_send_append, 1, True)
# A member works on this many entries of a stream at a time.
ENTRIES = Kind(_send_entries, 4096, True)
COMMANDS = Kind(_send_commands, 64, False)


def _attempt(call: Call, kind: Kind, writes: list[_Write]) -> Steps[list[tuple[_Write, Failed]]]:
    """Returns the writes that need another attempt, each with its failure."""
    try:
        yield from call.connect()
        chosen = call.machines.chosen
        for write in writes:
            # A higher `after` could hide an earlier attempt that is in the log.
            if not write.may_have_written:
                write.after = chosen
        results = yield from kind.send(call, writes)
    except Failed as failed:
        results = [failed] * len(writes)
    refusal_of = functools.cache(call.refusal)
    left: list[tuple[_Write, Failed]] = []
    last = None
    for write, result in zip(writes, results, strict=True):
        if isinstance(result, Failed):
            write.note(call, result.failure)
            if write.outcome is None and (refusal := refusal_of(result)):
                write.fail(refusal)
            if write.outcome is None:
                left.append((write, result))
            continue
        write.outcome = last = result
        while left and kind.is_ordered:
            overtaken, why = left.pop()
            overtaken.fail(Unavailable(f"the entry has failed ({why.failure.text}), and a repeat "
                                       "would put it behind a later one"))
    if last is not None:
        call.machines.note_chosen(last.position if isinstance(last, Answer) else last)
    return left


def _settle(call: Call, kind: Kind, writes: list[_Write]) -> Steps[None]:
    """Gives each write its outcome."""
    try:
        while left := (yield from _attempt(call, kind, writes)):
            writes = [write for write, _ in left]
            yield from call.prepare_retry(left[0][1])
    except Error as error:
        for write in writes:
            write.fail(error)


def _batches(data: list[bytes], count_max: int) -> Iterator[slice]:
    start = 0
    while start < len(data):
        sizes = itertools.accumulate(map(len, data[start:start + count_max]))
        end = start + max(1, sum(1 for size in sizes if size <= _BATCH_BYTES))
        yield slice(start, end)
        start = end


def _last_sequence(keys: Sequence[tuple[int, int]]) -> int:
    """Returns 0 unless the keys are consecutive, because others may use the numbers in between."""
    client, first = keys[0]
    run = list(zip(itertools.repeat(client), range(first, first + len(keys))))
    return run[-1][1] if list(keys) == run else 0


class Writer:
    """What the writes of one client share."""

    def __init__(self) -> None:
        # The last keys of the sessions that have no write in flight.
        self._idle_sessions: collections.deque[tuple[int, int]] = collections.deque()
        # The key and the `after` of recent writes whose outcome is unknown.
        self._unknown: collections.deque[tuple[tuple[int, int], int]] = collections.deque(
            maxlen=_UNKNOWN_MAX)

    def write(self, call: Call, kind: Kind, data: list[bytes], keys: Sequence[Key] | None,
              after: int | None) -> Steps[list[Any]]:
        """Returns the outcome of each write.  No batch is sent after one with a failure."""
        if after is not None:
            if keys is None:
                raise ValueError("`after` needs `key`; pass both as OutcomeUnknown has them")
            require_number("after", after)
        elif keys is not None:
            # A newer `after` could hide the earlier attempt.
            given = set(keys)
            after = min((at for key, at in self._unknown.copy() if key in given), default=None)
        outcomes: list[Any] = []
        error: Error | None = None
        for batch in _batches(data, kind.batch_max):
            own = keys[batch] if keys else self._draw_keys(kind, batch.stop - batch.start)
            writes = list(map(_Write, data[batch], own, itertools.repeat(after),
                              itertools.repeat(_last_sequence(own))))
            if error:
                for write in writes:
                    write.fail(error)
            else:
                yield from self._write_batch(call, kind, writes)
            if keys is None:
                # After an unknown outcome a session is not used again, because a later command
                # would replace the answer that a repeat needs.
                self._idle_sessions.extend(
                    write.key for write in (writes[-1:] if kind.is_ordered else writes)
                    if not isinstance(write.outcome, OutcomeUnknown))
            outcomes += [write.outcome for write in writes]
            if not error and any(isinstance(write.outcome, Error) for write in writes):
                error = Unavailable("this write was not sent, because an earlier one has failed")
        return outcomes

    def _write_batch(self, call: Call, kind: Kind, writes: list[_Write]) -> Steps[None]:
        call.renew()
        try:
            yield from _settle(call, kind, writes)
        finally:
            # A write has no outcome if its call is cancelled.
            self._unknown.extend(
                [(write.key, write.after) for write in writes
                 if isinstance(write.outcome, OutcomeUnknown)
                 or (write.outcome is None and write.after is not None)])

    def _draw_keys(self, kind: Kind, count: int) -> list[tuple[int, int]]:
        if not kind.is_ordered:
            return [self._next_key() for _ in range(count)]
        client, first = self._next_key()
        return [(client, sequence) for sequence in range(first, first + count)]

    def _next_key(self) -> tuple[int, int]:
        try:
            client, sequence = self._idle_sessions.pop()
        except IndexError:
            client, sequence = secrets.randbits(63) | 1, 0
        return client, sequence + 1


def require_success(outcomes: list[Any]) -> None:
    """An error other than Incomplete says that none of the writes has had an effect."""
    errors = [each for each in outcomes if isinstance(each, Error)]
    if not errors:
        return
    if len(errors) == len(outcomes) and not any(isinstance(e, OutcomeUnknown) for e in errors):
        raise errors[0]
    raise Incomplete(f"{len(errors)} of {len(outcomes)} writes have not succeeded; see `outcomes` "
                     f"for each of them. The first error: {errors[0]}", outcomes)


def require_order(positions: list[Any]) -> None:
    """The cluster keeps the order of repeated entries only if their keys are consecutive."""
    if positions != sorted(positions):
        raise Incomplete("all entries are in the log, but a repeat has put some of them behind "
                         "later ones; `outcomes` has their positions", positions)
