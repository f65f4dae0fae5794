"""The transport on Python's sockets, and when it is chosen. ClientBehavioursIT has more."""

import asyncio
import logging
import socketserver
import ssl
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

import hpack
import pytest

import tideline
from tideline import _errors, _http2
from tideline.v1.timeline_pb2 import AppendResponse

DATA, HEADERS, RESET, SETTINGS, PING, GO_AWAY, CONTINUATION = 0, 1, 3, 4, 6, 7, 9
END_STREAM, END_HEADERS, PADDED = 1, 4, 8
REPLY = AppendResponse(sequence_id=7).SerializeToString()
GRPC = {":status": "200", "content-type": "application/grpc"}


def frame(kind, flags=0, payload=b"", stream=1):
    return len(payload).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + payload


def block(headers):
    return hpack.Encoder().encode(headers)


def go_away(last):
    return frame(GO_AWAY, 0, last.to_bytes(4) + bytes(4), 0)


def answer(stream=1, is_padded=False):
    message = len(REPLY).to_bytes(5) + REPLY
    flags, data = (PADDED, b"\2" + message + bytes(2)) if is_padded else (0, message)
    start = block(GRPC)
    return (
        frame(HEADERS, 0, start[:3], stream)
        + frame(CONTINUATION, END_HEADERS, start[3:], stream)
        + frame(DATA, flags, data, stream)
        + frame(HEADERS, END_HEADERS | END_STREAM, block({"grpc-status": "0"}), stream)
    )


def after(frames):
    session = _http2.Session("node:7420", "http")
    call = session.begin("/a/B", b"", (), 1)
    session.output()
    for byte in frames:
        session.take(bytes([byte]))
    return session, call


@pytest.mark.parametrize("notice", [b"", go_away(1)])
def test_a_call_gets_its_reply_also_from_a_peer_that_goes_away(notice):
    session, call = after(notice + answer(is_padded=True))
    assert (call.is_over, call.failure, list(call.replies)) == (True, None, [REPLY])
    assert session.takes_a_call() == (not notice)


@pytest.mark.parametrize(
    ("frames", "is_unknown"),
    [
        (go_away(0), False),
        (frame(RESET, 0, (7).to_bytes(4)), False),
        (frame(RESET, 0, (2).to_bytes(4)), True),
        (frame(RESET, 0, (8).to_bytes(4)), True),
        (frame(HEADERS, END_HEADERS, block(GRPC)) + frame(DATA, END_STREAM), True),
        (frame(HEADERS, END_HEADERS, block({":status": "502"})) + frame(DATA, 0, b"<html>"), True),
    ],
)
def test_a_write_is_repeated_only_if_it_was_not_taken(frames, is_unknown):
    session, call = after(frames)
    error = _errors.of_call(call.failure, _errors.Kind.ONCE)
    assert (error.outcome_unknown, error.retryable) == (is_unknown, not is_unknown)
    assert not session.takes_a_call()


def test_a_ping_is_answered_and_another_protocol_is_named():
    session, _ = after(frame(PING, 0, b"12345678", 0))
    assert session.output() == frame(PING, 1, b"12345678", 0)
    with pytest.raises(ConnectionError, match="does not speak HTTP/2"):
        session.take(b"HTTP/1.1 400 Bad Request")


def test_what_is_due_before_a_peer_goes_away_is_still_sent():
    session, _ = after(b"")
    session.take(frame(PING, 0, b"12345678", 0) + go_away(1))
    assert session.output() == frame(PING, 1, b"12345678", 0)


def test_a_refusal_may_end_in_a_space():
    refusal = block(GRPC | {"grpc-status": "3", "grpc-message": "no store named "})
    session, call = after(frame(HEADERS, END_HEADERS | END_STREAM, refusal))
    assert (call.failure.details(), session.takes_a_call()) == ("no store named ", True)


def test_a_peer_that_allows_no_stream_takes_no_call():
    no_streams = (3).to_bytes(2) + bytes(4)
    session, _ = after(answer() + frame(SETTINGS, 0, no_streams, 0))
    assert not session.takes_a_call()


def test_a_token_stays_out_of_the_debug_log(caplog):
    session = _http2.Session("node:7420", "https")
    session.output()
    with caplog.at_level(logging.DEBUG):
        session.begin("/a/B", b"", [("authorization", "Bearer secret")], 1)
    sent = session.output()
    headers = sent[9 : 9 + int.from_bytes(sent[:3])]

    assert "authorization" in caplog.text
    assert "secret" not in caplog.text
    assert repr(headers) not in caplog.text
    assert ("authorization", "Bearer secret") in hpack.Decoder().decode(headers)


class Peer(socketserver.StreamRequestHandler):
    def handle(self):
        self.rfile.read(24)
        self.wfile.write(frame(SETTINGS, stream=0))
        while len(head := self.rfile.read(9)) == 9:
            self.rfile.read(int.from_bytes(head[:3]))
            if head[3] == HEADERS:
                self.wfile.write(self.reply(int.from_bytes(head[5:])))

    def reply(self, stream):
        return answer(stream)


class Moved(Peer):
    """The first connection that gets a call stays open and silent, as at a former address."""

    def reply(self, stream):
        self.server.callers.append(self)
        return b"" if self.server.callers[0] is self else answer(stream)


@contextmanager
def serving(peer):
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), peer) as server:
        server.daemon_threads, server.callers = True, []
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


@pytest.fixture
def moved():
    with serving(Moved) as address:
        yield address


def append(address, tls=None):
    with tideline.Client(address, tls=tls, timeout=120, transport="sockets") as client:
        return client.store("rooms").append("team", {"text": "a"}).id


def test_a_call_that_the_node_cancels_at_its_deadline_has_timed_out(monkeypatch):
    now, ready = time.monotonic, tideline._io_sync.ready
    asked = threading.Event()

    class Cancels(Peer):
        def reply(self, stream):
            asked.set()
            return frame(RESET, 0, (8).to_bytes(4), stream)

    def ready_late(*arguments):
        is_ready = ready(*arguments)
        if asked.is_set():
            monkeypatch.setattr(time, "monotonic", lambda: now() + 120)
        return is_ready

    monkeypatch.setattr("tideline._sync.sockets.ready", ready_late)
    with serving(Cancels) as address, pytest.raises(tideline.UnavailableError) as failed:
        append(address)
    assert (failed.value.reason, failed.value.outcome_unknown) == ("DEADLINE_EXCEEDED", True)


def test_sockets_connect_when_no_thread_can_start(monkeypatch):
    def refuse(_):
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr("tideline._io_sync.spawn", refuse)
    with serving(Peer) as address:
        assert append(address) == 7


FORKS = """
import os, sys, tideline

rooms = tideline.Client(sys.argv[1], timeout=120).store("rooms")
rooms.append("team", {})
print(os.wait()[1] if os.fork() else rooms.append("team", {}).id)
"""


def test_a_child_survives_the_fork_support_of_grpcio(monkeypatch):
    monkeypatch.setenv("GRPC_ENABLE_FORK_SUPPORT", "1")
    with serving(Peer) as address:
        output = subprocess.check_output([sys.executable, "-c", FORKS, address], timeout=240)
    assert output.split() == [b"7", b"0"]


def test_sockets_check_the_authority_and_the_name(tmp_path, monkeypatch):
    for name in ("node", "other"):
        command = f"""openssl req -x509 -newkey ed25519 -nodes -subj /CN={name}
            -addext subjectAltName=IP:127.0.0.1 -keyout {name}.key -out {name}.crt"""
        subprocess.run(command.split(), cwd=tmp_path, check=True)
    right, other = tmp_path / "node.crt", tmp_path / "other.crt"
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(right, tmp_path / "node.key")

    def secured(tcp, *rest):
        with suppress(OSError), context.wrap_socket(tcp, server_side=True) as tls:
            Peer(tls, *rest)

    monkeypatch.setattr("tideline._attempts.Attempts.pause_after", lambda *_: None)
    monkeypatch.setattr("tideline._sync.socket_channel._OPENING", 120)
    with serving(secured) as address:
        assert append(address, tideline.Tls(right)) == 7
        by_name = address.replace("127.0.0.1", "127.1")  # The same host, but not for TLS.
        for where, ca in ((address, other), (address, None), (by_name, right)):
            with pytest.raises(tideline.UnavailableError, match="verify failed") as failed:
                append(where, tideline.Tls(ca))
            assert not failed.value.outcome_unknown
        monkeypatch.setenv("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH", str(right))
        assert append(address, tideline.Tls()) == 7


def test_grpcio_connects_again_after_an_attempt_without_an_answer(moved, monkeypatch):
    monkeypatch.setattr("tideline._sync.connections._RENEWAL_PAUSE", 0)
    monkeypatch.setattr("tideline._attempts.Attempts.limit", lambda it, _: 0.1 * (it.failures + 1))
    with tideline.Client(moved, timeout=120) as client:
        assert client.store("rooms").append("team", {"text": "a"}).id == 7


def test_sockets_give_up_a_connection_that_answers_no_ping(moved, monkeypatch):
    for name in ("PING_AFTER", "PING_TIMEOUT"):
        monkeypatch.setattr(f"tideline._sync.socket_channel.{name}", 0.05)
    assert append(moved) == 7


def test_requests_and_replies_may_exceed_the_windows(address, store, room):
    messages = [{"blob": bytes([n]) * 50_000} for n in range(50)]
    with tideline.Client(address, timeout=120, transport="sockets") as client:
        rooms = client.store(store.name)
        rooms.append_all((room, message) for message in messages)
        assert [entry.message for entry in rooms.scan(room)] == messages


def test_a_burst_of_calls_takes_turns(address, store, room, monkeypatch):
    monkeypatch.setattr("tideline._async.socket_channel._CALLS_MAX", 2)

    async def main():
        async with tideline.aio.Client(address, timeout=120, transport="sockets") as client:
            calls = [asyncio.create_task(client.store(store.name).heads([room])) for _ in range(12)]
            await asyncio.sleep(0)
            assert len(client._caller._transports().here().borrow(address).channel._all) == 2
            for index in (5, 0):
                calls.pop(index).cancel()
            assert [head.last_id for [head] in await asyncio.gather(*calls)] == [0] * 10

    asyncio.run(main())


def test_a_client_and_its_tail_outlive_their_event_loops(address, store, room):
    client = tideline.aio.Client(address, timeout=120)
    rooms = client.store(store.name)
    tail = rooms.tail({room: 0})

    async def step():
        await asyncio.gather(*(rooms.append(room, {"text": "a"}) for _ in range(4)))
        return [(await anext(tail)).id for _ in range(4)]

    assert [each for _ in range(3) for each in asyncio.run(step())] == [*range(1, 13)]
    asyncio.run(client.close())
    assert asyncio.run(asyncio.wait_for(anext(tail, None), 120)) is None


def test_loops_in_other_threads_use_and_close_a_client(address, store, room):
    client = tideline.aio.Client(address, timeout=120)
    rooms = client.store(store.name)

    def others():
        with ThreadPoolExecutor() as threads:
            appends = [rooms.append(room, {"text": "a"}) for _ in range(4)]
            assert {each.id for each in threads.map(asyncio.run, appends)} == {1, 2, 3, 4}
        asyncio.run(client.close())

    async def main():
        events = rooms.tail({(room[0], "quiet"): 0}).events()
        await anext(events)
        closing = asyncio.create_task(asyncio.to_thread(others))
        async with asyncio.timeout(120):
            assert {type(event) async for event in events} <= {tideline.Heartbeat}
        await closing

    asyncio.run(main())


@pytest.mark.parametrize(
    "malformed", [frame(HEADERS, END_HEADERS, b"\xff"), frame(RESET), frame(DATA, END_STREAM)]
)
def test_a_malformed_frame_breaks_the_connection(malformed):
    with pytest.raises(ConnectionError, match="is malformed"):
        after(malformed)
