import asyncio
import operator
import random
from datetime import timedelta
from typing import Annotated, TypedDict

import pytest
from langchain_core.language_models import FakeListChatModel
from langchain_core.messages import HumanMessage, RemoveMessage
from langgraph.checkpoint.base import BaseCheckpointSaver, empty_checkpoint
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.types import Command, Send, interrupt

import tideline
from tideline.langgraph import TidelineSaver


class Chat(MessagesState):
    notes: Annotated[list[str], operator.add]


@pytest.fixture
def saver(client, name):
    return TidelineSaver(client, name)


def thread(name, **more):
    return {"configurable": {"thread_id": name, "checkpoint_ns": "", **more}}


def chat(saver, *, asks=False):
    """Its two lists grow in turns, which breaks their ranges."""

    def answer(state):
        model = FakeListChatModel(responses=[f"{len(state['messages']):04}" * 250])
        return {"messages": [model.invoke(state["messages"][-1:])]}

    def note(state):
        return {"notes": [interrupt("send it?") if asks else f"{len(state['notes']):04}" * 50]}

    builder = StateGraph(Chat).add_sequence([answer, note]).add_edge(START, "answer")
    return builder.compile(checkpointer=saver)


def talk(graph, name, turns):
    for turn in range(turns):
        state = graph.invoke({"messages": [HumanMessage(f"{turn:04}?" * 200)]}, thread(name))
    return state


def stored_bytes(store, name):
    return sum(
        len(field) + len(value if isinstance(value, bytes | str) else repr(value))
        for part in ("steps.py", "values.py")
        for entry in store.scan((name, part), messages_only=True)
        for field, value in entry.message.items()
    )


def put(saver, name, checkpoint, values, parent=None, **metadata):
    versions = dict.fromkeys(values, 1)
    body = empty_checkpoint() | {"id": checkpoint, "ts": "", "channel_values": values}
    config = thread(name, checkpoint_id=parent)
    return saver.put(config, body | {"channel_versions": versions}, metadata, versions)


def ids(found):
    return [each.checkpoint["id"] for each in found]


def test_a_graph_resumes_and_forks_across_a_kill_and_a_split(node, client, name, saver):
    large = random.Random(1).randbytes(6_000_000).hex()
    config = thread("ana")
    paused = chat(saver, asks=True).invoke({"messages": [HumanMessage(large)]}, config)
    assert paused["__interrupt__"][0].value == "send it?"

    node.kill()
    node.start()
    [partition] = node.run("partition", "list", name)
    between_steps_and_values = "ana,t"
    node.run("partition", "split", str(partition["partition_id"]), "--at", between_steps_and_values)
    assert len(node.run("partition", "list", name)) == 2

    graph = chat(TidelineSaver(client, name), asks=True)
    asked = graph.get_state(config)
    assert [each.value for each in asked.interrupts] == ["send it?"]
    resumed = graph.invoke(Command(resume="yes"), config)
    assert (resumed["messages"], resumed["notes"]) == (paused["messages"], ["yes"])
    assert resumed["messages"][0].content == large
    original = graph.get_state(config).config

    size = stored_bytes(client.store(name), "ana")
    fork = graph.update_state(asked.config, {"messages": [HumanMessage("wait")]}, "answer")
    node.kill()
    node.start()
    graph.invoke(None, fork)
    forked = graph.invoke(Command(resume="no"), config)
    assert forked["messages"][:2] == paused["messages"]
    assert (forked["messages"][2].content, forked["notes"]) == ("wait", ["no"])
    assert graph.get_state(original).values == resumed
    assert stored_bytes(client.store(name), "ana") - size < 20_000


def test_twice_the_turns_write_at_most_2_2_times_the_bytes(client, name, saver):
    graph, store = chat(saver), client.store(name)
    talk(graph, "short", 50)
    state = talk(graph, "long", 100)
    short, long = stored_bytes(store, "short"), stored_bytes(store, "long")
    print(f"50 turns: {short} bytes, 100 turns: {long} bytes")
    assert long <= 2.2 * short
    assert graph.get_state(thread("long")).values == state
    assert (len(state["messages"]), len(state["notes"])) == (200, 100)


@pytest.mark.parametrize("durability", ["sync", "async", "exit"])
def test_parallel_subgraphs_have_the_history_that_they_have_in_memory(saver, durability):
    class Work(TypedDict):
        done: Annotated[list[str], operator.add]

    def work(state):
        [job] = state["done"]
        return {"done": [interrupt(job) if job == "b" else job * 900]}

    async def history(checkpointer):
        inner = StateGraph(Work).add_node(work).add_edge(START, "work").compile()
        builder = StateGraph(Work).add_node("inner", inner)
        builder.add_conditional_edges(
            START, lambda _: [Send("inner", {"done": [j]}) for j in "abc"]
        )
        graph = builder.compile(checkpointer=checkpointer)
        await graph.ainvoke({"done": []}, thread("t"), durability=durability)
        await graph.ainvoke(Command(resume="approved"), thread("t"), durability=durability)
        return [(s.values, s.next, s.metadata) async for s in graph.aget_state_history(thread("t"))]

    found = asyncio.run(history(saver))
    assert found == asyncio.run(history(InMemorySaver()))
    assert found[0][0] == {"done": ["a", "a" * 900, "b", "approved", "c", "c" * 900]}


@pytest.mark.parametrize("seed", range(3))
def test_branches_and_early_writes_read_back_in_any_order(saver, seed):
    """All checkpoints have the same version numbers, and their ids are not in order."""
    draw = random.Random(seed)
    names = [f"{n + draw.choice([0, 0, 0, -5]) + 5:03}-{n}" for n in range(40)]
    lists, writes = {None: []}, {each: [] for each in names}
    for n, checkpoint in enumerate(names):
        for task in range(2):
            target = draw.choice(names[max(n - 3, 0) : n + 6])
            saver.put_writes(thread("t", checkpoint_id=target), [("c", n)], f"{n:02}-{task}")
            writes[target].append((f"{n:02}-{task}", "c", n))
        parent = draw.choice(list(lists)[-3:])
        elements = [*lists[parent], *(draw.choice("abc") * draw.randrange(400) for _ in range(4))]
        if draw.random() < 0.3:
            draw.shuffle(elements)
            elements.pop()
        lists[checkpoint] = elements
        put(saver, "t", checkpoint, {"list": elements}, parent)
        assert saver.get(thread("t"))["id"] == max(names[: n + 1])

    listed = list(saver.list(thread("t")))
    assert ids(listed) == sorted(names, reverse=True)
    for each in listed:
        assert saver.get_tuple(each.config) == each
        assert each.checkpoint["channel_values"] == {"list": lists[each.checkpoint["id"]]}
        assert each.pending_writes == writes[each.checkpoint["id"]]
    saver.prune(["t"])
    assert list(saver.list(thread("t"))) == listed[:1]


def test_the_search_for_writes_does_not_reach_back_to_the_first_step(client, name, saver):
    for n in range(1, 10):
        saver.put_writes(thread("t", checkpoint_id=str(n)), [("c", n)], "task")
        put(saver, "t", str(n), {}, str(n - 1))
    [last] = client.store(name).scan(("t", "steps.py"), backward=True, limit=1)
    assert last.id - last.message["floor"] == 2


def test_pruning_frees_only_what_the_latest_checkpoint_does_not_share(client, name, saver):
    graph, store = chat(saver), client.store(name)
    graph.invoke({"messages": [HumanMessage("x" * 1_500_000, id="large")]}, thread("t"))
    talk(graph, "t", 20)
    graph.update_state(thread("t"), {"messages": [RemoveMessage("large")]})
    saver.copy_thread("t", "copy")
    state = graph.get_state(thread("t")).values

    saver.prune(["t"])
    assert [each.values for each in graph.get_state_history(thread("t"))] == [state]
    assert stored_bytes(store, "t") < 100_000
    assert talk(graph, "t", 1)["messages"][:-2] == state["messages"]
    assert graph.get_state(thread("copy")).values == state


def test_pruning_keeps_the_ancestors_back_to_a_snapshot_of_a_delta_channel(saver):
    for n, values in enumerate([{}, {"log": "snapshot"}, {}, {}], start=1):
        counters = {} if values else {"log": [1, 1]}
        config = put(saver, "t", str(n), values, str(n - 1), counters_since_delta_snapshot=counters)
        saver.put_writes(config, [("log", n)], "task")
    saver.prune(["t"])
    writes = [each.pending_writes for each in saver.list(thread("t"))]
    assert writes == [[("task", "log", n)] for n in (4, 3, 2)]


def delta_history(saver, config, channel):
    """By LangGraph's definition, one checkpoint at a time."""
    writes, found = [], saver.get_tuple(config)
    while found.parent_config and (found := saver.get_tuple(found.parent_config)):
        writes[:0] = [write for write in found.pending_writes if write[1] == channel]
        if channel in found.checkpoint["channel_values"]:
            return {"writes": writes, "seed": found.checkpoint["channel_values"][channel]}
    return {"writes": writes}


@pytest.mark.parametrize("seed", range(3))
def test_delta_histories_follow_branches_whose_steps_arrive_in_any_order(saver, seed):
    draw = random.Random(seed)
    names = [f"{n + draw.choice([0, 0, 0, -5]) + 5:03}-{n}" for n in range(30)]
    for n, checkpoint in enumerate(names):
        for task in range(2):
            target = thread("t", checkpoint_id=draw.choice(names[max(n - 3, 0) : n + 6]))
            saver.put_writes(target, [(draw.choice("abc"), n)], f"{n}-{task}", draw.choice("xy"))
        values = {channel: n for channel in "ab" if draw.random() < 0.2}
        put(saver, "t", checkpoint, values, draw.choice(names[max(n - 3, 0) : n] or [None]))

    for config in [thread("t"), *(thread("t", checkpoint_id=each) for each in names)]:
        expected = {channel: delta_history(saver, config, channel) for channel in "ab"}
        assert saver.get_delta_channel_history(config=config, channels=["a", "b"]) == expected
    nothing = saver.aget_delta_channel_history(config=thread("none"), channels=["a"])
    assert asyncio.run(nothing) == {"a": {"writes": []}}


def test_a_delta_history_takes_two_scans_however_long_it_is(saver, monkeypatch):
    for n in range(100, 250):
        saver.put_writes(put(saver, "t", str(n), {}, str(n - 1)), [("log", n)], "task")
    scans, scan = [], tideline.Store.scan
    monkeypatch.setattr(tideline.Store, "scan", lambda *a, **k: scans.append(k) or scan(*a, **k))
    found = saver.get_delta_channel_history(config=thread("t"), channels=["log"])
    assert [value for _, _, value in found["log"]["writes"]] == list(range(100, 249))
    assert len(scans) == 2


def test_each_method_of_the_interface_is_implemented_or_named():
    inherited = {"get", "aget", "get_next_version", "with_allowlist", "config_specs", "serde"}
    inherited |= {"get_transcript", "aget_transcript"}
    public = {name for name in vars(BaseCheckpointSaver) if not name.startswith("_")}
    assert public - set(vars(TidelineSaver)) <= inherited


@pytest.mark.parametrize("limit", [512, 64 << 10, 512 << 10, 1 << 20])
def test_emoji_at_each_size_limit_read_as_from_memory(saver, limit):
    def written(to, text):
        name = f"t{len(text.encode())}"
        config = put(to, name, "1", {"text": text, "list": [text, "😀"]}, note=text)
        to.put_writes(config, [("text", text)], "task")
        return to.get_tuple(config)

    for emoji in (limit // 4 - 2, limit // 4):
        for shift in range(4):
            text = "a" * shift + "😀" * emoji
            assert written(saver, text) == written(InMemorySaver(), text)


def test_a_checkpoint_may_have_more_small_values_than_fit_into_an_entry(saver):
    values = {f"channel {n}": "x" * 400 for n in range(3_000)}
    assert saver.get(put(saver, "t", "1", values))["channel_values"] == values


def test_a_missing_piece_is_an_error(client, name, saver):
    config = put(saver, "t", "1", {"list": ["a" * 600, "b" * 600]})
    client.store(name).delete(("t", "values.py"), 2)
    with pytest.raises(tideline.NotFoundError, match="lacks entry 2, a piece of list"):
        saver.get_tuple(config)


def test_idle_threads_are_deleted_whole(client, name, saver):
    store = client.store(name)
    put(saver, "idle", "1", {"text": "a" * 600})
    [idle] = store.heads([("idle", "steps.py")])
    while True:
        put(saver, "busy", "2", {})
        [busy] = store.heads([("busy", "steps.py")])
        if busy.last_time > idle.last_time:
            break
    assert saver.delete_idle_threads(busy.last_time) == ["idle"]
    assert saver.delete_idle_threads(busy.last_time) == []
    assert (stored_bytes(store, "idle"), ids(saver.list(None))) == (0, ["2"])
    saver.delete_thread("never written")


@pytest.mark.parametrize(("option", "value"), [("ttl", timedelta(days=1)), ("max_entries", 9)])
def test_a_store_that_drops_old_entries_is_refused(client, name, saver, option, value):
    client.create_store(name, {"thread": str, "part": str}, **{option: value})
    with pytest.raises(ValueError, match=f"store {name} has {option} {value}"):
        saver.get_tuple(thread("t"))


def test_bad_arguments_are_named(saver):
    with pytest.raises(ValueError, match="thread_id is ''"):
        saver.get_tuple(thread(""))
    with pytest.raises(ValueError, match="strategy is 'all'"):
        saver.prune(["t"], strategy="all")
    with pytest.raises(TypeError, match="thread_ids is the string 'ana'"):
        saver.prune("ana")
    with pytest.raises(TypeError, match=r"pass a tideline\.Client"):
        TidelineSaver(tideline.aio.Client())
