"""Chooses for each request to a node between a shared stream and a call of its own.

A gRPC call costs several times the rest of an append. So a busy or steady client opens a Multiplex
stream, and uses it once the node has answered on it. A proxy that does not stream needs no case of
its own: calls stay plain. Any other client has no stream, thread or task.
"""

import threading
import time
from collections import deque
from typing import TypeVar

from google.protobuf.message import Message

from tideline import _envelopes, _errors, _traces
from tideline._async.shared_stream import PATIENCE, SharedStream
from tideline._async.socket_channel import SocketChannel
from tideline._io_async import Channel, Headers, Task, spawn, wait_any
from tideline._nodes import Nodes
from tideline.v1.timeline_pb2 import MultiplexError

R = TypeVar("R", bound=Message)

# With so many calls in flight, a stream pays.
_BUSY_CALLS = 3

# It also pays for calls that come one at a time, if so many come within so many seconds.
_STEADY_CALLS = 100
_STEADY_SECONDS = 10

# Behind so many, a call is done sooner if it waits for a stream that is opening.
_CROWD_CALLS = 64

# A larger request would hold up those behind it.
_REQUEST_BYTES_MAX = 16 << 10

# Each token has its own. A node allows 32 on a connection, including retired ones.
_STREAMS_MAX = 8


class Link:
    """The calls with one reply to one node. Thread-safe."""

    def __init__(self, channel: Channel | SocketChannel, nodes: Nodes) -> None:
        self.channel = channel
        self._nodes = nodes
        self._in_flight: deque[None] = deque()  # A counter that needs no lock.
        self._starts: deque[float] = deque(maxlen=_STEADY_CALLS)  # Of the last calls.
        self._lock = threading.Lock()  # Guards changes of the fields below.
        # A stream that has failed stays for its life, which is the pause before the next.
        self._streams: dict[Headers, SharedStream] = {}
        self._readers: dict[Task[None], SharedStream] = {}
        self._is_closed = False

    async def send(
        self,
        method: str,
        request: bytes,
        reply_type: type[R],
        token: str | None,
        trace: str,
        seconds: float,
    ) -> R | MultiplexError:
        """A call of its own fails with a `grpc.RpcError` instead."""
        headers = self._nodes.headers(token)
        own = headers + _traces.headers(trace)
        is_of_end_user = token is not None and "." in token  # Nodes give them no stream.
        if (
            is_of_end_user
            or len(request) > _REQUEST_BYTES_MAX
            or method.endswith(_envelopes.WAITING_METHODS)
        ):
            return reply_type.FromString(await self._alone(method, request, own, seconds))
        self._in_flight.append(None)
        try:
            calls, begun = len(self._in_flight), time.monotonic()
            self._starts.append(begun)
            if (calls >= _BUSY_CALLS or self._is_steady(begun)) and (
                stream := self._stream(headers, begun)
            ):
                may_wait = calls > _CROWD_CALLS and seconds > 2 * PATIENCE
                reply = await stream.call(method, request, trace, seconds, may_wait)
                if reply is not None:
                    return _envelopes.decode_reply(reply, reply_type)
                seconds -= time.monotonic() - begun
            return reply_type.FromString(await self._alone(method, request, own, seconds))
        finally:
            self._in_flight.pop()

    def _is_steady(self, now: float) -> bool:
        return len(self._starts) == _STEADY_CALLS and now - self._starts[0] < _STEADY_SECONDS

    async def _alone(self, method: str, request: bytes, headers: Headers, seconds: float) -> bytes:
        if self._is_closed:
            raise _errors.closed()
        reply, reply_headers = await self.channel.unary(method, request, headers, seconds)
        self._nodes.answered(reply_headers)
        return reply

    def _stream(self, headers: Headers, now: float) -> SharedStream | None:
        if isinstance(self.channel, SocketChannel):
            return None
        last = self._streams.get(headers)
        if last is not None and now < last.retires_at:
            return last
        with self._lock:
            self._streams = {key: it for key, it in self._streams.items() if now < it.retires_at}
            has_room = len(self._streams) < _STREAMS_MAX and not self._is_closed
            if has_room and headers not in self._streams:
                self._open(self.channel, headers, SharedStream(last is None or bool(last.methods)))
            return self._streams.get(headers)

    def _open(self, channel: Channel, headers: Headers, stream: SharedStream) -> None:
        self._streams[headers] = stream
        self._readers = {task: it for task, it in self._readers.items() if not task.done()}
        try:
            self._readers[spawn(lambda: stream.run(channel, headers, self._nodes))] = stream
        except RuntimeError as no_thread:  # Plain calls need none.
            stream.end(str(no_thread))

    async def end_streams(self) -> None:
        with self._lock:
            self._is_closed = True
        for reader, stream in self._readers.items():
            stream.end("the client is closed")
            if not reader.done():
                await wait_any([reader], PATIENCE)

    async def close(self) -> None:
        try:
            await self.end_streams()
        finally:
            await self.channel.close()
