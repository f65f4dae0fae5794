"""Iterators that fetch pages as they go."""

from collections.abc import AsyncIterator, Callable, Iterable
from typing import Any, Generic, TypeVar

from google.protobuf.message import Message

from tideline import _errors, _replies
from tideline._async.caller import Caller
from tideline._model import Coverage, Entry, Gap, Page
from tideline._values import decode_id
from tideline.v1 import timeline_pb2

T = TypeVar("T")
R = TypeVar("R", bound=Message)

PAGE_SIZE_MAX = 1_000


class Listing(Generic[T]):
    """Iterate over all items, or fetch them one `page` at a time."""

    def __init__(
        self,
        caller: Caller,
        request: Callable[[bytes], Message | None],
        reply_type: type[R],
        items: Callable[[R], Iterable[T]],
    ) -> None:
        """`request` makes the request for a page token, or None if nothing can be found."""
        self._caller = caller
        self._request = request
        self._reply_type: type[Any] = reply_type
        self._items: Callable[[Any], Iterable[T]] = items

    async def page(self, token: bytes = b"") -> Page[T]:
        """The first page, or the one after the page that had this `next_token`."""
        request = self._request(token)
        if request is None:
            return Page([], b"")
        reply = await self._caller.call(request, self._reply_type)
        return Page(list(self._items(reply)), reply.next_page_token)

    async def __aiter__(self) -> AsyncIterator[T]:
        token = b""
        while True:
            page = await self.page(token)
            for item in page.items:
                yield item
            token = page.next_token
            if not token:
                return


class Scan:
    """The entries of a range. After an error, iterating again goes on where it stopped."""

    def __init__(
        self,
        caller: Caller,
        request: timeline_pb2.ScanRequest,
        limit: int | None,
        skip_gaps: bool = False,
    ) -> None:
        self.gaps: list[Gap] = []
        """The parts of the range that were found to be gone, so far."""
        self.coverage: Coverage | None = None
        """That of the last page that was fetched."""
        self._caller = caller
        self._request = request
        self._left = limit
        self._needs_all = (
            not skip_gaps
            and request.direction == timeline_pb2.SCAN_DIRECTION_FORWARD
            and request.HasField("from_sequence_id")
        )
        self._fetched: list[Entry] = []  # The next entry is the last.

    def __aiter__(self) -> "Scan":
        return self

    async def __anext__(self) -> Entry:
        while not self._fetched:
            if self._left == 0 or (self.coverage is not None and not self.coverage.has_more):
                raise StopAsyncIteration
            start = self._request.from_sequence_id
            entries, coverage = await self._next_page()
            self._fetched = entries[::-1]
            if self._needs_all and coverage.trimmed and start < coverage.first_retained_id:
                timeline = decode_id(self._request.timeline)
                raise _errors.missed(timeline, start, coverage.first_retained_id)
        return self._fetched.pop()

    async def _next_page(self) -> tuple[list[Entry], Coverage]:
        request = self._request
        if self._left is not None:
            request.limit = min(request.limit, self._left)
        reply = await self._caller.call(request, timeline_pb2.ScanResponse)
        timeline = decode_id(request.timeline)
        entries = [_replies.entry(timeline, entry) for entry in reply.entries]
        self.coverage = coverage = _replies.coverage(reply.coverage)
        if self._left is not None:
            self._left -= len(entries)
        gap = Gap(timeline, coverage.first_retained_id)
        if coverage.trimmed and gap not in self.gaps:
            self.gaps.append(gap)
        if coverage.has_more and request.direction == timeline_pb2.SCAN_DIRECTION_BACKWARD:
            request.to_sequence_id = coverage.next_id + 1
        elif coverage.has_more:
            request.ClearField("from_time_ms")
            request.from_sequence_id = coverage.next_id
        return entries, coverage
