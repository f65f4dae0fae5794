import asyncio
import copy
import random
from datetime import UTC, datetime, timedelta

import pytest
from agents import (
    Agent,
    Model,
    ModelResponse,
    Runner,
    Session,
    SessionSettings,
    SQLiteSession,
    Usage,
    function_tool,
)
from openai.types.responses import ResponseFunctionToolCall, ResponseOutputMessage

import tideline
from tideline.openai_agents import TidelineSessions

SCREENSHOT = random.Random(1).randbytes(6_000_000).hex()


@pytest.fixture
def sessions(client, name):
    return TidelineSessions(client, name)


class ScriptedModel(Model):
    """Calls the tool after each question, and then answers."""

    def __init__(self):
        self.inputs = []

    async def get_response(self, system_instructions, input, *_, **__):  # noqa: A002
        self.inputs.append(copy.deepcopy(input))
        n = str(len(self.inputs))
        if input[-1].get("role") == "user":
            output = ResponseFunctionToolCall(**call(n))
        else:
            text = {"type": "output_text", "text": f"I see {len(input)} items", "annotations": []}
            output = ResponseOutputMessage(
                id=n, type="message", role="assistant", status="completed", content=[text]
            )
        return ModelResponse([output], Usage(), None)

    def stream_response(self, *_, **__):
        raise AssertionError("the test does not stream")


@function_tool
def screenshot() -> str:
    return SCREENSHOT


def user(text):
    return {"role": "user", "content": text}


def call(call_id):
    return {"type": "function_call", "call_id": call_id, "name": "screenshot", "arguments": "{}"}


def result(call_id, output="ok"):
    return {"type": "function_call_output", "call_id": call_id, "output": output}


@pytest.mark.parametrize("seed", range(3))
def test_seeded_calls_answer_as_those_of_the_sqlite_session(sessions, seed):
    draw = random.Random(seed)
    pairs = [(sessions.session(each), SQLiteSession(each)) for each in "ab"]

    def item():
        text = draw.choice(["a", "é👍", "\ud83d", "\0"]) * draw.choice([0, 1, 9, 9, 9, 120_000])
        return user(text) | {"more": draw.choice([None, 2**70, 0.1, [], {"a": [True]}])}

    async def compare():
        for step in range(150):
            method, *arguments = draw.choice(
                [("add_items", [item() for _ in range(draw.randrange(4))])] * 4
                + [("get_items", draw.choice([None, 0, 1, 3, 99]))] * 4
                + [("pop_item",)] * 3
                + [("clear_session",)]
            )
            ours, theirs = [await getattr(each, method)(*arguments) for each in draw.choice(pairs)]
            assert ours == theirs, f"step {step}: {method}"

    asyncio.run(compare())


def test_the_runner_shows_its_model_the_same_history_across_a_kill(node, client, name):
    def converse(open_session, between):
        model = ScriptedModel()
        agent = Agent(name="viewer", model=model, tools=[screenshot])
        first = asyncio.run(Runner.run(agent, "look", session=open_session()))
        between()
        second = asyncio.run(Runner.run(agent, "again", session=open_session()))
        items = asyncio.run(open_session().get_items())
        return [first.final_output, second.final_output], items, model.inputs

    def restart():
        node.kill()
        node.start()

    sqlite = SQLiteSession("ana")
    found = converse(lambda: TidelineSessions(client, name).session("ana"), restart)
    assert found == converse(lambda: sqlite, lambda: None)
    assert found[0] == ["I see 3 items", "I see 7 items"]
    assert found[1][2]["output"] == SCREENSHOT


def test_each_method_of_the_interface_is_implemented(sessions):
    methods = {name for name in vars(Session) if not name.startswith("_")}
    assert "get_items" in methods
    assert methods <= set(dir(sessions.session("ana")))


@pytest.mark.parametrize("limit", [512 << 10, 1 << 20])
def test_emoji_at_each_size_limit_read_as_from_the_sqlite_session(sessions, limit):
    async def written(session):
        # An emoji takes 4 bytes, or 12 if JSON escapes it.
        for emoji in (limit // 4, limit // 12):
            for shift in range(4):
                await session.add_items([user("a" * shift + "😀" * (emoji - 2 * shift))])
        return await session.get_items()

    assert asyncio.run(written(sessions.session("a"))) == asyncio.run(written(SQLiteSession("a")))


def test_a_window_has_no_result_without_its_call(sessions):
    items = [user("go"), call("1"), call("2"), result("1"), result("2"), user("thanks")]
    session = sessions.session("ana", session_settings=SessionSettings(limit=2))
    assert isinstance(session, Session)
    asyncio.run(session.add_items(items))
    assert asyncio.run(session.get_items()) == [user("thanks")]
    assert asyncio.run(session.get_items(4)) == [call("2"), result("2"), user("thanks")]
    assert asyncio.run(session.get_items(5)) == items[1:]


def test_a_long_turn_is_kept_whole(sessions):
    session = sessions.session("long")
    turn = [user(str(number)) for number in range(1_100)]

    asyncio.run(session.add_items(turn))

    assert asyncio.run(session.get_items()) == turn


def test_concurrent_turns_of_several_megabytes_do_not_mix(sessions):
    turns = [[result(f"{turn}-{n}", "x" * 400_000) for n in range(10)] for turn in range(4)]
    session = sessions.session("ana")

    async def add():
        await asyncio.gather(*map(session.add_items, turns))
        return await session.get_items()

    items = asyncio.run(add())
    found = [items[start : start + 10] for start in range(0, len(items), 10)]
    assert sorted(found, key=lambda turn: turn[0]["call_id"]) == turns


def test_concurrent_pops_get_different_items_and_free_their_pieces(client, name, sessions):
    texts = [str(n) * 600_000 for n in range(6)]
    session = sessions.session("ana")

    async def pop():
        await session.add_items([user(text) for text in texts])
        return await asyncio.gather(*(session.pop_item() for _ in range(8)))

    assert sorted(item["content"] for item in asyncio.run(pop()) if item) == texts
    assert list(client.store(name).scan(("ana", "items-values.py"), messages_only=True)) == []


def test_a_missing_piece_is_an_error(client, name, sessions):
    asyncio.run(sessions.session("ana").add_items([user("x" * 600_000)]))
    client.store(name).delete(("ana", "items-values.py"), 2)
    with pytest.raises(tideline.NotFoundError, match="lacks entry 2"):
        asyncio.run(sessions.session("ana").get_items())


def test_empty_and_idle_sessions_can_be_deleted(sessions):
    session, now, day = sessions.session("ana"), datetime.now(UTC), timedelta(days=1)
    asyncio.run(session.clear_session())
    asyncio.run(session.add_items([user("hello")]))
    assert asyncio.run(sessions.delete_idle_sessions(now - day)) == []
    assert asyncio.run(sessions.delete_idle_sessions(now + day)) == ["ana"]
    assert asyncio.run(session.get_items()) == []


def test_bad_arguments_are_named(sessions):
    with pytest.raises(ValueError, match="session_id is ''"):
        sessions.session("")
    with pytest.raises(ValueError, match="limit is -1"):
        asyncio.run(sessions.session("ana").get_items(-1))
