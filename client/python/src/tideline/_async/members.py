"""The members and settings of a conversation."""

from collections.abc import Iterable, Mapping
from datetime import timedelta

from tideline._async.appends import key_or_new
from tideline._async.calls import StoreCalls
from tideline._async.pages import PAGE_SIZE_MAX, Listing
from tideline._changes import add_operations
from tideline._errors import Kind, TidelineError, invalid
from tideline._filters import Where, encode_filter
from tideline._values import (
    Name,
    decode_message,
    decode_retention,
    encode_id,
    encode_message,
    encode_retention,
    encode_text,
    encode_user,
)
from tideline.messenger import ConversationInfo, MembersChanged, ReadBy, RosterMember
from tideline.v1 import members_pb2 as wire

# What a node takes in one call.
_USERS_MAX = 1_000


class Members(StoreCalls):
    async def join(
        self,
        conversation: Name,
        users: Iterable[Name],
        *,
        with_history: bool = False,
        message: Mapping[str, object] | None = None,
        key: Name | None = None,
    ) -> MembersChanged:
        """See `change_members`. A conversation begins with its first join."""
        return await self.change_members(
            conversation, join=users, with_history=with_history, message=message, key=key
        )

    async def leave(
        self,
        conversation: Name,
        users: Iterable[Name],
        *,
        message: Mapping[str, object] | None = None,
        key: Name | None = None,
    ) -> MembersChanged:
        """See `change_members`. Former members may still read what they could."""
        return await self.change_members(conversation, leave=users, message=message, key=key)

    async def change_members(
        self,
        conversation: Name,
        *,
        join: Iterable[Name] = (),
        leave: Iterable[Name] = (),
        with_history: bool = False,
        message: Mapping[str, object] | None = None,
        key: Name | None = None,
    ) -> MembersChanged:
        """Joins and removes users, in order with the messages.

        `with_history` lets those who join read and search the earlier messages, which are not
        delivered. `message` is the first of those who join, and the last of those who leave.

        Up to 1,000 users change atomically. More take several steps, and no message.
        After an error, repeat the call with the error's `key`. Your own may have 120 bytes.
        """
        key = key_or_new(key)
        common = wire.ChangeMembersRequest(
            store=self._store, timeline=encode_id(conversation), with_history=with_history
        )
        steps = _steps(names_of(join), names_of(leave), key)
        if message is not None:
            if len(steps) > 1:
                count = sum(len(step.join) + len(step.remove) for step in steps)
                limit = f"{_USERS_MAX} with a message; send it separately"
                raise invalid("TOO_MANY", "users", count, limit)
            steps[0].message.CopyFrom(encode_message(message))
        changed = 0
        try:
            for step in steps:
                step.MergeFrom(common)
                reply = await self._caller.call(
                    step, wire.ChangeMembersResponse, Kind.REPEATABLE, key
                )
                changed += reply.changed_count
        except TidelineError as error:
            error.outcome_unknown |= changed > 0
            raise
        return MembersChanged(reply.sequence_id or None, changed, reply.member_count)

    def members(self, conversation: Name, *, page_size: int = PAGE_SIZE_MAX) -> Listing[str]:
        """The present members, by name."""
        return Listing(
            self._caller,
            lambda token: wire.ListMembersRequest(
                store=self._store,
                timeline=encode_id(conversation),
                limit=page_size,
                page_token=token,
            ),
            wire.ListMembersResponse,
            lambda reply: (user.string_value for user in reply.users),
        )

    async def update_member(
        self,
        conversation: Name,
        user: Name,
        changes: Mapping[str, object],
        *,
        key: Name | None = None,
    ) -> None:
        """Changes fields of a present or former member, such as "muted", as `Store.update` does.

        It grants no access: a stranger is NOT_A_MEMBER. Guards do not see these fields, so give a
        role with the `share` of a step.
        """
        key = key_or_new(key)
        request = wire.UpdateMemberRequest(
            store=self._store,
            timeline=encode_id(conversation),
            user=encode_user(user),
            request_id=key,
        )
        add_operations(request, changes)
        await self._caller.call(request, wire.UpdateMemberResponse, Kind.REPEATABLE, key)

    def roster(
        self,
        conversation: Name,
        *,
        at: int | None = None,
        where_member: Where | None = None,
        unread: bool = False,
        page_size: int = PAGE_SIZE_MAX,
        without_sender: bool = False,
        banned: bool = False,
        where_shared: Where | None = None,
    ) -> Listing[RosterMember]:
        """The present members with their fields and cursors, by name.

        `at` lists those who were members when that message was sent.
        `where_member` tests their own fields, such as "muted".
        `where_shared` tests their shared fields, such as a role, and needs cluster version 0.8.
        `unread` keeps those who got that message, or else the newest, and have not read it.
        `without_sender` leaves out who has sent the message `at`, which gives its recipients.
        `banned` lists the banned users instead.
        """
        condition = encode_filter(where_member)
        of_shared = encode_filter(where_shared)

        def members(reply: wire.QueryMembersResponse) -> list[RosterMember]:
            if of_shared is not None and not reply.tested_shared:
                raise _shared_filter_ignored()
            return [_decode_member(member) for member in reply.members]

        return Listing(
            self._caller,
            lambda token: wire.QueryMembersRequest(
                store=self._store,
                timeline=encode_id(conversation),
                at_sequence_id=at,
                filter=condition,
                shared_filter=of_shared,
                unread_only=unread,
                without_sender=without_sender,
                banned=banned,
                limit=page_size,
                page_token=token,
            ),
            wire.QueryMembersResponse,
            members,
        )

    async def read_by(self, conversation: Name, entry_id: int) -> ReadBy:
        """Counts a message's recipients, and those who have read it."""
        request = wire.QueryMembersRequest(
            store=self._store,
            timeline=encode_id(conversation),
            at_sequence_id=entry_id,
            without_sender=True,
            count_only=True,
        )
        read = recipients = 0
        while True:
            reply = await self._caller.call(request, wire.QueryMembersResponse)
            read, recipients = read + reply.read_count, recipients + reply.member_count
            if not reply.next_page_token:
                return ReadBy(read, recipients)
            request.page_token = reply.next_page_token

    async def describe(self, conversation: Name) -> ConversationInfo:
        request = wire.ListMembersRequest(
            store=self._store, timeline=encode_id(conversation), limit=1
        )
        reply = await self._caller.call(request, wire.ListMembersResponse)
        ttl, timer = decode_retention(reply.ttl_ms), decode_retention(reply.timer_ms)
        return ConversationInfo(
            reply.member_count, reply.large, ttl, timer=timer, closed=reply.closed
        )

    async def set_ttl(
        self, conversation: Name, ttl: timedelta | None, *, remove_older: bool = False
    ) -> None:
        """Makes messages disappear at this age. If some are older, it needs `remove_older`."""
        request = wire.SetConversationTtlRequest(
            store=self._store,
            timeline=encode_id(conversation),
            ttl_ms=encode_retention(ttl, "ttl"),
            remove_older=remove_older,
        )
        await self._caller.call(request, wire.SetConversationTtlResponse, Kind.REPEATABLE)

    async def set_timer(self, conversation: Name, timer: timedelta | None) -> None:
        """Later messages disappear at this age. Earlier ones keep theirs, also after None."""
        request = wire.SetMessageTimerRequest(
            store=self._store,
            timeline=encode_id(conversation),
            timer_ms=encode_retention(timer, "timer"),
        )
        await self._caller.call(request, wire.SetMessageTimerResponse, Kind.REPEATABLE)


def _shared_filter_ignored() -> TidelineError:
    """A node of 0.7 ignores the filter, and lists all members."""
    error = TidelineError("where_shared needs cluster version 0.8; upgrade and finalize")
    error.reason, error.status, error.limit = "FEATURE_NOT_ACTIVE", "FAILED_PRECONDITION", "0.8"
    return error


def _decode_member(member: wire.RosterMember) -> RosterMember:
    fields = decode_message(member.fields)
    return RosterMember(
        member.user.string_value,
        fields,
        member.cursor_sequence_id,
        member.present,
        shared=decode_message(member.shared),
        banned=member.banned,
    )


def names_of(users: Iterable[Name]) -> set[str]:
    if isinstance(users, Name):
        raise TypeError(f"users must be a list, such as [{users!r}]")
    return {encode_text(user, "user") for user in users}


def _steps(join: set[str], leave: set[str], key: str) -> list[wire.ChangeMembersRequest]:
    """Those who leave come first, or a group could become large by replacing its members."""
    if both := join & leave:
        raise invalid("MALFORMED_REQUEST", "join", min(both), "a user who does not also leave")
    steps = [wire.ChangeMembersRequest(request_id=key)]
    # Sorted, so that a repetition by another process makes the same steps.
    for index, user in enumerate([*sorted(leave), *sorted(join)]):
        if index == len(steps) * _USERS_MAX:
            steps.append(wire.ChangeMembersRequest(request_id=f"{key}/{len(steps)}"))
        (steps[-1].remove if user in leave else steps[-1].join).append(encode_user(user))
    return steps
