"""Both Python clients call real members, while they and their links fail."""

import codecs
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time

import pytest

import holdfast
from both_clients_testing import KINDS
from cluster_testing import PATIENCE, wait_until
from machines_testing import BRIEF, LONG, data_of, transfer, write_during_faults
from page_testing import ROOT, blocks_of
from ports import free_ports
from service_cluster import WAIT
from serving import lines_of
from slow_proxy import SlowProxy

pytestmark = pytest.mark.real


def test_each_entry_is_appended_and_followed_once_under_faults(machines):
    machines.found_log()
    client = machines.client(silence=BRIEF)
    followed = machines.follow(client.tail())
    positions = write_during_faults(
        machines, lambda name: client.append(name.encode(), timeout=PATIENCE))
    client.append(b"end", timeout=PATIENCE)
    entries = list(client.read(batch_timeout=PATIENCE))
    assert [(entry.position, entry.data.decode()) for entry in entries[:-1]] == sorted(
        (position, name) for name, position in positions.items())
    assert [followed() for _ in entries] == entries
    assert len({entry.key.client for entry in entries}) <= 4
    client.close()
    with pytest.raises(holdfast.Error, match="is closed"):
        followed()


def test_each_command_is_applied_once_under_faults(machines):
    machines.found()
    client = machines.client(silence=BRIEF)
    answers = write_during_faults(
        machines, lambda name: client.submit(transfer(name), timeout=PATIENCE).data)
    assert set(answers.values()) == {b"1"}
    applied = client.query(b"transfers", timeout=PATIENCE).data.decode().splitlines()
    assert sorted(applied) == sorted(f"{name} 1" for name in answers)


def test_ranges_truncation_and_keys_of_a_log(machines):
    machines.found_log()
    client = machines.client(silence=LONG)
    assert list(client.read(batch_timeout=PATIENCE)) == []
    key = holdfast.Key(7, 1)
    first = client.append(b"\0\xff", key=key, timeout=PATIENCE)
    time.sleep(0.01)
    second, third = client.append(b""), client.append(bytearray(b"three"))
    assert client.append(b"\0\xff", key=key) == first
    entries = list(client.read())
    assert data_of(entries) == [b"\0\xff", b"", b"three"] and entries[0].key == key
    assert list(client.read(second, second, stale=True)) == entries[1:2]
    assert list(client.read(since_ms=entries[1].time_ms)) == entries[1:]
    assert next(client.tail(since_ms=entries[1].time_ms)) == entries[1]
    for call, kind in ((lambda: client.append(bytes(2 << 20)), "too_large"),
                       (lambda: client.append(bytes(65 << 20)), "too_large"),
                       (lambda: client.append(b"other", key=key), "bad_request"),
                       (lambda: client.append(b"other", key=key, after=0), "bad_request"),
                       (lambda: list(client.read(end=third + 1000)), "past_end"),
                       (lambda: client.submit(b"echo"), "bad_request"),
                       (lambda: machines.client_at(1, cluster=1).append(b"lost"), "refused")):
        with pytest.raises(holdfast.Refused) as refusal:
            call()
        assert refusal.value.kind == kind

    # A quiet log is no outage.
    followed = machines.follow(machines.client().tail(outage_timeout=4))
    time.sleep(4.5)
    other = machines.client()
    begin = [other.append(b"more", timeout=PATIENCE) for _ in range(3)][-1]
    assert data_of(followed() for _ in range(3)) == [b"more"] * 3
    other.set_hold("reader", second, timeout=PATIENCE)
    assert machines.holds() == {"reader": second}
    with pytest.raises(holdfast.Refused, match="the reader reader holds"):
        other.truncate(begin, timeout=PATIENCE)
    other.release_hold("reader", timeout=PATIENCE)
    other.truncate(begin, timeout=PATIENCE)
    with pytest.raises(holdfast.Truncated):
        other.set_hold("reader", second, timeout=PATIENCE)
    machines.run("catchup", *WAIT)
    # The client's `after` is truncated now, but no attempt has written, so it takes a newer one.
    client.append(b"last")
    since = {"since_ms": entries[1].time_ms}
    for read in (client.read, client.tail):
        assert next(read(**since, accept_gap=True)).position == begin
    for reader in (client.read(first), client.tail(first)):
        with pytest.raises(holdfast.Truncated) as gone:
            next(reader)
        assert gone.value.begin == begin
    for after in (None, first - 1):
        with pytest.raises(holdfast.OutcomeUnknown) as unknown:
            client.append(b"\0\xff", key=key, after=after)
        assert unknown.value.too_old
    assert data_of(client.read()) == [b"more", b"last"]


def test_lost_answers(machines):
    links = machines.links()
    machines.found()
    client, witness = machines.client(silence=LONG), machines.client_at(3, follow_members=False)

    def submit_and_lose_the_answer(name, member, timeout):
        client.submit(b"echo", timeout=PATIENCE)
        links.lose_answers([(0, member)])
        call = machines.in_background(client.submit, transfer(name), timeout=timeout)
        wait_until(lambda: f"{name} 1".encode() in witness.query(b"transfers").data,
                   "the command is applied", machines)
        return call

    call = submit_and_lose_the_answer("a", 1, PATIENCE)
    links.cut([(0, 1)])
    assert call.result().data == b"1"

    # The failures to connect that follow do not make the outcome known.
    call = submit_and_lose_the_answer("b", 2, 2)
    links.cut([(0, 2), (0, 3)])
    with pytest.raises(holdfast.OutcomeUnknown) as raised:
        call.result()
    unknown = raised.value
    assert not unknown.too_old
    for after in (unknown.after, None):
        with pytest.raises(holdfast.OutcomeUnknown) as again:
            client.submit(transfer("b"), key=unknown.key, after=after, timeout=0.2)
        assert again.value.after == unknown.after
    with pytest.raises(holdfast.Unavailable):
        client.submit(transfer("never"), timeout=0.2)
    links.mend([(0, 1), (0, 2), (0, 3)])
    client.submit(transfer("c"), timeout=PATIENCE)
    assert client.submit(transfer("b"), key=unknown.key, after=unknown.after).data == b"1"
    assert client.query(b"transfers").data == b"a 1\nb 1\nc 1\n"


@pytest.mark.computes
def test_expired_and_overtaken_sessions(machines):
    machines.environment["LEDGER_SNAPSHOT_BYTES"] = str(1 << 30)
    machines.found()
    client, other = machines.client(silence=LONG), machines.client(silence=LONG)
    after = client.submit(b"echo", timeout=PATIENCE).position
    for sequence in (1, 2):
        client.submit(transfer(f"s{sequence}"), key=holdfast.Key(7, sequence))
    with pytest.raises(holdfast.OutcomeUnknown, match="later command") as overtaken:
        client.submit(transfer("s1"), key=holdfast.Key(7, 1))
    assert overtaken.value.too_old

    # The service keeps 64 MiB of answers.
    large = b"echo ".ljust((1 << 20) - 48)
    for session in range(100, 168):
        other.submit(large, key=holdfast.Key(session, 1), timeout=PATIENCE)
    # The first attempt has an `after` from before the expiry, and is refused.
    assert client.submit(transfer("new"), timeout=PATIENCE).data == b"1"
    with pytest.raises(holdfast.OutcomeUnknown, match="too old") as expired:
        client.submit(transfer("s2"), key=holdfast.Key(7, 2), after=after, timeout=PATIENCE)
    assert expired.value.too_old
    assert client.query(b"transfers", timeout=PATIENCE).data == b"new 1\ns1 1\ns2 1\n"


def test_slow_transfers_are_not_repeated(machines):
    proxies = [machines.stack.enter_context(contextlib.closing(SlowProxy(*ports)))
               for ports in machines.behind_proxies().values()]
    machines.found_log()
    entry = os.urandom(400_000)
    for proxy in proxies:
        proxy.rate = len(entry) / 2.5
    client = machines.client(silence=2)
    client.append(entry, timeout=PATIENCE)
    assert data_of(client.read(batch_timeout=PATIENCE)) == [entry]
    for direction in ("forth", "back"):
        assert len(entry) < sum(proxy.count(direction) for proxy in proxies) < 1.3 * len(entry)


def test_member_without_a_quorum(machines):
    machines.found()
    watched = machines.follow(machines.client(silence=BRIEF).watch(b"transfers"))
    assert watched().data == b""
    # As behind a firewall, no other member reaches member 1.
    machines.stop(1)
    machines.listens[1]["address"] = free_ports(1)[0]
    machines.write_files()
    machines.launch(1)
    wait_until(lambda: machines.own_status(1), "member 1 is up", machines)
    assert machines.client(silence=BRIEF).submit(transfer("a"), timeout=PATIENCE).data == b"1"
    assert machines.client(silence=BRIEF).query(b"transfers", timeout=PATIENCE).data == b"a 1\n"
    assert watched().data == b"a 1\n"

    at_two = machines.client_at(2, follow_members=False, silence=BRIEF)
    assert at_two.query(b"transfers", timeout=PATIENCE).data == b"a 1\n"
    machines.kill(1)
    machines.kill(3)
    with pytest.raises(holdfast.Unavailable):
        at_two.query(b"transfers", timeout=1)
    assert at_two.query(b"transfers", stale=True, timeout=PATIENCE).data == b"a 1\n"


def test_slow_query_stays_at_its_member(machines, tmp_path):
    machines.found()
    client = machines.client(silence=2)
    client.query(b"size", timeout=PATIENCE)
    call = machines.in_background(client.query, f"wait {tmp_path}/release".encode(),
                                  timeout=PATIENCE)
    wait_until(lambda: list(tmp_path.glob("release.*")), "the query begins", machines)
    time.sleep(2.5)
    (begun,) = tmp_path.glob("release.*")
    machines.kill(next(member for member, process in machines.processes.items()
                       if begun.suffix == f".{process.pid}"))
    with pytest.raises(holdfast.Unavailable, match="not sent to another member"):
        call.result()
    assert list(tmp_path.glob("release.*")) == [begun]
    assert client.query(b"size", timeout=PATIENCE).data == b"0"


def test_crashing_queries_spare_other_members(machines, tmp_path):
    machines.found()
    client = machines.client(silence=LONG)
    for ask in (lambda: client.query(b"abort", timeout=PATIENCE),
                lambda: next(client.watch(b"abort"))):
        with pytest.raises(holdfast.Refused, match="crashed"):
            ask()
        wait_until(machines.ended, "a member ends", machines)
        (member,) = machines.ended()
        machines.up(member)

    # A machine that is killed for lack of memory gives no answer.
    call = machines.in_background(client.query, f"wait {tmp_path}/release".encode(),
                                  timeout=PATIENCE)
    for _ in range(2):
        def begun():
            return [member for member, process in machines.processes.items()
                    if (tmp_path / f"release.{process.pid}").exists()]
        wait_until(begun, "the query begins", machines)
        machines.kill(*begun())
    with pytest.raises(holdfast.Unavailable, match="two connections ended"):
        call.result()


def test_watch_goes_on_at_other_members(machines):
    links = machines.links()
    machines.found()
    writer = machines.client(silence=BRIEF)
    watched = machines.follow(machines.client(silence=BRIEF).watch(b"balances"))
    answers = [watched()]
    assert answers[0].data == b""

    def restart(member):
        machines.kill(member)
        machines.up(member)

    faults = (lambda: None, lambda: restart(1), lambda: links.hold([(0, 2)]),
              lambda: machines.stop(3))
    for count, fault in enumerate(faults, 1):
        fault()
        writer.submit(b"echo changes nothing", timeout=PATIENCE)
        position = writer.submit(transfer(count), timeout=PATIENCE).position
        answers.append(watched())
        assert answers[-1] == (position, f"bank -{count}\nshop {count}\n".encode())


def test_watch_outlasts_members_that_end_one_after_the_other(machines, tmp_path):
    machines.found()
    release = tmp_path / "release"
    release.touch()
    watch = machines.client(silence=LONG).watch(f"wait {release}".encode())
    next(watch)
    for file in tmp_path.glob("release*"):
        file.unlink()
    call = machines.in_background(next, watch)
    machines.kill_all()
    machines.up(1, 2, 3)

    def begun():
        return [member for member, process in machines.processes.items()
                if (tmp_path / f"release.{process.pid}").exists()]

    for _ in range(3):
        wait_until(lambda: begun() or call.done(), "the watch asks again", machines)
        assert not call.done(), call.exception()
        member = begun()[0]
        machines.kill(member)
        machines.up(member)


def test_client_follows_replaced_members(machines):
    machines.found_log()
    # Both clients know only member 1, and nothing but the list of members names machine 4.
    writer, reader = (machines.client_at(1, silence=BRIEF) for _ in range(2))
    fixed = machines.client_at(1, follow_members=False)
    followed = machines.follow(reader.tail(outage_timeout=PATIENCE))
    writer.append(b"before", timeout=PATIENCE)
    assert lines_of(machines.called[4]) not in machines.config(1).read_text()
    machines.up(4)
    machines.run("member", "replace", 3, machines.address(4, "address"), *WAIT)
    machines.run("member", "remove", 1, 2, "--yes", *WAIT)
    newcomer = machines.address(4, "grpc_address")

    def both_know_the_newcomer():
        list(writer.read(stale=True))
        return all(newcomer in client._machines.addresses() for client in (writer, reader))

    wait_until(both_know_the_newcomer, "the clients learn of machine 4", machines)
    fixed.append(b"between", timeout=PATIENCE)
    for member in machines.members:
        machines.kill(member)
    writer.append(b"after", timeout=PATIENCE)
    assert data_of(followed() for _ in range(3)) == [b"before", b"between", b"after"]
    with pytest.raises(holdfast.Unavailable):
        list(fixed.read(batch_timeout=0.3))


def start_with_tls(shell, daemon, *flags):
    """Starts one member from the files of `new-cluster`.  Returns the folder of the cluster."""
    shell.must('holdfast new-cluster --name orders --tls --port 7001 --grpc-port 7301 '
               f'--data "$PWD/data" {" ".join(flags)} 127.0.0.1')
    shell.must("mkdir -p data && holdfast init --config orders/member1")
    shell.must(f"{daemon} --config orders/member1/*.toml 2> member.log &")
    shell.must("holdfast status --config orders/member1")
    return shell.folder / "orders"


@pytest.mark.parametrize("kind", KINDS)
def test_tls_with_roles(shell, kind):
    folder = start_with_tls(shell, "holdfastd", "--client writer:append", "--client reader:read")
    writing, reading = folder / "client-writer", folder / "client-reader"
    # As an editor on Windows saves them.
    for file in reading.iterdir():
        file.write_bytes(codecs.BOM_UTF8 + file.read_bytes().replace(b"\n", b"\r\n"))
    with KINDS[kind].open(writing) as writer, KINDS[kind].open(reading) as reader:
        news = reader.tail(outage_timeout=PATIENCE)
        writer.append(b"paid", timeout=PATIENCE)
        assert next(news).data == b"paid" and data_of(reader.read()) == [b"paid"]
        for call in (lambda: reader.append(b"no"), lambda: list(writer.read()), writer.tail,
                     lambda: reader.append_many([b"no"] * 3), lambda: writer.truncate(1)):
            with pytest.raises(holdfast.Refused) as refusal:
                call()
            assert refusal.value.kind == "not_allowed"

    address = shell.on_free_ports("127.0.0.1:7301")
    own = [writing / f"orders-client.{ending}" for ending in ("pem", "key")]
    wrong = holdfast.Tls(folder / "authorities/clients.pem", *own)
    for tls, error, text in ((None, holdfast.Unavailable, "TLS settings"),
                             (wrong, holdfast.ConfigError, "refuses the machine's certificate")):
        with KINDS[kind](address, tls=tls) as stranger:
            with pytest.raises(error, match=text):
                stranger.append(b"no", timeout=PATIENCE if tls else 0.3)


@pytest.mark.parametrize("block, daemon, expected", [
    (0, "bin/holdfastd", r"(\d+) b'hello'\n\d+ b'news'\n"),
    (1, "test/test_ledger", r"b'1'\nb'alice -5\\nbob 5\\n'\nb'alice -5\\nbob 5\\n'\n"),
    (2, "bin/holdfastd", r"b'one'\nb'two'\n")],
    ids=["log", "service", "asyncio"])
def test_code_of_the_page(shell, programs, block, daemon, expected):
    start_with_tls(shell, programs.parent / daemon)
    page = (ROOT / "docs/program/python.md").read_text()
    code = [code for _, language, code in blocks_of(page) if language == "python"][block]
    done = subprocess.run([sys.executable, "-B", "-c", code], cwd=shell.folder, text=True,
                          env={"PYTHONPATH": str(pathlib.Path(holdfast.__file__).parents[1])},
                          capture_output=True, timeout=PATIENCE)
    assert done.returncode == 0 and re.fullmatch(expected, done.stdout), done
