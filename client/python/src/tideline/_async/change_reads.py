"""Long polls of a store's change stream."""

import logging
from collections.abc import AsyncIterator

from tideline import _replies
from tideline._async.caller import may_pass
from tideline._async.calls import StoreCalls
from tideline._errors import invalid
from tideline._io_async import sleep
from tideline._values import decode_id, decode_message, decode_time, encode_id
from tideline.changes import ChangeEvent, ChangeEventKind, ChangePage
from tideline.v1 import changes_pb2 as wire

_LOG = logging.getLogger("tideline")

_PAGE_SIZE = 500
_WAIT_SECONDS_MAX = 30
# How often `follow` gives a new position of an idle store.
_FOLLOW_WAIT_SECONDS = 5
# Between calls that have used up their own retries.
_PAUSE_SECONDS = 1
# The cluster keeps no more.
_ERROR_LENGTH_MAX = 300

_KINDS: dict[int, ChangeEventKind] = {
    wire.CHANGE_EVENT_KIND_APPENDED: "appended",
    wire.CHANGE_EVENT_KIND_UPDATED: "updated",
    wire.CHANGE_EVENT_KIND_DELETED: "deleted",
    wire.CHANGE_EVENT_KIND_GONE: "gone",
    wire.CHANGE_EVENT_KIND_TRIMMED: "trimmed",
    wire.CHANGE_EVENT_KIND_TIMELINE_DELETED: "timeline_deleted",
    wire.CHANGE_EVENT_KIND_META: "meta",
    wire.CHANGE_EVENT_KIND_CURSOR: "cursor",
    wire.CHANGE_EVENT_KIND_CURSOR_DELETED: "cursor_deleted",
    wire.CHANGE_EVENT_KIND_ERASED: "erased",
    wire.CHANGE_EVENT_KIND_EXPIRED: "expired",
}


class ChangeReads(StoreCalls):
    async def read(
        self,
        position: bytes | None = None,
        *,
        snapshot: bool = False,
        page_size: int = _PAGE_SIZE,
        wait: float = 0,
    ) -> ChangePage:
        """The changes after a position. If there are none, it may `wait` for up to 30 seconds.

        Without a position it begins now, or with a `snapshot` of all entries, meta and cursors.
        """
        if not 0 <= wait <= _WAIT_SECONDS_MAX:
            raise invalid("OUT_OF_RANGE", "wait", wait, f"0..{_WAIT_SECONDS_MAX} seconds")
        request = wire.ReadChangesRequest(
            store=self._store,
            position=position,
            start=encode_start(snapshot),
            limit=page_size,
            wait_ms=int(wait * 1000),
        )
        reply = await self._caller.call(request, wire.ReadChangesResponse, wait=wait)
        complete = decode_time(reply.complete_time_ms) if reply.complete_time_ms else None
        return ChangePage([*map(_event, reply.events)], reply.position, reply.caught_up, complete)

    async def follow(
        self, position: bytes | None = None, *, snapshot: bool = False, page_size: int = _PAGE_SIZE
    ) -> AsyncIterator[ChangePage]:
        """All pages from the first read on. An idle store gives an empty one every few seconds.

        After the first page, outages are waited out. It ends when the client is closed.
        """
        page = await self.read(position, snapshot=snapshot, page_size=page_size)
        yield page
        while not self._caller.is_closed:
            if following := await self._try_read(page.position, _FOLLOW_WAIT_SECONDS, page_size):
                page = following
                yield page

    async def _try_read(
        self, position: bytes, wait: float, page_size: int | None
    ) -> ChangePage | None:
        """None if the client is closed, or after a pause if the read may be tried again."""
        try:
            return await self.read(position, page_size=page_size or _PAGE_SIZE, wait=wait)
        except Exception as error:
            if self._caller.is_closed:
                return None
            if not may_pass(error):
                raise
            _LOG.warning("Reading the changes of %s failed, and is retried: %s", self._store, error)
        await sleep(_PAUSE_SECONDS)
        return None


def describe_failure(page: ChangePage, error: str) -> wire.HandlerFailure:
    """What the cluster is told of a page on which the handler has failed."""
    first = page.events[0]
    kinds = (wire.ChangeEventKind.Name(key) for key, name in _KINDS.items() if name == first.kind)
    timeline = None if first.timeline is None else encode_id(first.timeline)
    event = wire.ChangeEvent(kind=next(kinds, None), sequence_id=first.id, timeline=timeline)
    text = error[:_ERROR_LENGTH_MAX].encode(errors="replace").decode()
    return wire.HandlerFailure(error=text, event=event, events=len(page.events))


def encode_start(snapshot: bool) -> wire.ChangeStart:
    return wire.CHANGE_START_SNAPSHOT if snapshot else wire.CHANGE_START_NOW


def _event(event: wire.ChangeEvent) -> ChangeEvent:
    timeline = decode_id(event.timeline)
    is_expiry = event.HasField("expired")
    concerned = event.expired if is_expiry else event.erased
    return ChangeEvent(
        kind=_KINDS.get(event.kind, "other"),
        timeline=timeline if event.HasField("timeline") else None,
        time=decode_time(event.time_ms),
        id=event.sequence_id,
        entry=_replies.entry(timeline, event.entry) if event.HasField("entry") else None,
        meta=decode_message(event.meta) if event.HasField("meta") else None,
        reader=event.reader or None,
        _salt=event.erased.salt,
        _hash=event.erased.hash,
        _range=(concerned.start, concerned.end),
        expired_before=decode_time(event.expired.before_time_ms) if is_expiry else None,
    )
