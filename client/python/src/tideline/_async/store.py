"""One store, with all calls about it."""

from datetime import timedelta

from tideline._async.appends import Appends
from tideline._async.caller import Caller
from tideline._async.conversations import Conversations
from tideline._async.cursors import Cursors
from tideline._async.edits import Edits
from tideline._async.meta import Metas
from tideline._async.reads import Reads
from tideline._async.search import Searches
from tideline._model import Retention
from tideline.v1 import store_pb2 as wire


class Store(Appends, Edits, Reads, Conversations, Searches):
    """The timelines of one store. Get it from `Client.store`."""

    def __init__(self, caller: Caller, name: str) -> None:
        super().__init__(caller, name)
        self.name = name
        self.meta = Metas(caller, name)
        self.cursors = Cursors(caller, name)

    async def retention(self) -> Retention:
        """The store's TTL and caps, as they are now."""
        request = wire.DescribeStoreRequest(name=self.name, without_partitions=True)
        options = (await self._caller.call(request, wire.DescribeStoreResponse)).store.options
        ttl = timedelta(milliseconds=options.ttl_ms) if options.ttl_ms else None
        return Retention(
            ttl, options.retention_max_entries or None, options.retention_max_bytes or None
        )
