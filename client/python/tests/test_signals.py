import asyncio
import secrets

import pytest

import tideline


@pytest.fixture(scope="module")
def prefix():
    return f"signals-{secrets.token_hex(4)}"


@pytest.fixture(scope="module")
def chat(client, prefix):
    return client.messenger(prefix).create_stores()


def texts(event):
    return [(each.user, each.text) for each in event.signals]


def test_a_member_sees_typing_until_it_is_cleared(chat):
    chat.join("typed", ["ana", "bob"])
    with chat.signals("bob", ["typed"]) as tail, chat.signals("eve", ["typed"]) as stranger:
        chat.typing("typed", "ana")
        assert next(event for event in tail if event.signals).signals[0].name == "typing"
        assert next(stranger).error.reason == "NOT_A_MEMBER"
        with pytest.raises(tideline.TidelineError, match="not a member"):
            chat.typing("typed", "eve")
        chat.clear_signal("typed", "ana", "typing")
        assert next(tail).signals == []


def test_an_answer_grows_and_is_one_message(chat):
    chat.join("asked", ["ana", "bot"])

    def model(tail):
        for piece, shown in (("天气 ", "天气 "), ("😀", "天气 😀")):
            yield piece
            assert any(texts(event) == [("bot", shown)] for event in tail)

    with chat.signals("ana", ["asked"]) as tail:
        chat.stream_answer("asked", "bot", model(tail), key="a")
        assert any(not event.signals for event in tail)
    assert [entry.message for entry in chat.history("ana", "asked")] == [
        {"sender": "bot", "text": "天气 😀", "draft": "draft:af63dc4c8601ec8c"}
    ]


def test_a_model_that_fails_leaves_no_message(chat, address, prefix):
    chat.join("failed", ["bot"])

    async def answer():
        async with tideline.aio.Client(address, timeout=120) as client:
            messenger = client.messenger(prefix)

            async def model():
                yield "half"
                async with messenger.signals("bot", ["failed"]) as tail:
                    async for event in tail:
                        if texts(event) == [("bot", "half")]:
                            raise LookupError("no credit")

            await messenger.stream_answer("failed", "bot", model())

    with pytest.raises(LookupError, match="no credit"):
        asyncio.run(answer())
    assert list(chat.history("bot", "failed")) == []
    with chat.signals("bot", ["failed"]) as tail:
        assert next(tail).signals == []
