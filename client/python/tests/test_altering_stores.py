"""Altering and purging stores."""

import asyncio
import secrets
from datetime import timedelta
from typing import Any

import pytest

import tideline
from tideline import Retention, Store, query
from tideline._sync.store_setup import describe_store
from tideline.messenger import Delivery
from tideline.v1.store_pb2 import PurgeStoreRequest

HOUR = timedelta(hours=1)


def new_name() -> str:
    return f"python-{secrets.token_hex(4)}"


@pytest.fixture
def rooms(client: tideline.Client) -> Store:
    return client.create_store(new_name(), {"name": str}, ttl=HOUR, max_bytes=1 << 20)


def test_an_option_that_is_left_out_stays_and_none_switches_it_off(
    client: tideline.Client, rooms: Store
) -> None:
    client.alter_store(rooms.name, max_entries=2)
    assert rooms.retention() == Retention(HOUR, 2, 1 << 20)
    rooms.append_all([("team", {"text": "a"})] * 3)
    assert [entry.id for entry in rooms.scan("team")] == [2, 3]

    client.alter_store(rooms.name, ttl=None, max_bytes=None, replicas=1, cold_after=None)
    assert rooms.retention() == Retention(None, 2, None)


def test_indexes_are_added_to_a_live_store_and_dropped(
    client: tideline.Client, rooms: Store
) -> None:
    rooms.append("team", {"text": "it failed"})
    rooms.meta.put("team", {"title": "failures"})
    wanted = query.match("text", "fail")

    client.alter_store(
        rooms.name, message_index={"text": "text"}, meta_index={"title": "keyword"}, language="en"
    )
    assert [hit.item.id for hit in rooms.search(wanted)] == [1]

    client.alter_store(rooms.name, message_index=None)
    with pytest.raises(tideline.TidelineError, match="INDEX_NOT_FOUND"):
        list(rooms.search(wanted))
    hits = rooms.search_meta(query.term("title", "failures"))
    assert [hit.item.timeline for hit in hits] == ["team"]


def test_the_change_stream_is_switched_on_and_off(client: tideline.Client, rooms: Store) -> None:
    client.alter_store(rooms.name, change_retention=HOUR, owned_consumers=True)
    assert client.changes(rooms.name).read().events == []
    assert describe_store(client._caller, rooms.name).options.owned_consumers

    client.alter_store(rooms.name, change_retention=None)
    with pytest.raises(tideline.TidelineError, match="no change stream"):
        client.changes(rooms.name).read()


def test_a_messenger_gets_a_meta_index_and_other_limits(client: tideline.Client) -> None:
    prefix, index = new_name(), {"title": "text"}
    chat = client.messenger(prefix).create_stores()
    with pytest.raises(tideline.AlreadyExistsError, match=r"meta_index\.title.*alter_store"):
        chat.create_stores(meta_index=index)

    delivery = Delivery(f"{prefix}_inboxes", f"{prefix}_memberships", fan_out_members_max=1)
    client.alter_store(chat.store.name, meta_index=index, delivery=delivery)

    chat.create_stores(meta_index=index, fan_out_members_max=1).join("team", ["ana", "bob"])
    assert chat.describe("team").large
    with pytest.raises(tideline.InvalidRequestError, match="REQUIRED"):
        client.alter_store(chat.store.name, delivery=None)


def test_a_wrong_alteration_changes_nothing(client: tideline.Client, rooms: Store) -> None:
    with pytest.raises(tideline.InvalidRequestError, match="one or more of ttl"):
        client.alter_store(rooms.name)
    with pytest.raises(ValueError, match="at least a second"):
        client.alter_store(rooms.name, ttl=timedelta(0))
    with pytest.raises(ValueError, match="needs an index"):
        client.alter_store(rooms.name, ttl=None, language="en")
    with pytest.raises(tideline.InvalidRequestError, match="replicas"):
        client.alter_store(rooms.name, ttl=None, replicas=2)
    with pytest.raises(tideline.NotFoundError):
        client.alter_store(new_name(), ttl=None)

    assert rooms.retention().ttl == HOUR


def test_only_a_dropped_store_is_purged_and_its_name_is_then_free(
    client: tideline.Client, rooms: Store
) -> None:
    rooms.append("team", {"text": "a"})
    with pytest.raises(tideline.ConflictError):
        client.purge_store(rooms.name)
    client.drop_store(rooms.name)

    client.purge_store(rooms.name)

    with pytest.raises(tideline.NotFoundError):
        client.purge_store(rooms.name)
    assert list(client.create_store(rooms.name, {"name": str}).scan("team")) == []


def test_a_repeated_purge_spares_the_next_store_of_the_name(
    client: tideline.Client, rooms: Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    call = client._caller.call

    def purge_twice(request: Any, *rest: Any) -> object:
        if isinstance(request, PurgeStoreRequest):
            call(request, *rest)
            client.create_store(rooms.name, {"name": str})
            client.drop_store(rooms.name)
        return call(request, *rest)

    client.drop_store(rooms.name)
    monkeypatch.setattr(client._caller, "call", purge_twice)
    client.purge_store(rooms.name)

    with pytest.raises(tideline.AlreadyExistsError, match="dropped"):
        client.create_store(rooms.name, {"name": str})


def test_asyncio_alters_and_purges_too(address: str, rooms: Store) -> None:
    async def main() -> None:
        async with tideline.aio.Client(address, timeout=120) as client:
            await client.alter_store(rooms.name, ttl=2 * HOUR)
            assert (await client.store(rooms.name).retention()).ttl == 2 * HOUR
            await client.drop_store(rooms.name)
            await client.purge_store(rooms.name)
            await client.create_store(rooms.name, {"name": str})

    asyncio.run(main())
