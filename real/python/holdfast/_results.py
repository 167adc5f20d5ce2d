"""The values that calls return, and the exceptions that they raise."""

from typing import NamedTuple


class Key(NamedTuple):
    """Identifies one append or command, so that a repeat of it has no second effect."""

    client: int
    sequence: int


class Entry(NamedTuple):
    """An entry of the log.  `time_ms` is the log's Unix time, or 0 if the entry has none."""

    position: int
    data: bytes
    time_ms: int
    key: Key | None


class Answer(NamedTuple):
    """An answer of the service, and the position of the last command that it includes."""

    position: int
    data: bytes


class Event(NamedTuple):
    """What the command at `position` has emitted.  In a dump, that is the last command."""

    position: int
    data: bytes


class EventPage(NamedTuple):
    """All events of some commands, and the position from which changes() goes on."""

    events: list[Event]
    next: int


class Error(Exception):
    """The base of this package's exceptions.  The first argument is the text for people."""

    def __str__(self) -> str:
        return str(self.args[0])


class ConfigError(Error):
    """A file, an address or a certificate cannot be used."""


class Unavailable(Error):
    """No machine has served the call in time.  An append or a command will never take effect."""


class Refused(Error):
    """The cluster has refused the call, and a write has written nothing.

    `kind` is one of the kinds in docs/program/grpc.md, such as "too_large" or "not_allowed".
    """

    def __init__(self, text: str, kind: str) -> None:
        super().__init__(text, kind)
        self.kind = kind


class Truncated(Refused):
    """The next entry or event of a reader is gone, by a truncation or a restore.

    A reader of entries can go on from `begin`.  A reader of events starts again with dump().
    """

    def __init__(self, text: str, begin: int) -> None:
        super().__init__(text, "truncated")
        # pickle and copy pass `args` to the constructor.
        self.args = (text, begin)
        self.begin = begin


class OutcomeUnknown(Error):
    """The write may be in the log, or may still be added.

    To learn the outcome, repeat the call with `key` and `after`.  If `too_old` is true, no repeat
    can tell, and only a read or a query can.
    """

    def __init__(self, text: str, key: Key, after: int, too_old: bool) -> None:
        super().__init__(text, key, after, too_old)
        self.key = key
        self.after = after
        self.too_old = too_old


class Incomplete(Error):
    """Some writes of append_many() or submit_many() have failed, or entries are out of order.

    `outcomes` has, for each write, its position or Answer, or the Error that a call for that write
    alone would have raised.
    """

    def __init__(self, text: str, outcomes: list[int | Answer | Error]) -> None:
        super().__init__(text, outcomes)
        self.outcomes = outcomes

    def __repr__(self) -> str:
        return f"Incomplete({self.args[0]!r})"
