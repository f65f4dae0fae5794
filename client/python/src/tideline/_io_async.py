"""The input and output of the asyncio client. `_io_sync` has the same names."""

import asyncio
import functools
import inspect
import socket
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Coroutine
from typing import Any, TypeAlias, TypeVar
from weakref import WeakSet

import grpc

from tideline import _errors, _forks
from tideline._nodes import CHANNEL_OPTIONS

T = TypeVar("T")

Pending: TypeAlias = Awaitable[T]
"""What a function of the client returns."""

Supplied: TypeAlias = T | Awaitable[T]
"""What a function of the application may return."""

Headers: TypeAlias = tuple[tuple[str, str], ...]

Loop: TypeAlias = asyncio.AbstractEventLoop

sleep = asyncio.sleep
current_loop = asyncio.get_running_loop


async def run_in(loop: Loop, work: Callable[[], Coroutine[Any, Any, None]]) -> bool:
    """False if that loop does not run, or stops first."""
    if loop is current_loop():
        await work()
        return True
    if not loop.is_running():
        return False
    task = asyncio.wrap_future(asyncio.run_coroutine_threadsafe(work(), loop))
    while loop.is_running() and not task.done():
        await wait_any([task], 0.1)
    if not task.done() or task.cancelled():
        return False
    task.result()
    return True


async def look_up(host: str, port: int, seconds: float) -> list[Any]:
    try:
        async with asyncio.timeout(seconds):
            return await current_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM)
    except TimeoutError:
        raise TimeoutError(f"looking up {host} takes too long") from None


async def ready(descriptor: int, to_write: bool, seconds: float) -> bool:
    """Whether a socket can be read, or written, in time."""
    loop = current_loop()
    outcome: asyncio.Future[bool] = loop.create_future()

    def settle(is_ready: bool) -> None:
        if not outcome.done():
            outcome.set_result(is_ready)

    (loop.add_writer if to_write else loop.add_reader)(descriptor, settle, True)
    timer = loop.call_later(seconds + _TICK, settle, False)  # Timers may ring a little early.
    try:
        return await outcome
    finally:
        timer.cancel()
        (loop.remove_writer if to_write else loop.remove_reader)(descriptor)


async def resolve(supplied: Supplied[T]) -> T:
    return await supplied if inspect.isawaitable(supplied) else supplied


Task: TypeAlias = asyncio.Future[T]

# The event loop keeps only weak references to its tasks.
_running: set[Task[Any]] = set()


def spawn(work: Callable[[], Pending[T]]) -> Task[T]:
    task = asyncio.ensure_future(work())
    _running.add(task)
    task.add_done_callback(_running.discard)
    return task


def promise() -> Task[None]:
    """A task that is done when its result is set."""
    return asyncio.get_running_loop().create_future()


async def wait_any(tasks: Collection[Task[Any]], seconds: float | None) -> bool:
    """Whether one of the tasks is done in time. Cancelling the wait leaves them running."""
    done, _ = await asyncio.wait(tasks, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
    return bool(done)


class Latch:
    """Is opened once, for one waiter. It costs a fraction of a task."""

    __slots__ = ("_opened",)

    def __init__(self) -> None:
        self._opened = promise()

    def open(self) -> None:
        if not self._opened.done():
            self._opened.set_result(None)

    async def wait(self, seconds: float) -> None:
        """Returns when it is open, or the time is over."""
        loop = self._opened.get_loop()
        tick = int((loop.time() + seconds) / _TICK) + 1
        alarm = _alarms.get((loop, tick)) or _Alarm(loop, tick)
        alarm.latches.add(self)
        try:
            await self._opened
        finally:
            alarm.latches.remove(self)
            if not alarm.latches:
                alarm.stop()


class _Alarm:
    """One timer for the latches whose time ends in the same tick."""

    def __init__(self, loop: asyncio.AbstractEventLoop, tick: int) -> None:
        self.latches: set[Latch] = set()
        self._key = loop, tick
        self._timer = loop.call_at(tick * _TICK, self._ring)
        _alarms[self._key] = self

    def stop(self) -> None:
        self._timer.cancel()
        _alarms.pop(self._key, None)

    def _ring(self) -> None:
        self.stop()
        for latch in self.latches:
            latch.open()


_TICK = 0.005  # In seconds.
_alarms: dict[tuple[asyncio.AbstractEventLoop, int], _Alarm] = {}


class Replies:
    """The replies of one streaming call."""

    def __init__(self, call: Any) -> None:
        self._call = _forks.guard(call)
        self._process, self._loop = _forks.process(), current_loop()

    async def headers(self) -> dict[str, str]:
        return dict(tuple(await self._call.initial_metadata()))

    async def read(self) -> bytes | None:
        """None at the end, after `cancel`, and in another process or event loop."""
        if self._process != _forks.process() or self._loop is not current_loop():
            return None
        try:
            reply = await self._call.read()
        except asyncio.CancelledError:
            if _is_task_cancelled():
                raise
            return None
        return reply if isinstance(reply, bytes) else None

    def cancel(self) -> None:
        if self._process == _forks.process() and not self._loop.is_closed():
            self._loop.call_soon_threadsafe(self._call.cancel)


class Channel:
    """grpcio's connection to one node. It belongs to the event loop of its first call."""

    def __init__(self, address: str, credentials: grpc.ChannelCredentials | None) -> None:
        self._target = f"dns:///{address}"
        self._credentials = credentials
        self._channel: grpc.aio.Channel | None = None
        self._streams: WeakSet[object] = WeakSet()

    async def unary(
        self, method: str, request: bytes, headers: Headers, seconds: float
    ) -> tuple[bytes, dict[str, str]]:
        call: Any = self._open().unary_unary(method)(request, metadata=headers, timeout=seconds)
        try:
            return await call, dict(tuple(await call.initial_metadata()))
        except asyncio.CancelledError:
            if _is_task_cancelled():
                raise
            # Closing the channel cancels its calls, which must not look like a cancelled task.
            raise _errors.rpc_error(grpc.StatusCode.CANCELLED, "closed") from None

    def stream(self, method: str, request: bytes, headers: Headers) -> Replies:
        call: Any = self._open().unary_stream(method)(request, metadata=headers)
        self._streams.add(call)
        if len(self._streams) > _FEW_STREAMS:
            _keep_poller()
        return Replies(call)

    def duplex(self, method: str, requests: AsyncIterator[bytes], headers: Headers) -> Replies:
        return Replies(self._open().stream_stream(method)(requests, metadata=headers))

    async def close(self) -> None:
        if self._channel is not None:
            await self._channel.close(None)

    def _open(self) -> grpc.aio.Channel:
        if self._channel is None:
            self._channel = _forks.guard(
                grpc.aio.insecure_channel(self._target, CHANNEL_OPTIONS)
                if self._credentials is None
                else grpc.aio.secure_channel(self._target, self._credentials, CHANNEL_OPTIONS)
            )
        return self._channel


_FEW_STREAMS = 50


@functools.cache
def _keep_poller() -> None:
    """Keeps grpcio's polling thread for the life of the process.

    When the last channel goes, the event loop joins that thread. If hundreds of streams have just
    ended, the thread waits for the event loop to read their events, and both wait for ever.
    """
    aio: Any = grpc.aio
    aio.init_grpc_aio()


def _is_task_cancelled() -> bool:
    task = asyncio.current_task()
    return task is None or task.cancelling() > 0
