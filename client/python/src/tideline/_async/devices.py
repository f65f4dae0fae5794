"""What is new for one device of a user, once or as a stream."""

from collections.abc import Iterable
from typing import Literal, TypeVar, overload

from google.protobuf.message import Message

from tideline._async.caller import Caller
from tideline._async.calls import StoreCalls
from tideline._async.tails import _Stream
from tideline._device_pages import device_page, state_page
from tideline._filters import Where, encode_filter
from tideline._values import Name, encode_user
from tideline.messenger import DevicePage, StatePage
from tideline.v1 import inbox_pb2 as wire

AnyPage = TypeVar("AnyPage", bound=DevicePage | StatePage)


class _PageStream(_Stream[AnyPage]):
    """Its request has the position of the last page handed out, which the next reply patches."""

    def __init__(self, caller: Caller, request: wire.SyncInboxRequest) -> None:
        super().__init__(caller)
        self._wire = request

    async def _next_page(self) -> AnyPage:
        page = await self._next_event()
        if page is None:
            raise StopAsyncIteration
        return page

    async def _next_event(self) -> AnyPage | None:
        page = await super()._next_event()
        if page is not None:
            self._wire.position = page.position
        return page

    def _request(self) -> Message:
        return self._wire


class DeviceTail(_PageStream[DevicePage]):
    """Yields a device's pages, with an empty one once it has caught up and every 15 seconds."""

    async def __anext__(self) -> DevicePage:
        return await self._next_page()

    def _decode(self, reply: bytes) -> Iterable[DevicePage]:
        return [device_page(self._wire, wire.SyncInboxResponse.FromString(reply))]


class StateTail(_PageStream[StatePage]):
    """As `DeviceTail`, for a device that asks for `state`."""

    async def __anext__(self) -> StatePage:
        return await self._next_page()

    def _decode(self, reply: bytes) -> Iterable[StatePage]:
        return [state_page(self._wire, wire.SyncInboxResponse.FromString(reply))]


class Devices(StoreCalls):
    @overload
    async def sync(
        self,
        user: Name,
        position: bytes | None = None,
        *,
        from_now: bool = False,
        page_size: int = 100,
        state: Literal[False] = False,
    ) -> DevicePage: ...

    @overload
    async def sync(
        self,
        user: Name,
        position: bytes | None = None,
        *,
        from_now: bool = False,
        page_size: int | None = None,
        state: Literal[True],
        recent: int | None = None,
        where_message: Where | None = None,
    ) -> StatePage: ...

    async def sync(
        self,
        user: Name,
        position: bytes | None = None,
        *,
        from_now: bool = False,
        page_size: int | None = None,
        state: bool = False,
        recent: int | None = None,
        where_message: Where | None = None,
    ) -> DevicePage | StatePage:
        """What is new for a device. Call again with the page's position while it `has_more`.

        A new device has no position. It begins with the user's first message, or `from_now`.

        `state` adds the events of `StateEvent`, from any position.
        With `recent`, a device that is new or far behind gets the newest conversations first, each
        with at most so many messages. A page then has up to 1,000 events by default, and else 100.
        With `where_message`, rows count only what matches, as in `conversations`.
        """
        request = self._request(user, position, from_now, page_size, state, recent, where_message)
        reply = await self._caller.call(request, wire.SyncInboxResponse)
        return state_page(request, reply) if state else device_page(request, reply)

    @overload
    def tail(
        self,
        user: Name,
        position: bytes | None = None,
        *,
        from_now: bool = False,
        page_size: int = 100,
        state: Literal[False] = False,
    ) -> DeviceTail: ...

    @overload
    def tail(
        self,
        user: Name,
        position: bytes | None = None,
        *,
        from_now: bool = False,
        page_size: int | None = None,
        state: Literal[True],
        recent: int | None = None,
        where_message: Where | None = None,
    ) -> StateTail: ...

    def tail(
        self,
        user: Name,
        position: bytes | None = None,
        *,
        from_now: bool = False,
        page_size: int | None = None,
        state: bool = False,
        recent: int | None = None,
        where_message: Where | None = None,
    ) -> DeviceTail | StateTail:
        """The pages of `sync` as they come. It opens at the first read, and resumes on any node."""
        request = self._request(user, position, from_now, page_size, state, recent, where_message)
        return StateTail(self._caller, request) if state else DeviceTail(self._caller, request)

    def _request(
        self,
        user: Name,
        position: bytes | None,
        from_now: bool,
        limit: int | None,
        state: bool,
        recent: int | None,
        where_message: Where | None,
    ) -> wire.SyncInboxRequest:
        return wire.SyncInboxRequest(
            store=self._store,
            user=encode_user(user),
            position=position,
            from_now=from_now,
            limit=limit,
            with_state=state,
            recent=recent,
            message_filter=encode_filter(where_message),
            position_patches=True,
        )
