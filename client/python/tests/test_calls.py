import operator
from datetime import UTC, datetime, timedelta

import pytest

import tideline
from tideline import Field, Gap, GeoPoint, Remove, query
from tideline.v1.timeline_pb2 import RecallResponse


def ids(entries):
    return [entry.id for entry in entries]


def test_a_long_batch_is_cut_into_calls_and_safe_to_repeat(store, room):
    items = [(room, {"i": i}) for i in range(1, 1_202)]
    assert ids(store.append_all(items, key="k")) == list(range(1, 1_202))
    assert all(appended.duplicate for appended in store.append_all(items, key="k"))
    assert [entry.message["i"] for entry in store.scan(room, start=999, stop=1_003)] == [
        *range(999, 1_003)
    ]


def test_cooling_is_refused_without_an_hdd(client):
    with pytest.raises(tideline.InvalidRequestError) as refusal:
        client.create_store("cooling", {"name": str}, cold_after=timedelta(minutes=1))
    assert (refusal.value.field, refusal.value.value) == ("options.cold_after_ms", "60000")


def test_a_refusal_names_the_item_by_its_place_in_the_whole_batch(store, room):
    with pytest.raises(tideline.InvalidRequestError) as refusal:
        store.append_all([(room, {"i": 1})] * 1_001 + [(room, {})])
    assert refusal.value.field.startswith("items[1001].")
    assert ids(refusal.value.results[:1_000]) == list(range(1, 1_001))
    assert store.heads([room])[0].last_id == 1_000


def test_metas_too_large_for_one_request_or_reply_are_all_written_and_read(store, test):
    metas = {(test, str(n)): {"blob": bytes([n]) * 900_000} for n in range(6)}
    store.meta.put_all(metas)
    assert [meta.fields for meta in store.meta.get_all(metas)] == list(metas.values())


def test_an_item_that_fails_raises_with_the_results_of_all(store, test):
    store.meta.put((test, "b"), {"v": 1})
    with pytest.raises(tideline.AlreadyExistsError) as refusal:
        store.meta.put_all({(test, name): {"v": 2} for name in "abc"}, if_absent=True)
    assert [isinstance(result, int) for result in refusal.value.results] == [True, False, True]
    assert [meta.fields["v"] for meta in store.meta.list(test)] == [2, 1, 2]


def test_a_fan_out_without_inboxes_still_reaches_the_conversation(store, room):
    sent = store.fan_out([], {"text": "alone"}, conversation=(store.name, room))
    assert (sent.conversation.id, sent.inboxes) == (1, [])


def test_no_timelines_give_no_results(store):
    assert store.heads([]) == store.sync({}) == list(store.conversations([])) == []


def test_reads_tell_what_is_gone(store, room):
    store.append_all([(room, {"i": i}) for i in range(5)])
    store.trim(room, 2)
    with pytest.raises(tideline.TidelineError, match=r"NOT_RETAINED.* 1 to 2 "):
        next(store.scan(room, start=1))
    for options in ({"skip_gaps": True}, {"backward": True, "page_size": 1}):
        scan = store.scan(room, start=1, **options)
        assert sorted(ids(scan)) == [3, 4, 5]
        assert scan.gaps == [Gap(room, 3)]
    [synced] = store.sync({room: 0}, limit=2)
    assert (ids(synced.entries), synced.position) == ([3, 4], 4)
    assert synced.coverage.trimmed
    with pytest.raises(tideline.TidelineError, match="NOT_RETAINED"):
        store.get(room, 1)


def test_a_scan_from_a_time_goes_on_by_id(store, room):
    first, *_ = store.append_all([(room, {"i": i}) for i in range(3)])
    assert ids(store.scan(room, start=first.time, page_size=1)) == [1, 2, 3]
    assert ids(store.scan(room, start=first.time + timedelta(days=1))) == []


def test_filters(store, room):
    store.append_all([(room, {"n": n, "word": f"w{n}", "tags": [f"t{n}"]}) for n in (1, 2, 3)])
    n, chain = Field("n"), Field("n") == 3
    for other in range(10, 30):
        chain |= n == other
    for where, expected in [
        (n != 2, [1, 3]),
        ((n > 1) & (n <= 2), [2]),
        ((n < 2) | (n >= 3), [1, 3]),
        (~Field("word").startswith("w1"), [2, 3]),
        (Field("tags").contains("t2") & Field("word").exists(), [2]),
        (chain, [3]),
        ({}, [1, 2, 3]),
    ]:
        assert ids(store.scan(room, where=where)) == expected


@pytest.mark.parametrize("compare", ["eq", "ne", "lt", "le", "gt", "ge"])
def test_a_filter_compares_numbers_as_python_does(store, room, compare):
    holds = getattr(operator, compare)
    small = [-1.5, -1, -0.0, 0, 1, 1.0, 1.5, 2]
    large = [-1e19, -(2**63), -(2.0**63), 2**53, 2.0**53, 2**53 + 1, 2**63 - 1, 2.0**63]
    numbers = small + large
    store.append_all([(room, {"price": n, "item": {"price": n}}) for n in numbers])
    store.append(room, {"price": True, "item": {"price": "1"}})
    for operand in numbers:
        expected = [i for i, n in enumerate(numbers, 1) if holds(n, operand)]
        for name in ("price", "item.price"):
            found = ids(store.scan(room, where=holds(Field(name), operand)))
            assert found == expected, (name, operand)


def test_queries_with_order_highlights_and_pages(store, test, room):
    oslo = GeoPoint(59.9, 10.7)
    store.append(room, {"text": "red sky at night", "n": 3, "tool": {"name": "look"}})
    store.append(room, {"text": "night sky", "n": 1, "at": oslo})
    store.append(room, {"text": "grey morning", "n": 2})
    sky = query.match("text", "sky")
    for asked, expected in [
        (sky, [2, 1]),
        (query.phrase("text", "night sky"), [2]),
        (sky & ~query.term("tool.name", "look"), [2]),
        (query.prefix("text", "morn") | query.exists("at") | query.term("n", 7, 8), [3, 2]),
        (query.between("n", 2) & query.between("_time", datetime(2020, 1, 1, tzinfo=UTC)), [3, 1]),
        (query.near("at", oslo, 100), [2]),
        (query.search_box("text", "\ud83d gre", prefix=True), [3]),
    ]:
        assert ids(hit.item for hit in store.search(asked, prefix=test)) == expected

    hits = store.search(sky, prefix=test, sort="-n", highlight=True, page_size=1)
    first = hits.page()
    assert first.items[0].highlights == {
        "text": [[("red ", False), ("sky", True), (" at night", False)]]
    }
    assert hits.page(first.next_token).items[0].item.id == 2
    assert list(store.search(sky, timelines=[])) == []

    store.meta.put(room, {"title": "Weather lore"})
    [hit] = store.search_meta(query.match("title", "lore"), prefix=test)
    assert hit.item.timeline == room


def test_edits_and_deletions(store, test, room):
    store.append_all([(room, {"text": "a", "draft": True})] * 2)
    with pytest.raises(tideline.ConflictError):
        store.update(room, 1, {"text": "b"}, only_if={"draft": False})
    assert store.update(room, 1, {"draft": Remove()}, expected_revision=0).change_id == 3
    with pytest.raises(tideline.InvalidRequestError, match="announce"):
        store.delete(room, 2, announce=False)
    assert store.delete(room, 2, announce=True) == 4
    kept, _, change = store.scan(room)
    assert list(store.scan(room, backward=True, limit=1, messages_only=True)) == [kept]
    assert (kept.message, change.change, change.target_id) == ({"text": "a"}, "deleted", 2)

    store.meta.put(room, {"a": 1, "b": 2})
    store.meta.update(room, {"a": Remove(), "c": 3})
    assert store.meta.get(room, fields=["a", "c"]).fields == {"c": 3}
    assert store.meta.delete(room)
    store.delete_timeline(room)
    assert [(head.timeline, head.epoch) for head in store.timelines(test)] == [(room, 1)]


def test_the_second_removal_can_tell(store, room):
    store.append_all([(room, {"text": "a", "replies": 1})] * 2)
    won = tideline.Removed(3)
    assert [store.try_delete(room, 2, key=key) for key in "abab"] == [won, None, won, None]
    assert store.try_recall(room, 1, keep=["replies"]).change_id == 4
    assert store.try_recall(room, 1, keep="replies") is None
    assert store.get(room, 1).message == {"replies": 1}
    assert [store.try_delete_timeline(room), store.try_delete_timeline(room)] == [True, False]


def test_a_removal_whose_first_answer_is_lost_for_good_is_not_guessed(store, room, monkeypatch):
    monkeypatch.setattr(store._caller, "call", lambda *_: RecallResponse())
    with pytest.raises(tideline.TidelineError, match=r"OUTCOME_UNKNOWN.*may or may not"):
        store.try_recall(room, 1)


def test_cursors(store, test, room):
    store.append_all([(room, {"text": "a"})] * 2)
    assert store.cursors.commit_all("ana", {room: 2}) == [2]
    store.cursors.commit(room, "bob", 1)
    assert store.cursors.get_all("ana", [room, (test, "other")]) == [2, 0]
    listed = store.cursors.list(room, page_size=1)
    assert [(cursor.reader, cursor.id) for cursor in listed] == [("ana", 2), ("bob", 1)]


def test_a_manual_store_with_one_identifier_field(client, store):
    name = f"{store.name}-manual"
    manual = client.create_store(name, {"n": int}, sequence_mode="manual")
    client.create_store(name, {"n": int}, exist_ok=True).put(7, -5, {"text": "a"})
    with pytest.raises(tideline.AlreadyExistsError):
        manual.put(7, -5, {"text": "b"})
    [synced] = manual.sync({(7,): None})
    assert (synced.timeline, ids(synced.entries)) == (7, [-5])
    client.drop_store(name)
