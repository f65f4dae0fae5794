import secrets
from datetime import UTC, datetime

import pytest

import tideline
from tideline import Field, Increment, ReactionCount, query
from tideline.messenger import Delete, Edit, PurgeEarlier, ReadBy, Recall
from tideline.v1.members_pb2 import QueryMembersResponse

IS_ADMIN = {"role": "admin"}


@pytest.fixture(scope="module")
def chat(client):
    return client.messenger(f"groups-{secrets.token_hex(4)}").create_stores()


def create(chat, group, *others):
    members, hello = {"ana": IS_ADMIN}, {"text": "hello"}
    return chat.change(
        group, by="ana", if_new=True, join=["ana", *others], share=members, message=hello
    )


def ids(entries):
    return [entry.id for entry in entries]


def test_a_step_checks_its_guard_and_changes_all_or_nothing(chat):
    assert create(chat, "team", "bob").member_count == 2
    step = {"if_member": IS_ADMIN, "meta": {"renames": Increment()}, "leave": ["ana"], "key": "k"}
    with pytest.raises(tideline.TidelineError, match=r"guard\.member_filter"):
        chat.change("team", by="bob", **step)
    with pytest.raises(tideline.TidelineError, match=r"update\.only_own"):
        chat.change("team", by="bob", delete=Delete(1))
    assert [each.shared for each in chat.roster("team")] == [IS_ADMIN, {}]
    admins = chat.roster("team", where_shared=IS_ADMIN)
    assert [(each.user, each.fields) for each in admins] == [("ana", {})]

    assert chat.change("team", by="ana", **step).meta_sums == {"renames": 1}
    assert chat.change("team", by="ana", **step).duplicate
    chat.change("team", by="bob", end="close")
    assert chat.describe("team").closed
    with pytest.raises(tideline.TidelineError, match="CONVERSATION_CLOSED"):
        chat.send("team", "bob", {"text": "hello?"})


@pytest.mark.parametrize("part", [{"ban": ["bob"]}, {"purge_earlier": PurgeEarlier(1)}])
def test_an_end_is_refused_beside_a_part_that_it_would_lose(chat, part):
    with pytest.raises(tideline.InvalidRequestError, match="MALFORMED_REQUEST: ending"):
        chat.change("none", end="close", **part)


def test_a_node_of_0_7_which_ignores_where_shared_is_no_answer(chat, monkeypatch):
    monkeypatch.setattr(chat._caller, "call", lambda *_: QueryMembersResponse())
    with pytest.raises(tideline.TidelineError, match=r"FEATURE_NOT_ACTIVE.*version 0\.8"):
        chat.roster("team", where_shared=IS_ADMIN).page()


def test_rules_hold_for_a_plain_send_and_a_ban_lasts(client):
    ruled = client.messenger(f"rules-{secrets.token_hex(4)}").create_stores()
    ruled.set_rules(if_meta=~Field("locked").exists())
    create(ruled, "team", "bob")
    ruled.change("team", by="ana", edit=Edit(1, {"text": "hi"}, keep_earlier=1))
    with pytest.raises(tideline.TidelineError, match=r"update\.only_own"):
        ruled.change("team", by="bob", purge_earlier=PurgeEarlier(1, only_own_or=IS_ADMIN))
    with pytest.raises(tideline.TidelineError, match=r"guard\.target_filter"):
        ruled.change("team", by="bob", if_targets=~Field("role").exists(), ban=["ana"])

    ruled.change(
        "team", by="ana", ban=["bob"], purge_earlier=PurgeEarlier(1), meta={"locked": True}
    )
    with pytest.raises(tideline.TidelineError, match="rules"):
        ruled.send("team", "ana", {"text": "hello?"})
    with pytest.raises(tideline.TidelineError, match="banned"):
        ruled.join("team", ["bob"])
    assert [each.user for each in ruled.roster("team", banned=True)] == ["bob"]
    assert [each.earlier for each in ruled.history("bob", "team")] == [[]]
    ruled.await_delivery("team")
    events = ruled.sync("bob", state=True, where_message=Field("thread").exists()).events
    assert [each.filtered_out for each in events if each.kind == "message"] == [True]
    [view] = [each.state for each in events if each.kind == "state"][-1:]
    assert (view.departure, view.banned) == ("removed", True)
    back = ruled.change("team", by="ana", ignore_rules=True, unban=["bob"], join=["bob"])
    assert back.member_count == 2


def test_a_visitor_reads_an_authors_page_until_the_author_is_erased(client):
    feed = client.feed(f"page-{secrets.token_hex(4)}").create_stores()
    post = feed.post("ida", {"text": "public"})
    feed.add_reaction("ida", post.id, "kim", "like")
    assert [each.reactions["like"].mine for each in feed.posts("kim", "ida")] == [True]

    feed.erase_user("ida")
    assert list(feed.posts("kim", "ida")) == []


def test_a_row_tells_a_shared_role_from_one_that_its_user_has_set(chat):
    chat.change("roles", join=["uma", "vic"], share={"uma": IS_ADMIN}, message={"text": "hi"})
    chat.update_member("roles", "vic", IS_ADMIN)
    chat.await_delivery("roles")

    rows = [row for user in ("uma", "vic") for row in chat.conversations(user)]
    assert [row.membership["role"] for row in rows] == ["admin", "admin"]
    assert [row.shared for row in rows] == [IS_ADMIN, {}]


def test_a_chat_is_no_feed(client, chat):
    create(chat, "private", "bob")
    wrong = client.feed(chat.store.name.removesuffix("_conversations"))

    with pytest.raises(tideline.ConflictError, match="not a feed"):
        wrong.follow("eve", "private")
    with pytest.raises(tideline.ConflictError, match="not a feed"):
        list(wrong.posts("eve", "private"))
    with pytest.raises(tideline.ConflictError):
        wrong.create_stores()
    assert list(chat.members("private")) == ["ana", "bob"]


def test_a_recall_removes_edit_history_and_reactions(chat):
    create(chat, "edits", "bob", "cy")
    chat.change("edits", by="ana", edit=Edit(1, {"text": "hi"}, keep_earlier=5))
    chat.add_reaction("edits", 1, "cy", "👍")
    assert chat.add_reaction("edits", 1, "bob", "👍").reaction_count == 2
    assert [each.user for each in chat.reactions("edits", 1, page_size=1)] == ["bob", "cy"]
    assert chat.remove_reaction("edits", 1, "cy", "👍").reaction_changed

    [entry] = chat.history("bob", "edits")
    assert [each.message for each in entry.earlier] == [{"text": "hello"}]
    assert entry.reactions == {"👍": ReactionCount(1, ["bob"], mine=True)}

    chat.change("edits", by="ana", recall=Recall(1, keep=["sender"]))
    [entry] = chat.history("bob", "edits")
    assert (entry.message, entry.earlier, entry.reactions) == ({"sender": "ana"}, [], {})
    assert list(chat.reactions("edits", 1, seen_by="bob")) == []


def test_an_entry_tells_an_edit_from_a_reaction(chat):
    create(chat, "marks", "gil")
    chat.add_reaction("marks", 1, "gil", "👍")
    chat.edit("marks", 1, {"replies": Increment()})
    [entry] = chat.history("gil", "marks")
    assert (entry.revision, entry.edit_id) == (2, None)

    edit = chat.edit("marks", 1, {"text": "hi"})
    chat.remove_reaction("marks", 1, "gil", "👍")
    chat.await_delivery("marks")

    [entry] = chat.history("gil", "marks")
    assert entry.edit_id == edit.change_id > 1
    assert chat.store.get("marks", 1).edit_id == edit.change_id
    assert chat.sync("gil").events[-1].entry.edit_id == edit.change_id


@pytest.mark.parametrize("kind", ["messenger", "feed"])
def test_conversations_are_found_by_their_meta(client, kind):
    prefix = f"titles-{secrets.token_hex(4)}"
    getattr(client, kind)(prefix).create_stores(meta_index={"title": "text"}, language="en")
    titled = client.messenger(prefix)
    titled.change("team", join=["ana"], meta={"title": "Running club"})

    hits = titled.store.search_meta(query.match("title", "run"))
    assert [hit.item.timeline for hit in hits] == ["team"]


def test_history_goes_both_ways_and_list_and_badge_count_mentions_alike(chat):
    create(chat, "long", "dora", "eve")
    for number in range(2, 10):
        chat.send("long", "ana", {"text": "x"} if number % 4 else {"thread": 1, "for": "dora"})

    middle = chat.around("dora", "long", 5, limit=4)
    assert (ids(middle.entries), middle.before, middle.start) == ([6, 5, 4, 3], 3, 7)
    assert ids(chat.history("dora", "long", start=middle.start, page_size=2)) == [7, 8, 9]
    assert ids(chat.around("dora", "long", datetime(2000, 1, 1, tzinfo=UTC), limit=2).entries) == [
        1
    ]
    assert ids(chat.history("dora", "long", where_message={"thread": 1})) == [8, 4]

    counts = {"mentions": {"for": "dora"}, "polls": Field("poll").exists()}
    options = {"where_message": ~Field("thread").exists(), "counts": counts}
    [row] = chat.conversations("dora", **options)
    badge = chat.unread("dora", **options)
    assert (row.unread, row.counts) == (7, {"mentions": 2, "polls": 0})
    assert (badge.messages, badge.counts) == (7, row.counts)

    chat.mark_read("long", "eve", 9)
    assert chat.read_by("long", 9) == ReadBy(read=1, recipients=2)
    due = chat.roster("long", at=9, without_sender=True, unread=True)
    assert [each.user for each in due] == ["dora"]


def test_a_home_feed_merges_ordinary_authors_and_celebrities(client):
    feed = client.feed(f"feed-{secrets.token_hex(4)}").create_stores(fan_out_members_max=2)
    first = feed.post("ana", {"text": "a1"}, key="k")
    assert feed.post("ana", {"text": "a1"}, key="k").duplicate
    for user in ("bob", "cy", "dora"):
        feed.follow(user, "star")
    feed.follow("bob", "ana")
    feed.post("star", {"text": "s1"})
    feed.add_reaction("ana", first.id, "eve", "like")
    feed.messenger.await_delivery("star")

    page = feed.home("bob", page_size=1).page()
    assert [post.timeline for post in page.items] == ["star"]
    [post] = feed.home("bob").page(page.next_token).items
    assert post.reactions == {"like": ReactionCount(1, ["eve"], mine=False)}
    with pytest.raises(tideline.InvalidRequestError, match="INVALID_TOKEN"):
        feed.home("cy").page(page.next_token)

    feed.unfollow("bob", "ana")
    assert feed.home("bob").page(page.next_token).items == []
