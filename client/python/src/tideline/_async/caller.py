"""Sends requests to the nodes, and repeats them where that is safe."""

import math
from collections.abc import Callable, Iterable
from typing import TypeAlias, TypeVar

import grpc
from google.protobuf.message import Message

from tideline import _errors, _forks, _traces
from tideline._async.connections import AnyReplies, Transport, Transports
from tideline._attempts import RENEWALS_MAX, Attempts
from tideline._errors import Kind, TidelineError
from tideline._io_async import Supplied, resolve, sleep
from tideline._nodes import Nodes, Tls, Trust
from tideline._own_writes import OwnWrites
from tideline.v1 import (
    changes_pb2,
    cursor_pb2,
    erasure_pb2,
    inbox_pb2,
    members_pb2,
    meta_pb2,
    search_pb2,
    signal_pb2,
    store_pb2,
    timeline_pb2,
)

R = TypeVar("R", bound=Message)

Token: TypeAlias = str | Callable[[], Supplied[str]]

# In seconds. A node that has no partition for longer may have lost its peers.
_ELECTION = 1
_OF_TOKEN_FUNCTION = "The client's token function has raised this."

# By the type of the request, and whether the replies are a stream.
METHODS = {
    (method.input_type.full_name, method.server_streaming): f"/{service.full_name}/{method.name}"
    for module in (
        changes_pb2,
        cursor_pb2,
        erasure_pb2,
        inbox_pb2,
        members_pb2,
        meta_pb2,
        search_pb2,
        signal_pb2,
        store_pb2,
        timeline_pb2,
    )
    for service in module.DESCRIPTOR.services_by_name.values()
    for method in service.methods
}


def may_pass(error: Exception) -> bool:
    """Whether what runs for long tries again. It also waits for a token function that fails."""
    is_retryable = isinstance(error, TidelineError) and error.retryable
    return is_retryable or _OF_TOKEN_FUNCTION in getattr(error, "__notes__", ())


class Caller:
    def __init__(
        self,
        addresses: Iterable[str],
        tls: Tls | None,
        token: Token | None,
        timeout: float,
        cluster_id: str | None,
        traceparent: _traces.Traceparent | None,
        transport: Transport,
    ) -> None:
        if transport not in ("auto", "sockets"):
            raise ValueError(f'transport is {transport!r}, and must be "auto" or "sockets"')
        if traceparent is not None and not callable(traceparent):
            raise TypeError(f"traceparent must be a function, not {type(traceparent).__name__}")
        if token is not None and tls is None:
            raise ValueError("a token needs tls: in plain text, whoever listens could take it")
        if not 0 < timeout < math.inf:
            raise ValueError(f"timeout {timeout} must be a positive number of seconds")
        self.nodes = Nodes(addresses, cluster_id)
        self.own_writes = OwnWrites()
        self.timeout = timeout
        self.is_closed = False
        self._token = token
        self._trust = None if tls is None else Trust(tls)
        self._traceparent = traceparent
        self._transport = transport
        # A child leaves its parent's entry as it is.
        self._by_process = {_forks.process(): Transports(self.nodes, self._trust, transport)}

    async def close(self) -> None:
        self.is_closed = True
        await self._transports().close()

    def _transports(self) -> Transports:
        process = _forks.process()
        if process not in self._by_process:
            self.nodes.after_fork()
            new = Transports(self.nodes, self._trust, self._transport)
            self._by_process.setdefault(process, new)
        return self._by_process[process]

    def _trace(self, attempts: Attempts) -> str:
        if attempts.trace is None:
            attempts.trace = _traces.current(self._traceparent)
        return attempts.trace

    def stream(
        self, address: str, request: Message, token: str | None, attempts: Attempts
    ) -> AnyReplies:
        method = METHODS[request.DESCRIPTOR.full_name, True]
        headers = self.nodes.headers(token) + _traces.headers(self._trace(attempts))
        connections = self._transports().here()
        return connections.stream(address, method, request.SerializeToString(), headers)

    async def call(
        self,
        request: Message | Callable[[Attempts], Message],
        reply_type: type[R],
        kind: Kind = Kind.READ,
        key: str | None = None,
        wait: float = 0,
        timeout: float = math.inf,  # noqa: ASYNC109 (the blocking client has no other way)
    ) -> R:
        """Tries until the timeout. `request` may be a function that makes each attempt's.

        The seconds that a long poll may `wait` extend the timeout, and `timeout` shortens it.
        """
        attempts = Attempts(kind, min(self.timeout + wait, timeout))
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
        address, connections = self.nodes.current, self._transports().here()
        link = connections.borrow(address)
        try:
            reply = await link.send(
                METHODS[request.DESCRIPTOR.full_name, False],
                request.SerializeToString(),
                reply_type,
                token,
                self._trace(attempts),
                attempts.limit(len(self.nodes.addresses)),
            )
        except grpc.RpcError as failure:
            raise await self.judge(failure, address, token, attempts) from None
        finally:
            await connections.give_back(address, link)
        if isinstance(reply, timeline_pb2.MultiplexError):
            raise await self.judge(reply, address, token, attempts)
        return reply

    async def token(self) -> str | None:
        if self._token is None or isinstance(self._token, str):
            return self._token
        try:
            token: object = await resolve(self._token())
        except Exception as error:
            if not may_pass(error):
                error.add_note(_OF_TOKEN_FUNCTION)
            raise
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
        error.trace_id = _traces.trace_id(self._trace(attempts))
        self.nodes.failed(address, error)
        # One address may be a balancer's, which then chooses anew. A tail has no timeout.
        may_be_cut_off = (
            error.reason == "PARTITION_UNAVAILABLE"
            and len(self.nodes.addresses) == 1
            and (attempts.age() >= _ELECTION or attempts.timeout == math.inf)
        )
        if may_be_cut_off or error.reason in ("WRONG_CLUSTER", "DEADLINE_EXCEEDED"):
            await self._transports().here().renew(address)
        if error.status == "UNAUTHENTICATED" and attempts.renewals < RENEWALS_MAX:
            attempts.renewals += 1
            error.retryable = await self.token() != token
        return error
