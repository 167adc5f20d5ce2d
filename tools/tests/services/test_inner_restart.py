"""A machine that starts again within its process keeps what the operator's signals have told it."""

import contextlib
import signal
import socket
import time

import pytest

import grpc_test
from cluster import DONE, REFUSED, free_ports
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


def tables_with_roles(machines):
    members = Authority(machines.folder / "members", "members")
    clients = Authority(machines.folder / "clients", "clients")

    def tables(bearer):
        if not bearer.startswith("member"):
            own = 'certificate = "{}"\nkey = "{}"'.format(*clients.issue(bearer))
            return f'\n[tls]\n{own}\nauthority = "{members.certificate}"\n'
        roles = '\n[roles]\nread = ["reader"]\nadminister = ["client"]\n'
        return members.table(bearer, f'client_authority = "{clients.certificate}"\n') + roles

    reader = machines.folder / "reader.toml"
    reader.write_text(machines.head + machines.listed(machines.members) + tables("reader"))
    return tables, reader


def withdraw_role(machines, machine):
    file = machines.config(machine)
    file.write_text(file.read_text().replace('read = ["reader"]', "read = []"))
    machines.processes[machine].send_signal(signal.SIGHUP)


@pytest.mark.parametrize("program", PROGRAMS)
def test_reloaded_roles_stay(machines, program):
    machines.program = machines.programs.parent / program
    tables, reader = tables_with_roles(machines)
    machines.found(tables)
    machines.up(4)
    read = ("read", "--local", *machines.at(4), *WAIT)
    machines.run(*read, config=reader)
    withdraw_role(machines, 4)
    machines.await_event(4, "roles_read")
    machines.fails(REFUSED, "lacks the role", *read, config=reader)

    machines.run("member", "add", machines.address(4, "address"), *WAIT)
    wait_until(lambda: machines.own_status(4).get("status") == "VOTING", "it votes", machines)
    machines.fails(REFUSED, "lacks the role", *read, config=reader)


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_sighup_at_the_first_start_is_handled_once(machines, program):
    machines.program = machines.programs.parent / program
    tables, reader = tables_with_roles(machines)
    machines.write_files(tables)
    for member in machines.members:
        machines.launch(member)
    for member in machines.members:
        machines.await_event(member, "ready")
    withdraw_role(machines, 2)
    machines.await_event(2, "roles_read")

    # Member 1 wakes up to both the permit and the signal, and its timer for the permit runs first.
    machines.processes[1].send_signal(signal.SIGSTOP)
    (machines.data(1) / "first-start").touch()
    withdraw_role(machines, 1)
    time.sleep(0.5)
    machines.processes[1].send_signal(signal.SIGCONT)
    for member in (2, 3):
        machines.run("init", "--running", *WAIT, config=machines.config(member))
    machines.await_ready(*machines.members)

    machines.run("read", "--local", *machines.at(3), *WAIT, config=reader)
    for member in (1, 2):
        read = ("read", "--local", *machines.at(member), *WAIT)
        machines.fails(REFUSED, "lacks the role", *read, config=reader)
        assert len(machines.events(member, "roles_read")) == 1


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
