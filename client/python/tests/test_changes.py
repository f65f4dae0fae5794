import asyncio
import hashlib
import queue
import secrets
import threading
import time
from dataclasses import replace
from datetime import timedelta

import pytest

import tideline
from tideline.v1 import changes_pb2 as wire
from tideline.v1 import store_pb2


@pytest.fixture(scope="module")
def rooms(client):
    name = f"python-{secrets.token_hex(4)}"
    return client.create_store(name, {"name": str}, change_retention=timedelta(hours=1))


def catch_up(pages):
    for page in pages:
        yield from page.events
        if page.caught_up:
            return


def test_changes_are_read_from_a_position_or_from_a_snapshot(client, rooms):
    changes = client.changes(rooms.name)
    rooms.append("team", {"text": "before"})
    position = changes.read().position
    rooms.append("team", {"text": "after"})
    rooms.meta.put("team", {"title": "Team"})
    rooms.cursors.commit("team", "ana", 2)

    entry, meta, cursor = catch_up(changes.follow(position, page_size=1))
    assert (entry.kind, entry.entry.message) == ("appended", {"text": "after"})
    assert (meta.kind, meta.meta) == ("meta", {"title": "Team"})
    assert (cursor.kind, cursor.reader, cursor.id) == ("cursor", "ana", 2)
    everything = catch_up(changes.follow(snapshot=True))
    assert [e.entry.id for e in everything if e.entry and e.timeline == "team"] == [1, 2]


def test_the_next_worker_gets_the_page_that_has_failed_and_none_that_was_handled(
    address, client, rooms
):
    def fail_at_the_second(page):
        if page.events[0].entry.id == 2:
            worker.stop()
            raise KeyError("the handler fails")
        rooms.append("jobs", {"n": 2})

    async def next_page():
        pages = asyncio.Queue()
        async with (
            tideline.aio.Client(address, timeout=120) as other,
            await other.changes(rooms.name).consume("push", pages.put),
        ):
            return await pages.get()

    changes = client.changes(rooms.name)
    worker = changes.consume("push", fail_at_the_second)
    rooms.append("jobs", {"n": 1})
    worker.wait()

    assert [event.entry.id for event in asyncio.run(next_page()).events] == [2]
    assert ("push", 0) in [(each.name, each.workers) for each in changes.consumers()]
    assert changes.delete_consumer("push")


def test_a_worker_ends_when_the_cluster_refuses_it(client, rooms):
    changes = client.changes(rooms.name)

    def delete_and_fail(_):
        changes.delete_consumer("doomed")
        raise KeyError("the handler fails")

    worker = changes.consume("doomed", delete_and_fail)
    rooms.append("doomed", {"n": 1})
    with pytest.raises(tideline.NotFoundError, match="CONSUMER_NOT_FOUND"):
        worker.wait()


def test_a_slow_handler_renews_its_lease(client, rooms, monkeypatch):
    call, busy, handled = client._caller.call, queue.Queue(), queue.Queue()

    def listen(request, *arguments, **options):
        reply = call(request, *arguments, **options)
        if getattr(request, "busy", False):
            busy.put(reply)
        return reply

    monkeypatch.setattr(client._caller, "call", listen)
    with client.changes(rooms.name).consume("slow", lambda _: handled.put(busy.get())):
        rooms.append("slow", {"n": 1})
        assert len(handled.get().shares) == 1


def test_a_store_is_created_with_owned_consumers(client):
    name = f"python-{secrets.token_hex(4)}"
    client.create_store(name, {"name": str}, owned_consumers=True)

    request = store_pb2.DescribeStoreRequest(name=name)
    assert client._caller.call(
        request, store_pb2.DescribeStoreResponse
    ).store.options.owned_consumers


def test_an_erasure_matches_identifiers_by_their_leading_fields():
    fields = ("é", -256, 0, 300, b"\0\1\2")
    encoded = bytes.fromhex("02c3a900 12feff 14 16012c 01010101020200")
    other = tideline.changes.ChangeEvent("meta", None, None, 0, None, None, None)
    digest = hashlib.sha256(b"salt" + encoded).digest()[:16]
    erasure = replace(other, kind="erased", _salt=b"salt", _hash=digest)

    assert erasure.erases(fields)
    assert erasure.erases((*fields, "more"))
    assert not erasure.erases(fields[:-1])
    assert replace(erasure, _range=(encoded, b"")).erases(fields)
    assert not replace(erasure, _range=(b"", encoded)).erases(fields)
    assert not other.erases(fields)


def test_a_worker_outlives_its_handler_and_only_the_event_that_fails_waits(client):
    jobs = client.create_store(
        f"python-{secrets.token_hex(4)}", {"name": str}, change_retention=timedelta(hours=1)
    )
    changes = client.changes(jobs.name)
    with changes.consume("push", print):
        pass
    for n in range(3):
        jobs.append("a", {"n": n})
    told, failures = queue.Queue(), []

    def fail_twice_at_the_second(page):
        ids = [event.id for event in page.events]
        if 2 in ids and len(failures) < 2:
            failures.append(ids)
            raise KeyError("no such template")
        told.put(ids)

    with changes.consume("push", fail_twice_at_the_second):
        assert [told.get(timeout=120) for _ in range(3)] == [[1], [2], [3]]
    assert failures == [[1, 2, 3], [2]]
    with pytest.raises(tideline.InvalidRequestError, match="retry"):
        changes.consume("push", print, retry=False)


def test_an_expiry_tells_which_entries_are_gone(client):
    name, second = f"python-{secrets.token_hex(4)}", timedelta(seconds=1)
    brief = client.create_store(name, {"name": str}, ttl=second, change_retention=3600 * second)
    position = client.changes(name).read().position
    sent = brief.append("team", {"text": "a"})

    events = (event for page in client.changes(name).follow(position) for event in page.events)
    expiry = next(event for event in events if event.expires("team", sent.time))

    assert expiry.kind == "expired"
    assert not expiry.expires("team", expiry.expired_before)


def test_an_event_whose_handler_hangs_once_is_tried_again(client, rooms):
    changes = client.changes(rooms.name)
    calls, released = queue.Queue(), threading.Event()
    hangs = iter([True])

    def hang_once(page):
        calls.put([event.id for event in page.events])
        if next(hangs, False):
            released.wait()

    with changes.consume("hangs", hang_once, retry=True, patience=0.2):
        rooms.append("hangs", {"n": 1})
        assert [calls.get(timeout=60), calls.get(timeout=60)] == [[1], [1]]
        rooms.append("hangs", {"n": 2})
        assert [2] in iter(lambda: calls.get(timeout=60), None)
    released.set()


@pytest.mark.parametrize("trouble", ["hangs", "cancelled"])
def test_under_asyncio_a_handler_that_hangs_or_is_cancelled_is_tried_again(address, rooms, trouble):
    async def work():
        calls, futures = asyncio.Queue(), [asyncio.Future()]
        if trouble == "cancelled":
            futures[0].cancel()

        async def fail_once(page):
            calls.put_nowait([event.id for event in page.events])
            if futures:
                await futures.pop()

        async with tideline.aio.Client(address, timeout=120) as other:
            changes = other.changes(rooms.name)
            async with await changes.consume(f"aio-{trouble}", fail_once, retry=True, patience=0.2):
                await other.store(rooms.name).append(f"aio-{trouble}", {"n": 1})
                return [await asyncio.wait_for(calls.get(), 60) for _ in range(2)]

    assert asyncio.run(work()) == [[1], [1]]


def test_retries_of_an_event_that_hangs_for_ever_hold_up_neither_other_shares_nor_a_stop(
    client, monkeypatch
):
    granted = [wire.Share(lease_id=n, position=bytes([n])) for n in (1, 2)]
    leases, began = [], []
    released, beside_a_retry = threading.Event(), threading.Event()

    def answer(request, *_arguments, **_options):
        if isinstance(request, wire.LeaseSharesRequest):
            leases.append(request)
            return wire.LeaseSharesResponse(shares=granted)
        event = wire.ChangeEvent(sequence_id=request.position[0])
        return wire.ReadChangesResponse(events=[event], position=request.position[:1] + b"x")

    def hang_in_the_first_share(page):
        if page.events[0].id == 1:
            began.append(time.monotonic())
            released.wait()
        elif len(began) > 1 and time.monotonic() - began[-1] < 0.1:
            beside_a_retry.set()

    monkeypatch.setattr(client._caller, "call", answer)
    with client.changes("s").consume("push", hang_in_the_first_share, retry=True, patience=0.2):
        assert beside_a_retry.wait(60)
    released.set()

    assert leases[-1].leave
    assert [share.position for share in leases[-1].shares] == [b"\1", b"\2x"]
    assert "has not returned within 0.2 seconds" in leases[-1].shares[0].failure.error
