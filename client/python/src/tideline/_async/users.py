"""What one user of a messenger sees, and that user's erasure."""

from collections.abc import Iterable, Mapping
from typing import TypeVar

from google.protobuf.message import Message

from tideline._async.appends import key_or_new
from tideline._async.calls import StoreCalls
from tideline._async.conversations import ConversationListing
from tideline._async.pages import PAGE_SIZE_MAX, Listing
from tideline._errors import Kind, TidelineError
from tideline._filters import Where, encode_filter
from tideline._model import Conversation
from tideline._values import Name, decode_time, encode_id, encode_text, encode_user
from tideline.messenger import ErasureReport, UnreadTotal
from tideline.v1 import erasure_pb2, types_pb2
from tideline.v1 import inbox_pb2 as wire

Reply = TypeVar("Reply", bound=Message)


class Users(StoreCalls):
    def conversations(
        self,
        user: Name,
        *,
        where_member: Where | None = None,
        page_size: int = PAGE_SIZE_MAX,
        where_message: Where | None = None,
        counts: Mapping[str, Where] | None = None,
        from_inbox: bool = False,
    ) -> Listing[Conversation]:
        """Those that the user is or was in, newest first. `where_member` tests their fields.

        By default the list shows every write at once. `from_inbox` is for screens: it takes the
        rows from the user's inbox, so a page costs by its size and asks few nodes. Rows then show
        messages, edits and meta once delivered. This client's sends and read marks show at once.

        Only entries that match `where_message` can be the last or unread. `counts` names up to four
        further counts of unread messages, such as of mentions.
        """
        messages, counted = encode_filter(where_message), _encode_counts(counts)
        return ConversationListing(
            self._caller,
            lambda token: wire.ListUserConversationsRequest(
                store=self._store,
                user=encode_user(user),
                membership_filter=encode_filter(where_member),
                limit=page_size,
                page_token=token,
                from_inbox=from_inbox,
                message_filter=messages,
                counts=counted,
                own_writes=self._own_writes(user, from_inbox),
            ),
            list(counted),
        )

    async def unread(
        self,
        user: Name,
        *,
        where_member: Where | None = None,
        where_message: Where | None = None,
        counts: Mapping[str, Where] | None = None,
        from_inbox: bool = False,
    ) -> UnreadTotal:
        """The number for a badge, without own messages. The options are as in `conversations`."""
        request = wire.TotalUnreadRequest(
            store=self._store,
            user=encode_user(user),
            membership_filter=encode_filter(where_member),
            as_delivered=from_inbox,  # This request has no field from_inbox.
            message_filter=encode_filter(where_message),
            counts=_encode_counts(counts),
            own_writes=self._own_writes(user, from_inbox),
        )
        reply = await self._caller.call(request, wire.TotalUnreadResponse)
        sums = {name: reply.counts.get(name, 0) for name in counts or ()}
        return UnreadTotal(reply.messages, reply.conversations, reply.capped, counts=sums)

    def _own_writes(self, user: Name, from_inbox: bool) -> list[wire.OwnWrite]:
        return self._caller.own_writes.of(self._store, user) if from_inbox else []

    async def hide(self, conversation: Name, user: Name, ids: Iterable[int]) -> None:
        """Deletes up to 1,000 messages for this user alone."""
        await self._hide(conversation, user, ids, 0)

    async def clear(self, conversation: Name, user: Name, through_id: int) -> None:
        """Hides all messages through this id."""
        await self._hide(conversation, user, (), through_id)

    async def _hide(self, conversation: Name, user: Name, ids: Iterable[int], through: int) -> None:
        request = wire.HideMessagesRequest(
            store=self._store,
            user=encode_user(user),
            timeline=encode_id(conversation),
            sequence_ids=ids,
            through_sequence_id=through,
        )
        await self._caller.call(request, wire.HideMessagesResponse, Kind.REPEATABLE)

    async def forget(self, conversation: Name, user: Name) -> None:
        """Makes a former member a stranger. A present one gets CONDITION_FAILED."""
        request = wire.ForgetConversationRequest(
            store=self._store, user=encode_user(user), timeline=encode_id(conversation)
        )
        await self._caller.call(request, wire.ForgetConversationResponse, Kind.REPEATABLE)

    async def erase_user(
        self, user: Name, *, with_messages: bool = False, key: Name | None = None
    ) -> ErasureReport:
        """Erases a user's inbox, memberships, cursors and reactions, however long that takes.

        `with_messages` also recalls all that the user has sent. If it fails, repeat it.
        """
        key = key_or_new(key)
        request = wire.EraseUserRequest(
            store=self._store, user=encode_user(user), with_messages=with_messages, request_id=key
        )
        return _report((await self._erase(request, wire.EraseUserResponse, key)).erasure)

    async def erase_conversation(
        self, conversation: Name, *, key: Name | None = None
    ) -> ErasureReport:
        """Erases a conversation with its members and all copies. If it fails, repeat it."""
        key = key_or_new(key)
        request = erasure_pb2.EraseRequest(
            store=self._store, timelines=[encode_id(conversation)], request_id=key
        )
        return _report(await self._erase(request, erasure_pb2.EraseResponse, key))

    async def _erase(self, request: Message, reply_type: type[Reply], key: str) -> Reply:
        while True:
            try:
                return await self._caller.call(request, reply_type, Kind.REPEATABLE, key)
            except TidelineError as error:
                if error.reason != "ERASURE_RUNNING":  # The node waits before it answers so.
                    raise


def _encode_counts(counts: Mapping[str, Where] | None) -> dict[str, types_pb2.Filter]:
    return {
        encode_text(name, "each name in counts"): encode_filter(where) or types_pb2.Filter()
        for name, where in (counts or {}).items()
    }


def _report(erasure: erasure_pb2.EraseResponse) -> ErasureReport:
    until_ms = erasure.unlisted_backups_until_ms
    return ErasureReport(
        backup_targets=list(erasure.backup_targets),
        missed_backup_targets={each.target: each.reason for each in erasure.missed_backup_targets},
        unlisted_backups_until=decode_time(until_ms) if until_ms else None,
        related_stores=list(erasure.related_stores),
    )
