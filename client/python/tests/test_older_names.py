"""An older name makes the same request as its replacement, and no warning."""

from collections.abc import Callable, Iterable
from typing import Any, NoReturn, get_overloads

import pytest
from google.protobuf.message import Message

import tideline
from tideline.messenger import Delete, Edit, PurgeEarlier, React, Recall

pytestmark = pytest.mark.filterwarnings("error::DeprecationWarning")

ONE, OTHER = tideline.Field("one").exists(), tideline.Field("other").exists()
ROLES = {"ana": {"role": "admin"}}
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
    ("name", "older", "present", "value"),
    [
        ("history", "where", "where_message", ONE),
        ("around", "where", "where_message", ONE),
        ("feed", "where", "where_message", ONE),
        ("feed", "member_where", "where_member", ONE),
        ("home", "where", "where_message", ONE),
        ("home", "member_where", "where_member", ONE),
        ("posts", "where", "where_message", ONE),
        ("conversations", "where", "where_member", ONE),
        ("conversations", "message_where", "where_message", ONE),
        ("unread", "where", "where_member", ONE),
        ("unread", "message_where", "where_message", ONE),
        ("unread", "as_delivered", "from_inbox", True),
        ("roster", "where", "where_member", ONE),
        ("sync", "message_where", "where_message", ONE),
        ("edit", "where", "only_if", ONE),
        ("store.update", "where", "only_if", ONE),
        ("meta.update", "where", "only_if", ONE),
        ("store.conversations", "where", "where_message", ONE),
        ("store.conversations", "membership_where", "where_member", ONE),
        ("change", "members", "share", ROLES),
        ("change", "update", "edit", Edit(1, {"text": "hi"})),
        ("change", "update", "recall", Recall(1)),
        ("change", "update", "delete", Delete(1)),
        ("change", "update", "add_reaction", LIKE),
        ("change", "update", "purge_earlier", PurgeEarlier(1)),
    ],
)
def test_an_older_keyword_makes_the_same_request(
    client: tideline.Client,
    request_of: Callable[..., Message],
    name: str,
    older: str,
    present: str,
    value: object,
) -> None:
    call = calls(client)[name]
    wanted = request_of(call, **{present: value})

    assert request_of(call, **{older: value}) == wanted
    assert request_of(call) != wanted


def test_the_older_fields_of_a_part_make_the_same_step(
    client: tideline.Client, request_of: Callable[..., Message]
) -> None:
    change = calls(client)["change"]
    removal = request_of(change, update=React(1, "bob", "like", remove=True))
    guarded = request_of(change, delete=Delete(1, where=ONE))

    assert request_of(change, remove_reaction=LIKE) == removal
    assert request_of(change, delete=Delete(1, only_if=ONE)) == guarded
    assert request_of(change, delete=Delete(1)) != guarded


def test_a_tail_obeys_the_older_name_of_its_filter(client: tideline.Client) -> None:
    chat = client.messenger("chat")
    older = chat.tail("ana", state=True, message_where=ONE)._request()

    assert older == chat.tail("ana", state=True, where_message=ONE)._request()
    assert older.HasField("message_filter")


def test_both_names_of_a_filter_hold(
    client: tideline.Client, request_of: Callable[..., Message]
) -> None:
    history = calls(client)["history"]

    assert request_of(history, where_message=ONE, where=OTHER) == request_of(
        history, where_message=ONE & OTHER
    )


@pytest.mark.parametrize(
    "parts",
    [
        {"recall": Recall(1), "delete": Delete(1)},
        {"update": LIKE, "remove_reaction": LIKE},
        {"add_reaction": React(1, "bob", "like", remove=True)},
    ],
)
def test_a_step_refuses_parts_that_contradict_each_other(
    client: tideline.Client, parts: dict[str, object]
) -> None:
    with pytest.raises(tideline.InvalidRequestError) as refused:
        calls(client)["change"](**parts)

    assert refused.value.reason == "MALFORMED_REQUEST"


def test_superseded_calls_name_their_replacement(client: tideline.Client) -> None:
    messenger = type(client.messenger("chat"))

    assert "add_reaction" in vars(messenger.react)["__deprecated__"]
    assert "where_member" in vars(get_overloads(messenger.roster)[-1])["__deprecated__"]
