"""One guarded, atomic step of a conversation."""

from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Literal

from tideline._async.appends import key_or_new
from tideline._async.calls import StoreCalls
from tideline._async.members import names_of
from tideline._changes import encode_operations
from tideline._errors import Kind, invalid
from tideline._filters import Where, encode_filter
from tideline._values import (
    Name,
    decode_message,
    decode_time,
    encode_id,
    encode_message,
    encode_retention,
    encode_strings,
    encode_text,
    encode_user,
)
from tideline.messenger import (
    ConversationChanged,
    Delete,
    Edit,
    MessageChange,
    PurgeEarlier,
    React,
    Recall,
)
from tideline.v1 import conversation_change_pb2 as wire
from tideline.v1 import store_pb2

_ENDINGS = {
    None: wire.ENDING_UNSPECIFIED,
    "close": wire.ENDING_CLOSE,
    "dissolve": wire.ENDING_DISSOLVE,
}


class Steps(StoreCalls):
    async def change(
        self,
        conversation: Name,
        *,
        by: Name | None = None,
        if_member: Where | None = None,
        if_meta: Where | None = None,
        if_new: bool = False,
        join: Iterable[Name] = (),
        with_history: bool = False,
        share: Mapping[str, Mapping[str, object]] | None = None,
        meta: Mapping[str, object] | None = None,
        edit: Edit | None = None,
        recall: Recall | None = None,
        delete: Delete | None = None,
        add_reaction: React | None = None,
        remove_reaction: React | None = None,
        purge_earlier: PurgeEarlier | None = None,
        message: Mapping[str, object] | None = None,
        ttl: timedelta | None = None,
        leave: Iterable[Name] = (),
        end: Literal["close", "dissolve"] | None = None,
        key: Name | None = None,
        if_targets: Where | None = None,
        ignore_rules: bool = False,
        ban: Iterable[Name] = (),
        unban: Iterable[Name] = (),
    ) -> ConversationChanged:
        """Checks conditions and takes the other parts in this order, all or none of them.

        `by` must be a member, and sends `message`; without it the system acts. `if_member` tests
        the shared fields of `by`, such as a role, which `share` changes. With `if_new` the
        conversation must not exist, and `by` must join. A failed condition is CONDITION_FAILED,
        whose `field` names it.

        A step changes at most one earlier message, so give at most one of the parts from `edit` to
        `purge_earlier`.

        With `end`, all members leave, and later joins and messages are CONVERSATION_CLOSED.
        "dissolve" also deletes all content.

        `ban` removes users and keeps them out: their joins and reactions fail. `unban` lifts that,
        before `join`. `if_targets` tests the shared fields of each user in `share`, `leave` and
        `ban`. `ignore_rules` passes by those of `set_rules`.

        A repetition with the same `key` gets the first answer.
        """
        if end not in _ENDINGS:
            raise invalid("OUT_OF_RANGE", "end", end, "close or dissolve")
        update = _at_most_one(edit, recall, delete, add_reaction, remove_reaction, purge_earlier)
        key = key_or_new(key)
        request = wire.ChangeConversationRequest(
            store=self._store,
            timeline=encode_id(conversation),
            guard=wire.Guard(
                user=None if by is None else encode_user(by),
                member_filter=encode_filter(if_member),
                meta_filter=encode_filter(if_meta),
                is_new=if_new,
                target_filter=encode_filter(if_targets),
                ignore_rules=ignore_rules,
            ),
            # Sorted, so that a repetition by another process is the same request.
            join=map(encode_user, sorted(names_of(join))),
            remove=map(encode_user, sorted(names_of(leave))),
            ban=map(encode_user, sorted(names_of(ban))),
            unban=map(encode_user, sorted(names_of(unban))),
            with_history=with_history,
            members=(
                wire.SharedChange(user=encode_user(user), operations=encode_operations(changes))
                for user, changes in (share or {}).items()
            ),
            meta=encode_operations(meta or {}, "meta"),
            update=None if update is None else _encode_update(update, remove_reaction is not None),
            message=None if message is None else encode_message(message),
            message_ttl_ms=encode_retention(ttl, "ttl"),
            ending=_ENDINGS[end],
            request_id=key,
        )
        reply = await self._caller.call(
            request, wire.ChangeConversationResponse, Kind.REPEATABLE, key
        )
        if by is not None and reply.sequence_id:
            self._caller.own_writes.note(self._store, conversation, by, sent=reply.sequence_id)
        return _decode_reply(reply)

    async def set_rules(
        self, *, if_member: Where | None = None, if_meta: Where | None = None
    ) -> None:
        """Replaces what must hold for each send, step and reaction in a user's name.

        `if_member` tests the user's shared fields, and `if_meta` the conversation's meta. A write
        that breaks one is CONDITION_FAILED. A user may always leave, and take away what is theirs.
        Needs the right to manage.
        """
        rules = store_pb2.MessengerRules(
            member_filter=encode_filter(if_member), meta_filter=encode_filter(if_meta)
        )
        request = store_pb2.AlterStoreRequest(
            name=self._store, update_fields=["rules"], options=store_pb2.StoreOptions(rules=rules)
        )
        await self._caller.call(request, store_pb2.AlterStoreResponse, Kind.REPEATABLE)

    async def add_reaction(
        self, conversation: Name, entry_id: int, user: Name, kind: str
    ) -> ConversationChanged:
        """Adds a member's reaction, such as "like" or an emoji.

        A message takes any number, of up to 64 kinds, and its entry's `reactions` count them.
        """
        return await self.change(conversation, by=user, add_reaction=React(entry_id, user, kind))

    async def remove_reaction(
        self, conversation: Name, entry_id: int, user: Name, kind: str
    ) -> ConversationChanged:
        """Also after the user has left."""
        return await self.change(conversation, remove_reaction=React(entry_id, user, kind))


def _at_most_one(*parts: MessageChange | None) -> MessageChange | None:
    given = [part for part in parts if part is not None]
    if len(given) > 1:
        names = " and ".join(type(part).__name__ for part in given)
        raise invalid("MALFORMED_REQUEST", "change", names, "only one of these")
    return given[0] if given else None


def _encode_update(update: MessageChange, removes_reaction: bool) -> wire.MessageChange:
    match update:
        case Edit():
            change = wire.MessageChange(
                operations=encode_operations(update.changes),
                keep_earlier=update.keep_earlier,
                purge_earlier=update.purge_earlier,
            )
        case PurgeEarlier():
            change = wire.MessageChange(purge_earlier=True)
        case Recall():
            change = wire.MessageChange(
                recall=True, keep_fields=encode_strings(update.keep, "keep").values
            )
        case Delete():
            change = wire.MessageChange(delete=True)
        case React():
            kind, user = encode_text(update.kind, "kind"), encode_user(update.user)
            change = wire.MessageChange(
                reaction=wire.ReactionChange(kind=kind, user=user, remove=removes_reaction)
            )
        case _:
            raise TypeError(
                "a change of a message must be an Edit, Recall, Delete, React or PurgeEarlier, "
                f"not {type(update).__name__}"
            )
    change.MergeFrom(
        wire.MessageChange(
            sequence_id=update.id,
            condition=encode_filter(update.only_if),
            only_own=update.only_own or update.only_own_or is not None,
            or_member=encode_filter(update.only_own_or),
        )
    )
    return change


def _decode_reply(reply: wire.ChangeConversationResponse) -> ConversationChanged:
    return ConversationChanged(
        id=reply.sequence_id or None,
        time=decode_time(reply.append_time_ms) if reply.sequence_id else None,
        changed_count=reply.changed_count,
        member_count=reply.member_count,
        edit_sums=decode_message(reply.update_sums),
        meta_sums=decode_message(reply.meta_sums),
        reaction_changed=reply.reaction_changed,
        reaction_count=reply.reaction_count,
        duplicate=reply.duplicate,
    )
