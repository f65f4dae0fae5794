"""What calls return. All times are in UTC."""

from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any, Generic, Literal, TypeVar

from tideline._errors import TidelineError
from tideline._values import TimelineId

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class EarlierVersion:
    revision: int
    """The entry's revision before the edit."""
    edit_time: datetime
    message: dict[str, Any]
    """The fields that the edit has replaced or removed."""


@dataclass(frozen=True, slots=True)
class ReactionCount:
    count: int
    latest: list[str]
    """Up to three users, the newest first. One who takes theirs back is replaced by the next."""
    mine: bool | None
    """Whether the reading user has reacted so. Only a history, a feed and a device tell that."""


@dataclass(frozen=True, slots=True)
class Entry:
    """A message, or a CHANGE entry that announces an edit of the entry `target_id`."""

    timeline: TimelineId
    id: int
    time: datetime
    message: dict[str, Any]
    """Empty in a CHANGE entry. A recalled one has only the fields that were kept."""
    revision: int = 0
    recalled: bool = False
    change: Literal["updated", "recalled", "deleted"] | None = None
    target_id: int | None = None
    withheld: bool = field(default=False, kw_only=True, repr=False)
    """Whether the message is left out, because it was edited after the reading user had left."""
    additions_withheld: bool = field(default=False, kw_only=True, repr=False)
    """Whether counters, sets or reactions are left out, because they grew after that."""
    ttl: timedelta | None = field(default=None, kw_only=True, repr=False)
    """The message disappears so long after `time`, by its own TTL or the timer at its send."""
    target_expired: bool = field(default=False, kw_only=True, repr=False)
    """Whether the entry `target_id` was deleted by its `ttl`."""
    earlier: list[EarlierVersion] = field(default_factory=list, kw_only=True, repr=False)
    """What edits have replaced and kept, the oldest first. A read with `fields` has none."""
    reactions: dict[str, ReactionCount] = field(default_factory=dict, kw_only=True, repr=False)
    """By kind, what `add_reaction` has added. A read with `fields` has none."""
    edit_id: int | None = field(default=None, kw_only=True, repr=False)
    """In a messenger, the id of the CHANGE entry of the last edit; None if it was not edited.

    Reactions, counters and sets raise `revision`, but are no edit.
    """


@dataclass(frozen=True, slots=True)
class Coverage:
    """How completely a read of one timeline was answered."""

    last_id: int
    first_retained_id: int
    next_id: int
    """Where to read on, in the direction of the read."""
    has_more: bool
    trimmed: bool
    """Whether requested entries below `first_retained_id` are gone."""
    epoch: int
    """If it changes, the timeline was deleted or restored: discard what you cached of it."""
    rewound: bool
    """Whether the read began after an id that the timeline has lost, as in a restore."""


@dataclass(frozen=True, slots=True)
class Gap:
    """Requested entries below `first_retained_id` have expired or were trimmed."""

    timeline: TimelineId
    first_retained_id: int


@dataclass(frozen=True, slots=True)
class Shrunk:
    """Entries before a tail's position are gone: drop those below `first_retained_id`.

    If the coverage is `rewound`, the timeline has lost its newest ids, so drop all.
    """

    timeline: TimelineId
    coverage: Coverage


@dataclass(frozen=True, slots=True)
class Synced:
    """The new entries of one timeline. Pass `position` to the next sync."""

    timeline: TimelineId
    entries: list[Entry]
    position: int | None
    coverage: Coverage
    error: TidelineError | None
    """If it is set, there are no entries and the coverage means nothing."""


@dataclass(frozen=True, slots=True)
class Head:
    """The summary of a timeline. Its last id is 0 if it never had an entry."""

    timeline: TimelineId
    last_id: int
    first_retained_id: int
    last_time: datetime | None
    epoch: int


@dataclass(frozen=True, slots=True)
class Retention:
    """When a store removes old entries by itself. None stands for no limit."""

    ttl: timedelta | None
    max_entries: int | None
    max_bytes: int | None


@dataclass(frozen=True, slots=True)
class Appended:
    id: int
    time: datetime
    duplicate: bool
    """Whether an earlier attempt with this key had stored the message."""


@dataclass(frozen=True, slots=True)
class FannedOut:
    conversation: Appended | None
    inboxes: list[Appended]


@dataclass(frozen=True, slots=True)
class Updated:
    revision: int
    values: dict[str, Any]
    """The new values of the fields that were incremented, changed as sets or set if absent."""
    change_id: int | None = None
    """The id of the CHANGE entry. A MANUAL store has none."""


@dataclass(frozen=True, slots=True)
class Removed:
    change_id: int | None = None
    """The id of the CHANGE entry. A MANUAL store has none."""


@dataclass(frozen=True, slots=True)
class Meta:
    timeline: TimelineId
    fields: dict[str, Any]
    revision: int
    time: datetime


@dataclass(frozen=True, slots=True)
class Cursor:
    """The last id that a reader has read, or 0."""

    timeline: TimelineId
    reader: str
    id: int


@dataclass(frozen=True, slots=True)
class Conversation:
    """A timeline in a conversation list. If `error` is set, only `timeline` counts besides."""

    timeline: TimelineId
    last: Entry | None
    unread: int
    unread_capped: bool
    """Whether counting stopped early, so that there may be more."""
    cursor: int
    meta: dict[str, Any]
    membership: dict[str, Any]
    coverage: Coverage
    error: TidelineError | None
    counts: dict[str, int] = field(default_factory=dict, kw_only=True, repr=False)
    """As `counts` has asked for them."""

    @property
    def shared(self) -> dict[str, Any]:
        """Those of `membership` that a step has shared, such as a role. The user sets the rest."""
        names = self.membership.get("member_shared", ())  # Only the cluster can write this list.
        return {name: value for name, value in self.membership.items() if name in names}


@dataclass(frozen=True, slots=True)
class Hit(Generic[T]):
    """An entry or a meta that a search has found."""

    item: T
    score: float
    """Only if the hits are sorted by "_score"."""
    highlights: dict[str, list[list[tuple[str, bool]]]]
    """By field: fragments, each a list of (text, whether it matched). Nothing is escaped."""


@dataclass(frozen=True, slots=True)
class Page(Generic[T]):
    items: list[T]
    next_token: bytes
    """Empty after the last page."""


@dataclass(frozen=True, slots=True)
class Heartbeat:
    """A tail has nothing else that is new. The first heartbeat ends the backlog."""

    time: datetime
    unavailable: list[TimelineId]
    """Timelines that cannot be read now. They resume by themselves."""


@dataclass(frozen=True, slots=True)
class Damaged:
    """A followed timeline cannot be read until it is repaired. The others go on."""

    timeline: TimelineId
    error: TidelineError


@dataclass(frozen=True, slots=True)
class CursorsReset:
    """Forget the timeline's cursors. Those that exist follow."""

    timeline: TimelineId
