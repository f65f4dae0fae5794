"""Sessions for the OpenAI Agents SDK. They need the extra `tideline-client[openai-agents]`.

Each item is one entry of the timeline (session, "steps"). A large one names its pieces there.
"""

import asyncio
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from agents import SessionSettings, TResponseInputItem

from tideline import Client, Entry, NotFoundError
from tideline._agents.threads import ITEM_VALUES, ITEMS, Threads, delete_entry, required_name
from tideline._agents.values import PIECE_BYTES_MAX, Values

__all__ = ["TidelineSession", "TidelineSessions"]

# `append_all` sends 3 MiB and 1,000 items in one call. The rest is for identifiers and keys.
_TURN_INLINE_BYTES_MAX = 1 << 20
_TURN_ITEMS_MAX = 1_000


class TidelineSessions:
    """The sessions of one store. Their calls run in asyncio's executor."""

    def __init__(self, client: Client, store: str = "agent_sessions") -> None:
        """The first call creates the store, or refuses one with a TTL or a cap."""
        self._threads = Threads(client, store, (ITEMS, ITEM_VALUES))

    def session(
        self, session_id: str, *, session_settings: SessionSettings | None = None
    ) -> "TidelineSession":
        """What `Runner.run` takes as its `session`. It makes no call."""
        name = required_name(session_id, "session_id")
        return TidelineSession(self._threads, name, session_settings)

    async def delete_idle_sessions(self, before: datetime) -> list[str]:
        """Deletes the sessions that were last added to before this time, and returns their ids."""
        return await asyncio.to_thread(self._threads.delete_idle, before)


class TidelineSession:
    """The SDK's `Session`. Get it from `TidelineSessions.session`."""

    def __init__(
        self, threads: Threads, session_id: str, session_settings: SessionSettings | None
    ) -> None:
        self.session_id = session_id
        self.session_settings: SessionSettings | None = session_settings or SessionSettings()
        self._threads = threads
        self._timeline = (session_id, ITEMS)

    async def get_items(self, limit: int | None = None) -> list[TResponseInputItem]:
        """The latest items, oldest first.

        If the limit cuts off a tool call, its result is left out too, for models refuse it.
        """
        if limit is None and self.session_settings is not None:
            limit = self.session_settings.limit
        if limit is not None and limit < 0:
            raise ValueError(f"limit is {limit}; it must be at least 0")
        return await asyncio.to_thread(self._get, limit)

    async def add_items(self, items: list[TResponseInputItem]) -> None:
        """Up to 1,000 items appear together, whatever their size."""
        if items:
            await asyncio.to_thread(self._add, list(items))

    async def pop_item(self) -> TResponseInputItem | None:
        """Concurrent pops get different items."""
        return await asyncio.to_thread(self._pop)

    async def clear_session(self) -> None:
        """End the session's runs first. A large item that is added meanwhile may lose pieces."""
        await asyncio.to_thread(self._threads.delete, self.session_id)

    @property
    def _values(self) -> Values:
        return Values(self._threads.store, self.session_id, ITEM_VALUES)

    def _get(self, limit: int | None) -> list[Any]:
        store = self._threads.store
        entries = list(
            store.scan(
                self._timeline, backward=True, limit=limit, page_size=1_000, messages_only=True
            )
        )
        items = [item for entry in reversed(entries) if (item := self._item(entry)) is not None]
        return _without_lone_results(items) if len(entries) == limit else items

    def _add(self, items: Sequence[TResponseInputItem]) -> None:
        share = min(PIECE_BYTES_MAX, _TURN_INLINE_BYTES_MAX // min(len(items), _TURN_ITEMS_MAX))
        messages = [self._values.pack(item, share) for item in items]
        self._threads.store.append_all((self._timeline, message) for message in messages)

    def _pop(self) -> TResponseInputItem | None:
        store = self._threads.store
        for entry in store.scan(self._timeline, backward=True, page_size=1, messages_only=True):
            item = self._item(entry)
            if item is not None and delete_entry(store, self._timeline, entry.id):
                if "pieces" in entry.message:
                    self._values.delete(self._values.entry_ids([entry.message["pieces"]]))
                return item
        return None

    def _item(self, entry: Entry) -> TResponseInputItem | None:
        """None if the item was removed since its entry was read."""
        try:
            item: TResponseInputItem = self._values.unpack(entry.message)
        except NotFoundError:
            store = self._threads.store
            if any(store.scan(self._timeline, start=entry.id, stop=entry.id + 1, skip_gaps=True)):
                raise
            return None
        return item


def _without_lone_results(items: Sequence[Mapping[str, Any]]) -> list[Any]:
    """Parallel calls come before all their results, so a lone result need not be the first item."""
    calls, kept = set(), []
    for item in items:
        kind = item.get("type") or ""
        call = item.get("call_id") or item.get("approval_request_id") or item.get("id")
        if not kind.endswith("_output") and kind != "mcp_approval_response":
            calls.add(call)
        elif call not in calls and item.get("call_id", "") is not None:
            continue
        kept.append(item)
    return kept
