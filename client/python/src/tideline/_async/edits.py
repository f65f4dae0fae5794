"""Writes that change or remove entries."""

from collections.abc import Mapping, Sequence

from tideline import _changes
from tideline._async.appends import key_or_new
from tideline._async.calls import StoreCalls
from tideline._errors import Kind, TidelineError, invalid
from tideline._filters import Where, encode_filter
from tideline._model import Removed, Updated
from tideline._values import Name, TimelineLike, decode_message, encode_id, encode_message
from tideline.v1 import timeline_pb2 as wire


class Edits(StoreCalls):
    async def put(
        self,
        timeline: TimelineLike,
        entry_id: int,
        message: Mapping[str, object],
        *,
        overwrite: bool = False,
    ) -> None:
        """Writes at a chosen id, in a MANUAL store. It is not repeated after an unknown outcome."""
        request = wire.PutRequest(
            store=self._store,
            timeline=encode_id(timeline),
            sequence_id=entry_id,
            message=encode_message(message),
            overwrite=overwrite,
        )
        await self._caller.call(request, wire.PutResponse, Kind.ONCE)

    async def update(
        self,
        timeline: TimelineLike,
        entry_id: int,
        changes: Mapping[str, object],
        *,
        only_if: Where | None = None,
        expected_revision: int | None = None,
        announce: bool | None = None,
        key: Name | None = None,
    ) -> Updated:
        """Gives each field a new value or a change, such as `Increment(1)`: all of them or none.

        The message must match `only_if`; else CONDITION_FAILED. Except in a MANUAL store, a
        CHANGE entry tells readers of the edit. Before cluster version 0.8 that needs `announce`.
        """
        request = wire.UpdateRequest(
            store=self._store,
            timeline=encode_id(timeline),
            sequence_id=entry_id,
            condition=encode_filter(only_if),
            expected_revision=expected_revision,
            announce=_encode_announce(announce),
            request_id=key_or_new(key),
        )
        if _changes.needs_operations(changes):
            _changes.add_operations(request, changes)
        else:
            _changes.add_plain(request, changes)
        reply = await self._caller.call(
            request, wire.UpdateResponse, Kind.REPEATABLE, request.request_id
        )
        change_id = reply.change_sequence_id or None
        return Updated(reply.revision, decode_message(reply.values), change_id)

    async def recall(
        self, timeline: TimelineLike, entry_id: int, *, announce: bool | None = None
    ) -> int | None:
        """Removes the content and keeps the id. Returns the id of the CHANGE entry, if any."""
        reply = await self._recall(timeline, entry_id, (), announce, None)
        return reply.change_sequence_id or None

    async def try_recall(
        self,
        timeline: TimelineLike,
        entry_id: int,
        *,
        keep: Sequence[str] = (),
        announce: bool | None = None,
        key: Name | None = None,
    ) -> Removed | None:
        """As `recall`, but None if another call was first.

        The fields in `keep`, such as a thread's count of replies, stay and can still be updated.
        """
        reply = await self._recall(timeline, entry_id, keep, announce, key)
        return Removed(reply.change_sequence_id or None) if _has_changed(reply) else None

    async def _recall(
        self,
        timeline: TimelineLike,
        entry_id: int,
        keep: Sequence[str],
        announce: bool | None,
        key: Name | None,
    ) -> wire.RecallResponse:
        request = wire.RecallRequest(
            store=self._store,
            timeline=encode_id(timeline),
            sequence_id=entry_id,
            keep_fields=[keep] if isinstance(keep, str) else keep,
            announce=_encode_announce(announce),
            request_id=key_or_new(key),
        )
        return await self._caller.call(
            request, wire.RecallResponse, Kind.REPEATABLE, request.request_id
        )

    async def delete(
        self, timeline: TimelineLike, entry_id: int, *, announce: bool | None = None
    ) -> int | None:
        """Removes the entry. Returns the id of the CHANGE entry, if any."""
        reply = await self._delete(timeline, entry_id, announce, None)
        return reply.change_sequence_id or None

    async def try_delete(
        self,
        timeline: TimelineLike,
        entry_id: int,
        *,
        announce: bool | None = None,
        key: Name | None = None,
    ) -> Removed | None:
        """As `delete`, but None if another call was first.

        A repeated `key` gets its first answer.
        """
        reply = await self._delete(timeline, entry_id, announce, key)
        return Removed(reply.change_sequence_id or None) if _has_changed(reply) else None

    async def _delete(
        self, timeline: TimelineLike, entry_id: int, announce: bool | None, key: Name | None
    ) -> wire.DeleteResponse:
        request = wire.DeleteRequest(
            store=self._store,
            timeline=encode_id(timeline),
            sequence_id=entry_id,
            announce=_encode_announce(announce),
            request_id=key_or_new(key),
        )
        return await self._caller.call(
            request, wire.DeleteResponse, Kind.REPEATABLE, request.request_id
        )

    async def trim(self, timeline: TimelineLike, through: int) -> None:
        """Removes all entries up to and including an id."""
        request = wire.TrimRequest(
            store=self._store, timeline=encode_id(timeline), through_sequence_id=through
        )
        await self._caller.call(request, wire.TrimResponse, Kind.REPEATABLE)

    async def delete_timeline(self, timeline: TimelineLike) -> None:
        """Removes entries, meta and cursors. It is not repeated after an unknown outcome."""
        request = wire.DeleteTimelineRequest(store=self._store, timeline=encode_id(timeline))
        await self._caller.call(request, wire.DeleteTimelineResponse, Kind.ONCE)

    async def try_delete_timeline(self, timeline: TimelineLike) -> bool:
        """As `delete_timeline`, but False if nothing was left."""
        request = wire.DeleteTimelineRequest(store=self._store, timeline=encode_id(timeline))
        reply = await self._caller.call(request, wire.DeleteTimelineResponse, Kind.ONCE)
        return _has_changed(reply)


def _encode_announce(announce: bool | None) -> bool:
    if announce is False:
        raise invalid("OUT_OF_RANGE", "announce", announce, "left out: readers hear of every edit")
    return bool(announce)


def _has_changed(
    reply: wire.RecallResponse | wire.DeleteResponse | wire.DeleteTimelineResponse,
) -> bool:
    """Stored request ids may lack the answer, and a guess would lose or double what callers pop."""
    if reply.HasField("changed"):
        return reply.changed
    error = TidelineError(
        "the data is gone, but the cluster has no record of which call removed it"
    )
    error.reason, error.status, error.outcome_unknown = "OUTCOME_UNKNOWN", "UNKNOWN", True
    raise error
