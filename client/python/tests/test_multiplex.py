"""Concurrent calls share a stream, and each keeps its own fate."""

import asyncio
import queue
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager

import grpc
import pytest

import tideline
import tideline.aio
from tideline import _attempts
from tideline.v1 import error_pb2
from tideline.v1 import timeline_pb2 as wire

PLAIN, SHARED = 1, 2  # The ids by which the fake node tells how a call came.
HI = {"text": "hi"}


class Node(grpc.GenericRpcHandler):
    """Treats each append as its key says."""

    def __init__(self):
        self.methods = ""
        self.streams = "served"
        self.keys = []
        self.tokens = {}
        self.traces = {}
        self.slow = queue.SimpleQueue()
        self.cancelled = queue.SimpleQueue()

    def service(self, call):
        name = call.method.rpartition("/")[2]
        if name == "Multiplex" and self.streams != "refused":
            return grpc.stream_stream_rpc_method_handler(self.multiplex)
        plain = {"Append": self.append, "Get": lambda *_: self.entry(PLAIN)}.get(name)
        return plain and grpc.unary_unary_rpc_method_handler(plain)

    def note_token(self, key, context):
        token = dict(context.invocation_metadata()).get("authorization")
        self.tokens.setdefault(key, []).append(token)

    def append(self, request, context):
        key = wire.AppendRequest.FromString(request).message_key
        self.note_token(key, context)
        trace = dict(context.invocation_metadata()).get("traceparent", "")
        self.traces.setdefault(key, []).append(trace)
        if key == "slow":
            ended = queue.SimpleQueue()
            if context.add_callback(lambda: ended.put(None)):
                self.slow.put(PLAIN)
                ended.get()
        return wire.AppendResponse(
            sequence_id=PLAIN, duplicate=key in self.keys
        ).SerializeToString()

    def entry(self, way):
        return wire.GetResponse(entry={"sequence_id": way}).SerializeToString()

    def multiplex(self, requests, context):
        context.send_initial_metadata([("tideline-multiplex-methods", self.methods)])
        for request in map(wire.MultiplexRequest.FromString, requests):
            for number in request.cancelled_ids:
                self.cancelled.put(number)
            for call in request.calls if self.streams == "served" else ():
                self.keys.append(key := call.append.message_key)
                self.note_token(key, context)
                self.traces.setdefault(key, []).append(call.traceparent)
                if key == "break" or call.method.endswith("/PutMeta"):
                    context.abort(grpc.StatusCode.INVALID_ARGUMENT, "of the stream only")
                elif key == "slow":
                    self.slow.put(call.id)
                else:
                    replies = [{"id": call.id, **self.answer(call, key)}]
                    response = wire.MultiplexResponse(replies=replies, going_away=key == "leave")
                    yield response.SerializeToString()

    def answer(self, call, key):
        if call.method:
            return {"response": self.entry(SHARED)}
        if key in ("", "bad"):
            return {"error": {"code": 3, "detail": {"reason": error_pb2.ERROR_REASON_REQUIRED}}}
        if key == "hot" and self.keys.count(key) == 1:
            return {"error": {"code": 8, "detail": {"reason": error_pb2.ERROR_REASON_HOT_TIMELINE}}}
        if key == "expire" and self.keys.count(key) == 1:
            expired = {"reason": error_pb2.ERROR_REASON_CREDENTIAL_EXPIRED}
            return {"error": {"code": 16, "detail": expired}}
        return {"append": {"sequence_id": SHARED}}


@pytest.fixture
def node(monkeypatch):
    for form in ("_async", "_sync"):  # Streams do not age, however slow the machine is.
        monkeypatch.setattr(f"tideline.{form}.shared_stream.LIFE", 3600)
    node = Node()
    with ThreadPoolExecutor(8) as threads:
        server = grpc.server(threads, [node])
        node.address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        yield node
        server.stop(None).wait()


class Busy:
    """A blocking or an asyncio client, whose calls are started as tasks."""

    def __init__(self, form, node):
        self.form, self.node = form, node
        self.client = form.Client(node.address, timeout=120)
        self.rooms = self.client.store("rooms")

    def start(self, call, *arguments, **options):
        if self.form is tideline:
            return asyncio.create_task(asyncio.to_thread(call, *arguments, **options))
        return asyncio.create_task(call(*arguments, **options))

    def append(self, key=None):
        return self.start(self.rooms.append, "team", HI, key=key)

    async def hang(self):
        """A call that has reached the node, and gets no answer; and its number."""
        return self.append("slow"), await asyncio.to_thread(self.node.slow.get, timeout=120)


@asynccontextmanager
async def on_stream(form, node):
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(16))
    busy = Busy(form, node)
    hanging = [(await busy.hang())[0] for _ in range(2)]
    try:
        async with asyncio.timeout(240):
            while (await busy.append()).id == PLAIN:
                pass
            yield busy
    finally:
        await busy.start(busy.client.close)
        await asyncio.gather(*hanging, return_exceptions=True)


async def failure_of(call):
    with pytest.raises(tideline.TidelineError) as failure:
        await call
    return failure.value.reason, failure.value.outcome_unknown, failure.value.key


both_forms = pytest.mark.parametrize("form", [tideline, tideline.aio])


@both_forms
def test_each_call_has_its_own_result_error_retry_and_deadline(form, node):
    async def run():
        async with on_stream(form, node) as busy:
            slow, _ = await busy.hang()
            good, hot, bad = map(busy.append, ["good", "hot", "bad"])
            assert await failure_of(bad) == ("REQUIRED", False, "bad")
            assert ((await good).id, (await hot).id, node.keys.count("hot")) == (SHARED, SHARED, 2)
            busy.client._caller.timeout = 0.01
            assert await failure_of(busy.append("slow")) == ("DEADLINE_EXCEEDED", True, "slow")
            assert not slow.done()
        assert await failure_of(slow) == ("CLIENT_CLOSED", True, "slow")

    asyncio.run(run())


@both_forms
def test_a_lone_caller_gets_a_stream_only_once_it_calls_steadily(form, node, monkeypatch):
    def steady_within(seconds):
        for folder in ("_async", "_sync"):
            monkeypatch.setattr(f"tideline.{folder}.link._STEADY_SECONDS", seconds)

    async def run():
        lone = Busy(form, node)
        try:
            steady_within(0)
            assert {(await lone.append()).id for _ in range(110)} == {PLAIN}
            assert node.keys == []
            steady_within(3600)
            async with asyncio.timeout(240):
                while (await lone.append()).id == PLAIN:
                    pass
        finally:
            await lone.start(lone.client.close)

    asyncio.run(run())


@both_forms
def test_a_call_whose_token_expires_on_the_stream_is_repeated_with_the_next(form, node):
    async def run():
        async with on_stream(form, node) as busy:
            # The constructor would ask for TLS.
            busy.client._caller._token = lambda: "new" if "expire" in node.keys else "old"
            while (await busy.append()).id == PLAIN:
                pass
            await busy.append("expire")
            assert node.tokens["expire"] == ["Bearer old", "Bearer new"]

    asyncio.run(run())


def test_a_cancelled_task_cancels_only_its_own_call(node):
    async def run():
        async with on_stream(tideline.aio, node) as busy:
            slow, number = await busy.hang()
            slow.cancel()
            assert await asyncio.to_thread(node.cancelled.get, timeout=120) == number
            assert (await busy.append()).id == SHARED

    asyncio.run(run())


@both_forms
def test_after_a_stream_breaks_only_a_write_with_a_key_is_repeated(form, node):
    node.methods = "tideline.v1.MetaService/PutMeta"

    async def run():
        async with on_stream(form, node) as busy:
            appended = await busy.append("break")
            assert (appended.id, appended.duplicate) == (PLAIN, True)
        async with on_stream(form, node) as busy:
            put = busy.start(busy.rooms.meta.put, "team", HI)
            assert await failure_of(put) == ("UNAVAILABLE", True, None)

    asyncio.run(run())


@both_forms
@pytest.mark.parametrize("methods", ["", "tideline.v1.TimelineService/Get"])
def test_a_stream_carries_small_calls_of_its_methods_until_it_goes_away(form, node, methods):
    node.methods = methods

    async def run():
        async with on_stream(form, node) as busy:
            entry = await busy.start(busy.rooms.get, "team", 1)
            assert entry.id == (SHARED if methods else PLAIN)
            assert (await busy.start(busy.rooms.append, "team", {"t": "x" * 20_000})).id == PLAIN
            assert [(await busy.append(key)).id for key in ("leave", "next")] == [SHARED, PLAIN]

    asyncio.run(run())


@pytest.mark.parametrize("streams", ["refused", "silent"])
def test_calls_stay_plain_without_a_stream(node, streams):
    node.streams = streams

    async def run():
        async with tideline.aio.Client(node.address, timeout=120) as client:
            rooms = client.store("rooms")
            return await asyncio.gather(*(rooms.append("team", HI) for _ in range(70)))

    assert {each.id for each in asyncio.run(run())} == {PLAIN}


def test_keys_that_are_drawn_together_differ_and_stay_in_their_process(monkeypatch):
    monkeypatch.setattr(_attempts, "now_ms", lambda: 0)
    keys = {_attempts.new_key() for _ in range(100)}
    assert [len(key) for key in keys] == [22] * 100
    _, of_parent, _ = _attempts._drawn
    monkeypatch.setattr("os.getpid", lambda: 0)
    assert _attempts.new_key() not in of_parent


LEAVES_STREAMS_OPEN = """
import asyncio, sys, tideline, tideline.aio
from concurrent.futures import ThreadPoolExecutor

tideline._sync.shared_stream.LIFE = tideline._async.shared_stream.LIFE = 3600
room = ("open streams", "room")
store, aio = (
    form.Client(sys.argv[1], timeout=120).store(sys.argv[2]) for form in (tideline, tideline.aio)
)

def thread(n):
    return store.get(room, store.append(room, {"n": n}).id).message["n"]

async def task(n):
    return (await aio.get(room, (await aio.append(room, {"n": n})).id)).message["n"]

async def tasks():
    return await asyncio.gather(*map(task, range(70)))

print(asyncio.run(tasks()) == list(ThreadPoolExecutor(16).map(thread, range(70))) == [*range(70)])
"""


def test_a_real_node_answers_each_call_and_no_stream_keeps_a_process_alive(address, store):
    command = [sys.executable, "-c", LEAVES_STREAMS_OPEN, address, store.name]
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=240)
    assert output.stdout == "True\n"


TRACE_ID = "5c1e0f7a9b3d42e68a0c7d19f2b4e653"
TRACE = f"00-{TRACE_ID}-1d7e3a90c4b2f658-01"


@both_forms
def test_each_call_on_a_stream_has_its_own_trace_and_a_retry_keeps_it(form, node):
    async def run():
        async with on_stream(form, node) as busy:
            busy.client._caller._traceparent = iter([TRACE, None, TRACE]).__next__
            assert [(await busy.append(key)).id for key in ("hot", "good")] == [SHARED] * 2
            assert (node.traces["hot"], node.traces["good"]) == ([TRACE] * 2, [""])
            with pytest.raises(tideline.InvalidRequestError) as failure:
                await busy.append("bad")
            assert failure.value.trace_id == TRACE_ID

    asyncio.run(run())


@pytest.mark.parametrize("transport", ["auto", "sockets"])
def test_a_plain_call_sends_only_a_valid_traceparent(node, transport, caplog):
    given = [TRACE, f"01{TRACE[2:]}-more", f"{TRACE}-more", TRACE.replace(TRACE_ID, "0" * 32), 7]
    supplier = iter(given).__next__
    with tideline.Client(
        node.address, timeout=120, traceparent=supplier, transport=transport
    ) as client:
        for _ in given:
            client.store("rooms").append("team", HI, key="good")
    assert node.traces["good"] == [TRACE, TRACE, "", "", ""]
    assert "traceparent function has failed" in caplog.text
