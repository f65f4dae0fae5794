"""Creates stores, and takes over those that an application has fanned out itself."""

from collections.abc import Mapping

from tideline import _errors
from tideline._async.caller import Caller
from tideline._async.calls import StoreCalls
from tideline._attempts import new_key
from tideline._errors import (
    AlreadyExistsError,
    ConflictError,
    InvalidRequestError,
    Kind,
    NotFoundError,
)
from tideline._schemas import encode_identifier_schema
from tideline.v1 import members_pb2
from tideline.v1 import store_pb2 as wire

# The annotation of a conversation store that has delivery, but not yet all of its members.
_ADOPTING = "adopting"


async def create_store(
    caller: Caller,
    name: str,
    identifier: Mapping[str, type],
    options: wire.StoreOptions,
    exist_ok: bool,
) -> None:
    request = wire.CreateStoreRequest(
        name=name,
        identifier_schema=encode_identifier_schema(identifier),
        options=options,
        request_id=new_key(),
    )
    try:
        reply = await caller.call(request, wire.CreateStoreResponse, Kind.REPEATABLE)
    except AlreadyExistsError:
        if exist_ok:
            return
        raise
    if options.cold_after_ms and not reply.store.options.cold_after_ms:
        raise _errors.older_node(f"store {name} was created without the option cold_after, which")
    if options.owned_consumers and not reply.store.options.owned_consumers:
        raise _errors.older_node(f"store {name} was created without owned_consumers, which")
    for option in ("changes", "delivery"):
        if options.HasField(option) and not reply.store.options.HasField(option):
            raise _errors.older_node(f"store {name} was created without the option {option}, which")


class MessengerSetup(StoreCalls):
    """Several programs may run it at once, in any language. Each resumes what another has begun."""

    async def run(
        self, conversations: wire.StoreOptions, inboxes: wire.StoreOptions, change_retention_ms: int
    ) -> None:
        found = await self._find(self._store)
        delivery = conversations.delivery
        if found is not None and found.options.HasField("delivery"):
            delivery = found.options.delivery
        await self._ensure(delivery.inbox_store, inboxes, "user")
        memberships = await self._ensure(
            delivery.membership_store, wire.StoreOptions(), "user", "conversation"
        )
        store = found or await self._ensure(self._store, conversations, "conversation")
        while not store.options.HasField("delivery"):
            _require_not_switched_off(store)
            _require_loaded(store)
            _require_loaded(memberships)
            store = await self._alter(store, delivery)
        if _ADOPTING in store.options.annotations.values:
            await self._adopt_members()
        while _ADOPTING in store.options.annotations.values:
            store = await self._alter(store, None)
        if change_retention_ms and not store.options.HasField("changes"):
            request = wire.AlterStoreRequest(name=self._store, update_fields=["changes"])
            request.options.changes.retention_ms = change_retention_ms
            await self._caller.call(request, wire.AlterStoreResponse, Kind.REPEATABLE)

    async def _describe(self, name: str) -> wire.Store:
        request = wire.DescribeStoreRequest(name=name, without_partitions=True)
        return (await self._caller.call(request, wire.DescribeStoreResponse)).store

    async def _find(self, name: str) -> wire.Store | None:
        try:
            return await self._describe(name)
        except NotFoundError:
            return None

    async def _ensure(self, name: str, options: wire.StoreOptions, *fields: str) -> wire.Store:
        """It describes first, because that needs no right to manage."""
        if (found := await self._find(name)) is not None:
            return found
        options.sequence_mode = wire.SEQUENCE_MODE_DENSE
        await create_store(self._caller, name, dict.fromkeys(fields, str), options, exist_ok=True)
        return await self._describe(name)

    async def _alter(self, store: wire.Store, delivery: wire.DeliveryOptions | None) -> wire.Store:
        """Begins a take-over, or with None ends it. A rival's alteration may come first."""
        request = wire.AlterStoreRequest(
            name=store.name,
            store_id=store.store_id,
            update_fields=["annotations"],
            expected_annotations=store.options.annotations,
            options=wire.StoreOptions(annotations=store.options.annotations, delivery=delivery),
        )
        if delivery is None:
            del request.options.annotations.values[_ADOPTING]
        else:
            request.options.annotations.values[_ADOPTING] = b"1"
            request.update_fields.append("delivery")
        try:
            reply = await self._caller.call(request, wire.AlterStoreResponse, Kind.REPEATABLE)
        except ConflictError:
            present = await self._describe(store.name)
            if present.options == store.options:
                raise
            return present
        except InvalidRequestError as error:
            if error.field.startswith("update_fields"):
                raise _errors.older_node("delivery") from error
            raise
        return reply.store

    async def _adopt_members(self) -> None:
        request = members_pb2.AdoptMembersRequest(store=self._store)
        while True:
            reply = await self._caller.call(
                request, members_pb2.AdoptMembersResponse, Kind.REPEATABLE
            )
            if not reply.next_page_token:
                return
            request.page_token = reply.next_page_token


def _require_loaded(store: wire.Store) -> None:
    """Members who are loaded after the take-over would never get a message."""
    if store.options.loading:
        raise _conflict(f"store {store.name} is being loaded; finish that first")


def _require_not_switched_off(store: wire.Store) -> None:
    """A program's start must not undo an operator's decision."""
    if store.options.delivery_id:
        advice = "switch it on with 'tideline store alter'"
        raise _conflict(f"delivery of store {store.name} was switched off; {advice}")


def _conflict(text: str) -> ConflictError:
    error = ConflictError(text)
    error.reason, error.status = "CONDITION_FAILED", "FAILED_PRECONDITION"
    return error
