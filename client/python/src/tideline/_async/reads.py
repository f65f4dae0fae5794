"""Reads of entries and heads. `fields` names the fields to return, and None stands for all."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime

from tideline import _errors, _replies
from tideline._async.batches import IDENTIFIERS, Batch
from tideline._async.calls import StoreCalls
from tideline._async.pages import PAGE_SIZE_MAX, Listing, Scan
from tideline._async.tails import Tail, encode_positions
from tideline._attempts import Attempts
from tideline._errors import Kind, NotFoundError, TidelineError
from tideline._filters import Where, encode_filter
from tideline._model import Entry, Head, Synced
from tideline._values import (
    TimelineKey,
    TimelineLike,
    canonical,
    encode_id,
    encode_ids,
    encode_projection,
    encode_time,
)
from tideline.v1 import identifier_pb2
from tideline.v1 import timeline_pb2 as wire


class Reads(StoreCalls):
    async def get(
        self, timeline: TimelineLike, entry_id: int, *, fields: Sequence[str] | None = None
    ) -> Entry | None:
        """None if the id is unused or deleted. An expired or trimmed one raises NOT_RETAINED."""
        request = wire.GetRequest(
            store=self._store,
            timeline=encode_id(timeline),
            sequence_id=entry_id,
            projection=encode_projection(fields),
        )
        try:
            reply = await self._caller.call(request, wire.GetResponse)
        except NotFoundError as error:
            if error.reason == "ENTRY_NOT_FOUND":
                return None
            raise
        return _replies.entry(canonical(timeline), reply.entry)

    def scan(
        self,
        timeline: TimelineLike,
        *,
        start: int | datetime | None = None,
        stop: int | None = None,
        backward: bool = False,
        limit: int | None = None,
        where: Where | None = None,
        fields: Sequence[str] | None = None,
        page_size: int = 100,
        messages_only: bool = False,
        skip_gaps: bool = False,
    ) -> Scan:
        """The entries with `start <= id < stop`, at most `limit`. `start` may be a time.

        `messages_only` leaves out the entries that announce edits, but not recalled messages.
        A forward scan from an id raises NOT_RETAINED for entries that are gone, unless `skip_gaps`.
        """
        request = wire.ScanRequest(
            store=self._store,
            timeline=encode_id(timeline),
            direction=wire.SCAN_DIRECTION_BACKWARD if backward else wire.SCAN_DIRECTION_FORWARD,
            from_sequence_id=None if isinstance(start, datetime) else start,
            from_time_ms=encode_time(start) if isinstance(start, datetime) else None,
            to_sequence_id=stop,
            messages_only=messages_only,
            limit=page_size,
            filter=encode_filter(where),
            projection=encode_projection(fields),
        )
        return Scan(self._caller, request, limit, skip_gaps)

    async def sync(
        self,
        positions: Mapping[TimelineKey, int | None],
        *,
        limit: int = 500,
        fields: Sequence[str] | None = None,
    ) -> list[Synced]:
        """At most `limit` entries after the positions of up to 1,000 timelines, in one call."""
        request = wire.SyncRequest(
            store=self._store,
            positions=encode_positions(positions),
            limit=limit,
            limit_per_timeline=limit,
            projection=encode_projection(fields),
        )
        afters = list(positions.values())
        if not afters:
            return []
        reply = await self._caller.call(request, wire.SyncResponse)
        return [_replies.synced(*pair) for pair in zip(reply.results, afters, strict=True)]

    def tail(
        self,
        positions: Mapping[TimelineKey, int | None],
        *,
        fields: Sequence[str] | None = None,
        skip_gaps: bool = False,
    ) -> Tail:
        """The entries after the positions of up to 1,000 timelines, then new ones as they come.

        None stands for the first entry that is left. Entries that are gone after a position raise
        NOT_RETAINED, unless `skip_gaps`.
        """
        return Tail(self._caller, self._store, positions, encode_projection(fields), skip_gaps)

    async def heads(self, timelines: Iterable[TimelineLike]) -> list[Head]:
        batch: Batch[identifier_pb2.TimelineId, Head]
        batch = Batch(self._caller, Kind.READ, IDENTIFIERS, self._send_heads)
        return await batch.run(encode_ids(timelines))

    async def _send_heads(
        self, timelines: list[identifier_pb2.TimelineId], attempts: Attempts
    ) -> Sequence[Head | TidelineError]:
        request = wire.HeadsRequest(store=self._store, timelines=timelines)
        reply = await self._caller.attempt(request, wire.HeadsResponse, attempts)
        return [
            _errors.of_item(each.error, Kind.READ)
            if each.HasField("error")
            else _replies.head(each.head)
            for each in reply.results
        ]

    def timelines(
        self, prefix: TimelineLike = (), *, page_size: int = PAGE_SIZE_MAX
    ) -> Listing[Head]:
        """The timelines whose identifiers begin with these fields, by identifier."""
        leading = encode_id(prefix).fields
        return Listing(
            self._caller,
            lambda token: wire.ListTimelinesRequest(
                store=self._store, prefix=leading, limit=page_size, page_token=token
            ),
            wire.ListTimelinesResponse,
            lambda reply: map(_replies.head, reply.heads),
        )
