"""append_many() and submit_many() of both Python clients."""

import pytest

import holdfast
from cluster_testing import PATIENCE, wait_until
from holdfast import _writes
from holdfast._connection import Failed
from machines_testing import BRIEF, LONG, data_of, transfer, write_during_faults
from ports import free_ports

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
def test_commands_are_applied_once_under_faults(machines):
    machines.found()
    client = machines.client(silence=BRIEF)

    def submit(name):
        answers = client.submit_many([transfer(name), f"echo {name}".encode()], **WAIT)
        assert answers[0].data == b"1" and name.encode() in answers[1].data

    names = write_during_faults(machines, submit)
    assert data_of(client.submit_many(map(transfer, range(70)), **WAIT)) == [b"1"] * 70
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

    keys = [holdfast.Key(7, sequence) for sequence in (1, 2, 3)]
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
