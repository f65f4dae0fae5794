"""Sends requests to the nodes, and repeats them where that is safe."""

import math
import threading
from collections.abc import Callable, Iterable
from typing import TypeAlias, TypeVar
from weakref import WeakSet

import grpc
from google.protobuf.message import Message

from tideline import _errors
from tideline._async.link import Link
from tideline._attempts import RENEWALS_MAX, Attempts
from tideline._errors import Kind, TidelineError
from tideline._io_async import Channel, Replies, Supplied, resolve, sleep
from tideline._nodes import Nodes, Tls, credentials
from tideline.v1 import (
    changes_pb2,
    cursor_pb2,
    inbox_pb2,
    members_pb2,
    meta_pb2,
    search_pb2,
    store_pb2,
    timeline_pb2,
)

R = TypeVar("R", bound=Message)

Token: TypeAlias = str | Callable[[], Supplied[str]]

# By the type of the request, and whether the replies are a stream.
METHODS = {
    (method.input_type.full_name, method.server_streaming): f"/{service.full_name}/{method.name}"
    for module in (
        changes_pb2,
        cursor_pb2,
        inbox_pb2,
        members_pb2,
        meta_pb2,
        search_pb2,
        store_pb2,
        timeline_pb2,
    )
    for service in module.DESCRIPTOR.services_by_name.values()
    for method in service.methods
}

# A call waits while its connection has all the streams that the peer allows, and a tail keeps its
# stream. So tails have separate connections. Nodes allow 1,000 by default, and proxies often 100.
_TAILS_PER_CONNECTION = 100


class Caller:
    def __init__(
        self,
        addresses: Iterable[str],
        tls: Tls | None,
        token: Token | None,
        timeout: float,
        cluster_id: str | None,
    ) -> None:
        if token is not None and tls is None:
            raise ValueError("a token needs tls: in plain text, whoever listens could take it")
        if not 0 < timeout < math.inf:
            raise ValueError(f"timeout {timeout} must be a positive number of seconds")
        self.nodes = Nodes(addresses, cluster_id)
        self.timeout = timeout
        self.is_closed = False
        self._token = token
        self._trust = None if tls is None else credentials(tls)
        self._links = {
            each: Link(Channel(each, self._trust), self.nodes) for each in self.nodes.addresses
        }
        # Address, channel and streams. A tail gives its place back by dropping its `Replies`.
        self._of_tails: list[tuple[str, Channel, WeakSet[Replies]]] = []
        self._lock = threading.Lock()  # Guards the choice of a place.

    async def close(self) -> None:
        self.is_closed = True
        for link in self._links.values():
            await link.close()
        for _, channel, _ in list(self._of_tails):
            await channel.close()

    def stream(self, address: str, request: Message, token: str | None) -> Replies:
        with self._lock:
            channel, streams = self._with_room(address)
            replies = channel.stream(
                METHODS[request.DESCRIPTOR.full_name, True],
                request.SerializeToString(),
                self.nodes.headers(token),
            )
            streams.add(replies)
            return replies

    def _with_room(self, address: str) -> tuple[Channel, WeakSet[Replies]]:
        for node, channel, streams in self._of_tails:
            if node == address and len(streams) < _TAILS_PER_CONNECTION:
                return channel, streams
        channel, streams = Channel(address, self._trust), WeakSet()
        self._of_tails.append((address, channel, streams))
        return channel, streams

    async def call(
        self,
        request: Message | Callable[[Attempts], Message],
        reply_type: type[R],
        kind: Kind = Kind.READ,
        key: str | None = None,
        wait: float = 0,
    ) -> R:
        """Tries until the timeout. `request` may be a function that makes each attempt's.

        The seconds that a long poll may `wait` extend the timeout.
        """
        attempts = Attempts(kind, self.timeout + wait)
        maybe_written = False
        while True:
            try:
                sent = request if isinstance(request, Message) else request(attempts)
                return await self.attempt(sent, reply_type, attempts)
            except TidelineError as error:
                # A later refusal does not prove that an earlier attempt failed.
                maybe_written |= error.outcome_unknown
                error.outcome_unknown, error.key = maybe_written, key
                pause = attempts.pause_after(error)
                if pause is None:
                    raise
            await sleep(pause)

    async def attempt(self, request: Message, reply_type: type[R], attempts: Attempts) -> R:
        token = None if self._token is None else await self.token()
        if self.is_closed:
            raise _errors.closed()
        address = self.nodes.current
        try:
            reply = await self._links[address].send(
                METHODS[request.DESCRIPTOR.full_name, False],
                request.SerializeToString(),
                reply_type,
                token,
                attempts.limit(len(self._links)),
            )
        except grpc.RpcError as failure:
            raise await self.judge(failure, address, token, attempts) from None
        if isinstance(reply, timeline_pb2.MultiplexError):
            raise await self.judge(reply, address, token, attempts)
        return reply

    async def token(self) -> str | None:
        if self._token is None or isinstance(self._token, str):
            return self._token
        token: object = await resolve(self._token())
        if not isinstance(token, str):
            raise TypeError(f"the token function must return a str, not {type(token).__name__}")
        return token

    async def judge(
        self,
        failure: grpc.RpcError | timeline_pb2.MultiplexError,
        address: str,
        token: str | None,
        attempts: Attempts,
    ) -> TidelineError:
        """The error of a failed attempt. A refused token is no refusal if there is a new one."""
        error = _errors.of_call(failure, attempts.kind)
        self.nodes.failed(address, error)
        if error.status == "UNAUTHENTICATED" and attempts.renewals < RENEWALS_MAX:
            attempts.renewals += 1
            error.retryable = await self.token() != token
        return error
