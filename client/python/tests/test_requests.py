"""Each option of a call reaches its field of the request."""

from collections.abc import Callable, Iterable
from operator import attrgetter
from typing import Any, NoReturn

import pytest
from google.protobuf.message import Message

import tideline
from tideline.messenger import Delete, React, Recall

ONE = tideline.Field("one").exists()
LIKE = React(1, "bob", "like")

Call = Callable[..., object]


class RequestedError(Exception):
    """Carries a request out of the client, instead of sending it."""


@pytest.fixture
def request_of(client: tideline.Client, monkeypatch: pytest.MonkeyPatch) -> Callable[..., Message]:
    def stop(request: Any, *_rest: object, **_options: object) -> NoReturn:
        raise RequestedError(request)

    def request_of(call: Call, **options: object) -> Message:
        with pytest.raises(RequestedError) as stopped:
            list(as_iterable(call(**options)))
        request: Message = stopped.value.args[0]
        return request

    monkeypatch.setattr(client._caller, "call", stop)
    return request_of


def as_iterable(result: object) -> Iterable[object]:
    """Lists make their request only when they are iterated."""
    assert isinstance(result, Iterable)
    return result


def calls(client: tideline.Client) -> dict[str, Call]:
    chat, feed, rooms = client.messenger("chat"), client.feed("feed"), client.store("rooms")
    feed._is_known_as_feed = True
    return {
        "history": lambda **o: chat.history("ana", "team", **o),
        "around": lambda **o: chat.around("ana", "team", 1, **o),
        "feed": lambda **o: chat.feed("ana", **o),
        "home": lambda **o: feed.home("ana", **o),
        "posts": lambda **o: feed.posts("ana", "bob", **o),
        "conversations": lambda **o: chat.conversations("ana", **o),
        "unread": lambda **o: chat.unread("ana", **o),
        "roster": lambda **o: chat.roster("team", **o),
        "sync": lambda **o: chat.sync("ana", state=True, **o),
        "edit": lambda **o: chat.edit("team", 1, {"n": 1}, key="k", **o),
        "change": lambda **o: chat.change("team", key="k", **o),
        "store.update": lambda **o: rooms.update("team", 1, {"n": 1}, key="k", **o),
        "meta.update": lambda **o: rooms.meta.update("team", {"n": 1}, key="k", **o),
        "store.conversations": lambda **o: rooms.conversations(memberships=("m", "ana"), **o),
    }


@pytest.mark.parametrize(
    ("name", "option", "field"),
    [
        ("history", "where_message", "filter"),
        ("around", "where_message", "filter"),
        ("feed", "where_message", "filter"),
        ("feed", "where_member", "membership_filter"),
        ("home", "where_message", "filter"),
        ("home", "where_member", "membership_filter"),
        ("posts", "where_message", "filter"),
        ("conversations", "where_member", "membership_filter"),
        ("conversations", "where_message", "message_filter"),
        ("unread", "where_member", "membership_filter"),
        ("unread", "where_message", "message_filter"),
        ("roster", "where_member", "filter"),
        ("sync", "where_message", "message_filter"),
        ("edit", "only_if", "condition"),
        ("store.update", "only_if", "condition"),
        ("meta.update", "only_if", "condition"),
        ("store.conversations", "where_message", "message_filter"),
        ("store.conversations", "where_member", "memberships.filter"),
    ],
)
def test_a_filter_reaches_its_field(
    client: tideline.Client, request_of: Callable[..., Message], name: str, option: str, field: str
) -> None:
    request = request_of(calls(client)[name], **{option: ONE})

    assert attrgetter(field)(request).exists == "one"


def test_a_tail_has_its_filter(client: tideline.Client) -> None:
    tail = client.messenger("chat").tail("ana", state=True, where_message=ONE)

    assert tail._request().message_filter.exists == "one"


@pytest.mark.parametrize(
    ("name", "field"), [("conversations", "from_inbox"), ("unread", "as_delivered")]
)
def test_only_from_inbox_lets_an_answer_lag(
    client: tideline.Client, request_of: Callable[..., Message], name: str, field: str
) -> None:
    call = calls(client)[name]

    assert getattr(request_of(call, from_inbox=True), field)
    assert not getattr(request_of(call), field)


def test_the_part_of_a_step_has_its_condition_and_direction(
    client: tideline.Client, request_of: Callable[..., Message]
) -> None:
    change = calls(client)["change"]

    assert request_of(change, delete=Delete(1, only_if=ONE)).update.condition.exists == "one"
    assert request_of(change, remove_reaction=LIKE).update.reaction.remove
    assert not request_of(change, add_reaction=LIKE).update.reaction.remove


@pytest.mark.parametrize(
    "parts",
    [
        {"recall": Recall(1), "delete": Delete(1)},
        {"add_reaction": LIKE, "remove_reaction": LIKE},
    ],
)
def test_a_step_refuses_parts_that_contradict_each_other(
    client: tideline.Client, parts: dict[str, object]
) -> None:
    with pytest.raises(tideline.InvalidRequestError) as refused:
        calls(client)["change"](**parts)

    assert refused.value.reason == "MALFORMED_REQUEST"
