"""What `Store.inbox_sync` takes and returns."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Self, TypeAlias

from tideline._model import Entry
from tideline._values import TimelineId, canonical

_ID_MAX = 2**63 - 2
_STATE_FORMAT = 1


@dataclass(frozen=True, slots=True)
class Reference:
    """The entry of a conversation that an inbox entry stands for."""

    conversation: TimelineId
    id: int
    is_copy: bool = True
    """False if the inbox entry is only a notice, and the content is in the conversation."""

    def __post_init__(self) -> None:
        if not 1 <= self.id <= _ID_MAX:
            raise ValueError(f"an inbox entry names id {self.id}, which is outside 1..{_ID_MAX}")
        object.__setattr__(self, "conversation", canonical(self.conversation))


class Membership:
    """The ids of a conversation that belong to a user."""

    def __init__(self, ranges: Sequence[tuple[int, int | None]]) -> None:
        """One (after, through) for each time that they were a member. None means until now."""
        self.ranges = [(after, _ID_MAX if end is None else end) for after, end in ranges]
        bounds = [0, *(bound for pair in self.ranges for bound in pair)]
        if bounds != sorted(bounds):
            raise ValueError(f"the ranges {ranges} must ascend from 0 and must not overlap")

    @classmethod
    def after(cls, last_id: int) -> Self:
        """Of a member who joined when this was the last id."""
        return cls([(last_id, None)])

    def __contains__(self, entry_id: int) -> bool:
        return any(after < entry_id <= through for after, through in self.ranges)

    def seek(self, position: int) -> int | None:
        """The id before their next one after a position, or None if they have no further one."""
        starts = (max(position, a) for a, through in self.ranges if through > max(position, a))
        return next(starts, None)

    def end_of_range(self, position: int) -> int:
        """The end of the range that has the id after a position."""
        return next(through for _, through in self.ranges if through > position)

    def last_through(self, entry_id: int) -> int:
        """Their last id up to this one, or 0."""
        ends = (min(entry_id, end) for after, end in self.ranges if after < min(entry_id, end))
        return max(ends, default=0)

    def ends_at(self, entry_id: int) -> bool:
        """Whether they left at this id."""
        return any(through == entry_id for _, through in self.ranges)


@dataclass(frozen=True, slots=True)
class State:
    """Where a device stands. `State()` is that of a new device."""

    inbox_position: int = 0
    positions: Mapping[TimelineId, int] = field(default_factory=dict)
    resume_after: int | None = None
    """While the device is fallen back: the inbox id after which it will go on."""
    finished: frozenset[TimelineId] = frozenset()
    """While it is fallen back: the conversations that it has read to their end."""

    def to_json(self) -> str:
        return json.dumps(
            {
                "format": _STATE_FORMAT,
                "inbox": self.inbox_position,
                "positions": [[_id_to_json(t), position] for t, position in self.positions.items()],
                "resume_after": self.resume_after,
                "finished": [_id_to_json(timeline) for timeline in self.finished],
            },
            separators=(",", ":"),
        )

    @classmethod
    def from_json(cls, text: str) -> Self:
        saved = json.loads(text)
        if not isinstance(saved, dict) or saved.get("format") != _STATE_FORMAT:
            raise ValueError(f"this is no inbox state of format {_STATE_FORMAT}: {text[:64]!r}")
        return cls(
            saved["inbox"],
            {_id_from_json(timeline): position for timeline, position in saved["positions"]},
            saved["resume_after"],
            frozenset(_id_from_json(timeline) for timeline in saved["finished"]),
        )


def _id_to_json(timeline: TimelineId) -> list[object]:
    fields = timeline if isinstance(timeline, tuple) else (timeline,)
    return [{"hex": each.hex()} if isinstance(each, bytes) else each for each in fields]


def _id_from_json(fields: list[str | int | dict[str, str]]) -> TimelineId:
    return canonical(tuple(bytes.fromhex(f["hex"]) if isinstance(f, dict) else f for f in fields))


@dataclass(frozen=True, slots=True)
class Own:
    """An inbox entry that stands for no entry of a conversation."""

    entry: Entry


@dataclass(frozen=True, slots=True)
class Unreadable:
    """`reference` raised an error for this inbox entry, which is skipped."""

    entry: Entry
    error: Exception


@dataclass(frozen=True, slots=True)
class Unplaced:
    """This inbox entry names an id that its conversation lacks."""

    entry: Entry
    reference: Reference


@dataclass(frozen=True, slots=True)
class FellBack:
    """These inbox ids are gone, so the conversations are read instead."""

    first_id: int
    last_id: int


@dataclass(frozen=True, slots=True)
class Back:
    """The inbox is read again, after this id."""

    after: int


@dataclass(frozen=True, slots=True)
class Lost:
    """These ids are gone from the conversation too, or the user has lost access to them."""

    conversation: TimelineId
    first_id: int
    last_id: int


@dataclass(frozen=True, slots=True)
class Restarted:
    """A timeline lacks what the device has, and is read again. Discard what you have of it."""

    conversation: TimelineId | None
    """None for the inbox."""
    position: int
    last_id: int


Event: TypeAlias = Entry | Own | Unreadable | Unplaced | FellBack | Back | Lost | Restarted
"""An `Entry` is the next one of its conversation, and has the id that it has there."""


@dataclass(frozen=True, slots=True)
class Batch:
    """The result of a pull. Store `events` and `state` in one transaction."""

    events: list[Event]
    state: State
    has_more: bool
