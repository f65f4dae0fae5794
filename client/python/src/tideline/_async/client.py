"""The connection to a cluster."""

from collections.abc import Mapping
from datetime import timedelta
from typing import Literal, Self
from uuid import UUID

from tideline._async.caller import Caller, Token
from tideline._async.change_stream import ChangeStream
from tideline._async.connections import Transport
from tideline._async.feed import Feed
from tideline._async.messenger import Messenger
from tideline._async.store import Store
from tideline._async.store_setup import create_store, purge_store
from tideline._attempts import new_key
from tideline._errors import Kind
from tideline._nodes import Tls
from tideline._schemas import (
    UNCHANGED,
    Index,
    Unchanged,
    encode_alteration,
    encode_options,
    encode_sequence_mode,
)
from tideline._traces import Traceparent
from tideline.messenger import Delivery
from tideline.v1 import store_pb2 as wire


class Client:
    """Open one and share it, also across forks and event loops."""

    def __init__(
        self,
        *addresses: str,
        tls: Tls | None = None,
        token: Token | None = None,
        timeout: float = 10,
        cluster_id: str | None = None,
        traceparent: Traceparent | None = None,
        transport: Transport = "auto",
    ) -> None:
        """Takes the nodes as "host:port", by default "localhost:7420". The first call connects.

        `token` may be a function, which is asked before each attempt. `timeout` is the seconds
        that a call may take, retries included. Without a `cluster_id`, the client stays with the
        cluster that answers first.

        `traceparent` is asked for the W3C header in the thread or task that begins a call.
        `transport="sockets"` avoids grpcio even where the client sees no reason to.
        """
        self._caller = Caller(
            addresses or ["localhost"], tls, token, timeout, cluster_id, traceparent, transport
        )

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Ends all tails, and fails the calls that are running."""
        await self._caller.close()

    def store(self, name: str) -> Store:
        """The store of this name. It makes no call, so the store need not exist yet."""
        return Store(self._caller, name)

    def messenger(self, prefix: str) -> Messenger:
        """On PREFIX_conversations, PREFIX_inboxes and PREFIX_memberships. It makes no call."""
        return Messenger(self._caller, prefix)

    def feed(self, prefix: str) -> Feed:
        """Authors and followers, on the stores of `messenger(prefix)`. It makes no call."""
        return Feed(self.messenger(prefix))

    def changes(self, store: str) -> ChangeStream:
        """The change stream of a store. It makes no call."""
        return ChangeStream(self._caller, store)

    async def create_store(
        self,
        name: str,
        identifier: Mapping[str, type[str | int | bytes | UUID]],
        *,
        sequence_mode: Literal["dense", "monotonic", "manual"] | None = None,
        ttl: timedelta | None = None,
        max_entries: int | None = None,
        max_bytes: int | None = None,
        replicas: int | None = None,
        message_index: Index | None = None,
        meta_index: Index | None = None,
        language: str | None = None,
        exist_ok: bool = False,
        change_retention: timedelta | None = None,
        delivery: Delivery | None = None,
        cold_after: timedelta | None = None,
        owned_consumers: bool = False,
    ) -> Store:
        """Creates a store whose timelines are named by fields, such as `{"user": str}`.

        The default `sequence_mode` is "dense". With `exist_ok`, a store of this name is returned
        if it has this identifier and the options that are given; else STORE_ALREADY_EXISTS.
        With a `language` such as "en", text fields find word forms: "fail" finds "failed".
        `change_retention` switches the change stream on, whose readers may fall so far behind.
        `cold_after` moves older entries to HDD; each replica needs a node with both SSD and HDD.
        With `owned_consumers`, an account that may only read works only for consumers that it owns.
        """
        options = encode_options(
            ttl=ttl,
            max_entries=max_entries,
            max_bytes=max_bytes,
            replicas=replicas,
            message_index=message_index,
            meta_index=meta_index,
            language=language,
            change_retention=change_retention,
            delivery=delivery,
            cold_after=cold_after,
            owned_consumers=owned_consumers,
        )
        if sequence_mode is not None:
            options.sequence_mode = encode_sequence_mode(sequence_mode)
        await create_store(self._caller, name, identifier, options, exist_ok)
        return self.store(name)

    async def alter_store(
        self,
        name: str,
        *,
        ttl: timedelta | Unchanged | None = UNCHANGED,
        max_entries: int | Unchanged | None = UNCHANGED,
        max_bytes: int | Unchanged | None = UNCHANGED,
        replicas: int | Unchanged | None = UNCHANGED,
        message_index: Index | Unchanged | None = UNCHANGED,
        meta_index: Index | Unchanged | None = UNCHANGED,
        language: str | None = None,
        change_retention: timedelta | Unchanged | None = UNCHANGED,
        delivery: Delivery | Unchanged = UNCHANGED,
        cold_after: timedelta | Unchanged | None = UNCHANGED,
        owned_consumers: bool | Unchanged = UNCHANGED,
    ) -> None:
        """Changes the given options of `create_store`, and returns when every partition has them.

        None restores an option's default: no limit, no index, or no change stream.
        A lower `ttl`, `max_entries` or `max_bytes` removes entries for good.
        An index is replaced as a whole, so give its `language` again. It is built after the return.
        Switching the change stream off invalidates all its positions.
        """
        request = encode_alteration(
            language,
            ttl=ttl,
            max_entries=max_entries,
            max_bytes=max_bytes,
            replicas=replicas,
            message_index=message_index,
            meta_index=meta_index,
            change_retention=change_retention,
            delivery=delivery,
            cold_after=cold_after,
            owned_consumers=owned_consumers,
        )
        request.name, request.request_id = name, new_key()
        await self._caller.call(request, wire.AlterStoreResponse, Kind.REPEATABLE)

    async def drop_store(self, name: str) -> None:
        """Drops a store. `tideline store recover` undoes that within the grace period."""
        request = wire.DropStoreRequest(name=name, request_id=new_key())
        await self._caller.call(request, wire.DropStoreResponse, Kind.REPEATABLE)

    async def purge_store(self, name: str) -> None:
        """Deletes a dropped store for good, and frees its name. A live one is CONDITION_FAILED."""
        await purge_store(self._caller, name)
