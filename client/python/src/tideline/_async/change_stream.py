"""The change stream of one store, with its consumers."""

import math
from collections.abc import Callable
from datetime import timedelta

from tideline._async.change_reads import ChangeReads, encode_start
from tideline._async.change_worker import ChangeWorker
from tideline._async.shares import Lease, ShareReads
from tideline._attempts import new_key
from tideline._errors import Kind, invalid
from tideline.changes import ChangePage, ConsumerStatus
from tideline.v1 import changes_pb2 as wire

_PATIENCE_SECONDS = 30


class ChangeStream(ChangeReads):
    """A store's changes: at least once, in order within each timeline, never with a silent gap.

    Reads fail with POSITION_EXPIRED or POSITION_RESET if changes are no longer known.
    """

    async def consume(
        self,
        consumer: str,
        handler: Callable[[ChangePage], object],
        *,
        snapshot: bool = False,
        retry: bool | None = None,
        patience: float | None = None,
    ) -> ChangeWorker:
        """Starts a worker. Those of one consumer share the store, and the cluster keeps positions.

        The consumer exists when this returns; a new one begins now, or with a `snapshot`. The
        handler gets the pages that have events, and may take long. Under asyncio it may be a
        coroutine function, and must not block.

        If the handler raises, only the share of that page waits. Its events are repeated one by
        one, and the one that fails is reported and tried again with growing pauses.

        With a `patience`, a call also fails after so many seconds, and goes on beside its retries.
        Other shares wait that long for a page, but not for the retries of an event that has hung.
        `retry=True` makes 30 the default of `patience`, and False is refused.
        """
        if retry is False:
            raise invalid("OUT_OF_RANGE", "retry", retry, "left out: a worker always retries")
        if patience is None:
            patience = _PATIENCE_SECONDS if retry else None
        elif not 0 < patience < math.inf:
            raise invalid("OUT_OF_RANGE", "patience", patience, "a positive number of seconds")
        identity = wire.LeaseSharesRequest(
            store=self._store, consumer=consumer, worker=new_key(), start=encode_start(snapshot)
        )
        lease = Lease(self._caller, identity)
        await lease.acquire()
        reads = ShareReads(self._try_read)
        return ChangeWorker(self._caller, lease, reads, handler, patience)

    async def consumers(self) -> list[ConsumerStatus]:
        request = wire.ListConsumersRequest(store=self._store)
        reply = await self._caller.call(request, wire.ListConsumersResponse)
        return [
            ConsumerStatus(
                each.name,
                each.workers,
                each.shares,
                timedelta(milliseconds=each.lag_ms),
                each.slowest_partition_id,
                each.expired,
                each.in_snapshot,
            )
            for each in reply.consumers
        ]

    async def delete_consumer(self, consumer: str) -> bool:
        """Forgets a consumer; stop its workers first. Whether it existed at the last attempt."""
        request = wire.DeleteConsumerRequest(store=self._store, consumer=consumer)
        reply = await self._caller.call(request, wire.DeleteConsumerResponse, Kind.REPEATABLE)
        return reply.existed
