"""Streams that resume by themselves, on any node."""

import logging
import math
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from typing import Generic, Self, TypeAlias, TypeVar

import grpc
from google.protobuf.message import Message

from tideline import _errors, _replies
from tideline._async.caller import Caller, may_pass
from tideline._async.connections import AnyReplies
from tideline._attempts import Attempts
from tideline._errors import Kind
from tideline._io_async import sleep
from tideline._model import Cursor, CursorsReset, Damaged, Entry, Gap, Heartbeat, Shrunk
from tideline._values import TimelineId, TimelineKey, canonical, decode_id, decode_time, encode_id
from tideline.v1 import cursor_pb2, timeline_pb2, types_pb2

Event = TypeVar("Event")

TailEvent: TypeAlias = Entry | Gap | Shrunk | Damaged | Heartbeat
CursorEvent: TypeAlias = Cursor | CursorsReset | Damaged | Heartbeat

_LOG = logging.getLogger("tideline")

# After so many failures in a row, which take about a second, a tail logs that it is waiting.
_FAILURES_TO_LOG = 7
_TOKEN_PAUSE_SECONDS = 1


class _Stream(ABC, Generic[Event]):
    """It opens at the first read. One thread or task reads, and any may close it."""

    def __init__(self, caller: Caller) -> None:
        self._caller = caller
        self._events: deque[Event] = deque()
        self._replies: AnyReplies | None = None
        self._is_closed = self._was_open = False
        self._address = ""
        self._token: str | None = None

    @abstractmethod
    def _request(self) -> Message:
        """Asked only when all fetched events were handed out."""

    @abstractmethod
    def _decode(self, reply: bytes) -> Iterable[Event]: ...

    def close(self) -> None:
        """Ends the stream, and with it the loop that reads it."""
        self._is_closed = True
        self._hang_up()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    def __aiter__(self) -> Self:
        return self

    def events(self) -> AsyncIterator[Event]:
        """All events, including heartbeats and damage."""
        return _Events(self)

    async def _next_event(self) -> Event | None:
        attempts = Attempts(Kind.READ, math.inf)
        while self._is_open():
            if self._events:
                return self._events.popleft()
            try:
                await self._fetch_or_recover(attempts)
            except Exception as error:
                if not (self._was_open and may_pass(error)):
                    raise
                _LOG.warning("A tail is waiting for a token: %r", error)
                attempts.renewals = 0
                await sleep(_TOKEN_PAUSE_SECONDS)
        return None

    async def _fetch_or_recover(self, attempts: Attempts) -> None:
        try:
            await self._fetch(attempts)
        except grpc.RpcError as failure:
            if self._is_open():
                await self._recover(failure, attempts)

    def _is_open(self) -> bool:
        return not self._is_closed and not self._caller.is_closed

    async def _fetch(self, attempts: Attempts) -> None:
        """Queues the events of one reply. If that fails at any point, the stream begins anew."""
        caller, replies = self._caller, self._replies
        is_new, is_queued = replies is None, False
        try:
            if replies is None:
                self._address, self._token = caller.nodes.current, await caller.token()
                if not self._is_open():
                    return
                replies = self._replies = caller.stream(
                    self._address, self._request(), self._token, attempts
                )
            # Asked after the stream is known, so that `close` either finds it or is seen here.
            reply = await replies.read() if self._is_open() else None
            if reply is None:
                return
            if is_new:
                caller.nodes.answered(await replies.headers())
            self._events.extend(list(self._decode(reply)))
            is_queued = self._was_open = True
        finally:
            if not is_queued:
                self._hang_up()

    async def _recover(self, failure: grpc.RpcError, attempts: Attempts) -> None:
        error = await self._caller.judge(failure, self._address, self._token, attempts)
        pause = attempts.pause_after(error)
        if pause is None:
            raise error from None
        if attempts.failures == _FAILURES_TO_LOG:
            _LOG.warning("A tail is waiting for a node: %s", error)
        await sleep(pause)

    def _hang_up(self) -> None:
        replies, self._replies = self._replies, None
        if replies is not None:
            replies.cancel()


class _Events(Generic[Event]):
    """Unlike a generator, it goes on after an error or a cancelled wait."""

    def __init__(self, stream: _Stream[Event]) -> None:
        self._stream = stream

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Event:
        event = await self._stream._next_event()
        if event is None:
            raise StopAsyncIteration
        return event


class Tail(_Stream[TailEvent]):
    """Yields each entry once and in order.

    It raises for a damaged timeline, NOT_RETAINED for entries that it has missed, and
    POSITION_RESET if a restore has undone some. It can go on after each. `events` raises none.
    """

    def __init__(
        self,
        caller: Caller,
        store: str,
        positions: Mapping[TimelineKey, int | None],
        projection: types_pb2.Projection,
        skip_gaps: bool = False,
    ) -> None:
        super().__init__(caller)
        self.positions = {canonical(timeline): after for timeline, after in positions.items()}
        """The last id that was handed out, by timeline. Save it to resume after a restart."""
        self.gaps: list[Gap] = []
        """What the loop has passed over because it had expired or was trimmed."""
        self._store = store
        self._store_id = 0  # The positions mean nothing in a later store of the same name.
        self._projection = projection
        self._skip_gaps = skip_gaps
        self._after: int | None = None  # The position to which the queued events answer.

    async def __anext__(self) -> Entry:
        while (event := await self._next_event()) is not None:
            after = self._after
            match event:
                case Entry():
                    return event
                case Gap(timeline, first_retained_id):
                    self.gaps.append(event)
                    if not self._skip_gaps and after is not None and after + 1 < first_retained_id:
                        raise _errors.missed(timeline, after + 1, first_retained_id)
                case Shrunk(timeline, coverage):
                    if coverage.rewound and after is not None and coverage.next_id > after:
                        text = f"a restore has undone entry {after} of timeline {timeline!r}"
                        raise _errors.conflict(f"{text}; read it anew", "POSITION_RESET")
                case Damaged():
                    raise event.error
        raise StopAsyncIteration

    async def _next_event(self) -> TailEvent | None:
        event = await super()._next_event()
        if isinstance(event, Entry):
            self.positions[event.timeline] = event.id
        return event

    def _request(self) -> Message:
        return timeline_pb2.TailRequest(
            store=self._store,
            store_id=self._store_id,
            positions=encode_positions(self.positions),
            projection=self._projection,
        )

    def _decode(self, reply: bytes) -> Iterable[TailEvent]:
        wire = timeline_pb2.TailResponse.FromString(reply)
        self._store_id = self._store_id or wire.store_id
        if wire.HasField("heartbeat"):
            statuses = [coverage.status for coverage in wire.heartbeat.coverages]
            yield _heartbeat(wire.heartbeat.time_ms, self.positions, statuses)
        elif wire.HasField("entries"):
            self._after = self.positions[decode_id(wire.entries.timeline)]
            news = _replies.synced(wire.entries, self._after)
            if news.error is not None:
                yield Damaged(news.timeline, news.error)
                return
            if news.coverage.rewound or not (news.coverage.trimmed or news.entries):
                yield Shrunk(news.timeline, news.coverage)
            if news.coverage.trimmed:
                yield Gap(news.timeline, news.coverage.first_retained_id)
            if news.coverage.rewound and news.coverage.last_id == 0:
                # An erased timeline begins again above its old ids, which the tail has not missed.
                self.positions[news.timeline] = None
            elif not news.entries:
                self.positions[news.timeline] = news.position
            yield from news.entries


class CursorTail(_Stream[CursorEvent]):
    """Yields the present cursors, then each that moves. A cursor may come again unchanged."""

    def __init__(self, caller: Caller, request: cursor_pb2.TailCursorsRequest) -> None:
        super().__init__(caller)
        self._wire = request

    async def __anext__(self) -> Cursor:
        while (event := await self._next_event()) is not None:
            match event:
                case Cursor():
                    return event
                case Damaged():
                    raise event.error
        raise StopAsyncIteration

    def _request(self) -> Message:
        return self._wire

    def _decode(self, reply: bytes) -> Iterable[CursorEvent]:
        wire = cursor_pb2.TailCursorsResponse.FromString(reply)
        if wire.HasField("heartbeat"):
            timelines = map(decode_id, self._wire.timelines)
            yield _heartbeat(wire.heartbeat.time_ms, timelines, wire.heartbeat.statuses)
        elif wire.HasField("moved"):
            timeline = decode_id(wire.moved.timeline)
            if wire.moved.HasField("error"):
                yield Damaged(timeline, _errors.of_item(wire.moved.error, Kind.READ))
            if wire.moved.reset:
                yield CursorsReset(timeline)
            yield from (_replies.cursor(timeline, cursor) for cursor in wire.moved.cursors)


def encode_positions(
    positions: Mapping[TimelineKey, int | None],
) -> list[timeline_pb2.SyncPosition]:
    return [
        timeline_pb2.SyncPosition(timeline=encode_id(timeline), after_sequence_id=after)
        for timeline, after in positions.items()
    ]


def _heartbeat(time_ms: int, timelines: Iterable[TimelineId], statuses: Sequence[int]) -> Heartbeat:
    pairs = zip(timelines, statuses, strict=False)
    away = [timeline for timeline, status in pairs if status == types_pb2.COVERAGE_STATUS_ERROR]
    return Heartbeat(decode_time(time_ms), away)
