"""One worker of a named consumer."""

import inspect
import logging
from collections.abc import Callable
from typing import Self

from tideline._async.caller import Caller
from tideline._async.shares import Lease, ShareReads
from tideline._errors import TidelineError
from tideline._io_async import promise, resolve, spawn, wait_any
from tideline.changes import ChangePage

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
    ) -> None:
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

        Raises what the handler has raised, whose page is not committed, a refusal such as
        POSITION_EXPIRED, or the error of the last commit.
        """
        await wait_any([self._task], None)
        self._task.result()

    async def _run(self) -> None:
        try:
            while not self._is_stopping and not self._caller.is_closed:
                await self._step()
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
        self._reads.read(self._lease.positions if self._lease.is_valid() else {})
        found = await self._reads.next(_TICK_SECONDS)
        if found is not None and not self._is_stopping and self._lease.is_valid():
            lease_id, page = found
            if page.events:
                await self._handle(page)
            self._lease.advance(lease_id, page.position)

    async def _handle(self, page: ChangePage) -> None:
        handled = promise()
        keeping = spawn(lambda: self._lease.keep_until(handled))
        try:
            if inspect.iscoroutine(await resolve(self._handler(page))):
                raise TypeError("the handler's coroutine was not run; it needs tideline.aio.Client")
        finally:
            handled.set_result(None)
            await wait_any([keeping], None)
        keeping.result()
