import asyncio
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

import tideline
from tideline import Cursor, CursorsReset, Entry, Gap, Heartbeat, Shrunk
from tideline.v1.timeline_pb2 import TailResponse


def test_events_tell_the_gap_and_the_end_of_the_backlog(store, room):
    store.append_all([(room, {"text": "a"})] * 4)
    store.trim(room, 2)
    with store.tail({room: 0}) as tail:
        events = tail.events()
        assert next(events) == Gap(room, 3)
        assert isinstance(next(events), Entry)
        assert tail.positions == {room: 3}
        assert next(events).id == 4
        assert isinstance(next(events), Heartbeat)


def test_a_loop_raises_for_entries_that_it_has_missed_and_can_go_on(store, room):
    store.append_all([(room, {"text": "a"})] * 3)
    store.trim(room, 2)
    with store.tail({room: 1}) as tail:
        with pytest.raises(tideline.TidelineError, match=r"NOT_RETAINED.* 2 to 2 "):
            next(tail)
        assert next(tail).id == 3
    for tail in (store.tail({room: None}), store.tail({room: 1}, skip_gaps=True)):
        with tail:
            assert next(tail).id == 3


def test_events_tell_of_a_trim_behind_the_position(store, room):
    store.append_all([(room, {"text": "a"})] * 2)
    with store.tail({room: 1}) as tail:
        assert next(tail).id == 2
        store.trim(room, 1)
        shrunk = next(event for event in tail.events() if isinstance(event, Shrunk))
        assert (shrunk.coverage.first_retained_id, tail.positions) == (2, {room: 2})


def test_a_loop_goes_on_when_its_erased_timeline_begins_again(client, store):
    chat = client.messenger(f"{store.name}e").create_stores()
    chat.store.append("team", {"text": "before"})
    with chat.store.tail({"team": None}) as tail:
        next(tail)
        chat.erase_conversation("team")
        next(each for each in tail.events() if isinstance(each, Shrunk) and each.coverage.rewound)
        chat.store.append("team", {"text": "after"})

        assert next(tail).message == {"text": "after"}


def test_a_loop_raises_if_a_restore_has_undone_its_position_and_names_its_store(store):
    entries = {
        "timeline": {"fields": [{"string_value": "team"}]},
        "entries": [{"sequence_id": 100}],
        "coverage": {"next_sequence_id": 101, "rewound": True},
    }
    with store.tail({"team": 3}) as tail:
        reply = TailResponse(store_id=7, entries=entries).SerializeToString()
        tail._events.extend(tail._decode(reply))

        with pytest.raises(tideline.ConflictError, match="POSITION_RESET"):
            next(tail)
        assert next(tail).id == 100
        assert tail._request().store_id == 7


def test_cursor_events_begin_with_a_reset(store, room):
    store.append(room, {"text": "a"})
    store.cursors.commit(room, "ana", 1)
    with store.cursors.tail([room]) as tail:
        events = tail.events()
        assert [next(events), next(events)] == [CursorsReset(room), Cursor(room, "ana", 1)]


@pytest.mark.parametrize("transport", ["auto", "sockets"])
@pytest.mark.parametrize("closed", ["tail", "client"])
def test_closing_ends_the_loop_of_another_thread(address, store, room, closed, transport):
    store.append(room, {"text": "a"})
    with (
        ThreadPoolExecutor() as pool,
        tideline.Client(address, timeout=120, transport=transport) as client,
    ):
        tail = client.store(store.name).tail({room: 0})
        assert next(tail).id == 1
        rest = pool.submit(list, tail)
        store.heads([room])  # Gives the thread time to wait for an entry.
        (tail if closed == "tail" else client).close()
        assert rest.result() == []


@pytest.mark.parametrize("transport", ["auto", "sockets"])
@pytest.mark.parametrize("closed", ["tail", "client"])
def test_closing_ends_the_loop_of_another_task(address, store, room, closed, transport):
    async def read(tail):
        return [entry async for entry in tail]

    async def main():
        async with tideline.aio.Client(address, timeout=120, transport=transport) as client:
            rooms = client.store(store.name)
            tail = rooms.tail({room: 0})
            rest = asyncio.create_task(read(tail))
            await rooms.heads([room])
            if closed == "tail":
                tail.close()
            else:
                await client.close()
            assert await rest == []

    asyncio.run(main())


def test_more_tails_than_a_connection_has_streams_hold_up_no_call(address, store, room):
    async def main():
        async with tideline.aio.Client(address, timeout=120) as client, asyncio.timeout(120):
            rooms = client.store(store.name)
            tails = [rooms.tail({room: 0}) for _ in range(1001)]
            assert {entry.id for entry in await asyncio.gather(*map(anext, tails))} == {1}
            assert (await rooms.heads([room]))[0].last_id == 1

    store.append(room, {"text": "a"})
    asyncio.run(main())


def test_a_tail_goes_on_after_a_wait_for_it_was_cancelled(address, store, room):
    store.append(room, {"text": "a"})
    client = tideline.aio.Client(address, timeout=120)  # Made outside the event loop.

    async def main():
        async with client, client.store(store.name).tail({room: 0}) as tail:
            assert (await anext(tail)).id == 1
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(anext(tail), 0.05)
            await client.store(store.name).append(room, {"text": "b"})
            assert (await anext(tail)).id == 2

    asyncio.run(main())


def test_events_go_on_after_a_wait_for_them_was_cancelled(address, store, room):
    async def main():
        async with tideline.aio.Client(address, timeout=120) as client:
            events = client.store(store.name).tail({room: 0}).events()
            waiting = asyncio.ensure_future(anext(events))
            await asyncio.sleep(0)
            waiting.cancel()
            with pytest.raises(asyncio.CancelledError):
                await waiting
            assert isinstance(await anext(events), Heartbeat)

    asyncio.run(main())


def test_a_tail_loses_nothing_when_ctrl_c_meets_it_reading_a_reply(store, room, monkeypatch):
    def interrupt(_):
        raise KeyboardInterrupt

    store.append(room, {"tool": {"name": "look"}})
    with store.tail({room: 0}) as tail:
        with monkeypatch.context() as patch:
            patch.setattr(json, "loads", interrupt)
            with pytest.raises(KeyboardInterrupt):
                next(tail)
        store.append(room, {"text": "b"})
        assert next(tail).id == 1
