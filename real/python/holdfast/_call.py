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

from ._connection import Exchange, Failed, Lane
from ._machines import Machines
from ._messages import request_of
from ._results import ConfigError, Error, Refused, Truncated, Unavailable

# After these kinds a request may have had its effect.
UNSURE = {"unknown", "silent", "broken"}
_UNSENT = {"unreachable", "certificate"}
_TEMPORARY = UNSURE | _UNSENT | {
    "not_coordinator", "lost_election", "too_few_voters", "not_voting", "not_ready", "stopping",
    "overloaded", "deadline", "no_quorum", "not_caught_up", "refused",
}
# A pause is a quarter of the time without progress, within these limits in seconds.
_PAUSE_MIN, _PAUSE_MAX = 0.1, 2.0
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
        self._renewed_at = time.monotonic()
        self._failures = 0
        self._silences: collections.Counter[str] = collections.Counter()
        self._reasons: dict[str, Any] = {}

    def left(self) -> float:
        return self._renewed_at + self._timeout - time.monotonic()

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
            status = self._check(Lane.CALLS)
        except Failed as failed:
            if failed.failure.kind == "broken":
                self._check_certificates()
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

    def _check_certificates(self) -> None:
        connection = self._machine.connection
        if connection.credentials and (why := connection.credentials.why_refused(
                connection.host, connection.endpoints or [], self._check_seconds())):
            raise Failed("certificate", why) from None

    def _check_seconds(self) -> float:
        return min(self.patience() / 2, self.left())

    def _check(self, lane: Lane) -> Any:
        """Returns the machine's status, and learns the present members from it."""
        methods = ["Status", "Members"] + (["CatchUp"] if self._needs == Needs.QUORUM else [])
        limit = self._check_seconds()
        end = time.monotonic() + limit
        with contextlib.ExitStack() as stack:
            exchanges = [stack.enter_context(
                self.machines.exchange(self._machine, lane, request_of(method, {}), limit))
                for method in methods]
            try:
                status, listed, *_ = [_take(each, end - time.monotonic()) for each in exchanges]
            except queue.Empty:
                raise self._silent() from None
        self.machines.note_status(status, listed)
        self._machine.checked_at = time.monotonic()
        return status

    def _silent(self) -> Failed:
        connection = self._machine.connection
        if connection.endpoints is None:
            return Failed("silent", f"the look-up of the name {connection.host} has not ended in "
                                    "time; check the name servers")
        return Failed("silent", "no answer in time")

    def check_life(self) -> Any:
        """Returns the status of a machine that has not answered a request for a while."""
        try:
            return self._check(Lane.CHECKS)
        except Error as closed:
            # The request is on its way, so the attempt must count as one without an answer.
            raise Failed("broken", str(closed)) from None
        except Failed as failed:
            kind = "broken" if failed.failure.kind == "broken" else "silent"
            raise Failed(kind, f"no answer, and a check failed: {failed.failure.text}") from None

    def _await(self, exchange: Exchange, on_silence: Callable[[], object], interval: float) -> Any:
        while self.left() > 0:
            with contextlib.suppress(queue.Empty):
                return _take(exchange, min(interval, self.left()))
            try:
                if self.left() > 0:
                    on_silence()
            except Failed:
                if exchange.arrived.empty():
                    raise
        if exchange.arrived.empty():
            raise self._silent()
        return _take(exchange, 0)

    def send(self, request: Any, limit: float, on_silence: Callable[[], object]) -> Any:
        """Makes one attempt of at most `limit` seconds.  `on_silence` runs during a long wait."""
        machine = self._machine
        with self.machines.exchange(machine, Lane.CALLS, request, min(limit, self.left())) as sent:
            response = self._await(sent, on_silence, self.patience() / 2)
        machine.answered_at = time.monotonic()
        return response

    def stream(self, request: Any) -> Generator[Any, None, None]:
        """Makes one attempt of a stream.  The time that the caller takes does not count."""
        def on_silence() -> None:
            # Tail and Watch send nothing while nothing changes.
            if not self.check_life().out_of_touch and stream.request.method != "Read":
                self.renew()

        with self.machines.exchange(self._machine, Lane.CALLS, request, math.inf) as stream:
            while True:
                self.machines.require_open()
                stream.want()
                response = self._await(stream, on_silence, min(self.patience(), self._timeout) / 2)
                if response is None:
                    return
                yield response
                self.renew()
                if self._is_check_due():
                    # This check only keeps the list of members current.
                    self._machine.checked_at = time.monotonic()
                    with contextlib.suppress(Failed):
                        self._check(Lane.CHECKS)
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
        # The connection may have a certificate that has been replaced since.
        is_outdated = (failure.kind == "not_allowed"
                       and self._machine.connection.credentials is not self.machines.credentials())
        if failure.kind not in _TEMPORARY and not is_outdated:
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
        self._require_fit_certificates(known)
        # Other machines would only pass the request back to an overloaded one.
        if failure.kind != "overloaded":
            # The client does not return at once to a coordinator that has failed this call.
            named = failure.coordinator_address if failure.kind == "not_coordinator" else ""
            self.machines.leave(self._machine, "" if named in self._reasons else named)
        if failure.kind == "overloaded" or self._failures % len(known) == 0:
            pause = min(max(_PAUSE_MIN, (time.monotonic() - self._renewed_at) / 4), _PAUSE_MAX)
            time.sleep(max(0, min(random.uniform(0.5, 1) * pause, self.left())))
        if self.left() <= 0:
            raise Unavailable(f"no machine has served the call within {self._timeout:g} s; run "
                              "`holdfast status`, and check that the client has the members' "
                              f"grpc_address and TLS settings{self._listed_reasons()}") from None

    def _require_fit_certificates(self, known: list[str]) -> None:
        """Waiting does not help if certificates fail at most machines, and no other one answers."""
        kinds = [self._reasons[at].kind if at in self._reasons else "" for at in known]
        if set(kinds) <= _UNSENT and kinds.count("certificate") >= self.machines.majority():
            raise ConfigError("certificates keep this client from connecting; give it the present "
                              "files of its folder, and check the cluster's folder with `holdfast "
                              f"doctor`{self._listed_reasons()}") from None

    def _listed_reasons(self) -> str:
        return "".join(f"\n  {at}: {why.text}" for at, why in self._reasons.items())


def _take(exchange: Exchange, timeout: float) -> Any:
    """Returns the next response.  Raises its Failed, or queue.Empty after `timeout` seconds."""
    response = exchange.arrived.get(timeout=max(0, timeout))
    if isinstance(response, Failed):
        raise response
    return response
