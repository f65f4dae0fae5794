"""What the calls of a `ChangeStream` return."""

from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any, Literal, TypeAlias

from tideline import _erased
from tideline._model import Entry
from tideline._values import TimelineId

ChangeEventKind: TypeAlias = Literal[
    "appended",
    "updated",
    "deleted",
    "gone",
    "trimmed",
    "timeline_deleted",
    "meta",
    "cursor",
    "cursor_deleted",
    "erased",
    "expired",
    "other",
]


@dataclass(frozen=True, slots=True)
class ChangeEvent:
    """It carries the present content, so revisions may be skipped. By its `kind`:

    - appended, updated: `entry` is new, or was edited, recalled or put.
    - deleted, gone: the entry `id` was deleted, or was removed before it could be read.
    - trimmed: the entries through `id` were removed. timeline_deleted: the meta and cursors too.
    - meta: the meta is `meta`, or None if there is none.
    - cursor, cursor_deleted: the cursor of `reader` is at `id`, or was removed.
    - erased: it has no `timeline`, because the cluster no longer knows the names. See `erases`.
    - expired: the store's TTL has removed entries from before `expired_before`. See `expires`.
    - other: a kind that this version does not know.
    """

    kind: ChangeEventKind
    timeline: TimelineId | None
    time: datetime
    id: int
    entry: Entry | None
    meta: dict[str, Any] | None
    reader: str | None
    _salt: bytes = field(default=b"", repr=False)
    _hash: bytes = field(default=b"", repr=False)
    _range: tuple[bytes, bytes] = field(default=(b"", b""), repr=False)
    expired_before: datetime | None = field(default=None, kw_only=True, repr=False)

    def expires(self, timeline: TimelineId, time: datetime) -> bool:
        """Whether this tells that an entry with this timeline and time has expired."""
        before = self.expired_before
        return before is not None and time < before and _erased.is_in(*self._range, timeline)

    def erases(self, timeline: TimelineId) -> bool:
        """Whether this is an erasure of what the timeline had before `time`."""
        return bool(self._hash) and _erased.matches(self._salt, self._hash, *self._range, timeline)


@dataclass(frozen=True, slots=True)
class ChangePage:
    events: list[ChangeEvent]
    position: bytes
    """Keep it also if there are no events: a position that is not renewed expires."""
    caught_up: bool
    """Whether all changes from before the read have been sent."""
    complete_time: datetime | None
    """All changes before this time have been sent. None during a snapshot."""


@dataclass(frozen=True, slots=True)
class ConsumerStatus:
    name: str
    workers: int
    shares: int
    lag: timedelta
    """The age of the oldest committed position."""
    slowest_partition_id: int
    expired: bool
    """Whether it can no longer be read. Delete the consumer then, and begin with a snapshot."""
    in_snapshot: bool
    """Whether its snapshot is unfinished. The lag does not count what is left of that."""
