"""Signals, which live only in the memory of a conversation's nodes, and answers that grow."""

import logging
import math
import time
from collections.abc import AsyncIterable, Iterable, Mapping
from datetime import UTC, datetime, timedelta

from tideline import _errors
from tideline._async.appends import key_or_new
from tideline._async.caller import Caller
from tideline._async.sends import Sends
from tideline._async.tails import _Stream
from tideline._errors import Kind, TidelineError
from tideline._io_async import promise, spawn, wait_any
from tideline._values import (
    Name,
    decode_id,
    encode_id,
    encode_ids,
    encode_retention,
    encode_text,
    encode_user,
)
from tideline.messenger import ConversationSignals, Sent, Signal
from tideline.v1 import signal_pb2 as wire

_LOG = logging.getLogger("tideline")

_TYPING_TTL = timedelta(seconds=6)

# In seconds. The whole text is sent so often, which repairs lost pieces. No call may take longer.
_WHOLE = 2
# A node's tails send no more often.
_PAUSE = 0.05
_FAILURE_PAUSE = 0.5

# After the answer is sent, the draft stays until devices have the message.
_LAST_TTL_MS = 1000


class SignalTail(_Stream[ConversationSignals]):
    """Yields each conversation's signals, and again whenever they change."""

    def __init__(self, caller: Caller, request: wire.TailSignalsRequest) -> None:
        super().__init__(caller)
        self._wire = request
        self._known: dict[str, dict[tuple[str, str], Signal]] = {}

    async def __anext__(self) -> ConversationSignals:
        event = await self._next_event()
        if event is None:
            raise StopAsyncIteration
        return event

    def _request(self) -> wire.TailSignalsRequest:
        return self._wire

    def _decode(self, reply: bytes) -> Iterable[ConversationSignals]:
        event = wire.TailSignalsResponse.FromString(reply)
        if not event.HasField("changed"):
            return []
        changed = event.changed
        conversation = str(decode_id(changed.timeline))
        signals = self._known.setdefault(conversation, {})
        if changed.reset:
            signals.clear()
        for told in changed.signals:
            key = (told.user.string_value, told.name)
            if told.ended:
                signals.pop(key, None)
            else:
                before = signals[key].text if told.appends else ""
                end = datetime.now(UTC) + timedelta(milliseconds=told.ttl_ms)
                signals[key] = Signal(*key, before + told.text, end)
        error = _errors.of_item(changed.error, Kind.READ) if changed.HasField("error") else None
        return [ConversationSignals(conversation, list(signals.values()), error)]


class Signals(Sends):
    async def typing(self, conversation: Name, user: Name) -> None:
        """Shows that a member types, for six seconds. Call it again every three while they do."""
        await self.signal(conversation, user, "typing", ttl=_TYPING_TTL)

    async def signal(
        self,
        conversation: Name,
        user: Name,
        name: str,
        text: str = "",
        *,
        ttl: timedelta = timedelta(seconds=10),
    ) -> None:
        """Sets a member's signal, such as "here" for presence, for 1 to 60 seconds.

        It has at most 64 KiB, or 1 KiB with an end user's token.
        """
        request = self._naming(conversation, user, name)
        request.text = encode_text(text, "text")
        request.ttl_ms = encode_retention(ttl, "ttl")
        await self._caller.call(request, wire.SendSignalResponse)

    async def clear_signal(self, conversation: Name, user: Name, name: str) -> None:
        """Ends a signal before its time, such as "typing"."""
        request = self._naming(conversation, user, name)
        request.clear = True
        await self._caller.call(request, wire.SendSignalResponse)

    def signals(self, user: Name, conversations: Iterable[str]) -> SignalTail:
        """Follows the signals of up to 100 of a user's conversations. It resumes on any node."""
        request = wire.TailSignalsRequest(
            store=self._store, user=encode_user(user), timelines=encode_ids(conversations)
        )
        return SignalTail(self._caller, request)

    async def stream_answer(
        self,
        conversation: Name,
        sender: Name,
        pieces: AsyncIterable[str],
        *,
        message: Mapping[str, object] | None = None,
        key: Name | None = None,
        ttl: timedelta | None = None,
    ) -> Sent:
        """Shows an answer while its pieces come, and then sends it as one message with "text".

        Meanwhile it is a signal, which the message names in its field "draft". `message` has its
        further fields. If the pieces raise, the draft is cleared and nothing is sent.
        """
        key = key_or_new(key)
        name = _draft_name(key)
        draft = _Draft(self._caller, self._naming(conversation, sender, name))
        sent = None
        try:
            async for piece in pieces:
                if not isinstance(piece, str):
                    raise TypeError(f"a piece must be a str, not {type(piece).__name__}")
                draft.pieces.append(encode_text(piece, "piece"))
            fields = {**(message or {}), "text": "".join(draft.pieces), "draft": name}
            sent = await self.send(conversation, sender, fields, key=key, ttl=ttl)
            return sent
        finally:
            await draft.end(sent is not None)

    def _naming(self, conversation: Name, user: Name, name: str) -> wire.SendSignalRequest:
        return wire.SendSignalRequest(
            store=self._store,
            timeline=encode_id(conversation),
            user=encode_user(user),
            name=encode_text(name, "name"),
        )


def _draft_name(key: str) -> str:
    """The same in all clients: a message key's FNV-1a hash of 64 bits, because a name is short."""
    number = 0xCBF29CE484222325
    for byte in key.encode():
        number = (number ^ byte) * 0x100000001B3 % 2**64
    return f"draft:{number:x}"


class _Draft:
    """Keeps the signal of a growing answer up to date, with one call at a time."""

    def __init__(self, caller: Caller, named: wire.SendSignalRequest) -> None:
        self.pieces: list[str] = []
        self._caller = caller
        self._named = named
        self._shown = ""
        # Once the text has outgrown a signal, the draft stays as it is.
        self._is_full = self._has_failed = False
        self._over = promise()
        self._running = spawn(self._run)

    async def _run(self) -> None:
        offset, whole_due, pause = 0, -math.inf, 0.0
        while not await wait_any([self._over], pause):
            text = self._shown if self._is_full else "".join(self.pieces)
            is_whole, pause = time.monotonic() >= whole_due, _PAUSE
            if is_whole:
                whole_due, piece = time.monotonic() + _WHOLE, wire.SendSignalRequest(text=text)
            elif len(text) > len(self._shown):
                piece = wire.SendSignalRequest(offset=offset, text=text[len(self._shown) :])
            else:
                continue
            next_offset = await self._send(piece)
            if next_offset is None:
                whole_due, pause = -math.inf, _FAILURE_PAUSE
            elif next_offset == 0 and text:
                whole_due = -math.inf
            else:
                self._shown, offset = text, next_offset

    async def _send(self, request: wire.SendSignalRequest) -> int | None:
        """The offset of the next piece; None after a failure, which does not end the answer."""
        request.MergeFrom(self._named)
        try:
            reply = await self._caller.call(request, wire.SendSignalResponse, timeout=_WHOLE)
        except TidelineError as error:
            if error.reason == "TOO_LARGE":
                self._is_full = True
            elif not self._has_failed:
                self._has_failed = True
                _LOG.warning("The draft of an answer is not shown; the answer goes on: %s", error)
            return None
        return reply.next_offset

    async def end(self, was_sent: bool) -> None:
        """Lets the draft go: soon if the answer was sent, else at once."""
        self._over.set_result(None)
        await wait_any([self._running], None)
        self._running.result()
        last = wire.SendSignalRequest(text=self._shown, ttl_ms=_LAST_TTL_MS)
        await self._send(last if was_sent else wire.SendSignalRequest(clear=True))
