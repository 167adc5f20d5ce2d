"""The streams of both Python clients: the newest answer, deadlines, cancelling, and the feed."""

import asyncio

import grpc
import pytest

import holdfast
from cluster_testing import PATIENCE, wait_until
from machines_testing import BRIEF, LONG, data_of

pytestmark = pytest.mark.real


def test_a_watch_gives_the_newest_answer_and_can_be_ended(machines):
    machines.found_kv()
    client = machines.client(silence=LONG)
    watch = client.watch(b"k")
    assert watch.poll(PATIENCE).data == b"0 "
    assert watch.poll(0.05) is None and watch.poll(0) is None

    def await_arrival(position):
        # Only the stream's own frame tells that an answer has arrived, without taking it.
        arrived = getattr(watch, "_inner", watch)._source._logic.gi_frame.f_locals["responses"]
        wait_until(lambda: [each for each in arrived.arrived.copy() if each.position >= position],
                   "the last answer arrives", machines)

    for number in range(30):
        last = client.submit(b"put k %d" % number, timeout=PATIENCE).position
    await_arrival(last)
    assert next(watch).data == b"%d 29" % last
    # The answer changes, and changes back.
    client.submit(b"delete k", timeout=PATIENCE)
    assert next(watch).data == b"0 "
    await_arrival(client.submit(b"put k x", timeout=PATIENCE).position)
    await_arrival(client.submit(b"delete k", timeout=PATIENCE).position)
    assert watch.poll(0.05) is None

    reader = machines.in_background(list, watch)
    client.query(b"k", timeout=PATIENCE)
    watch.close()
    assert reader.result(PATIENCE) == []
    with pytest.raises(holdfast.Error, match="is closed"):
        watch.poll(1)

    # A deadline also holds during an outage.
    watch = client.watch(b"k", outage_timeout=PATIENCE)
    next(watch)
    machines.kill_all()
    assert watch.poll(0.3) is None
    machines.up(1, 2, 3)
    last = client.submit(b"put k back", timeout=PATIENCE).position
    assert watch.poll(PATIENCE).data == b"%d back" % last


def test_a_stream_that_has_failed_does_not_look_complete(machines):
    machines.found_log()
    client = machines.client(silence=BRIEF)
    client.append(b"entry", timeout=PATIENCE)
    news, all_ = client.tail(outage_timeout=2), client.read(batch_timeout=1)
    assert news.poll(0.1) is None
    machines.kill_all()
    with pytest.raises(holdfast.Unavailable):
        wait_until(lambda: news.poll(0), "a reader that never blocks notices the outage", machines)
    for _ in range(2):
        with pytest.raises(holdfast.Unavailable):
            list(all_)


def test_an_interrupted_stream_does_not_look_complete(cluster, monkeypatch):
    def interrupt(_):
        raise KeyboardInterrupt

    with holdfast.Client.open(cluster.client_config) as client:
        client.append(b"entry", timeout=PATIENCE)
        entries = client.read(batch_timeout=PATIENCE)
        monkeypatch.setattr(holdfast._reads, "_entry_of", interrupt)
        with pytest.raises(KeyboardInterrupt):
            next(entries)
        with pytest.raises(holdfast.Error, match="interrupted by KeyboardInterrupt"):
            list(entries)


def test_tasks_can_be_cancelled(cluster):
    async def main():
        async with holdfast.AsyncClient.open(cluster.client_config) as client:
            news = await client.tail()
            for _ in range(3):
                with pytest.raises(TimeoutError):
                    await asyncio.wait_for(anext(news), 0.02)
            positions = await asyncio.gather(
                *(client.append(b"x", timeout=PATIENCE) for _ in range(20)))
            assert [(await anext(news)).position for _ in positions] == sorted(positions)

            # A cancelled write may have been sent.  Its key makes a repeat safe.
            key = holdfast.Key(7, 1)
            task = asyncio.create_task(client.append(b"once", key=key, timeout=PATIENCE))
            await asyncio.sleep(0)
            task.cancel()
            await client.append(b"once", key=key, timeout=PATIENCE)
            await client.append(b"end", timeout=PATIENCE)
            assert data_of([await anext(news), await anext(news)]) == [b"once", b"end"]
            # This task still waits when the loop ends.
            return asyncio.create_task(news.poll(PATIENCE))

    assert asyncio.run(main()).done()


def test_the_feed_goes_on_at_other_members(machines):
    machines.found_kv()
    client = machines.client(silence=BRIEF)
    assert client.dump(timeout=PATIENCE).events == []
    # This dump has several pages.
    values = {b"a": b"x" * 900_000, b"b": b"y" * 900_000, b"c": b"z"}
    events = []

    def put(key, value):
        position = client.submit(b"put %s %s" % (key, value), timeout=PATIENCE).position
        events.append(holdfast.Event(position, b"put %s %d %s" % (key, position, value)))

    for key, value in values.items():
        put(key, value)
    state = client.dump(timeout=PATIENCE)
    assert data_of(state.events) == data_of(events) and state.next == events[-1].position + 1
    client.set_hold("reader", state.next, timeout=PATIENCE)
    assert machines.holds() == {"reader": state.next}

    pages, seen = machines.client(silence=BRIEF).changes(state.next), []
    for member in machines.members:
        put(b"before", b"%d" % member)
        machines.kill(member)
        put(b"after", b"%d" % member)
        while seen[-1:] != events[-1:]:
            seen += pages.poll(PATIENCE).events
        machines.up(member)
    assert seen == events[3:]
    assert next(event for page in client.changes(0) for event in page.events) == events[0]


def test_a_dump_passes_over_a_member_that_serves_two_others(machines):
    machines.found_kv()
    client = machines.client()
    for key in range(8):
        client.submit(b"put %d " % key + b"x" * 900_000, timeout=PATIENCE)
    # These two consumers read only the first page.
    options = [("grpc.http2.bdp_probe", 0)]
    with grpc.insecure_channel(machines.address(1, "grpc_address"), options) as channel:
        slow = [channel.unary_stream("/holdfast.v1.Log/Dump")(b"") for _ in range(2)]
        assert all(next(pages) for pages in slow)
        command = ("changes", "--dump", "--deadline=5s")
        named = machines.call(*command[:2], "--at", machines.address(1, "client_address"))
        assert "other consumers are reading dumps" in named.stderr
        assert len(machines.client().dump(timeout=5).events) == 8
        assert len(machines.call(*command).stdout) > 8 * 900_000


def test_a_consumer_passes_over_a_member_at_which_too_many_wait(machines):
    machines.found_kv()
    client = machines.client()
    start = client.submit(b"put a 1", timeout=PATIENCE).position + 1
    request = holdfast._messages.request_of("Changes", {"from": start}).SerializeToString()
    full = machines.coordinator()
    with grpc.insecure_channel(machines.address(full, "grpc_address")) as channel:
        waiting = [channel.unary_stream("/holdfast.v1.Log/Changes")(request) for _ in range(1030)]
        wait_until(lambda: any(each.done() for each in waiting), "a consumer is refused", machines)
        with holdfast.Client([machines.address(full, "grpc_address")]) as consumer:
            changes = consumer.changes(start, outage_timeout=3)
            assert changes.poll(5) is None
