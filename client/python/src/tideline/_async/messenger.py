"""A messenger, with all calls about it."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import timedelta
from types import MappingProxyType
from typing import Self

from tideline._async.caller import Caller
from tideline._async.devices import Devices
from tideline._async.history import History
from tideline._async.members import Members
from tideline._async.pages import Listing
from tideline._async.signals import Signals
from tideline._async.steps import Steps
from tideline._async.store import Store
from tideline._async.store_setup import MessengerSetup
from tideline._async.users import Users
from tideline._filters import Where
from tideline._model import Entry, Hit, Removed, Updated
from tideline._schemas import Index, encode_index, require_text_for
from tideline._values import Name, encode_retention, encode_text
from tideline.query import Query, search_box
from tideline.v1.index_pb2 import IndexSchema
from tideline.v1.store_pb2 import DeliveryOptions, StoreOptions

INDEX: Index = MappingProxyType({"sender": "keyword", "text": "text"})
INBOX_TTL = timedelta(days=14)


class Messenger(Members, Steps, Signals, Devices, History, Users):
    """Conversations that the cluster delivers to their members' devices, once and in order.

    Get it from `Client.messenger`. It is cheap to make.
    """

    def __init__(self, caller: Caller, prefix: str) -> None:
        super().__init__(caller, f"{prefix}_conversations")
        self.store = Store(caller, self._store)
        """The conversation store, for meta, receipts and the other calls of a store."""
        self._prefix = prefix

    async def create_stores(
        self,
        *,
        inbox_ttl: timedelta | None = INBOX_TTL,
        index: Index | None = INDEX,
        meta_index: Index | None = None,
        language: str | None = None,
        fan_out_members_max: int | None = None,
        backlog_entries_max: int | None = None,
        change_retention: timedelta | None = None,
    ) -> Self:
        """Creates the stores that are absent. If it fails, repeat it. `Delivery` tells the limits.

        `index` is for `search`. `meta_index` lets `store.search_meta` find conversations by their
        meta, such as a title. `language` holds for the text fields of both.

        Stores that an application has fanned out itself are taken over, with the members of their
        membership records. Stop the programs that write those records first.

        `change_retention` switches on the change stream of the conversations, also if the stores
        exist. Its readers may fall so far behind. A longer retention stays.

        Stores that exist must have the settings that are given; else STORE_ALREADY_EXISTS.
        """
        require_text_for(language, index, meta_index)
        delivery = DeliveryOptions(
            inbox_store=f"{self._prefix}_inboxes",
            membership_store=f"{self._prefix}_memberships",
            fan_out_members_max=fan_out_members_max,
            backlog_entries_max=backlog_entries_max,
        )
        asked = StoreOptions(meta_index=encode_index(meta_index, language))
        asked.delivery.fan_out_members_max = delivery.fan_out_members_max
        asked.delivery.backlog_entries_max = delivery.backlog_entries_max
        asked.changes.retention_ms = encode_retention(change_retention, "change_retention")
        # By identity, because a default is no request.
        if index is not INDEX or language:
            asked.message_index.CopyFrom(encode_index(index, language) or IndexSchema())
        await MessengerSetup(self._caller, self._store).run(
            conversations=StoreOptions(
                message_index=encode_index(index, language),
                meta_index=encode_index(meta_index, language),
                delivery=delivery,
            ),
            inboxes=StoreOptions(ttl_ms=encode_retention(inbox_ttl, "inbox_ttl")),
            asked=asked,
            is_inbox_ttl_asked=inbox_ttl is not INBOX_TTL,
        )
        return self

    async def edit(
        self,
        conversation: Name,
        entry_id: int,
        changes: Mapping[str, object],
        *,
        only_if: Where | None = None,
        key: Name | None = None,
    ) -> Updated:
        """As `Store.update`, for any message. For a user, take a step with `by`."""
        return await self.store.update(
            conversation, entry_id, changes, only_if=only_if, announce=True, key=key
        )

    async def recall(
        self,
        conversation: Name,
        entry_id: int,
        *,
        keep: Sequence[str] = (),
        key: Name | None = None,
    ) -> Removed | None:
        """Removes any message's content, also from the inboxes. None if another call was first."""
        return await self.store.try_recall(
            conversation, entry_id, keep=keep, announce=True, key=key
        )

    async def mark_read(self, conversation: Name, user: Name, entry_id: int) -> int:
        """Moves the user's cursor forward, never back. Returns where it stands."""
        position = await self.store.cursors.commit(conversation, user, entry_id)
        self._caller.own_writes.note(self._store, conversation, user, read=position)
        return position

    def search(
        self,
        user: Name,
        query: str | Query,
        *,
        conversations: Iterable[str] | None = None,
        sort: str | Sequence[str] = (),
        highlight: bool = False,
        page_size: int = 20,
    ) -> Listing[Hit[Entry]]:
        """Searches what the user may see. A string is a `search_box` for the field "text"."""
        return self.store.search(
            search_box("text", query) if isinstance(query, str) else query,
            user=encode_text(user, "user"),  # None would search everything.
            timelines=conversations,
            sort=sort,
            highlight=highlight,
            page_size=page_size,
        )
