"""Inbox sync: reads a user's inbox, and their conversations where the inbox is not enough.

A sender appends to the conversation first, and then tells the inboxes the id that it got there.
So whatever an inbox names exists, and a device needs only one position for each conversation.
An inbox entry with the next id is delivered, and one with a known id is dropped. A later id means
that something is missing, which is then read from the conversation.

If unread inbox entries are gone, the device falls back: it reads each conversation to its end, and
then the inbox from the first entry that is retained.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import TypeAlias

from tideline._async.batches import IDENTIFIERS
from tideline._async.reads import Reads
from tideline._errors import AccessError
from tideline._io_async import Supplied, resolve
from tideline._model import Entry, Synced
from tideline._progress import Progress
from tideline._values import TimelineId, canonical, encode_ids
from tideline.inbox import (
    Back,
    Batch,
    FellBack,
    Lost,
    Membership,
    Own,
    Reference,
    Restarted,
    State,
    Unplaced,
    Unreadable,
)

Memberships: TypeAlias = Callable[[], Supplied[Mapping[TimelineId, Membership | int]]]

_ALL = Membership.after(0)


@dataclass
class InboxSync:
    """Get it from `Store.inbox_sync`. It is for one thread or task."""

    _inboxes: Reads
    _inbox: TimelineId
    _conversations: Reads
    _reference: Callable[[Entry], Reference | None]
    _memberships: Memberships
    state: State
    """Where the device stands after the last pull."""
    _limit: int
    _known: dict[TimelineId, Membership] | None = field(default=None, init=False)

    def read_conversations(self) -> None:
        """Makes the next pulls read all conversations, which finds what reached no inbox."""
        resume_after = self.state.resume_after or self.state.inbox_position
        self.state = replace(self.state, resume_after=resume_after, finished=frozenset())

    async def pull(self) -> Batch:
        """Reads what comes next. A pull that fails changes nothing."""
        self._known = None
        progress = Progress(self.state)
        if self.state.resume_after is None:
            has_more = await self._pull_inbox(progress)
        else:
            has_more = await self._pull_conversations(progress, self.state.resume_after)
        self.state = progress.state()
        return Batch(progress.events, self.state, has_more)

    async def _ask(self, *, anew: bool = False) -> dict[TimelineId, Membership]:
        if anew or self._known is None:
            told: Mapping[TimelineId, Membership | int] = await resolve(self._memberships())
            self._known = {
                canonical(timeline): Membership.after(ids) if isinstance(ids, int) else ids
                for timeline, ids in told.items()
            }
        return self._known

    async def _pull_inbox(self, progress: Progress) -> bool:
        position = progress.inbox_position
        [page] = await self._inboxes.sync({self._inbox: position}, limit=self._limit)
        if page.error is not None:
            raise page.error
        coverage = page.coverage
        if coverage.last_id < position or coverage.rewound:
            progress.events += [Restarted(None, position, coverage.last_id), FellBack(1, 0)]
            progress.inbox_position = progress.resume_after = 0
            return True
        if coverage.trimmed and coverage.first_retained_id > position + 1:
            progress.resume_after = coverage.first_retained_id - 1
            progress.events.append(FellBack(position + 1, progress.resume_after))
            return True
        return not await self._deliver_page(progress, page) or coverage.has_more

    async def _deliver_page(self, progress: Progress, page: Synced) -> bool:
        """False if the pull was full before the end of the page."""
        items = [(entry, self._understand(entry)) for entry in page.entries]
        references = [(entry, item) for entry, item in items if isinstance(item, Reference)]
        progress.expect(references)
        await self._find_restarts(progress, [reference for _, reference in references])
        for entry, item in items:
            if len(progress.events) >= self._limit:
                return False
            if not isinstance(item, Reference):
                progress.events.append(item)
            elif not await self._deliver(progress, entry, item):
                return False
            progress.inbox_position = entry.id
        progress.inbox_position = page.position or 0
        return True

    def _understand(self, entry: Entry) -> Reference | Own | Unreadable:
        try:
            reference = None if entry.change or entry.recalled else self._reference(entry)
        except Exception as error:  # noqa: BLE001 - One bad entry must not block the inbox.
            return Unreadable(entry, error)
        return Own(entry) if reference is None else reference

    async def _find_restarts(self, progress: Progress, references: list[Reference]) -> None:
        """A known id is that of a late copy, unless its conversation has begun anew."""
        suspects = {r.conversation for r in references if r.id <= progress.position(r.conversation)}
        try:
            heads = await self._conversations.heads(suspects)
        except AccessError as error:
            if error.reason != "PERMISSION_DENIED":
                raise
            return  # The user has lost access to one. The others' next late copies ask again.
        for head in heads:
            if head.last_id < progress.position(head.timeline):
                membership = (await self._ask()).get(head.timeline, _ALL)
                if progress.is_beyond(head.timeline, head.last_id, membership):
                    progress.restart(head.timeline, head.last_id)

    async def _deliver(self, progress: Progress, entry: Entry, reference: Reference) -> bool:
        """Delivers the conversation through this entry. False if the pull was full before."""
        conversation = reference.conversation
        while (position := progress.position(conversation)) < reference.id:
            if len(progress.events) >= self._limit:
                return False
            if position > 0 and progress.deliver_copy(conversation, position + 1):
                continue
            # A conversation without a membership begins with the first entry that arrives.
            unnamed = Membership([(position or reference.id - 1, reference.id)])
            membership = (await self._ask()).get(conversation, unnamed)
            after = membership.seek(position)
            if after is None or after >= reference.id:
                break
            if progress.deliver_copy(conversation, after + 1):
                continue
            if not await self._read_missing(progress, conversation, after, membership):
                # What was acknowledged can be read, so this id was never written, or not for them.
                if reference.id in (await self._ask(anew=True)).get(conversation, _ALL):
                    progress.events.append(Unplaced(entry, reference))
                break
        return True

    async def _read_missing(
        self, progress: Progress, conversation: TimelineId, after: int, membership: Membership
    ) -> bool:
        """Reads on through all that the page names. False if the conversation ends at `after`."""
        through = min(progress.last_named[conversation], membership.end_of_range(after))
        room = self._limit - len(progress.events)
        scan = self._conversations.scan(
            conversation, start=after + 1, stop=through + 1, page_size=room
        )
        try:
            entries, coverage = await scan._next_page()
        except AccessError as error:
            # A refusal alone may be a mistake in the policy, for which nothing must be given up.
            if error.reason != "PERMISSION_DENIED" or conversation in await self._ask(anew=True):
                raise
            progress.events.append(Lost(conversation, after + 1, through))
            progress.positions[conversation] = through
            return True
        if progress.is_rewound(conversation, after, coverage, membership):
            progress.restart(conversation, coverage.last_id)
            return True
        covered = min(coverage.next_id - 1, through)
        progress.deliver_read(conversation, after, covered, membership, entries, coverage)
        return covered > after

    async def _pull_conversations(self, progress: Progress, resume_after: int) -> bool:
        unread = [
            (conversation, after)
            for conversation, membership in (await self._ask()).items()
            if conversation not in progress.finished
            and (after := membership.seek(progress.position(conversation))) is not None
        ]
        if not unread:
            progress.events.append(Back(resume_after))
            progress.inbox_position, progress.resume_after = resume_after, None
            progress.finished.clear()
            return True
        part = next(IDENTIFIERS.cut(encode_ids(conversation for conversation, _ in unread)))
        asked = dict(unread[: len(part)])
        results = await self._conversations.sync(asked, limit=self._limit)
        errors = [result.error for result in results if result.error is not None]
        if len(errors) == len(results):
            raise errors[0]
        # Asked after the read, so that a membership that has ended meanwhile has ended here too.
        memberships = await self._ask() | await self._ask(anew=True)
        for result in results:
            if result.error is None:
                progress.deliver_synced(
                    result, asked[result.timeline], memberships[result.timeline]
                )
        return True
