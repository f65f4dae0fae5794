"""The conversation list."""

import time
from collections.abc import Callable, Iterable, Sequence

from google.protobuf.message import Message

from tideline import _replies
from tideline._async.caller import Caller
from tideline._async.calls import StoreCalls
from tideline._async.pages import PAGE_SIZE_MAX, Listing
from tideline._errors import TidelineError
from tideline._filters import Where, encode_filter
from tideline._io_async import sleep
from tideline._model import Conversation, Page
from tideline._values import (
    Name,
    TimelineLike,
    encode_id,
    encode_ids,
    encode_projection,
    encode_text,
)
from tideline.v1 import conversation_pb2 as wire
from tideline.v1 import types_pb2

# In seconds. Together they outlast a hand-over, but hardly delay a list whose partition is down.
_PAUSES = (0.02, 0.06, 0.18)
# After so long the node has done the waiting, and would do it again.
_BRIEF_SECONDS = 1


class ConversationListing(Listing[Conversation]):
    """Repeats a page while some of its rows are unavailable, as during a hand-over or a split."""

    def __init__(
        self,
        caller: Caller,
        request: Callable[[bytes], Message | None],
        counts: Sequence[str] = (),
    ) -> None:
        """`counts` has the names of the request's further counts."""

        def rows(reply: wire.ListConversationsResponse) -> list[Conversation]:
            return [_replies.conversation(row, counts) for row in reply.conversations]

        super().__init__(caller, request, wire.ListConversationsResponse, rows)

    async def page(self, token: bytes = b"") -> Page[Conversation]:
        start = time.monotonic()
        page = await super().page(token)
        for pause in _PAUSES:
            is_late = time.monotonic() - start + pause >= min(self._caller.timeout, _BRIEF_SECONDS)
            if is_late or not any(map(_is_unavailable, page.items)):
                break
            await sleep(pause)
            try:
                page = await super().page(token)
            except TidelineError:
                break  # The page that we have is still an answer, and names what it lacks.
        return page


def _is_unavailable(row: Conversation) -> bool:
    return row.error is not None and row.error.reason == "PARTITION_UNAVAILABLE"


class Conversations(StoreCalls):
    def conversations(
        self,
        timelines: Iterable[TimelineLike] | None = None,
        *,
        prefix: TimelineLike | None = None,
        memberships: tuple[str, TimelineLike] | None = None,
        reader: Name = "",
        where_message: Where | None = None,
        unread_where: Where | None = None,
        unread_limit: int | None = None,
        where_member: Where | None = None,
        fields: Sequence[str] | None = None,
        meta: Sequence[str] | bool = False,
        membership_fields: Sequence[str] | bool = False,
        page_size: int = PAGE_SIZE_MAX,
    ) -> Listing[Conversation]:
        """Timelines by their last message, newest first, with the unread count of `reader`.

        Choose named `timelines`, those with a `prefix`, or the `memberships` (store, user).
        Only entries that match `where_message` are messages, and only messages that match
        `unread_where` are unread. `where_member` tests the records of `memberships`. `meta` and
        `membership_fields` name the fields to return, or are True for all.

        A timeline that cannot be read comes at the end of every page, with its `error`. Later
        pages keep the first page's order, so a new message makes them neither miss nor repeat a
        row.
        """
        if [timelines, prefix, memberships].count(None) != 2:
            raise ValueError("give exactly one of timelines, prefix and memberships")
        request = wire.ListConversationsRequest(
            store=self._store,
            reader=encode_text(reader, "reader"),
            message_filter=encode_filter(where_message),
            unread_filter=encode_filter(unread_where),
            unread_limit=unread_limit,
            projection=encode_projection(fields),
            meta=_wanted(meta),
            limit=page_size,
        )
        if timelines is not None:
            request.named.CopyFrom(wire.NamedTimelines(timelines=encode_ids(timelines)))
        if prefix is not None:
            request.prefix.CopyFrom(wire.TimelinePrefix(fields=encode_id(prefix).fields))
        if memberships is not None:
            records = wire.UserMemberships(
                store=memberships[0],
                prefix=encode_id(memberships[1]).fields,
                filter=encode_filter(where_member),
                projection=_wanted(membership_fields),
            )
            request.memberships.CopyFrom(records)
        elif where_member is not None or membership_fields:
            raise ValueError("where_member and membership_fields need memberships")

        def with_token(token: bytes) -> wire.ListConversationsRequest | None:
            if request.HasField("named") and not request.named.timelines:
                return None
            paged = wire.ListConversationsRequest(page_token=token)
            paged.MergeFrom(request)
            return paged

        return ConversationListing(self._caller, with_token)


def _wanted(fields: Sequence[str] | bool) -> types_pb2.Projection | None:
    if isinstance(fields, bool):
        return encode_projection(None) if fields else None
    return encode_projection(fields) if fields else None
