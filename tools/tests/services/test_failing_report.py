"""A service's report() that fails costs its metrics, and not the service."""

import signal

import pytest

from warden_testing import MEMBERS, Wardens

pytestmark = pytest.mark.real


@pytest.fixture
def warden(programs, tmp_path):
    made = Wardens(programs, tmp_path)
    yield made
    made.kill(*made.processes)


@pytest.mark.parametrize(("failure", "why"), [("crash", "report() crashed with ABRT"),
                                              ("throw", "report() failed: no percentage"),
                                              ("hang", "report() took too long")])
def test_a_report_that_fails_is_turned_off(warden, failure, why):
    warden.found()
    warden.run("submit", f"put report {failure}")
    for member in MEMBERS:
        assert why in warden.event(member, "service_report_failed")
    if failure == "crash":
        assert all(warden.exit_code(member) == -signal.SIGABRT for member in MEMBERS)
    if failure == "hang":
        warden.kill(*MEMBERS)
    for member in MEMBERS:
        warden.restart(member)
    warden.await_ready(*MEMBERS)
    for member in MEMBERS:
        assert why in warden.event(member, "service_report_failed")
    assert warden.run("query", "report") == failure
    warden.await_status("metrics of its service are turned off")

    # The next starts apply no command that would make report() fail.
    warden.run("submit", "put report nothing")
    warden.run("service", "snapshot")
    assert "warden_keys" not in warden.page(1, "/metrics")
    for member in (1, 2):
        warden.wait(lambda at=member: warden.status(at)["begin"] > 0, "the log is truncated")
    (warden.data(1) / "log/state/reports-off").unlink()
    warden.restart(1)
    corrected = warden.folder / "corrected"
    corrected.write_bytes(warden.program.read_bytes() + b"a change")
    corrected.chmod(0o700)
    warden.program = corrected
    warden.restart(2)
    for member in (1, 2):
        warden.wait(lambda at=member: "warden_keys" in warden.page(at, "/metrics"), "the metric")
