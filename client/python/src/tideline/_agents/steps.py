"""The timeline (thread, "steps") of a graph, which holds its checkpoints and pending writes.

Each entry has a `kind`, "checkpoint" or "writes", a `namespace`, the id of its `checkpoint`, and
a packed JSON document. A checkpoint's entry also has:

    parent  the id of its parent, or ""
    newest  the greatest checkpoint id of the namespace so far, for ids may arrive in any order
    floor   no writes for this checkpoint id or a greater one are in an entry below this one

LangGraph saves in the background, so writes may arrive several checkpoints before their own. The
floor bounds the search for them. A child has a greater id than its parent, so it finds its floor
by looking back only as far as the parent's.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import Any

from tideline import Entry, Field, Scan, Store
from tideline._agents.threads import STEPS, delete_entry

CHECKPOINT, WRITES = "checkpoint", "writes"

# A walk to the ancestors often ends at a near snapshot.
_ANCESTOR_PAGE_ENTRIES = 250


class Steps:
    def __init__(self, store: Store, thread: str) -> None:
        self._store = store
        self._timeline = (thread, STEPS)

    def find(self, namespace: str, checkpoint: str) -> Entry | None:
        return self._last({"kind": CHECKPOINT, "namespace": namespace, "checkpoint": checkpoint})

    def latest(self, namespace: str) -> Entry | None:
        """The checkpoint with the greatest id."""
        where = {"kind": CHECKPOINT, "namespace": namespace}
        last = self._last(where)
        if last is None or last.message["newest"] == last.message["checkpoint"]:
            return last
        if newest := self.find(namespace, last.message["newest"]):
            return newest
        ids = [entry.message["checkpoint"] for entry in self._scan(where, ["checkpoint"])]
        return self.find(namespace, max(ids)) if ids else None

    def writes(self, checkpoint: Entry) -> list[Entry]:
        where = {name: checkpoint.message[name] for name in ("namespace", "checkpoint")}
        return list(self._scan({"kind": WRITES, **where}, start=checkpoint.message["floor"]))

    def ancestors(self, child: Entry) -> Iterator[tuple[Entry, list[Entry]]]:
        """Each with its writes, the parent first. One scan goes back as far as they are taken."""
        scan = self._store.scan(
            self._timeline,
            backward=True,
            where={"namespace": child.message["namespace"]},
            page_size=_ANCESTOR_PAGE_ENTRIES,
            messages_only=True,
        )
        checkpoints: dict[str, Entry] = {}
        writes: dict[str, list[Entry]] = defaultdict(list)
        wanted = child.message["parent"]
        while wanted:
            entry = next(scan, None)
            if entry is not None and entry.message["kind"] == CHECKPOINT:
                checkpoints.setdefault(entry.message["checkpoint"], entry)
            elif entry is not None:
                writes[entry.message["checkpoint"]].append(entry)
            reached = entry.id if entry else 0
            while wanted in checkpoints and checkpoints[wanted].message["floor"] >= reached:
                ancestor = checkpoints.pop(wanted)
                yield ancestor, writes.pop(wanted, [])[::-1]
                wanted = ancestor.message["parent"]
            if entry is None:
                return

    def places(self, namespace: str | None) -> dict[tuple[str, str], range]:
        """By checkpoint id and namespace, the entry ids between which all of it lies."""
        places: dict[tuple[str, str], range] = {}
        where = None if namespace is None else {"namespace": namespace}
        for entry in self._scan(where, ["namespace", "checkpoint"]):
            key = (entry.message["checkpoint"], entry.message["namespace"])
            places[key] = range(places[key].start if key in places else entry.id, entry.id + 1)
        return places

    def at(self, namespace: str, checkpoint: str, place: range) -> tuple[Entry | None, list[Entry]]:
        """A checkpoint, if it has arrived, and its writes."""
        where = {"namespace": namespace, "checkpoint": checkpoint}
        entries = list(self._scan(where, start=place.start, stop=place.stop))
        found = [entry for entry in entries if entry.message["kind"] == CHECKPOINT]
        writes = [entry for entry in entries if entry.message["kind"] == WRITES]
        return (found[-1] if found else None), writes

    def entries(self) -> list[Entry]:
        return list(self._scan(None))

    def add_checkpoint(
        self,
        namespace: str,
        checkpoint: str,
        fields: Mapping[str, object],
        parent: Entry | None,
        latest: Entry | None,
    ) -> None:
        newest = max(checkpoint, latest.message["checkpoint"]) if latest else checkpoint
        floor = self._floor(namespace, checkpoint, parent)
        self._add(CHECKPOINT, namespace, checkpoint, {**fields, "newest": newest, "floor": floor})

    def add_writes(self, namespace: str, checkpoint: str, fields: Mapping[str, object]) -> None:
        self._add(WRITES, namespace, checkpoint, fields)

    def delete(self, entry: Entry) -> None:
        delete_entry(self._store, self._timeline, entry.id)

    def _add(
        self, kind: str, namespace: str, checkpoint: str, fields: Mapping[str, object]
    ) -> None:
        head = {"kind": kind, "namespace": namespace, "checkpoint": checkpoint}
        self._store.append(self._timeline, {**head, **fields})

    def _floor(self, namespace: str, checkpoint: str, parent: Entry | None) -> int:
        if parent is None or checkpoint < parent.message["checkpoint"]:
            return 1
        early = self._store.scan(
            self._timeline,
            start=parent.message["floor"],
            stop=parent.id,
            where=(Field("namespace") == namespace) & (Field("checkpoint") >= checkpoint),
            fields=["kind"],
            limit=1,
            messages_only=True,
            skip_gaps=True,
        )
        return next(early, parent).id

    def _last(self, where: Mapping[str, object]) -> Entry | None:
        return next(self._scan(where, backward=True, limit=1), None)

    def _scan(
        self, where: Mapping[str, object] | None, fields: list[str] | None = None, **bounds: Any
    ) -> Scan:
        """A floor may lie among the ids of the thread's earlier life, which are gone."""
        return self._store.scan(
            self._timeline,
            where=where,
            fields=fields,
            page_size=1_000,
            messages_only=True,
            skip_gaps=True,
            **bounds,
        )
