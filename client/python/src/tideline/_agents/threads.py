"""A store of threads. Each has a timeline of steps, and one of the values that its steps name."""

from collections.abc import Iterator
from dataclasses import asdict
from datetime import datetime
from functools import cached_property
from itertools import groupby
from typing import cast

from tideline import Client, Head, NotFoundError, Store, TidelineError

# No two adapters, in any language, have the same parts. So one never deletes another's data.
STEPS, VALUES = "steps.py", "values.py"
ITEMS, ITEM_VALUES = "items.py", "items-values.py"


class Threads:
    def __init__(
        self, client: Client, store: str, parts: tuple[str, str] = (STEPS, VALUES)
    ) -> None:
        if not isinstance(client, Client):
            kind = f"{type(client).__module__}.{type(client).__name__}"
            raise TypeError(f"client is a {kind}; pass a tideline.Client, also under asyncio")
        self._client = client
        self._name = store
        self._parts = parts

    @cached_property
    def store(self) -> Store:
        """Created at first use. It asks first, because that needs no right to manage."""
        store = self._client.store(self._name)
        try:
            retention = store.retention()
        except NotFoundError:
            self._client.create_store(self._name, {"thread": str, "part": str}, exist_ok=True)
            retention = store.retention()
        for option, value in asdict(retention).items():
            if value is not None:
                raise ValueError(
                    f"store {self._name} has {option} {value}, but must have none:"
                    " new entries need old ones. Delete idle conversations whole instead"
                )
        return store

    def names(self) -> Iterator[str]:
        """The threads that have entries."""
        live = filter(_has_entries, self.store.timelines())
        timelines = (cast(tuple[str, str], head.timeline) for head in live)
        own = (thread for thread, part in timelines if part in self._parts)
        return (name for name, _ in groupby(own))

    def delete(self, thread: str) -> None:
        """Steps go first, so that a failure leaves no step without its values."""
        for part in self._parts:
            try:
                self.store.try_delete_timeline((thread, part))
            except NotFoundError as error:
                if error.reason != "TIMELINE_NOT_FOUND":
                    raise

    def delete_idle(self, before: datetime) -> list[str]:
        before = before.astimezone()
        deleted = []
        for thread in self.names():
            heads = self.store.heads([(thread, part) for part in self._parts])
            if all(head.last_time is None or head.last_time < before for head in heads):
                self.delete(thread)
                deleted.append(thread)
        return deleted


def required_name(value: object, field: str) -> str:
    if value is None or value == "":
        raise ValueError(f"{field} is {value!r}; it needs at least one character")
    return str(value)


def delete_entry(store: Store, timeline: tuple[str, str], entry_id: int) -> bool:
    """False if another call has removed the entry, or its whole timeline."""
    try:
        return store.try_delete(timeline, entry_id) is not None
    except TidelineError as error:
        if error.reason in ("ENTRY_NOT_FOUND", "NOT_RETAINED"):
            return False
        raise


def _has_entries(head: Head) -> bool:
    return head.first_retained_id <= head.last_id
