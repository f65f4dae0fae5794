"""A user's reads of old messages: of one conversation, of all, and of the reactions to one."""

from collections.abc import AsyncIterator
from datetime import datetime

from tideline import _replies
from tideline._async.calls import StoreCalls
from tideline._async.pages import Listing
from tideline._errors import invalid
from tideline._filters import Where, encode_filter
from tideline._model import Entry
from tideline._values import (
    Name,
    decode_id,
    decode_time,
    encode_id,
    encode_text,
    encode_time,
    encode_user,
)
from tideline.messenger import HistoryWindow, Reaction
from tideline.v1 import inbox_pb2 as wire


class History(StoreCalls):
    async def history(
        self,
        user: Name,
        conversation: Name,
        *,
        before: int | None = None,
        limit: int | None = None,
        page_size: int = 100,
        start: int | None = None,
        where_message: Where | None = None,
        as_visitor: bool = False,
    ) -> AsyncIterator[Entry]:
        """The messages that the user may see, newest first. A stranger gets NOT_A_MEMBER.

        With `start`, they go from that id on, oldest first. `as_visitor` reads all messages, as on
        a public page. It is for accounts.
        """
        request = self._history_request(user, conversation, where_message)
        request.MergeFrom(
            wire.ReadHistoryRequest(
                before_sequence_id=before, from_sequence_id=start, as_visitor=as_visitor
            )
        )
        count = 0
        while count != limit:
            request.limit = page_size if limit is None else min(page_size, limit - count)
            page = await self._read_history(request)
            for entry in page.entries if start is None else reversed(page.entries):
                yield entry
            count += len(page.entries)
            if page.before:
                request.before_sequence_id = page.before
            elif page.start:
                request.from_sequence_id = page.start
            else:
                return

    async def around(
        self,
        user: Name,
        conversation: Name,
        place: int | datetime,
        *,
        where_message: Where | None = None,
        limit: int = 100,
        as_visitor: bool = False,
    ) -> HistoryWindow:
        """A page of history around a message or a date, as for a search hit."""
        request = self._history_request(user, conversation, where_message)
        request.limit, request.as_visitor = limit, as_visitor
        if isinstance(place, datetime):
            request.around_time_ms = encode_time(place)
        else:
            request.around_sequence_id = place
        return await self._read_history(request)

    def _history_request(
        self, user: Name, conversation: Name, where: Where | None
    ) -> wire.ReadHistoryRequest:
        return wire.ReadHistoryRequest(
            store=self._store,
            user=encode_user(user),
            timeline=encode_id(conversation),
            filter=encode_filter(where),
        )

    async def _read_history(self, request: wire.ReadHistoryRequest) -> HistoryWindow:
        reply = await self._caller.call(request, wire.ReadHistoryResponse)
        conversation = decode_id(request.timeline)
        return HistoryWindow(
            [_replies.entry(conversation, entry) for entry in reply.entries],
            reply.next_before_sequence_id or None,
            reply.next_from_sequence_id or None,
        )

    def feed(
        self,
        user: Name,
        *,
        where_message: Where | None = None,
        where_member: Where | None = None,
        page_size: int = 100,
    ) -> Listing[Entry]:
        """The delivered messages of all conversations that the user is in, newest first.

        `where_message` tests the messages, so a page may be short and not be the last.
        `where_member` tests the user's fields in each conversation.
        """
        return Listing(
            self._caller,
            lambda token: wire.ReadFeedRequest(
                store=self._store,
                user=encode_user(user),
                filter=encode_filter(where_message),
                membership_filter=encode_filter(where_member),
                limit=page_size,
                page_token=token,
                own_writes=self._caller.own_writes.of(self._store, user),
            ),
            wire.ReadFeedResponse,
            lambda reply: (
                _replies.entry(decode_id(item.conversation), item.entry) for item in reply.items
            ),
        )

    def reactions(
        self,
        conversation: Name,
        entry_id: int,
        *,
        kind: str = "",
        seen_by: Name | None = None,
        page_size: int = 100,
    ) -> Listing[Reaction]:
        """What `add_reaction` has added to a message, by kind and user.

        It fails unless the user `seen_by` may see the message. An end user is always checked so.
        """
        if entry_id < 1:
            raise invalid("OUT_OF_RANGE", "sequence_id", entry_id, "at least 1")
        return Listing(
            self._caller,
            lambda token: wire.ListReactionsRequest(
                store=self._store,
                timeline=encode_id(conversation),
                user=None if seen_by is None else encode_user(seen_by),
                sequence_id=entry_id,
                kind=encode_text(kind, "kind"),
                limit=page_size,
                page_token=token,
            ),
            wire.ListReactionsResponse,
            lambda reply: (
                Reaction(each.kind, each.user.string_value, decode_time(each.time_ms))
                for each in reply.reactions
            ),
        )
