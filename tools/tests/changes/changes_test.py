#!/usr/bin/env python3
"""Changes of the members list no wrong address, and report no false outcome: BIN CASE"""

import json
import shutil
import signal
import subprocess

import grpc
from cluster import free_ports
from cluster_growing import FOUNDERS, Growing, run_case
from cluster_testing import (
    DONE,
    PATIENCE,
    REFUSED,
    UNKNOWN,
    Authority,
    Log,
    check,
    the_coordinator,
    votes,
    wait_until,
)
from links import Links


def unused_address():
    return f"127.0.0.1:{free_ports(1)[0]}"


def port_of(address):
    return int(address.rsplit(":", 1)[1])


def edit(file, old, new):
    text = file.read_text()
    check(old in text, f"{file} has {old}")
    file.write_text(text.replace(old, new))


def add_table(file, table):
    file.write_text(file.read_text() + table)


def listen_apart(cluster, machine, named):
    """The machine listens for clients where it did, and its file names another address."""
    edit(cluster.config(machine), cluster.clients[machine], named)
    table = f'\n[listen]\nclient_address = "{cluster.clients[machine]}"\n'
    add_table(cluster.config(machine), table)


def require_roles(cluster):
    members = Authority(cluster.folder / "tls", "members")
    clients = Authority(cluster.folder / "tls", "clients")
    for machine in FOUNDERS:
        table = members.table(f"member{machine}", f'client_authority = "{clients.certificate}"\n')
        add_table(cluster.config(machine), table + '\n[roles]\nadminister = ["ops"]\n')
    table = clients.table("ops").replace(str(clients.certificate), str(members.certificate))
    add_table(cluster.client_config, table)


def close_client_ports(cluster):
    """Only the client's file has client addresses that lead somewhere."""
    for member in FOUNDERS:
        closed = unused_address()
        listen_apart(cluster, member, closed)
        for other in set(FOUNDERS) - {member}:
            edit(cluster.config(other), cluster.clients[member], closed)


def begun(programs, folder, case):
    cluster = Growing(programs, folder)
    for member in FOUNDERS:
        cluster.clients[member] = f"127.0.0.1:{cluster.ports_of(member)[1]}"
    if case == "moves_with_roles":
        require_roles(cluster)
    if case == "client_ports_closed":
        close_client_ports(cluster)
    if case == "cancelled":
        cluster.grpc[1] = unused_address()
        own = f'client_address = "{cluster.clients[1]}"\n'
        edit(cluster.config(1), own, f'{own}grpc_address = "{cluster.grpc[1]}"\n')
    cluster.start_all()
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    wait_until(
        lambda: cluster.call("upgrade", "--finish").returncode == DONE, "the upgrade ends", cluster
    )
    lead(cluster, 1)
    return cluster


def lead(cluster, member):
    def has_taken_over():
        return cluster.call("hand-over", "--to", member).stdout.strip() == str(member)

    wait_until(has_taken_over, f"member {member} coordinates", cluster)


def the_list(cluster):
    done = cluster.member("list", "--json")
    check(done.returncode == DONE, "the members are listed", cluster, done)
    return json.loads(done.stdout)


def refused(cluster, why, *arguments):
    before = the_list(cluster)["version"]

    def is_refused():
        done = cluster.member(*arguments, deadline="1s")
        print(done.stderr, end="")
        check(done.returncode != DONE, "the command fails", cluster, done)
        check("have changed" not in done.stderr, "it claims no change", cluster, done)
        check(the_list(cluster)["version"] == before, "the list is the same", cluster, done)
        return done.returncode == REFUSED and why in done.stderr

    # On a busy machine, the second can end before the cause is known.
    wait_until(is_refused, f"refused: {why}", cluster)


def move_as_documented(cluster, member):
    """It starts at new addresses, where the others do not call it, before the list has them."""
    new = unused_address(), unused_address()
    cluster.stop(member)
    for old, address in zip((cluster.addresses[member], cluster.clients[member]), new):
        edit(cluster.config(member), old, address)
    cluster.start(member)
    cluster.change("move", member, *new)
    lead(cluster, member)
    Log(cluster).append(1)


def moves(cluster):
    at, clients, nowhere = cluster.addresses, cluster.clients, unused_address()
    cluster.start(4)
    cluster.kill(3)
    refused(cluster, f"{nowhere} cannot be reached", "move", 2, nowhere, clients[2])
    refused(cluster, f"{nowhere} cannot be reached", "move", 2, at[2], nowhere)
    refused(cluster, f"{nowhere} cannot be reached", "move", 1, at[1], nowhere)
    refused(cluster, "wrong port", "move", 2, clients[2], at[2])
    refused(cluster, "leads to a machine that is no member", "move", 2, at[4], clients[2])
    refused(cluster, "leads to a machine that is no member", "move", 2, at[2], clients[4])
    alias = clients[1].replace("127.0.0.1", "localhost")
    refused(cluster, "leads to member 1, not to member 2", "move", 2, at[2], alias)
    refused(cluster, "the host must be", "move", 2, at[2], "a\udcff:1")
    Log(cluster).append(1)
    cluster.start(3)
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    move_as_documented(cluster, 2)


def moves_with_roles(cluster):
    nowhere = unused_address()
    refused(cluster, f"{nowhere} cannot be reached", "move", 2, cluster.addresses[2], nowhere)
    move_as_documented(cluster, 2)


def fallback(cluster):
    """The coordinator moves behind a forwarded port, which then closes."""
    outer = unused_address()
    links = Links({(0, 1): port_of(outer)}, {1: port_of(cluster.clients[1])})
    try:
        cluster.change("move", 1, cluster.addresses[1], outer)
    finally:
        links.close()
    # The client asks a follower first, which sends the list.
    head, *tables = cluster.client_config.read_text().split("\n[[members]]")
    cluster.client_config.write_text("\n[[members]]".join([head, *reversed(tables)]))
    for way in ([], ["--in-flight", 8], ["--at", cluster.clients[2]]):
        done = cluster.call("append", "--deadline", "20s", *way, stdin="a\nb\n")
        check(done.returncode == DONE, f"append {way} finds the coordinator", cluster, done)
    check(the_coordinator(cluster) == 1, "status finds it too", cluster)
    cluster.change("move", 1, cluster.addresses[1], cluster.clients[1])


def client_ports_closed(cluster):
    """Where members cannot call client addresses, a machine's own file is believed."""
    closed, nowhere = unused_address(), unused_address()
    listen_apart(cluster, 4, closed)
    cluster.start(4)
    cluster.change("add", cluster.addresses[4])
    refused(cluster, f"{nowhere} cannot be reached", "move", 4, cluster.addresses[4], nowhere)


def given_id(cluster):
    """Every program takes a joined member's id from its directory, since its file has none."""
    def run(program, *arguments):
        command = [cluster.programs / program, *arguments, "--config", cluster.config(4)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    cluster.start(4)
    cluster.change("add", cluster.addresses[4])
    wait_until(lambda: votes(cluster, [4]), "it votes", cluster)
    for state in ("running", "stopped"):
        code, said = run("holdfastd", "--check")
        check(code == DONE and "member 4 of cluster" in said, f"--check accepts it: {said}")
        said = run("holdfast", "doctor")[1]
        check("another member" not in said, f"doctor accepts it: {said}")
        if state == "running":
            cluster.kill(4)


def newcomers(cluster):
    nowhere = unused_address()
    listen_apart(cluster, 4, nowhere)
    listen_apart(cluster, 5, cluster.clients[2].replace("127.0.0.1", "localhost"))
    listen_apart(cluster, 7, cluster.clients[6])
    for machine in (4, 5, 6, 7):
        cluster.start(machine)
        wait_until(lambda: "event=ready" in cluster.log(machine).read_text(), "it runs", cluster)
    at = cluster.addresses
    refused(cluster, f"{nowhere}, the client address of {at[4]}, cannot", "add", at[4])
    refused(cluster, "leads to member 2", "replace", 3, at[5])
    refused(cluster, "two newcomers have the client address", "add", at[6], at[7])
    refused(cluster, "in the list already", "add", at[2].replace("127.0.0.1", "localhost"))
    refused(cluster, "is the address of member 3", "replace", 3, at[3], "--two")


def ids(cluster):
    for machine in (4, 5, 6):
        cluster.start(machine)
    cluster.kill(3)
    cluster.change("replace", 3, cluster.addresses[4])
    cluster.change("replace", 2, cluster.addresses[5])
    check(sorted(cluster.listed().values()) == [1, 4, 5], "no id is given again", cluster)
    # The machine that was replaced returns while the newest member is away.
    cluster.kill(5)
    cluster.start(3)
    wait_until(lambda: cluster.log(3).read_text().count("event=ready") >= 2, "it runs", cluster)
    cluster.start(5)
    wait_until(lambda: votes(cluster, [1, 4, 5]), "the members vote", cluster)
    cluster.kill(4)
    Log(cluster).append(1)
    cluster.start(4)
    # A founder's file names its id.
    cluster.kill(2)
    shutil.rmtree(cluster.data(2))
    cluster.start(2)
    cluster.change("add", cluster.addresses[6], cluster.addresses[2])
    check(cluster.id_of(2) == 2, "a machine keeps the id in its file", cluster)
    check(cluster.id_of(6) == 6, "the other gets the next one", cluster)
    done = cluster.member("remove", "010")
    check("there is no member 10;" in done.stderr, "ids are decimal", cluster, done)


def remove_by_grpc(channel, members):
    """A ChangeMembersRequest with `remove` and `two`."""
    request = b"".join(bytes([2 << 3, member]) for member in members) + bytes([6 << 3, 1])
    call = channel.unary_unary("/holdfast.v1.Log/ChangeMembers")
    return call.future(request, timeout=2 * PATIENCE)


def cancelled(cluster):
    """With member 2 down, only one of the members 3 and 4 can leave."""
    cluster.start(4)
    cluster.change("add", cluster.addresses[4])
    cluster.kill(2)
    remove = ["remove", "3", "4", "--two"]

    def waiting_command():
        line = [cluster.programs / "holdfast", "member", *remove, "--deadline", f"{PATIENCE}s"]
        line += ["--config", cluster.client_config]
        command = subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        check(any("become 1, 2" in said for said in command.stderr), "it waits", cluster)
        return command

    with grpc.insecure_channel(cluster.grpc[1]) as channel:
        call = remove_by_grpc(channel, [3, 4])
        wait_until(lambda: the_list(cluster)["goal"], "the change begins", cluster)
        late = cluster.member(*remove, deadline="4s")
        check(late.returncode == UNKNOWN, "a changed list is not exit 7", cluster, late)
        again = cluster.call("upgrade", "--finish")
        check(again.returncode == DONE, "a finish may be typed again meanwhile", cluster, again)
        with waiting_command() as stopped:
            stopped.send_signal(signal.SIGINT)
            check("goes on by itself" in stopped.stderr.read(), "Ctrl-C says so", cluster)
        check(stopped.returncode == -signal.SIGINT, "and ends the command", cluster)
        with waiting_command() as waiting:
            cluster.change("cancel")
            check("it was cancelled" in waiting.stderr.read(), "the command says why", cluster)
            check(waiting.stdout.read() == "", "and prints no members", cluster)
        check(waiting.returncode == UNKNOWN, "a cancelled change fails", cluster)
        check(call.code() == grpc.StatusCode.ABORTED, f"by gRPC too: {call.code()}", cluster)
    after = the_list(cluster)
    check(len(after["members"]) == 3 and not after["goal"], "it stays cancelled", cluster)


if __name__ == "__main__":
    run_case(
        (moves, moves_with_roles, fallback, client_ports_closed, given_id, newcomers, ids,
         cancelled), begun
    )
