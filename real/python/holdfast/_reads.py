"""The calls that change nothing, and how each of them goes on at another machine."""

import math
from collections.abc import Callable
from typing import Any

from ._call import UNSURE, Call
from ._connection import Failed
from ._messages import request_of
from ._results import Answer, Entry, Event, EventPage, Key, Unavailable
from ._stream import Yielding
from ._waiting import Steps, T

# A query ends after this many broken connections, because it may be killing the machines.
_BROKEN_MAX = 2


class _Question:
    """A query or a dump may hold up or crash a service, so a machine that may have begun keeps it.

    That no longer holds once the question `is_proven`, because a service has answered it.
    """

    def __init__(self, call: Call) -> None:
        self.is_proven = False
        self._call = call
        self._may_have_begun = False

    def on_silence(self) -> Steps[None]:
        if not self._may_have_begun:
            yield from self._call.check_life()
            self._may_have_begun = not self.is_proven

    def ask(self, attempt: Callable[[], Steps[T]]) -> Steps[T]:
        call, broken = self._call, 0
        while True:
            self._may_have_begun = False
            try:
                yield from call.connect()
                return (yield from attempt())
            except Failed as failed:
                call.machines.require_open()
                broken += failed.failure.kind == "broken"
                if not self.is_proven:
                    self._require_harmless(failed.failure, broken)
                yield from call.prepare_retry(failed)

    def _require_harmless(self, failure: Any, broken: int) -> None:
        # A member that stops also ends the queries that it has begun.
        if self._may_have_begun and failure.kind in (*UNSURE, "stopping"):
            self._call.leave()
            raise Unavailable(f"a machine had the query, and has not answered ({failure.text}); "
                              "the query is not sent to another member. Allow more time, or ask "
                              "for less") from None
        if broken >= _BROKEN_MAX:
            self._call.leave()
            raise Unavailable("two connections ended during the query, which may have stopped "
                              "members; the query is not sent to another member. Look at the "
                              "members' logs before you repeat it") from None

    def query(self, request: Any) -> Steps[Any]:
        response = yield from self.ask(lambda: self._call.send(request, math.inf, self.on_silence))
        self.is_proven = True
        return response


def query(call: Call, request: Any) -> Steps[Answer]:
    response = yield from _Question(call).query(request)
    return Answer(response.position, response.answer)


def _events_of(page: Any) -> list[Event]:
    return [Event(event.position, event.event) for event in page.events]


def dump(call: Call) -> Steps[EventPage]:
    question = _Question(call)

    def attempt() -> Steps[EventPage]:
        events, position = [], 0
        with call.open(request_of("Dump", {}), call.left()) as pages:
            while (page := (yield from call.receive(pages, question.on_silence))) is not None:
                question.is_proven = True
                events += _events_of(page)
                position = page.next
        return EventPage(events, position)

    return question.ask(attempt)


def _ended() -> Failed:
    return Failed("stopping", "the machine has ended the stream")


def watch(call: Call, request: Any) -> Yielding[Answer]:
    question = _Question(call)
    given = None
    while True:
        # Each machine first gets a query.  Its answer ends an outage, which a stream that has
        # nothing new to send cannot show.
        first = yield from question.query(request)
        call.renew()
        if given is None:
            given = first
            yield [Answer(given.position, given.answer)]
        # Only the machine can tell whether a restore has lost the state of the given answer.
        rest = request_of("Watch", {"question": request.question, "previous": given})
        try:
            with call.open(rest, math.inf) as responses:
                while (newest := (yield from call.follow(responses))) is not None:
                    # The answer may have changed and changed back while the reader was busy.
                    if newest.answer != given.answer:
                        given = newest
                        yield [Answer(given.position, given.answer)]
            raise _ended()
        except Failed as failed:
            yield from call.prepare_retry(failed)


def changes(call: Call, start: int) -> Yielding[EventPage]:
    while True:
        try:
            yield from call.connect()
            with call.open(request_of("Changes", {"from": start}), math.inf) as pages:
                while (page := (yield from call.follow(pages))) is not None:
                    start = page.next
                    yield [EventPage(_events_of(page), start)]
            raise _ended()
        except Failed as failed:
            yield from call.prepare_retry(failed)


def _entry_of(entry: Any) -> Entry:
    key = Key(entry.key.client, entry.key.sequence)
    return Entry(entry.position, entry.entry, entry.time_ms, key if any(key) else None)


def entries(call: Call, method: str, request: Any) -> Yielding[Entry]:
    while True:
        try:
            yield from call.connect()
            with call.open(request, math.inf) as pages:
                while (page := (yield from call.follow(pages))) is not None:
                    yield [_entry_of(entry) for entry in page.entries]
                    if method == "Read" and request.HasField("to") and page.next > request.to:
                        return
                    # Until the first entry, the entries that follow may still be too early.
                    if page.entries or not request.HasField("since_ms"):
                        request.ClearField("since_ms")
                        setattr(request, "from", page.next)
            if method == "Read":
                return
            raise _ended()
        except Failed as failed:
            yield from call.prepare_retry(failed)
