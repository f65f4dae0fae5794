"""What one user of a messenger sees, and that user's erasure."""

from collections.abc import AsyncIterator, Iterable

from tideline import _replies
from tideline._async.appends import key_or_new
from tideline._async.calls import StoreCalls
from tideline._async.conversations import ConversationListing
from tideline._async.pages import PAGE_SIZE_MAX, Listing
from tideline._errors import Kind, TidelineError
from tideline._filters import Where, encode_filter
from tideline._model import Conversation, Entry
from tideline._values import Name, canonical, decode_time, encode_id, encode_user
from tideline.messenger import ErasureReport, UnreadTotal
from tideline.v1 import erasure_pb2
from tideline.v1 import inbox_pb2 as wire


class Users(StoreCalls):
    async def history(
        self,
        user: Name,
        conversation: Name,
        *,
        before: int | None = None,
        limit: int | None = None,
        page_size: int = 100,
    ) -> AsyncIterator[Entry]:
        """The messages that the user may see, newest first. A stranger gets NOT_A_MEMBER."""
        request = wire.ReadHistoryRequest(
            store=self._store,
            user=encode_user(user),
            timeline=encode_id(conversation),
            before_sequence_id=before,
        )
        count = 0
        while count != limit:
            request.limit = page_size if limit is None else min(page_size, limit - count)
            reply = await self._caller.call(request, wire.ReadHistoryResponse)
            for entry in reply.entries:
                yield _replies.entry(canonical(conversation), entry)
            if not reply.next_before_sequence_id:
                return
            count += len(reply.entries)
            request.before_sequence_id = reply.next_before_sequence_id

    def conversations(
        self,
        user: Name,
        *,
        where: Where | None = None,
        page_size: int = PAGE_SIZE_MAX,
        as_delivered: bool = False,
    ) -> Listing[Conversation]:
        """Those that the user is or was in, newest first. `where` tests the membership record.

        `as_delivered` lets the answer lack what is not yet delivered. It then costs by its size,
        not by the user's conversations.
        """
        return ConversationListing(
            self._caller,
            lambda token: wire.ListUserConversationsRequest(
                store=self._store,
                user=encode_user(user),
                membership_filter=encode_filter(where),
                limit=page_size,
                page_token=token,
                as_delivered=as_delivered,
            ),
        )

    async def unread(
        self, user: Name, *, where: Where | None = None, as_delivered: bool = False
    ) -> UnreadTotal:
        """The number for a badge, without own messages. The options are as in `conversations`."""
        request = wire.TotalUnreadRequest(
            store=self._store,
            user=encode_user(user),
            membership_filter=encode_filter(where),
            as_delivered=as_delivered,
        )
        reply = await self._caller.call(request, wire.TotalUnreadResponse)
        return UnreadTotal(reply.messages, reply.conversations, reply.capped)

    async def hide(self, conversation: Name, user: Name, ids: Iterable[int]) -> None:
        """Deletes up to 1,000 messages for this user alone.

        Needs cluster version 0.6, as `clear` and `forget` do.
        """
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
        while True:
            try:
                reply = await self._caller.call(
                    request, wire.EraseUserResponse, Kind.REPEATABLE, key
                )
                return _report(reply.erasure)
            except TidelineError as error:
                if error.reason != "ERASURE_RUNNING":  # The node waits before it answers so.
                    raise


def _report(erasure: erasure_pb2.EraseResponse) -> ErasureReport:
    until_ms = erasure.unlisted_backups_until_ms
    return ErasureReport(
        backup_targets=list(erasure.backup_targets),
        missed_backup_targets={each.target: each.reason for each in erasure.missed_backup_targets},
        unlisted_backups_until=decode_time(until_ms) if until_ms else None,
        related_stores=list(erasure.related_stores),
    )
