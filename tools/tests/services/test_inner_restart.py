"""A machine that starts again within its process keeps what the operator's signals have told it."""

import contextlib
import signal
import socket
import time

import pytest

import grpc_test
from cluster import DONE, free_ports
from cluster_testing import PATIENCE, Authority, wait_until
from service_cluster import WAIT, Service

pytestmark = pytest.mark.real
PROGRAMS = ["bin/holdfastd", "test/test_hosted"]


@pytest.fixture
def machines(programs, tmp_path):
    made = Service(str(programs), tmp_path)
    made.program = programs / "holdfastd"
    yield made
    made.kill_all()


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_sighup_at_the_first_start_is_handled_once(machines, program):
    machines.program = machines.programs.parent / program
    machines.write_files(Authority(machines.folder / "members", "members").table)
    for member in machines.members:
        machines.launch(member)
    for member in machines.members:
        machines.await_event(member, "ready")
    machines.processes[2].send_signal(signal.SIGHUP)
    machines.await_event(2, "certificates_read")

    # Member 1 wakes up to both the permit and the signal, and its timer for the permit runs first.
    machines.processes[1].send_signal(signal.SIGSTOP)
    (machines.data(1) / "first-start").touch()
    machines.processes[1].send_signal(signal.SIGHUP)
    time.sleep(0.5)
    machines.processes[1].send_signal(signal.SIGCONT)
    for member in (2, 3):
        machines.run("init", "--running", *WAIT, config=machines.config(member))
    machines.await_ready(*machines.members)

    for member in (1, 2):
        machines.await_event(member, "certificates_read")
        assert len(machines.events(member, "certificates_read")) == 1
    assert "administer  *" in machines.run("roles", "show", *WAIT)


def test_an_invitation_does_not_undo_sigterm(machines):
    machines.found()
    machines.stop_all()
    with contextlib.ExitStack() as stack:
        # The members' client addresses are silent, so a forwarded append delays the listener's end.
        for member in machines.members:
            silent = ("127.0.0.1", machines.called[member]["client_address"])
            stack.enter_context(socket.create_server(silent))
            machines.listens[member] = {"client_address": free_ports(1)[0]}
        machines.write_files()
        machines.up(*machines.members, 4)
        coordinator = machines.stub(machines.leader())
        append = machines.stub(4).Append.future(grpc_test.entry("x"), timeout=PATIENCE)
        stack.callback(append.cancel)
        wait_until(lambda: machines.metric(4, "holdfast_requests_waiting"), "it waits", machines)

        machines.processes[4].terminate()
        machines.await_event(4, "stopping")
        add = grpc_test.api.ChangeMembersRequest(add=[machines.address(4, "address")])
        stack.callback(coordinator.ChangeMembers.future(add, timeout=PATIENCE).cancel)
        assert machines.processes[4].wait(PATIENCE) == DONE
