"""The bookkeeping of one pull of an inbox sync."""

from collections.abc import Iterable
from dataclasses import replace

from tideline._model import Coverage, Entry, Synced
from tideline._values import TimelineId
from tideline.inbox import Event, Lost, Membership, Reference, Restarted, State


class Progress:
    """A copy of a device's state that a pull moves on, and the events on the way."""

    def __init__(self, state: State) -> None:
        self.inbox_position = state.inbox_position
        self.positions = dict(state.positions)
        self.resume_after = state.resume_after
        self.finished = set(state.finished)
        self.events: list[Event] = []
        self.last_named: dict[TimelineId, int] = {}
        self._copies: dict[TimelineId, dict[int, Entry]] = {}

    def state(self) -> State:
        finished = frozenset(self.finished)
        return State(self.inbox_position, self.positions, self.resume_after, finished)

    def position(self, conversation: TimelineId) -> int:
        return self.positions.get(conversation, 0)

    def expect(self, page: Iterable[tuple[Entry, Reference]]) -> None:
        """Notes what a page of the inbox names. Concurrent messages arrive there in any order."""
        for entry, reference in page:
            conversation = reference.conversation
            self.last_named[conversation] = max(reference.id, self.last_named.get(conversation, 0))
            if reference.is_copy:
                self._copies.setdefault(conversation, {}).setdefault(reference.id, entry)

    def deliver_copy(self, conversation: TimelineId, entry_id: int) -> bool:
        """False if the page has no copy of this entry."""
        copy = self._copies.get(conversation, {}).get(entry_id)
        if copy is not None:
            self.events.append(replace(copy, timeline=conversation, id=entry_id))
            self.positions[conversation] = entry_id
        return copy is not None

    def deliver_read(
        self,
        conversation: TimelineId,
        after: int,
        covered: int,
        membership: Membership,
        entries: Iterable[Entry],
        coverage: Coverage,
    ) -> None:
        """Delivers the user's part of the ids in (after, covered], and tells which are gone."""
        last_gone = min(covered, coverage.first_retained_id - 1) if coverage.trimmed else 0
        for start, end in membership.ranges:
            first, last = max(after, start) + 1, min(last_gone, end)
            if first <= last:
                self.events.append(Lost(conversation, first, last))
        self.events += [entry for entry in entries if entry.id in membership]
        # Not into ids that are not theirs, because they may be about to join from there.
        if (last := membership.last_through(covered)) > self.position(conversation):
            self.positions[conversation] = last

    def deliver_synced(self, result: Synced, after: int, membership: Membership) -> None:
        """Delivers a conversation that was read instead of the inbox."""
        conversation, coverage = result.timeline, result.coverage
        if self.is_beyond(conversation, coverage.last_id, membership) or self.is_rewound(
            conversation, after, coverage, membership
        ):
            self.restart(conversation, coverage.last_id)
            return
        covered = coverage.next_id - 1
        self.deliver_read(conversation, after, covered, membership, result.entries, coverage)
        if not coverage.has_more:
            self.finished.add(conversation)

    def is_beyond(self, conversation: TimelineId, last_id: int, membership: Membership) -> bool:
        """Whether the conversation has begun anew. For a user who left, it ends where they did."""
        position = self.position(conversation)
        is_short = last_id < position and not membership.ends_at(last_id)
        return is_short or last_id < membership.last_through(position)

    def is_rewound(
        self, conversation: TimelineId, after: int, coverage: Coverage, membership: Membership
    ) -> bool:
        """Whether the device has entries that a restore has undone."""
        is_position = after > 0 and after == self.position(conversation)
        return coverage.rewound and is_position and not membership.ends_at(after)

    def restart(self, conversation: TimelineId, last_id: int) -> None:
        self.events.append(Restarted(conversation, self.positions.pop(conversation), last_id))
        self._copies.pop(conversation, None)  # They may stand for entries that are lost.
