"""The input and output of the blocking client. `_io_async` has the same names."""

import threading
import time
from collections.abc import Callable, Collection, Iterator
from concurrent import futures
from typing import Annotated, Any, TypeAlias, TypeVar

import grpc

from tideline import _errors, _forks
from tideline._nodes import CHANNEL_OPTIONS

T = TypeVar("T")

Pending: TypeAlias = Annotated[T, "what a function of the client returns"]
Supplied: TypeAlias = Annotated[T, "what a function of the application may return"]
Headers: TypeAlias = tuple[tuple[str, str], ...]

sleep = time.sleep


def resolve(supplied: Supplied[T]) -> T:
    return supplied


Task: TypeAlias = futures.Future[T]


def spawn(work: Callable[[], T]) -> Task[T]:
    """Runs on a daemon thread, which cancelling the task does not end."""
    task: Task[T] = futures.Future()
    task.set_running_or_notify_cancel()

    def run() -> None:
        try:
            task.set_result(work())
        except BaseException as error:  # noqa: BLE001 (the task raises it)
            task.set_exception(error)

    threading.Thread(target=run, name="tideline", daemon=True).start()
    return task


def promise() -> Task[None]:
    """A task that is done when its result is set."""
    return futures.Future()


def wait_any(tasks: Collection[Task[Any]], seconds: float | None) -> bool:
    """Whether one of the tasks is done in time."""
    return bool(futures.wait(tasks, seconds, futures.FIRST_COMPLETED).done)


class Latch:
    """Is opened once, for one waiter. It costs a fraction of a task."""

    __slots__ = ("_lock",)

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._lock.acquire()

    def open(self) -> None:
        self._lock.release()

    def wait(self, seconds: float) -> None:
        """Returns when it is open, or the time is over."""
        self._lock.acquire(True, min(seconds, threading.TIMEOUT_MAX))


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
    """A connection to one node. It opens at the first call, which may follow a fork."""

    def __init__(self, address: str, credentials: grpc.ChannelCredentials | None) -> None:
        self._target = f"dns:///{address}"
        self._credentials = credentials
        self._channel: grpc.Channel | None = None
        self._is_closed = False
        self._lock = threading.Lock()  # Guards the two fields above.

    def unary(
        self, method: str, request: bytes, headers: Headers, seconds: float
    ) -> tuple[bytes, dict[str, str]]:
        stub: Any = self._open().unary_unary(method)
        reply, call = stub.with_call(request, metadata=headers, timeout=seconds)
        return reply, dict(call.initial_metadata() or ())

    def stream(self, method: str, request: bytes, headers: Headers) -> Replies:
        return Replies(self._open().unary_stream(method)(request, metadata=headers))

    def duplex(self, method: str, requests: Iterator[bytes], headers: Headers) -> Replies:
        return Replies(self._open().stream_stream(method)(requests, metadata=headers))

    def close(self) -> None:
        if _forks.is_inherited():  # The connection is the parent's.
            return
        with self._lock:
            self._is_closed, channel = True, self._channel
        if channel is not None:
            channel.close()

    def _open(self) -> grpc.Channel:
        _forks.claim_grpc()
        with self._lock:
            if self._is_closed:
                raise _errors.closed()
            if self._channel is None:
                self._channel = (
                    grpc.insecure_channel(self._target, CHANNEL_OPTIONS)
                    if self._credentials is None
                    else grpc.secure_channel(self._target, self._credentials, CHANNEL_OPTIONS)
                )
            return self._channel
