"""Cursors: how far each reader has read."""

import builtins  # In the class below, `list` is a method.
from collections.abc import Callable, Iterable, Mapping, Sequence

from google.protobuf.message import Message

from tideline import _errors, _replies
from tideline._async.batches import IDENTIFIERS, Batch
from tideline._async.calls import StoreCalls
from tideline._async.pages import PAGE_SIZE_MAX, Listing
from tideline._async.tails import CursorTail
from tideline._attempts import Attempts, new_key
from tideline._errors import Kind, TidelineError
from tideline._model import Cursor
from tideline._values import (
    Name,
    TimelineKey,
    TimelineLike,
    canonical,
    encode_id,
    encode_ids,
    encode_text,
)
from tideline.v1 import cursor_pb2 as wire
from tideline.v1 import identifier_pb2


class Cursors(StoreCalls):
    """The cursors in a store's timelines: `store.cursors`."""

    async def commit(self, timeline: TimelineLike, reader: Name, entry_id: int) -> int:
        """Moves a cursor forward, never back. Returns where it stands."""
        return (await self.commit_all(reader, {timeline: entry_id}))[0]

    async def commit_all(
        self, reader: Name, positions: Mapping[TimelineKey, int]
    ) -> builtins.list[int]:
        def request(part: list[wire.Cursor], attempts: Attempts) -> Message:
            # The age keeps a late retry from undoing a newer `set`.
            age_ms = max(1, int(attempts.age() * 1000)) if attempts.failures else 0
            return wire.CommitCursorsRequest(store=self._store, cursors=part, retry_age_ms=age_ms)

        return await self._write(reader, positions, request)

    async def set(self, timeline: TimelineLike, reader: Name, entry_id: int) -> int:
        """Puts a cursor at exactly this id, for "mark unread". Returns where it stands."""
        key = new_key()
        [position] = await self._write(
            reader,
            {timeline: entry_id},
            lambda part, _: wire.SetCursorsRequest(store=self._store, cursors=part, request_id=key),
        )
        return position

    async def _write(
        self,
        reader: Name,
        positions: Mapping[TimelineKey, int],
        request: Callable[[builtins.list[wire.Cursor], Attempts], Message],
    ) -> builtins.list[int]:
        async def send(
            part: list[wire.Cursor], attempts: Attempts
        ) -> Sequence[int | TidelineError]:
            sent = request(part, attempts)
            reply = await self._caller.attempt(sent, wire.CommitCursorsResponse, attempts)
            return _positions(reply.results, Kind.REPEATABLE)

        reader = encode_text(reader, "reader")
        cursors = [
            wire.Cursor(timeline=encode_id(timeline), reader=reader, sequence_id=position)
            for timeline, position in positions.items()
        ]
        batch: Batch[wire.Cursor, int] = Batch(self._caller, Kind.REPEATABLE, IDENTIFIERS, send)
        return await batch.run(cursors)

    async def remove(
        self, reader: Name, timelines: Iterable[TimelineLike], *, with_devices: bool = False
    ) -> int:
        """Removes a reader's cursors from up to 1,000 timelines. Returns how many.

        `with_devices` includes the readers "READER/...". It needs the right `manage`.
        """
        where = wire.RemoveCursorsRequest(timelines=encode_ids(timelines))
        return await self._remove(where, reader, with_devices=with_devices)

    async def remove_everywhere(self, reader: Name, *, with_devices: bool = False) -> int:
        """As `remove`, from the whole store."""
        where = wire.RemoveCursorsRequest(all_timelines=True)
        return await self._remove(where, reader, with_devices=with_devices)

    async def _remove(
        self, request: wire.RemoveCursorsRequest, reader: Name, *, with_devices: bool
    ) -> int:
        request.store = self._store
        request.reader = encode_text(reader, "reader")
        request.with_devices = with_devices
        count = 0
        while True:
            reply = await self._caller.call(request, wire.RemoveCursorsResponse, Kind.REPEATABLE)
            count += reply.removed_count
            if not reply.next_page_token:
                return count
            request.page_token = reply.next_page_token

    async def get(self, timeline: TimelineLike, reader: Name) -> int:
        """The last id that the reader has read, or 0."""
        return (await self.get_all(reader, [timeline]))[0]

    async def get_all(self, reader: Name, timelines: Iterable[TimelineLike]) -> builtins.list[int]:
        async def send(
            part: list[identifier_pb2.TimelineId], attempts: Attempts
        ) -> Sequence[int | TidelineError]:
            request = wire.GetCursorsRequest(store=self._store, reader=name, timelines=part)
            reply = await self._caller.attempt(request, wire.GetCursorsResponse, attempts)
            return _positions(reply.results, Kind.READ)

        name = encode_text(reader, "reader")
        batch: Batch[identifier_pb2.TimelineId, int]
        batch = Batch(self._caller, Kind.READ, IDENTIFIERS, send)
        return await batch.run(encode_ids(timelines))

    def tail(self, timelines: Iterable[TimelineLike], *, reader: Name | None = None) -> CursorTail:
        """Follows the cursors of one reader, or of all, in up to 1,000 timelines."""
        if reader == "":
            raise ValueError("reader is empty; pass None to follow all readers")
        request = wire.TailCursorsRequest(
            store=self._store,
            timelines=encode_ids(timelines),
            reader=encode_text(reader or "", "reader"),
        )
        return CursorTail(self._caller, request)

    def list(self, timeline: TimelineLike, *, page_size: int = PAGE_SIZE_MAX) -> Listing[Cursor]:
        """The cursors of all readers of a timeline, by reader."""
        encoded = encode_id(timeline)
        return Listing(
            self._caller,
            lambda token: wire.ListCursorsRequest(
                store=self._store, timeline=encoded, limit=page_size, page_token=token
            ),
            wire.ListCursorsResponse,
            lambda reply: (_replies.cursor(canonical(timeline), each) for each in reply.cursors),
        )


def _positions(results: Iterable[wire.CursorResult], kind: Kind) -> list[int | TidelineError]:
    return [
        _errors.of_item(each.error, kind) if each.HasField("error") else each.cursor.sequence_id
        for each in results
    ]
