import pickle
from datetime import UTC, datetime, timedelta
from uuid import UUID

import pytest

import tideline
from tideline import Field, InvalidRequestError, query


@pytest.mark.parametrize(
    "value", [{1: "a"}, {"a": b"x"}, {"a"}, [timedelta(1)], tideline.Increment()]
)
def test_a_value_without_a_stored_form_is_refused_by_field(store, room, value):
    with pytest.raises(TypeError, match=r'message\.fields\["odd"\]'):
        store.append(room, {"odd": value})


def test_a_value_that_contains_itself_is_too_deep(store, room):
    loop = [1]
    loop.append(loop)
    with pytest.raises(InvalidRequestError, match=r"TOO_DEEP.*limit 64 levels"):
        store.append(room, {"loop": loop})


def test_values_keep_their_python_types(store, room):
    message = {"a": 1, "b": 1.0, "c": True, "d": {"a": 1, "b": 1.0, "c": True}}
    read = store.get(room, store.append(room, message).id)
    assert repr(read.message) == repr(message)


def test_a_string_is_not_taken_for_a_list_of_its_letters(store, room):
    with pytest.raises(TypeError, match="timelines must be a list"):
        store.heads("room")
    with pytest.raises(TypeError, match="fields must be a list"):
        store.get(room, 1, fields="text")


def test_conditions_refuse_the_keywords_that_would_drop_one_side():
    with pytest.raises(TypeError, match="combine filters"):
        _ = 1 < Field("n") < 3
    with pytest.raises(TypeError, match="combine queries"):
        _ = query.exists("a") and query.exists("b")


@pytest.mark.parametrize("address", ["", "http://localhost", "::1", "a:0", "a:65536", "a:1,"])
def test_a_malformed_address_is_refused(address):
    with pytest.raises(ValueError, match="must be like host"):
        tideline.Client(address)


def test_a_token_is_never_sent_in_plain_text_or_shown(address):
    with pytest.raises(ValueError, match="a token needs tls"):
        tideline.Client(address, token="secret")
    with (
        tideline.Client(address, tls=tideline.Tls(), token="sec\nret") as client,
        pytest.raises(ValueError, match="copy it again") as refusal,
    ):
        client.store("any").get("room", 1)
    assert "sec" not in str(refusal.value)


def test_a_ttl_that_would_mean_for_ever_is_refused(client):
    with pytest.raises(ValueError, match="at least a second"):
        client.create_store("never", {"name": str}, ttl=timedelta(0))


def test_an_error_has_its_class_and_key_and_survives_pickling(store, room):
    with pytest.raises(tideline.ConflictError) as refusal:
        store.append(room, {"text": "a"}, expected_last_id=7)
    error = pickle.loads(pickle.dumps(refusal.value))
    assert (error.reason, error.limit) == ("CONDITION_FAILED", "7")
    assert store.append(room, {"text": "a"}, key=error.key).id == 1
    assert store.append(room, {"text": "a"}, key=error.key).duplicate


def test_a_closed_client_says_so(address):
    client = tideline.Client(address)
    client.close()
    with pytest.raises(tideline.TidelineError, match="CLIENT_CLOSED"):
        client.store("any").get("room", 1)


def test_a_uuid_stands_for_its_string(store, test):
    one = UUID(int=1)
    room, text = (test, one), str(one)
    store.append(room, {"a": one, "b": [one], "c": {"d": one}}, key=one)
    [entry] = store.scan(room, where={"a": one})
    assert (entry.timeline, entry.message) == (
        (test, text),
        {"a": text, "b": [text], "c": {"d": text}},
    )
    assert store.append((test, text), entry.message, key=text).duplicate
    store.cursors.commit(room, one, 1)
    assert store.cursors.get(room, one) == store.cursors.get(room, text) == 1
    with store.tail({room: 0}) as tail:
        assert (next(tail).id, tail.positions) == (1, {(test, text): 1})


def test_a_datetime_is_stored_as_typescript_stores_a_date(store, room):
    time = datetime.fromisoformat("1970-01-01T01:00:01.500999+01:00")
    store.append(room, {"due": time, "tool": {"due": time}})
    assert store.get(room, 1).message == {"due": 1500, "tool": {"due": "1970-01-01T00:00:01.500Z"}}
    for field in (Field("due"), Field("tool.due")):
        filters = [
            field == time,
            field < datetime(1971, 1, 1, tzinfo=UTC),
            field != time,
            field > time,
        ]
        assert [len(list(store.scan(room, where=each))) for each in filters] == [1, 1, 0, 0]


def test_an_index_with_a_language_finds_word_forms(client, store):
    name, index = f"{store.name}-en", {"text": "text", "due": "date", "tool.due": "date"}
    with pytest.raises(ValueError, match="needs an index"):
        client.create_store(name, {"id": UUID}, language="en")
    english = client.create_store(name, {"id": UUID}, message_index=index, language="en")
    time = datetime(2026, 1, 31, tzinfo=UTC)
    english.append(UUID(int=1), {"text": "it failed", "due": time, "tool": {"due": time}})
    wanted = query.match("text", "fail") & query.term("due", time) & query.term("tool.due", time)
    assert [hit.item.id for hit in english.search(wanted)] == [1]
    client.drop_store(name)
