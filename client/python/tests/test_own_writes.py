"""A user's reads name their recent writes."""

import time
from typing import Any

import pytest
from google.protobuf.message import Message

import tideline
from tideline.v1 import cursor_pb2

Named = list[list[tuple[str, int, int]]]


@pytest.fixture
def named(client: tideline.Client, monkeypatch: pytest.MonkeyPatch) -> Named:
    """The own writes of each read. No request reaches a node, and the clock stands still."""
    named: Named = []

    def answer(request: Any, reply_type: Any, *_rest: object, **_options: object) -> Message:
        reply: Message = reply_type()
        if isinstance(reply, cursor_pb2.CommitCursorsResponse):
            reply.results.add().cursor.sequence_id = 6
        elif "sequence_id" in reply.DESCRIPTOR.fields_by_name:
            reply = reply_type(sequence_id=7)
        else:
            named.append(
                [
                    (
                        one.timeline.fields[0].string_value,
                        one.sent_sequence_id,
                        one.read_sequence_id,
                    )
                    for one in request.own_writes
                ]
            )
        return reply

    now = time.monotonic()
    monkeypatch.setattr(time, "monotonic", lambda: now)
    monkeypatch.setattr(client._caller, "attempt", answer)
    return named


def test_reads_name_their_users_writes_for_ten_seconds(
    client: tideline.Client, named: Named, monkeypatch: pytest.MonkeyPatch
) -> None:
    client.messenger("own").send("team", "ana", {"text": "hello"})
    client.messenger("own").mark_read("team", "ana", 6)
    client.messenger("own").change("club", by="ana", message={"text": "hello"})

    chat = client.messenger("own")
    list(chat.conversations("ana", from_inbox=True))
    chat.unread("ana", from_inbox=True)
    list(chat.feed("ana"))
    list(chat.feed("bob"))
    list(client.messenger("foreign").feed("ana"))
    later = time.monotonic() + 11
    monkeypatch.setattr(time, "monotonic", lambda: later)
    list(chat.feed("ana"))

    own = [("team", 7, 6), ("club", 7, 0)]
    assert named == [own, own, own, [], [], []]


def test_a_read_names_only_the_newest_hundred_conversations(
    client: tideline.Client, named: Named
) -> None:
    chat = client.messenger("many")
    for index in range(101):
        chat.mark_read(f"c{index}", "ana", 6)
    list(chat.feed("ana"))
    assert named == [[(f"c{index}", 0, 6) for index in range(1, 101)]]
