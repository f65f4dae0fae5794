"""Creates and purges stores, and takes over those that an application has fanned out itself."""

import time
from collections.abc import Mapping

from tideline import _errors
from tideline._async.caller import Caller
from tideline._async.calls import StoreCalls
from tideline._attempts import new_key
from tideline._errors import AlreadyExistsError, ConflictError, Kind, NotFoundError
from tideline._io_async import sleep
from tideline._schemas import encode_identifier_schema
from tideline._store_match import require_as_asked, require_equal
from tideline.v1 import members_pb2
from tideline.v1 import store_pb2 as wire

# The annotation of a conversation store that has delivery, but not yet all of its members.
_ADOPTING = "adopting"
# The annotation of a conversation store whose conversations are authors.
FEED = "tideline.feed"

# A rival's store cannot be described until its partitions serve.
_CREATION_POLL_SECONDS = 0.1


async def create_store(
    caller: Caller,
    name: str,
    identifier: Mapping[str, type],
    options: wire.StoreOptions,
    exist_ok: bool,
) -> None:
    if exist_ok:
        store = await _create_if_absent(caller, name, identifier, options)
        require_as_asked(store, options, encode_identifier_schema(identifier))
    else:
        await _create(caller, name, identifier, options)


async def describe_store(caller: Caller, name: str) -> wire.Store:
    request = wire.DescribeStoreRequest(name=name, without_partitions=True)
    return (await caller.call(request, wire.DescribeStoreResponse)).store


async def _find(caller: Caller, name: str) -> wire.Store | None:
    try:
        return await describe_store(caller, name)
    except NotFoundError:
        return None


async def _create_if_absent(
    caller: Caller, name: str, identifier: Mapping[str, type], options: wire.StoreOptions
) -> wire.Store:
    """The store of this name, whatever its options. A dropped one is refused."""
    deadline = time.monotonic() + caller.timeout
    while True:
        try:
            return await _create(caller, name, identifier, options)
        except AlreadyExistsError:
            if (found := await _find(caller, name)) is not None:
                return found
            if time.monotonic() >= deadline or await _dropped_id(caller, name):
                raise
        await sleep(_CREATION_POLL_SECONDS)


async def purge_store(caller: Caller, name: str) -> None:
    # With the store's id, a retry cannot purge the next store of this name.
    request = wire.PurgeStoreRequest(name=name, store_id=await _dropped_id(caller, name))
    await caller.call(request, wire.PurgeStoreResponse, Kind.REPEATABLE)


async def _dropped_id(caller: Caller, name: str) -> int | None:
    reply = await caller.call(wire.ListStoresRequest(include_dropped=True), wire.ListStoresResponse)
    return next((s.store_id for s in reply.stores if s.name == name and s.drop_time_ms), None)


async def _create(
    caller: Caller, name: str, identifier: Mapping[str, type], options: wire.StoreOptions
) -> wire.Store:
    request = wire.CreateStoreRequest(
        name=name,
        identifier_schema=encode_identifier_schema(identifier),
        options=options,
        request_id=new_key(),
    )
    request.options.sequence_mode = options.sequence_mode or wire.SEQUENCE_MODE_DENSE
    return (await caller.call(request, wire.CreateStoreResponse, Kind.REPEATABLE)).store


class MessengerSetup(StoreCalls):
    """Several programs may run it at once, in any language. Each resumes what another has begun."""

    async def run(
        self,
        conversations: wire.StoreOptions,
        inboxes: wire.StoreOptions,
        asked: wire.StoreOptions,
        is_inbox_ttl_asked: bool,
    ) -> None:
        """New stores get the first two. An existing conversation store must be as `asked`."""
        found = await _find(self._caller, self._store)
        if found is not None:
            _require_as_asked(found, asked)
        delivery = conversations.delivery
        if found is not None and found.options.HasField("delivery"):
            delivery = found.options.delivery
        inbox = await self._ensure(delivery.inbox_store, inboxes, "user")
        if is_inbox_ttl_asked:
            require_equal(inbox, "ttl_ms", inboxes.ttl_ms, inbox.options.ttl_ms)
        memberships = await self._ensure(
            delivery.membership_store, wire.StoreOptions(), "user", "conversation"
        )
        store = found or await self._ensure(self._store, conversations, "conversation")
        while not store.options.HasField("delivery"):
            _require_not_switched_off(store)
            _require_loaded(store)
            _require_loaded(memberships)
            store = await self._alter(store, _ADOPTING, is_set=True, delivery=delivery)
        _require_as_asked(store, asked)  # A rival may have created it, or taken it over.
        if _ADOPTING in store.options.annotations.values:
            await self._adopt_members()
        while _ADOPTING in store.options.annotations.values:
            store = await self._alter(store, _ADOPTING, is_set=False)
        if asked.changes.retention_ms and not store.options.HasField("changes"):
            request = wire.AlterStoreRequest(name=self._store, update_fields=["changes"])
            request.options.changes.retention_ms = asked.changes.retention_ms
            await self._caller.call(request, wire.AlterStoreResponse, Kind.REPEATABLE)

    async def mark_as_feed(self) -> None:
        """A node refuses it for a store that holds a chat."""
        store = await describe_store(self._caller, self._store)
        while FEED not in store.options.annotations.values:
            store = await self._alter(store, FEED, is_set=True)

    async def _ensure(self, name: str, options: wire.StoreOptions, *fields: str) -> wire.Store:
        """It describes first, because that needs no right to manage."""
        found = await _find(self._caller, name)
        identifier = dict.fromkeys(fields, str)
        return found or await _create_if_absent(self._caller, name, identifier, options)

    async def _alter(
        self,
        store: wire.Store,
        mark: str,
        *,
        is_set: bool,
        delivery: wire.DeliveryOptions | None = None,
    ) -> wire.Store:
        """Sets or removes a mark. A rival's alteration may come first."""
        request = wire.AlterStoreRequest(
            name=store.name,
            store_id=store.store_id,
            update_fields=["annotations"],
            expected_annotations=store.options.annotations,
            options=wire.StoreOptions(annotations=store.options.annotations, delivery=delivery),
        )
        if is_set:
            request.options.annotations.values[mark] = b"1"
        else:
            del request.options.annotations.values[mark]
        if delivery is not None:
            request.update_fields.append("delivery")
        try:
            reply = await self._caller.call(request, wire.AlterStoreResponse, Kind.REPEATABLE)
        except ConflictError:
            present = await describe_store(self._caller, store.name)
            if present.options == store.options:
                raise
            return present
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


def _require_as_asked(store: wire.Store, asked: wire.StoreOptions) -> None:
    """Delivery and a change stream that the store lacks are not compared, because it gets them."""
    compared = wire.StoreOptions()
    compared.CopyFrom(asked)
    for option in ("changes", "delivery"):
        if not store.options.HasField(option):
            compared.ClearField(option)
    require_as_asked(store, compared)


def _require_loaded(store: wire.Store) -> None:
    """Members who are loaded after the take-over would never get a message."""
    if store.options.loading:
        raise _errors.conflict(f"store {store.name} is being loaded; finish that first")


def _require_not_switched_off(store: wire.Store) -> None:
    """A program's start must not undo an operator's decision."""
    if store.options.delivery_id:
        advice = "switch it on with 'tideline store alter'"
        raise _errors.conflict(f"delivery of store {store.name} was switched off; {advice}")
