"""The input and output of the blocking client. `_io_async` has the same names."""

import time
from typing import Annotated, Any, TypeAlias, TypeVar

import grpc

from tideline._nodes import CHANNEL_OPTIONS

T = TypeVar("T")

Pending: TypeAlias = Annotated[T, "what a function of the client returns"]
Supplied: TypeAlias = Annotated[T, "what a function of the application may return"]
Headers: TypeAlias = tuple[tuple[str, str], ...]

sleep = time.sleep


def resolve(supplied: Supplied[T]) -> T:
    return supplied


class Replies:
    """The replies of one streaming call."""

    def __init__(self, call: Any) -> None:
        self._call = call

    def headers(self) -> dict[str, str]:
        return dict(self._call.initial_metadata() or ())

    def read(self) -> bytes | None:
        """None at the end."""
        return next(self._call, None)

    def cancel(self) -> None:
        self._call.cancel()


class Channel:
    """A connection to one node. Thread-safe."""

    def __init__(self, address: str, credentials: grpc.ChannelCredentials | None) -> None:
        target = f"dns:///{address}"
        self._channel = (
            grpc.insecure_channel(target, CHANNEL_OPTIONS)
            if credentials is None
            else grpc.secure_channel(target, credentials, CHANNEL_OPTIONS)
        )

    def unary(
        self, method: str, request: bytes, headers: Headers, seconds: float
    ) -> tuple[bytes, dict[str, str]]:
        stub: Any = self._channel.unary_unary(method)
        reply, call = stub.with_call(request, metadata=headers, timeout=seconds)
        return reply, dict(call.initial_metadata() or ())

    def stream(self, method: str, request: bytes, headers: Headers) -> Replies:
        return Replies(self._channel.unary_stream(method)(request, metadata=headers))

    def close(self) -> None:
        self._channel.close()
