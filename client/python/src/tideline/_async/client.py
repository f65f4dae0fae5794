"""The connection to a cluster."""

from collections.abc import Mapping
from datetime import timedelta
from typing import Literal, Self

from tideline._async.caller import Caller, Token
from tideline._async.store import Store
from tideline._attempts import new_key
from tideline._errors import AlreadyExistsError, Kind
from tideline._nodes import Tls
from tideline._schemas import Index, encode_identifier_schema, encode_index, encode_sequence_mode
from tideline.v1 import store_pb2 as wire


class Client:
    """Open one for each process, and share it. It connects at the first call."""

    def __init__(
        self,
        *addresses: str,
        tls: Tls | None = None,
        token: Token | None = None,
        timeout: float = 10,
        cluster_id: str | None = None,
    ) -> None:
        """Takes the nodes as "host:port", by default "localhost:7420".

        `token` may be a function, which is asked before each attempt. `timeout` is the seconds
        that a call may take, retries included. Without a `cluster_id`, the client stays with the
        cluster that answers first.
        """
        self._caller = Caller(addresses or ["localhost"], tls, token, timeout, cluster_id)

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

    async def create_store(
        self,
        name: str,
        identifier: Mapping[str, type[str | int | bytes]],
        *,
        sequence_mode: Literal["dense", "monotonic", "manual"] = "dense",
        ttl: timedelta | None = None,
        max_entries: int | None = None,
        replicas: int | None = None,
        message_index: Index | None = None,
        meta_index: Index | None = None,
        exist_ok: bool = False,
    ) -> Store:
        """Creates a store whose timelines are named by fields, such as `{"user": str}`.

        With `exist_ok`, a store of this name is returned as it is, whatever its options.
        """
        if ttl is not None and ttl < timedelta(seconds=1):
            raise ValueError(f"ttl {ttl} must be at least a second; pass None to keep entries")
        options = wire.StoreOptions(
            sequence_mode=encode_sequence_mode(sequence_mode),
            ttl_ms=None if ttl is None else ttl // timedelta(milliseconds=1),
            retention_max_entries=max_entries,
            replicas=replicas,
            message_index=encode_index(message_index),
            meta_index=encode_index(meta_index),
        )
        request = wire.CreateStoreRequest(
            name=name,
            identifier_schema=encode_identifier_schema(identifier),
            options=options,
            request_id=new_key(),
        )
        try:
            await self._caller.call(request, wire.CreateStoreResponse, Kind.REPEATABLE)
        except AlreadyExistsError:
            if not exist_ok:
                raise
        return self.store(name)

    async def drop_store(self, name: str) -> None:
        """Drops a store. `tideline store recover` undoes that within the grace period."""
        request = wire.DropStoreRequest(name=name, request_id=new_key())
        await self._caller.call(request, wire.DropStoreResponse, Kind.REPEATABLE)
