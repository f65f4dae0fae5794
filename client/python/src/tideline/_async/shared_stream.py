"""One Multiplex stream, and the calls that wait for their replies on it."""

import math
import threading
import time
from collections import deque
from collections.abc import AsyncIterator, Collection

import grpc

from tideline import _envelopes
from tideline._io_async import Channel, Headers, Latch, Replies
from tideline._nodes import Nodes
from tideline.v1.timeline_pb2 import MultiplexReply, MultiplexResponse

# In seconds. So an idle client keeps no stream, and a proxy does not cut one for its age.
LIFE = 10.0

# How long calls may wait for the node to accept the stream.
PATIENCE = 1.0

# A node keeps room for messages up to 32 KiB when large ones fill its memory.
_MESSAGE_BYTES_MAX = 28 << 10
_MESSAGE_CALLS_MAX = 256
# A proxy takes a stream for one request body, of which nginx allows 1 MiB by default.
_PROXIED_BYTES_MAX = 960 << 10
# Upper bound of what a call takes beside its request: its id, method, trace and cancellation.
_CALL_BYTES = 192


class _Call:
    __slots__ = ("deadline", "done", "is_sent", "method", "reply", "request", "trace")

    def __init__(self, method: str, request: bytes, trace: str, deadline: float) -> None:
        self.method = method
        self.request = request
        self.trace = trace
        self.deadline = deadline
        self.done = Latch()
        self.is_sent = False
        self.reply: MultiplexReply | None = None


class SharedStream:
    """It is opening, open, or retired. A retired stream takes no calls, and ends with its last.

    A message costs as much as many calls. So the writer is not woken while callers that have just
    got their replies wait for the processor: their next calls leave together, without a timer.

    Thread-safe. Whoever takes another's call out of `_waiting` opens its latch.
    """

    def __init__(self, takes_early_calls: bool) -> None:
        self.retires_at = time.monotonic() + LIFE
        self.methods: Collection[str] = ()  # Empty until the node has accepted the stream.
        self._lock = threading.Lock()  # Guards the fields below.
        self._takes_early_calls = takes_early_calls
        self._is_retired = False
        self._last_number = 0
        # It holds until the headers of the answer show that no proxy is in between.
        self._bytes_left: float = _PROXIED_BYTES_MAX
        self._waiting: dict[int, _Call] = {}
        self._unsent: deque[int] = deque()
        self._cancelled: list[int] = []
        self._waking: set[_Call] = set()  # Of the last message of replies.
        self._idle_writer: Latch | None = None
        self._replies: Replies | None = None

    async def call(
        self, method: str, request: bytes, trace: str, seconds: float, may_wait: bool
    ) -> MultiplexReply | None:
        """None if the request was not sent. It `may_wait` for a stream that is still opening."""
        call = _Call(method, request, trace, time.monotonic() + seconds)
        with self._lock:
            is_early = may_wait and self._takes_early_calls and method in _envelopes.OWN_FIELDS
            if self._is_retired or not (is_early or method in self.methods):
                return None
            number = self._last_number = self._last_number + 1
            self._waiting[number] = call
            self._unsent.append(number)
            self._bytes_left -= len(request) + _CALL_BYTES
            if self._bytes_left <= 0:
                self._is_retired, self.retires_at = True, 0
            if not self._waking:
                self._wake_writer()
        try:
            await call.done.wait(seconds)
        finally:
            is_late = self._leave(number, call)
        if is_late:
            return _envelopes.failure(grpc.StatusCode.DEADLINE_EXCEEDED, "no answer in time")
        return call.reply

    def _leave(self, number: int, call: _Call) -> bool:
        """Whether the call was still waiting."""
        with self._lock:
            self._waking.discard(call)
            was_waiting = self._waiting.pop(number, None) is not None
            if was_waiting and call.is_sent:
                self._cancelled.append(number)
            if not self._waking and (self._unsent or self._cancelled):
                self._wake_writer()
        self._end_if_done()
        return was_waiting

    async def run(self, channel: Channel, headers: Headers, nodes: Nodes) -> None:
        """Opens the stream, and hands out its replies until it ends."""
        why = "the stream to the node has ended"
        try:
            self._replies = replies = channel.duplex(_envelopes.MULTIPLEX, self._write(), headers)
            self._end_if_done()
            while (message := await replies.read()) is not None:
                if not self.methods:
                    accepted = await replies.headers()
                    nodes.answered(accepted)
                    if "server" not in accepted and "date" not in accepted:
                        with self._lock:
                            self._bytes_left = math.inf
                    self.methods = _envelopes.carried_methods(accepted)
                self._hand_out(MultiplexResponse.FromString(message))
        except grpc.RpcError as failure:
            why += f" with {failure.code().name}: {failure.details()}"
        except Exception as error:  # noqa: BLE001 (its calls fail with this text)
            why += f" with {error!r}"
        finally:
            self.end(why)

    def _hand_out(self, response: MultiplexResponse) -> None:
        answered = []
        with self._lock:
            for reply in response.replies:
                call = self._waiting.pop(reply.id, None)
                if call is not None:
                    call.reply = reply
                    answered.append(call)
            self._waking = set(answered)
            if response.going_away:
                self._is_retired = True
                self._return_unsent()
            elif not answered:
                self._wake_writer()
        for call in answered:  # Outside the lock, which their next calls need.
            call.done.open()
        self._end_if_done()

    async def _write(self) -> AsyncIterator[bytes]:
        yield _envelopes.PROBE
        patient_until = time.monotonic() + PATIENCE
        while True:
            with self._lock:
                now = time.monotonic()
                self._is_retired |= now >= self.retires_at
                if now >= patient_until and not self.methods:
                    self._return_unsent()
                if self._is_retired and not self._waiting:
                    break
                message = self._take_message(now) if self.methods else b""
                self._idle_writer = idle = None if message else Latch()
            if idle is None:
                yield message
            else:
                await idle.wait(patient_until - now if now < patient_until else PATIENCE)
        self._end_if_done()

    def _take_message(self, now: float) -> bytes:
        parts: list[bytes] = []
        room = _MESSAGE_BYTES_MAX
        while self._unsent and len(parts) < _MESSAGE_CALLS_MAX:
            number = self._unsent[0]
            call = self._waiting.get(number)
            if call is not None and (seconds := call.deadline - now) > 0:
                part = _envelopes.encode_call(
                    number, call.method, call.request, call.trace, seconds
                )
                if (room := room - len(part)) < 0:
                    break
                call.is_sent = True
                parts.append(part)
            self._unsent.popleft()
        if self._cancelled:
            parts.append(_envelopes.encode_cancellations(self._cancelled[:_MESSAGE_CALLS_MAX]))
            del self._cancelled[:_MESSAGE_CALLS_MAX]
        return b"".join(parts)

    def _wake_writer(self) -> None:
        idle, self._idle_writer = self._idle_writer, None
        if idle is not None:
            idle.open()

    def _return_unsent(self) -> None:
        self._takes_early_calls = False
        while self._unsent:
            if call := self._waiting.pop(self._unsent.popleft(), None):
                call.done.open()

    def end(self, why: str) -> None:
        """A stream's status says nothing of its calls: what was sent may have been written."""
        with self._lock:
            self._is_retired = True
            self._return_unsent()
            for call in self._waiting.values():
                call.reply = _envelopes.failure(grpc.StatusCode.UNAVAILABLE, why)
                call.done.open()
            self._waiting.clear()
            self._wake_writer()
        self._end_if_done()

    def _end_if_done(self) -> None:
        if self._is_retired and not self._waiting and self._replies is not None:
            self._replies.cancel()
