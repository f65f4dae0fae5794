"""The parts of a change stream that one worker holds and reads. All durations are in seconds."""

import logging
import math
import time
from collections.abc import Callable, Container, Mapping
from functools import partial

from tideline._async.caller import Caller, may_pass
from tideline._errors import Kind
from tideline._io_async import Pending, Task, sleep, spawn, wait_any
from tideline.changes import ChangePage
from tideline.v1 import changes_pb2 as wire

_LOG = logging.getLogger("tideline")

# Between commits.
_RENEW = 1
# A lease lasts ten seconds, but the cluster does not extend one that has more than six left.
_VALID = 6

# A page has up to 1 MiB. More shares than this take turns.
_READS_MAX = 32
# Also how old the position of an idle share gets, which counts as lag.
_WAIT = 2
_WAIT_IN_TURNS = 0.2


class Lease:
    """Its calls must not overlap."""

    def __init__(self, caller: Caller, identity: wire.LeaseSharesRequest) -> None:
        self.positions: dict[int, bytes] = {}
        """How far each share is handled, by lease id."""
        self._failures: dict[int, wire.HandlerFailure] = {}
        self._caller = caller
        self._identity = identity
        self._valid_until = self._due_at = -math.inf

    def is_valid(self) -> bool:
        """False if other workers may have taken the shares."""
        return time.monotonic() < self._valid_until

    async def acquire(self) -> None:
        await self._call()
        self._identity.renewal = True

    async def renew_if_due(self) -> None:
        """To be called between pages, because it may hand shares to other workers."""
        if time.monotonic() >= self._due_at:
            await self._try_renew(busy=False)
            self._due_at = time.monotonic() + _RENEW

    async def keep_until(self, handled: Task[None]) -> None:
        while not await wait_any([handled], _RENEW):
            await self._try_renew(busy=True)

    def advance(self, lease_id: int, position: bytes) -> None:
        if lease_id in self.positions:
            self.positions[lease_id] = position
        self._failures.pop(lease_id, None)

    def fail(self, lease_id: int, failure: wire.HandlerFailure) -> None:
        """The next renewals tell the cluster."""
        self._failures[lease_id] = failure

    async def leave(self) -> None:
        """Commits, and gives all shares back."""
        await self._call(leave=True)

    async def _try_renew(self, *, busy: bool) -> None:
        try:
            await self._call(busy=busy)
        except Exception as error:
            if self._caller.is_closed:
                return
            if not may_pass(error):
                raise
            _LOG.warning("Consumer %s retries to renew a lease: %s", self._identity.consumer, error)

    async def _call(self, *, busy: bool = False, leave: bool = False) -> None:
        self._failures = {key: it for key, it in self._failures.items() if key in self.positions}
        shares = [
            wire.Share(lease_id=key, position=at, failure=self._failures.get(key))
            for key, at in self.positions.items()
        ]
        request = wire.LeaseSharesRequest(shares=shares, busy=busy, leave=leave)
        request.MergeFrom(self._identity)
        began = time.monotonic()
        self._valid_until = -math.inf  # A call that fails may have given shares away.
        reply = await self._caller.call(request, wire.LeaseSharesResponse, Kind.REPEATABLE)
        self._valid_until = began + _VALID
        self.positions = {
            share.lease_id: self.positions.get(share.lease_id, share.position)
            for share in reply.shares
        }


class ShareReads:
    """Reads shares side by side, one page ahead in each."""

    def __init__(
        self, try_read: Callable[[bytes, float, int | None], Pending[ChangePage | None]]
    ) -> None:
        self._try_read = try_read
        # By lease id, the earliest first.
        self._waiting: dict[int, bytes] = {}
        self._running: dict[int, Task[ChangePage | None]] = {}

    def read(self, positions: Mapping[int, bytes], one_by_one: Container[int] = ()) -> None:
        """Reads after these positions, and in no other shares."""
        for lease_id in self._running.keys() - positions.keys():
            self._running.pop(lease_id).cancel()
        self._waiting = {
            lease_id: positions[lease_id]
            for lease_id in [*self._waiting, *positions]
            if lease_id in positions and lease_id not in self._running
        }
        wait = _WAIT_IN_TURNS if len(positions) > _READS_MAX else _WAIT
        for lease_id in list(self._waiting)[: _READS_MAX - len(self._running)]:
            position = self._waiting.pop(lease_id)
            size = 1 if lease_id in one_by_one else None
            self._running[lease_id] = spawn(partial(self._try_read, position, wait, size))

    async def next(self, seconds: float) -> tuple[int, ChangePage] | None:
        """A lease id and its next page, if there is one in time. Raises a read's refusal."""
        if not self._running:
            await sleep(seconds)
        elif await wait_any(self._running.values(), seconds):
            lease_id = next(key for key, read in self._running.items() if read.done())
            if page := self._running.pop(lease_id).result():
                return lease_id, page
        return None
