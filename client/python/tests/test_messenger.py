import asyncio
import secrets
from datetime import timedelta

import pytest

import tideline
from tideline.messenger import ConversationInfo, MembersChanged, RosterMember, UnreadTotal
from tideline.v1.store_pb2 import DescribeStoreResponse

PREFIX = f"python-{secrets.token_hex(4)}"


@pytest.fixture(scope="module")
def chat(client):
    return client.messenger(PREFIX).create_stores()


def catch_up(chat, user, position=None):
    events = []
    while True:
        page = chat.sync(user, position)
        events += [(e.kind, e.conversation, e.entry.message.get("text")) for e in page.events]
        position = page.position
        if not page.has_more:
            return events, position


def test_a_message_reaches_a_device_once_and_so_does_its_recall(chat):
    chat.join("team", ["ana", "bob"])
    sent = chat.send("team", "ana", {"text": "lunch?"}, key="k", wait=True)
    assert sent.wait_error is None
    assert chat.send("team", "ana", {"text": "lunch?"}, key="k").duplicate
    with pytest.raises(tideline.TidelineError, match="NOT_A_MEMBER"):
        chat.send("team", "eve", {"text": "me too"})

    events, position = catch_up(chat, "bob")
    assert events == [("message", "team", "lunch?")]
    with pytest.raises(tideline.InvalidRequestError, match="INVALID_TOKEN"):
        chat.sync("ana", position)

    assert chat.unread("bob") == UnreadTotal(1, 1, False)
    assert chat.unread("bob", where_member={"pinned": True}).messages == 0
    chat.mark_read("team", "bob", sent.id)
    assert [(each.timeline, each.unread) for each in chat.conversations("bob")] == [("team", 0)]
    assert chat.add_reaction("team", sent.id, "bob", "👍").reaction_count == 1
    assert chat.remove_reaction("team", sent.id, "bob", "👍").reaction_count == 0

    chat.recall("team", sent.id)
    chat.await_delivery("team")
    assert set(catch_up(chat, "bob", position)[0]) == {("changed", "team", None)}
    assert [each.problem for each in chat.backlog()] == [""]


def test_the_roster_tells_whom_to_notify(chat):
    chat.join("push", ["pam", "quin", "rob", "sue"])
    sent = chat.send("push", "pam", {"text": "lunch?"})
    chat.mark_read("push", "pam", sent.id)
    for _ in range(2):
        chat.update_member("push", "quin", {"muted": True, "mutes": tideline.Increment(1)}, key="m")
    chat.leave("push", ["sue"])
    with pytest.raises(tideline.TidelineError, match="NOT_A_MEMBER"):
        chat.update_member("push", "eve", {"muted": True})

    assert list(chat.roster("push", page_size=2)) == [
        RosterMember("pam", {}, sent.id, True),
        RosterMember("quin", {"muted": True, "mutes": 1}, 0, True),
        RosterMember("rob", {}, 0, True),
    ]
    audible = ~tideline.Field("muted").exists()
    due = chat.roster("push", at=sent.id, unread=True, where_member=audible, page_size=1)
    assert [(each.user, each.present) for each in due] == [("rob", True), ("sue", False)]


def test_history_and_search_show_what_a_user_may_see(chat):
    chat.join("club", ["cy", "di"], message={"text": "tea one"})
    chat.change_members("club", join=["ed"], leave=["di"], message={"text": "tea two"})
    chat.edit("club", 1, {"text": "tea secret"})
    chat.join("club", ["flo"], with_history=True)

    def seen_by(user, **options):
        return [e.withheld or e.message["text"] for e in chat.history(user, "club", **options)]

    assert seen_by("di", page_size=1) == ["tea two", True]
    assert seen_by("flo", limit=1) == ["tea two"]
    assert seen_by("flo", before=2) == ["tea secret"]
    assert [hit.item.id for hit in chat.search("ed", "tea")] == [2]
    with pytest.raises(TypeError, match="user must be a str"):
        chat.search(None, "tea")
    chat.set_ttl("club", timedelta(days=1))
    assert chat.describe("club") == ConversationInfo(3, False, timedelta(days=1))


def test_more_users_than_one_call_takes_join_in_steps_but_not_with_a_message(chat):
    users = sorted(f"u{n}" for n in range(1_001))
    with pytest.raises(tideline.InvalidRequestError, match="TOO_MANY"):
        chat.join("all", users, message={"text": "welcome"})
    assert chat.join("all", users) == MembersChanged(None, 1_001, 1_001)
    assert list(chat.members("all")) == users
    with pytest.raises(TypeError, match="must be a list"):
        chat.leave("all", "u1")


def test_a_tail_resumes_after_its_last_page(address, chat):
    async def follow():
        async with tideline.aio.Client(address, timeout=120) as client:
            live, seen = client.messenger(PREFIX), []
            await live.join("live", ["gus"], message={"text": "one"})
            async with live.tail("gus") as tail:
                async for page in tail:
                    seen += [event.entry.message["text"] for event in page.events]
                    if len(seen) > 1:
                        break
                    if page.events:
                        tail._hang_up()
                        await live.send("live", "gus", {"text": "two"})
            return seen

    assert asyncio.run(follow()) == ["one", "two"]


def test_stores_are_taken_over_and_a_user_is_erased(client):
    old = client.messenger(f"{PREFIX}o")
    client.create_store(old.store.name, {"conversation": str})
    records = client.create_store(f"{PREFIX}o_memberships", {"user": str, "conversation": str})
    records.meta.put(("ana", "team"), {"after": 0})
    old.store.append("team", {"sender": "ana", "text": "before"})

    old.create_stores().create_stores().send("team", "ana", {"text": "after"}, wait=True)
    assert [text for _, _, text in catch_up(old, "ana")[0]] == ["before", "after"]

    assert old.erase_user("ana", with_messages=True).missed_backup_targets == {}
    assert list(old.members("team")) == []
    assert old.store.get("team", 1).recalled


def test_delivery_that_is_off_as_in_a_restored_copy_stays_off(client, monkeypatch):
    reply = DescribeStoreResponse(store={"options": {"delivery_id": 7}})
    monkeypatch.setattr(client._caller, "call", lambda *_: reply)
    with pytest.raises(tideline.ConflictError, match="was switched off"):
        client.messenger("copy").create_stores()


def test_creating_stores_switches_the_change_stream_on_also_if_they_exist(client):
    streamed = client.messenger(f"{PREFIX}-streamed").create_stores(index=None)
    changes = client.changes(streamed.store.name)
    with pytest.raises(tideline.TidelineError, match="no change stream"):
        changes.read()

    streamed.create_stores(change_retention=timedelta(hours=1))
    streamed.create_stores()

    assert changes.read().events == []
