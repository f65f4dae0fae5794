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
from tideline._async.store_setup import create_store
from tideline._attempts import new_key
from tideline._errors import Kind
from tideline._nodes import Tls
from tideline._schemas import (
    Index,
    encode_delivery,
    encode_index,
    encode_sequence_mode,
    require_text_for,
)
from tideline._traces import Traceparent
from tideline._values import encode_retention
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
        require_text_for(language, message_index, meta_index)
        options = wire.StoreOptions(
            sequence_mode=None if sequence_mode is None else encode_sequence_mode(sequence_mode),
            ttl_ms=encode_retention(ttl, "ttl"),
            cold_after_ms=encode_retention(cold_after, "cold_after"),
            owned_consumers=owned_consumers,
            retention_max_entries=max_entries,
            replicas=replicas,
            message_index=encode_index(message_index, language),
            meta_index=encode_index(meta_index, language),
            delivery=None if delivery is None else encode_delivery(delivery),
        )
        if change_retention is not None:
            options.changes.retention_ms = encode_retention(change_retention, "change_retention")
        await create_store(self._caller, name, identifier, options, exist_ok)
        return self.store(name)

    async def drop_store(self, name: str) -> None:
        """Drops a store. `tideline store recover` undoes that within the grace period."""
        request = wire.DropStoreRequest(name=name, request_id=new_key())
        await self._caller.call(request, wire.DropStoreResponse, Kind.REPEATABLE)
