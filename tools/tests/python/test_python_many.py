"""append_many() and submit_many() of both Python clients."""

import itertools
import threading

import pytest

import holdfast
from cluster_testing import PATIENCE, wait_until
from holdfast import _writes
from holdfast._connection import Failed
from holdfast._messages import CLASSES
from machines_testing import BRIEF, LONG, data_of, transfer, write_during_faults
from ports import free_ports

pytestmark = pytest.mark.night("python")

WAIT = {"batch_timeout": PATIENCE}


@pytest.mark.real
def test_entries_keep_their_order_under_faults(machines):
    machines.found_log()
    client = machines.client(silence=BRIEF)

    def append(name):
        entries = [f"{name}/{number}".encode() for number in range(20)]
        try:
            positions = client.append_many(entries, **WAIT)
        except holdfast.Incomplete as incomplete:
            # The manual allows this after the death of a coordinator.
            incompletes.append(name)
            assert any(isinstance(each, holdfast.Error) for each in incomplete.outcomes)
            return list(zip(incomplete.outcomes, entries))
        assert positions == sorted(positions)
        return list(zip(positions, entries))

    incompletes = []
    outcomes = [each for done in write_during_faults(machines, append).values() for each in done]
    stored = [(entry.position, entry.data) for entry in client.read(**WAIT)]
    unknown = {data for outcome, data in outcomes if isinstance(outcome, holdfast.OutcomeUnknown)}
    assert len({data for _, data in stored}) == len(stored)
    assert [each for each in stored if each[1] not in unknown] == sorted(
        each for each in outcomes if isinstance(each[0], int))
    assert len(incompletes) <= 4, incompletes


@pytest.mark.real
def test_no_entry_is_added_behind_a_later_one_under_faults(machines):
    machines.found_log()
    client = machines.client(silence=BRIEF)
    batches, stop = [], threading.Event()

    def append():
        for first in itertools.count(1000, 200):
            if stop.wait(0.02):
                return
            batch = [b"%d" % number for number in range(first, first + 200)]
            try:
                batches.append(client.append_many(batch, **WAIT))
            except holdfast.Incomplete as incomplete:
                batches.append(incomplete.outcomes)

    writer = machines.in_background(append)
    try:
        wait_until(lambda: batches or writer.done(), "a batch is written", machines)
        machines.kill(machines.leader())
        wanted = len(batches) + 2
        wait_until(lambda: len(batches) >= wanted or writer.done(), "writes go on", machines)
    finally:
        stop.set()
    writer.result(PATIENCE)

    # A coordinator that dies leaves a gap only by rare chance, so the test makes one.  The
    # entries need several requests inside the member.
    keys = [holdfast.Key(7, sequence) for sequence in range(1, 201)]
    entries = [b"%d" % key.sequence for key in keys]
    kept = client.append(entries[99], key=keys[99], timeout=PATIENCE)
    with pytest.raises(holdfast.Incomplete) as raised:
        client.append_many(entries, keys=keys, after=kept - 1, **WAIT)
    outcomes = raised.value.outcomes
    assert all("a later entry" in str(each) for each in outcomes[:99]) and outcomes[99] == kept
    stored = {entry.position: int(entry.data) for entry in client.read(**WAIT)}
    assert [number for number in stored.values() if number < 1000] == list(range(100, 201))
    assert [stored[position] for position in outcomes[99:]] == list(range(100, 201))
    for first, batch in zip(itertools.count(1000, 200), batches):
        own = [number for number in stored.values() if first <= number < first + 200]
        assert own == sorted(set(own))
        assert all(stored[each] == number
                   for number, each in enumerate(batch, first) if isinstance(each, int))


@pytest.mark.real
def test_commands_are_applied_once_under_faults(machines):
    machines.found()
    client = machines.client(silence=BRIEF)

    def submit(name):
        answers = client.submit_many([transfer(name), f"echo {name}".encode()], **WAIT)
        assert answers[0].data == b"1" and name.encode() in answers[1].data
        assert answers[0].position < answers[1].position
        answers = client.submit_many([transfer(f"{name}b"), b"echo b"], any_order=True, **WAIT)
        assert answers[0].data == b"1"

    names = write_during_faults(machines, submit)
    names = [*names, *(f"{name}b" for name in names)]
    answers = client.submit_many(map(transfer, range(70)), any_order=True, **WAIT)
    assert data_of(answers) == [b"1"] * 70
    applied = client.query(b"transfers", timeout=PATIENCE).data.decode().splitlines()
    assert sorted(applied) == sorted(f"{name} 1" for name in [*names, *range(70)])


@pytest.mark.real
def test_each_entry_has_its_own_outcome(machines):
    links = machines.links()
    machines.found_log()
    client, witness = (machines.client_at(member, follow_members=False, silence=LONG)
                       for member in (1, 3))
    assert client.append_many([]) == []
    # The numbers need two batches, and so do the large entries.
    entries = [b"%d" % number for number in range(4100)] + [bytes(700_000)] * 2
    positions = client.append_many(iter(entries), **WAIT)
    assert positions == sorted(set(positions)) and len(positions) == len(entries)
    last = list(client.read(positions[4090], **WAIT))
    assert [each[:2] for each in last] == list(zip(positions, entries))[4090:]

    with pytest.raises(holdfast.Incomplete, match="2 of 3 writes") as raised:
        client.append_many([b"before", bytes(2 << 20), b"unsent"], **WAIT)
    before, large, unsent = raised.value.outcomes
    assert large.kind == "too_large" and isinstance(unsent, holdfast.Unavailable)

    # The cluster does not keep the order of keys that are not consecutive.
    keys = [holdfast.Key(7, sequence) for sequence in (1, 3, 5)]
    client.append(b"b", key=keys[1], timeout=PATIENCE)
    with pytest.raises(holdfast.Incomplete) as raised:
        client.append_many([b"a", b"other", b"c"], keys=keys, **WAIT)
    assert raised.value.outcomes[1].kind == "bad_request"
    with pytest.raises(holdfast.Incomplete, match="behind later ones"):
        client.append_many([b"a", b"b", b"c"], keys=keys, after=before, **WAIT)

    links.lose_answers([(0, 1)])
    call = machines.in_background(client.append_many, [b"x", b"y"], batch_timeout=2)
    wait_until(lambda: b"y" in data_of(witness.read(before, **WAIT)), "y is stored", machines)
    links.cut(links.of(0))
    with pytest.raises(holdfast.Incomplete) as raised:
        call.result()
    links.mend(links.of(0))
    unknown = raised.value.outcomes
    client.append_many([b"x", b"y"], keys=[each.key for each in unknown], after=unknown[0].after,
                       **WAIT)
    assert data_of(client.read(before, **WAIT)) == [b"before", b"b", b"a", b"c", b"x", b"y"]


def test_an_overtaken_entry_is_not_repeated(monkeypatch):
    """Real members give these results only by rare chance."""
    results = [[Failed("overloaded", ""), Failed("unknown", ""), 5, Failed("overloaded", "")], [6]]
    sent = []

    def send(call, writes):
        sent.append([write.data for write in writes])
        yield from ()
        return results.pop(0)

    monkeypatch.setattr(_writes, "ENTRIES", _writes.ENTRIES._replace(send=send))
    monkeypatch.setattr(_writes.Call, "connect", lambda _: ())
    with holdfast.Client(f"127.0.0.1:{free_ports(1)[0]}") as client:
        with pytest.raises(holdfast.Incomplete) as raised:
            client.append_many([b"a", b"b", b"c", b"d"], **WAIT)
    refused, unknown, *positions = raised.value.outcomes
    assert (type(refused), type(unknown)) == (holdfast.Unavailable, holdfast.OutcomeUnknown)
    assert positions == [5, 6] and sent[1:] == [[b"d"]]


def test_an_entry_that_comes_too_early_is_sent_again(monkeypatch):
    """Real members give these results only by rare chance."""
    early = {"failure": {"kind": "missing"}}
    results = [[{"position": 5}, early, early], [{"position": 6}, {"position": 7}]]
    sent = []

    def send(call, requests):
        sent.extend((len(each.entries), each.last_sequence) for each in requests)
        yield from ()
        return [CLASSES["AppendStreamResponse"](results=results.pop(0))]

    monkeypatch.setattr(_writes, "_send", send)
    monkeypatch.setattr(_writes.Call, "connect", lambda _: ())
    with holdfast.Client(f"127.0.0.1:{free_ports(1)[0]}") as client:
        assert client.append_many([b"a", b"b", b"c"], **WAIT) == [5, 6, 7]
    assert sent == [(3, 3), (2, 3)]
