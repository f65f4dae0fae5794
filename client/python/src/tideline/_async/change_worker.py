"""One worker of a named consumer."""

import inspect
import logging
import math
from collections.abc import Callable
from typing import Self, TypeVar

from tideline._async.caller import Caller
from tideline._async.change_reads import describe_failure
from tideline._async.failed_shares import FailedShares
from tideline._async.handler_call import HandlerCall
from tideline._async.shares import Lease, ShareReads
from tideline._errors import TidelineError
from tideline._io_async import Pending, Task, promise, resolve, spawn, wait_any
from tideline.changes import ChangePage

T = TypeVar("T")

_LOG = logging.getLogger("tideline")

# How soon an idle worker sees that it is stopped, or that a renewal is due.
_TICK_SECONDS = 0.1


class ChangeWorker:
    """Calls its handler on a daemon thread or task of its own, for one page at a time.

    It commits handled pages about once a second, so after a crash another worker gets the rest
    again. Outages are waited out. Leaving its `with` block stops it and waits. Closing the client
    ends it without a last commit.
    """

    def __init__(
        self,
        caller: Caller,
        lease: Lease,
        reads: ShareReads,
        handler: Callable[[ChangePage], object],
        patience: float | None = None,
    ) -> None:
        self._patience = patience  # None if a call may take any time.
        self._failed = FailedShares()
        self._caller = caller
        self._lease = lease
        self._reads = reads
        self._handler = handler
        self._is_stopping = False
        self._task = spawn(self._run)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.stop()
        await self.wait()

    def stop(self) -> None:
        """Lets the handler finish its page, commits, and hands the shares on. It does not wait."""
        self._is_stopping = True

    async def wait(self) -> None:
        """Waits until the worker has ended.

        Raises a refusal such as POSITION_EXPIRED, or the error of the last commit.
        """
        await wait_any([self._task], None)
        self._task.result()

    async def _run(self) -> None:
        try:
            while not self._caller.is_closed and (
                not self._is_stopping or self._failed.is_retrying()
            ):
                await self._step()
            self._settle_decided()
        except BaseException as error:
            _LOG.warning("A worker of a consumer ends: %r", error)
            try:
                await self._leave()
            except TidelineError as later:
                error.add_note(f"The last commit has failed too: {later}")
            raise
        await self._leave()

    async def _leave(self) -> None:
        self._reads.read({})
        if not self._caller.is_closed:
            await self._lease.leave()

    async def _step(self) -> None:
        await self._lease.renew_if_due()
        self._settle_decided()
        readable = self._failed.readable(self._lease.positions)
        self._reads.read(readable if self._may_handle() else {}, self._failed)
        found = await self._reads.next(_TICK_SECONDS)
        if found is not None and self._may_handle():
            lease_id, page = found
            if page.events:
                await self._handle(lease_id, page)
            else:
                self._advance(lease_id, page)

    def _may_handle(self) -> bool:
        return not self._is_stopping and self._lease.is_valid()

    async def _handle(self, lease_id: int, page: ChangePage) -> None:
        if self._patience is None:
            # On the worker's own thread, so that the handler may keep connections there.
            ended, keeping = await self._keep_lease(lambda: self._call_here(page))
            keeping.result()
            self._settle(HandlerCall(lease_id, page, ended, math.inf))
            return
        call = HandlerCall(lease_id, page, spawn(lambda: self._call(page)), self._patience)
        if self._failed.has_hung(lease_id):
            self._failed.retrying(call)
            return
        _, keeping = await self._keep_lease(call.wait)
        keeping.result()
        self._settle(call)

    async def _keep_lease(self, work: Callable[[], Pending[T]]) -> tuple[T, Task[None]]:
        """The result of the work, and the ended task that has renewed the lease meanwhile."""
        done = promise()
        keeping = spawn(lambda: self._lease.keep_until(done))
        try:
            return await work(), keeping
        finally:
            done.set_result(None)
            await wait_any([keeping], None)

    async def _call_here(self, page: ChangePage) -> Task[None]:
        ended = promise()
        try:
            await self._call(page)
        except Exception as raised:  # noqa: BLE001 (it is reported, and the page is tried again)
            ended.set_exception(raised)
        else:
            ended.set_result(None)
        return ended

    async def _call(self, page: ChangePage) -> None:
        if inspect.iscoroutine(await resolve(self._handler(page))):
            raise TypeError("the handler's coroutine was not run; it needs tideline.aio.Client")

    def _settle_decided(self) -> None:
        for call in self._failed.decided():
            self._settle(call)

    def _settle(self, call: HandlerCall) -> None:
        error = call.error()
        if error is None:
            self._advance(call.lease_id, call.page)
        else:
            self._report(call.lease_id, call.page, error)
            self._failed.failed(call)

    def _advance(self, lease_id: int, handled: ChangePage) -> None:
        self._lease.advance(lease_id, handled.position)
        self._failed.handled(lease_id)

    def _report(self, lease_id: int, page: ChangePage, error: BaseException) -> None:
        first, others = page.events[0], len(page.events) - 1
        more = f" or one of the next {others} events" if others else ""
        named = first.kind, first.timeline, first.id, more
        _LOG.warning("A consumer's handler has failed on %s %r %d%s: %r", *named, error)
        self._lease.fail(lease_id, describe_failure(page, repr(error)))
