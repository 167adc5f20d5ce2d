"""The attempts of one call: which machine gets the next one, for how long, and when they end.

docs/program/grpc.md, "Rules for a client", gives the reasons.
"""

import collections
import contextlib
import enum
import math
import queue
import random
import time
from collections.abc import Callable, Generator
from typing import Any

from ._machines import Failed, Machines, Stream, result_of
from ._results import Error, Refused, Truncated, Unavailable

# After these kinds a request may have had its effect.
UNSURE = {"unknown", "silent", "broken"}
_TEMPORARY = UNSURE | {
    "unreachable", "not_coordinator", "lost_election", "too_few_voters", "not_voting", "not_ready",
    "stopping", "overloaded", "deadline", "no_quorum", "not_caught_up", "refused",
}
_PAUSE_SECONDS = 0.1
# Without this limit, a dead machine would hold a stream up for minutes after a long outage.
_GROWTH_MAX = 5


class Needs(enum.Enum):
    """What a call needs from a machine."""

    OWN_STATE = enum.auto()
    COORDINATOR = enum.auto()
    # The machine must confirm with a quorum that it is current.
    QUORUM = enum.auto()


class Call:
    """Belongs to one thread.  Its methods raise Failed if an attempt fails."""

    def __init__(self, machines: Machines, needs: Needs, timeout: float, silence: float) -> None:
        self.machines = machines
        self._needs = needs
        self._timeout = timeout
        self._silence = silence
        self._machine = machines.current()
        self.renew()

    def renew(self) -> None:
        """Starts the call's time again, because it has made progress."""
        self._deadline = time.monotonic() + self._timeout
        self._failures = 0
        self._silences: collections.Counter[str] = collections.Counter()
        self._reasons: dict[str, Any] = {}

    def left(self) -> float:
        return self._deadline - time.monotonic()

    def patience(self, extra: float = 0) -> float:
        """The time for an attempt.  It grows at a machine that was silent, which may be slow."""
        return (self._silence + extra) * min(1 + self._silences[self._machine.address], _GROWTH_MAX)

    def connect(self) -> None:
        """Chooses the machine for the next attempt.  A failure here has sent no request."""
        self._machine = machine = self.machines.current()
        is_idle = time.monotonic() - machine.answered_at > self._silence / 3
        if not (self._failures or is_idle or self._is_check_due()):
            return
        try:
            status = self._check(machine.for_calls)
        except Failed as failed:
            if failed.failure.kind == "silent":
                self._silences[machine.address] += 1
            # A check is a bad request only if another program has the address by now.
            if failed.failure.kind in (*UNSURE, "bad_request"):
                failed.failure.kind = "unreachable"
            raise
        # Once each machine has had its turn, one in a poor state is better than none.
        if self._failures >= len(self.machines.addresses()):
            return
        if status.out_of_touch and self._needs != Needs.OWN_STATE:
            raise Failed("not_ready", "the machine is out of touch with the coordinator")
        if status.HasField("service") and not status.service.ready:
            raise Failed("not_ready", "the machine's service is not ready")

    def _is_check_due(self) -> bool:
        return time.monotonic() - self._machine.checked_at > 2 * self._silence

    def _check(self, channel: Any) -> Any:
        """Returns the machine's status, and learns the present members from it."""
        methods = ["Status", "Members"] + (["CatchUp"] if self._needs == Needs.QUORUM else [])
        limit = min(self.patience() / 2, self.left())
        futures = [self.machines.ask(channel, method, limit) for method in methods]
        status, listed, *_ = [result_of(future) for future in futures]
        self.machines.note_status(status, listed)
        self._machine.checked_at = time.monotonic()
        return status

    def check_life(self) -> Any:
        """Returns the status of a machine that has not answered a request for a while."""
        try:
            return self._check(self._machine.for_checks)
        except Error as closed:
            # The request is on its way, so the attempt must count as one without an answer.
            raise Failed("broken", str(closed)) from None
        except Failed as failed:
            kind = "broken" if failed.failure.kind == "broken" else "silent"
            raise Failed(kind, f"no answer, and a check failed: {failed.failure.text}") from None

    def _await(self, arrived: "queue.SimpleQueue[Any]", on_silence: Callable[[], object],
               interval: float) -> Any:
        while self.left() > 0:
            with contextlib.suppress(queue.Empty):
                return arrived.get(timeout=max(0, min(interval, self.left())))
            try:
                if self.left() > 0:
                    on_silence()
            except Failed:
                if arrived.empty():
                    raise
        if arrived.empty():
            raise Failed("silent", "no answer in time")
        return arrived.get()

    def send(self, method: str, request: Any, limit: float,
             on_silence: Callable[[], object]) -> Any:
        """Makes one attempt of at most `limit` seconds.  `on_silence` runs during a long wait."""
        machine = self._machine
        future = self.machines.start(machine.for_calls, method, request, min(limit, self.left()))
        arrived: queue.SimpleQueue[Any] = queue.SimpleQueue()
        try:
            future.add_done_callback(lambda _: arrived.put(None))
            self._await(arrived, on_silence, self.patience() / 2)
            response = result_of(future)
        finally:
            future.cancel()
        machine.answered_at = time.monotonic()
        return response

    def stream(self, method: str, request: Any) -> Generator[Any, None, None]:
        """Makes one attempt of a stream.  The time that the caller takes does not count."""
        def on_silence() -> None:
            # Tail and Watch send nothing while nothing changes.
            if not self.check_life().out_of_touch and method != "Read":
                self.renew()

        call = self.machines.start(self._machine.for_calls, method, request, math.inf)
        with Stream(call).receiving() as stream:
            while True:
                stream.want()
                interval = min(self.patience(), self._timeout) / 2
                response = self._await(stream.arrived, on_silence, interval)
                if isinstance(response, Failed):
                    raise response
                if response is None:
                    return
                yield response
                self.renew()
                if self._is_check_due():
                    # This check only keeps the list of members current.
                    self._machine.checked_at = time.monotonic()
                    with contextlib.suppress(Failed):
                        self._check(self._machine.for_checks)
                    self.renew()

    def leave(self) -> None:
        """Makes the client's later calls begin at another machine."""
        self.machines.leave(self._machine, "")

    def prepare_retry(self, failed: Failed) -> None:
        """Returns when the next attempt is due, or raises the call's final error."""
        self.machines.require_open()
        failure, address = failed.failure, self._machine.address
        if failure.kind == "truncated":
            raise Truncated(f"{address}: {failure.text}", failure.begin) from None
        if failure.kind not in _TEMPORARY:
            raise Refused(f"{address}: {failure.text}", failure.kind) from None
        self._failures += 1
        if failure.kind == "silent":
            self._silences[address] += 1
        # An attempt that only ran out of time explains less than an earlier one.
        if self.left() > 0 or address not in self._reasons:
            self._reasons[address] = failure
        known = self.machines.addresses()
        if {at for at, why in self._reasons.items() if why.kind == "refused"} >= set(known):
            raise Refused(f"{address}: {failure.text}", failure.kind) from None
        # Other machines would only pass the request back to an overloaded one.
        if failure.kind != "overloaded":
            # The client does not return at once to a coordinator that has failed this call.
            named = failure.coordinator_address if failure.kind == "not_coordinator" else ""
            self.machines.leave(self._machine, "" if named in self._reasons else named)
        if failure.kind == "overloaded" or self._failures % len(known) == 0:
            time.sleep(max(0, min(random.uniform(0.5, 1) * _PAUSE_SECONDS, self.left())))
        if self.left() <= 0:
            raise Unavailable(self._explanation()) from None

    def _explanation(self) -> str:
        reasons = "".join(f"\n  {at}: {why.text}" for at, why in self._reasons.items())
        return (f"no machine has served the call within {self._timeout:g} s; run `holdfast "
                "status`, and check that the client has the members' grpc_address and TLS "
                f"settings{reasons}")
