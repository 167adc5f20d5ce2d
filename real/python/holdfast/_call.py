"""The attempts of one call: which machine gets the next one, for how long, and when they end.

docs/program/grpc.md, "Rules for a client", gives the reasons.
"""

import collections
import contextlib
import enum
import random
import threading
import time
from collections.abc import Callable
from typing import Any

from ._certificates import Credentials
from ._connection import Exchange, Failed, Lane
from ._machines import Machines
from ._messages import request_of
from ._results import ConfigError, Error, Refused, Truncated, Unavailable
from ._waiting import Bell, Steps, Wait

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

# Runs during a long wait for a response, and raises Failed to end that wait.
OnSilence = Callable[[], Steps[Any]]


class Needs(enum.Enum):
    """What a call needs from a machine."""

    OWN_STATE = enum.auto()
    # Any machine will do that is in touch with the coordinator.
    NEWS = enum.auto()
    COORDINATOR = enum.auto()
    # The machine must confirm with a quorum that it is current.
    QUORUM = enum.auto()


class Call:
    """Belongs to one thread or task.  Its methods raise Failed if an attempt fails."""

    def __init__(self, machines: Machines, needs: Needs, timeout: float, silence: float) -> None:
        self.machines = machines
        self.bell = Bell()
        self._needs = needs
        self._timeout = timeout
        self._silence = silence
        self._machine = machines.current()
        self.renew()

    def renew(self) -> None:
        """Starts the call's time again, because it has made progress."""
        self._renewed_at = time.monotonic()
        self._failures = 0
        self.failure_kinds: set[str] = set()
        self._silences: collections.Counter[str] = collections.Counter()
        self._reasons: dict[str, Any] = {}

    def extend(self, seconds: float, *, was_waiting: bool = False) -> None:
        """The time in which the reader of a stream does something else does not count.

        But a short pause between two polls counts, or a reader that never blocks would never
        notice an outage.  A healthy machine is checked within the rest of the time.
        """
        self._renewed_at += max(0, seconds - self._timeout / 8) if was_waiting else seconds

    def left(self) -> float:
        return self._renewed_at + self._timeout - time.monotonic()

    def patience(self, extra: float = 0) -> float:
        """The time for an attempt.  It grows at a machine that was silent, which may be slow."""
        return (self._silence + extra) * min(1 + self._silences[self._machine.address], _GROWTH_MAX)

    def connect(self) -> Steps[None]:
        """Chooses the machine for the next attempt.  A failure here has sent no request."""
        self._machine = machine = self.machines.current()
        is_idle = time.monotonic() - machine.answered_at > self._silence / 3
        if not (self._failures or is_idle or self._is_check_due()):
            return
        try:
            status = yield from self._check(Lane.CALLS)
        except Failed as failed:
            if failed.failure.kind == "broken":
                yield from self._check_certificates()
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

    def _wait(self, is_over: Callable[[], object], until: float) -> Steps[bool]:
        """Returns false if the time has come first."""
        while not is_over():
            if time.monotonic() >= until:
                return False
            yield Wait(self.bell, until)
        return True

    def _check_certificates(self) -> Steps[None]:
        connection, limit = self._machine.connection, self._check_seconds()
        if not connection.credentials:
            return
        found: list[str] = []

        def shake_hands(own: Credentials) -> None:
            why = ""
            try:
                why = own.why_refused(connection.host, connection.endpoints or [], limit)
            finally:
                found.append(why)
                self.bell.ring()

        # The handshake blocks, which an event loop must not do.
        threading.Thread(target=shake_hands, args=[connection.credentials],
                         name="holdfast-handshake", daemon=True).start()
        if (yield from self._wait(lambda: found, time.monotonic() + limit)) and found[0]:
            raise Failed("certificate", found[0]) from None

    def _check_seconds(self) -> float:
        return min(self.patience() / 2, self.left())

    def _check(self, lane: Lane) -> Steps[Any]:
        """Returns the machine's status, and learns the present members from it."""
        methods = ["Status", "Members"] + (["CatchUp"] if self._needs == Needs.QUORUM else [])
        limit = self._check_seconds()
        end = time.monotonic() + limit
        with contextlib.ExitStack() as stack:
            exchanges = [stack.enter_context(self.open(request_of(method, {}), limit, lane))
                         for method in methods]
            responses = []
            for exchange in exchanges:
                if not (yield from self._wait(lambda: exchange.arrived, end)):
                    raise self._silent()
                responses.append(exchange.take())
        status, listed, *_ = responses
        self.machines.note_status(status, listed)
        self._machine.checked_at = time.monotonic()
        return status

    def _silent(self) -> Failed:
        connection = self._machine.connection
        if connection.endpoints is None:
            return Failed("silent", f"the look-up of the name {connection.host} has not ended in "
                                    "time; check the name servers")
        return Failed("silent", "no answer in time")

    def check_life(self) -> Steps[Any]:
        """Returns the status of a machine that has not answered a request for a while."""
        try:
            return (yield from self._check(Lane.CHECKS))
        except Error as closed:
            # The request is on its way, so the attempt must count as one without an answer.
            raise Failed("broken", str(closed)) from None
        except Failed as failed:
            kind = "broken" if failed.failure.kind == "broken" else "silent"
            raise Failed(kind, f"no answer, and a check failed: {failed.failure.text}") from None

    def _await(self, exchange: Exchange, on_silence: OnSilence, interval: float) -> Steps[None]:
        """Returns when something has arrived."""
        while not (yield from self._wait(lambda: exchange.arrived,
                                         time.monotonic() + min(interval, self.left()))):
            if self.left() <= 0:
                raise self._silent()
            try:
                yield from on_silence()
            except Failed:
                if not exchange.arrived:
                    raise

    def open(self, request: Any, limit: float,
             lane: Lane = Lane.CALLS) -> contextlib.AbstractContextManager[Exchange]:
        """Sends a request, which ends after `limit` seconds or with the block."""
        return self.machines.exchange(self._machine, lane, request, limit, self.bell)

    def send_all(self, requests: list[Any], limit: float,
                 on_silence: OnSilence) -> Steps[list[Any]]:
        """Makes one attempt of at most `limit` seconds.  Returns each response, or its Failed."""
        machine, limit = self._machine, min(limit, self.left())
        sent: list[Exchange] = []
        absent = None
        with contextlib.ExitStack() as stack:
            try:
                for request in requests:
                    sent.append(stack.enter_context(self.open(request, limit)))
                for exchange in sent:
                    yield from self._await(exchange, on_silence, self.patience() / 2)
            except Failed as failed:
                absent = failed
            except Error as closed:
                if not sent:
                    raise
                absent = Failed("broken", str(closed))
            responses = [each.arrived.popleft() if each.arrived else absent for each in sent]
        if not isinstance(responses[0], Failed):
            machine.answered_at = time.monotonic()
        return responses + [absent] * (len(requests) - len(sent))

    def send(self, request: Any, limit: float, on_silence: OnSilence) -> Steps[Any]:
        (response,) = yield from self.send_all([request], limit, on_silence)
        if isinstance(response, Failed):
            raise response
        return response

    def receive(self, stream: Exchange, on_silence: OnSilence) -> Steps[Any]:
        """Returns the next response of a stream, or None at its end."""
        self.machines.require_open()
        stream.want()
        yield from self._await(stream, on_silence, min(self.patience(), self._timeout) / 2)
        return stream.take()

    def follow(self, stream: Exchange) -> Steps[Any]:
        """Like receive(), for a stream whose time starts again whenever it shows that it works."""
        def on_silence() -> Steps[None]:
            # The endless streams send nothing while nothing changes.
            if not (yield from self.check_life()).out_of_touch and stream.request.method != "Read":
                self.renew()

        if self._is_check_due():
            # This check only keeps the list of members current, so its time does not count.
            self._machine.checked_at = began = time.monotonic()
            with contextlib.suppress(Failed):
                yield from self._check(Lane.CHECKS)
            self.extend(time.monotonic() - began)
        response = yield from self.receive(stream, on_silence)
        if response is not None:
            self.renew()
        return response

    def leave(self) -> None:
        """Makes the client's later calls begin at another machine."""
        self.machines.leave(self._machine, "")

    def refusal(self, failed: Failed) -> Refused | None:
        """Returns the error for a failure that no retry can change."""
        failure, address = failed.failure, self._machine.address
        if failure.kind == "truncated":
            return Truncated(f"{address}: {failure.text}", failure.begin)
        # The connection may have a certificate that has been replaced since.
        is_outdated = (failure.kind == "not_allowed"
                       and self._machine.connection.credentials is not self.machines.credentials())
        if failure.kind in _TEMPORARY or is_outdated:
            return None
        return Refused(f"{address}: {failure.text}", failure.kind)

    def prepare_retry(self, failed: Failed) -> Steps[None]:
        """Returns when the next attempt is due, or raises the call's final error."""
        self.machines.require_open()
        if refusal := self.refusal(failed):
            raise refusal from None
        failure, address = failed.failure, self._machine.address
        self._failures += 1
        self.failure_kinds.add(failure.kind)
        if failure.kind == "silent":
            self._silences[address] += 1
        # An attempt that only ran out of time explains less than an earlier one.
        if self.left() > 0 or address not in self._reasons:
            self._reasons[address] = failure
        known = self.machines.addresses()
        if {at for at, why in self._reasons.items() if why.kind == "refused"} >= set(known):
            raise Refused(f"{address}: {failure.text}", failure.kind) from None
        self._require_fit_certificates(known)
        # Other machines would only pass the request back to an overloaded coordinator.
        if failure.kind != "overloaded" or self._needs != Needs.COORDINATOR:
            # The client does not return at once to a coordinator that has failed this call.
            named = failure.coordinator_address if failure.kind == "not_coordinator" else ""
            self.machines.leave(self._machine, "" if named in self._reasons else named)
        if failure.kind == "overloaded" or self._failures % len(known) == 0:
            pause = min(max(_PAUSE_MIN, (time.monotonic() - self._renewed_at) / 4), _PAUSE_MAX)
            yield from self._pause(min(random.uniform(0.5, 1) * pause, self.left()))
        if self.left() <= 0:
            raise Unavailable(f"no machine has served the call within {self._timeout:g} s; run "
                              "`holdfast status`, and check that the client has the members' "
                              f"grpc_address and TLS settings{self._listed_reasons()}") from None

    def _pause(self, seconds: float) -> Steps[None]:
        yield from self._wait(lambda: False, time.monotonic() + seconds)

    def _require_fit_certificates(self, known: list[str]) -> None:
        """Waiting does not help if certificates fail at most machines, and no other one answers."""
        kinds = [self._reasons[at].kind if at in self._reasons else "" for at in known]
        if set(kinds) <= _UNSENT and kinds.count("certificate") >= self.machines.majority():
            raise ConfigError("certificates keep this client from connecting; give it the present "
                              "files of its folder, and check the cluster's folder with `holdfast "
                              f"doctor`{self._listed_reasons()}") from None

    def _listed_reasons(self) -> str:
        return "".join(f"\n  {at}: {why.text}" for at, why in self._reasons.items())
