"""The checkpoints of one thread, with their values.

The document of a checkpoint has its `body`, its `metadata`, its `channels` by name, and their
`versions`. That of writes has the `task`, its `path`, and `writes` as [index, channel, value].
A value is `{"type", "base64"}` if it is small, `{"blob": reference}` if it is large, and
`{"elements": reference}` if it is a large list.
"""

import base64
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol, TypeAlias

from tideline import Entry, Store
from tideline._agents.steps import CHECKPOINT, Steps
from tideline._agents.values import Blob, Reference, Values

# Each later checkpoint repeats an inline value of a channel, but none repeats a write.
_CHANNEL_INLINE_BYTES_MAX = 512
_INLINE_BYTES_MAX = 64 << 10

Stored: TypeAlias = dict[str, Any]


class Serializer(Protocol):
    def dumps_typed(self, obj: Any) -> Blob: ...

    def loads_typed(self, data: Blob) -> Any: ...


@dataclass(frozen=True, slots=True)
class Loaded:
    thread: str
    namespace: str
    checkpoint: Any
    metadata: Any
    parent: str
    writes: list[tuple[str, str, Any]]
    """Each is (task, channel, value)."""


class Checkpoints:
    def __init__(self, store: Store, thread: str, serializer: Serializer) -> None:
        self._thread = thread
        self._steps = Steps(store, thread)
        self._values = Values(store, thread)
        self._serializer = serializer

    def put(
        self,
        namespace: str,
        parent_id: str,
        checkpoint: Mapping[str, Any],
        metadata: Mapping[str, Any],
        changed: Collection[str],
    ) -> None:
        parent = latest = self._steps.latest(namespace)
        if latest is not None and latest.message["checkpoint"] != parent_id:
            parent = self._steps.find(namespace, parent_id) if parent_id else None
        body = {name: value for name, value in checkpoint.items() if name != "channel_values"}
        document = {
            "body": self._save("body", body),
            "metadata": self._save("metadata", metadata),
            "channels": self._save_channels(checkpoint, changed, parent),
            "versions": checkpoint["channel_versions"],
        }
        fields = {"parent": parent_id, **self._values.pack(document)}
        self._steps.add_checkpoint(namespace, checkpoint["id"], fields, parent, latest)

    def put_writes(
        self,
        namespace: str,
        checkpoint: str,
        task: str,
        path: str,
        writes: Sequence[tuple[int, str, Any]],
    ) -> None:
        """A write with a negative index replaces an earlier one. Of others, the first counts."""
        stored = [[index, name, self._save("writes", value)] for index, name, value in writes]
        document = {"task": task, "path": path, "writes": stored}
        self._steps.add_writes(namespace, checkpoint, self._values.pack(document))

    def get(self, namespace: str, checkpoint: str | None) -> Loaded | None:
        entry = self._find(namespace, checkpoint)
        return None if entry is None else self._loaded(entry, self._steps.writes(entry))

    def deltas(
        self, namespace: str, checkpoint: str | None, channels: Collection[str]
    ) -> dict[str, Any]:
        """By channel, the `seed` of the nearest ancestor with a value, and the `writes` since."""
        found: dict[str, Any] = {name: {"writes": []} for name in channels}
        lacking = set(channels)
        child = self._find(namespace, checkpoint) if lacking else None
        for ancestor, writes in self._steps.ancestors(child) if child else ():
            for write in reversed(self._load_writes(writes, lacking)):
                found[write[1]]["writes"].append(write)
            stored = self._values.unpack(ancestor.message)["channels"]
            for name in lacking.intersection(stored):
                found[name]["seed"] = self._load(stored[name])
            lacking.difference_update(stored)
            if not lacking:
                break
        for history in found.values():
            history["writes"].reverse()
        return found

    def history(
        self, namespace: str | None, wanted: Callable[[str], bool], metadata: Mapping[str, Any]
    ) -> Iterator[Loaded]:
        """The checkpoints with a `wanted` id and this metadata, the greatest id first."""
        places = self._steps.places(namespace)
        for checkpoint, its_namespace in sorted(places, reverse=True):
            if not wanted(checkpoint):
                continue
            place = places[checkpoint, its_namespace]
            entry, writes = self._steps.at(its_namespace, checkpoint, place)
            if entry is None:
                continue
            found = self._metadata(entry) if metadata else {}
            if all(found.get(name) == value for name, value in metadata.items()):
                yield self._loaded(entry, writes)

    def copy_to(self, target: "Checkpoints") -> None:
        """Replays the steps, so that the copy shares its elements as the original does."""
        for entry in self._steps.entries():
            namespace, checkpoint = _key(entry)
            if entry.message["kind"] == CHECKPOINT:
                old = self._loaded(entry, ())
                changed = old.checkpoint["channel_versions"]
                target.put(namespace, old.parent, old.checkpoint, old.metadata, changed)
            else:
                document = self._values.unpack(entry.message)
                writes = [(n, name, self._load(value)) for n, name, value in document["writes"]]
                target.put_writes(namespace, checkpoint, document["task"], document["path"], writes)

    def keep_latest(self) -> None:
        """Writes for a checkpoint that is still on its way stay too."""
        entries = self._steps.entries()
        namespaces: dict[str, dict[str, Entry]] = defaultdict(dict)
        for entry in entries:
            if entry.message["kind"] == CHECKPOINT:
                namespaces[entry.message["namespace"]][entry.message["checkpoint"]] = entry
        kept = {name: self._needed(found) for name, found in namespaces.items()}

        def is_old(namespace: str, checkpoint: str) -> bool:
            needed = kept.get(namespace)
            return needed is not None and checkpoint < needed[0] and checkpoint not in needed

        self._delete(entries, is_old)

    def delete_runs(self, runs: Collection[str]) -> None:
        entries = self._steps.entries()
        of_runs = {
            _key(entry)
            for entry in entries
            if entry.message["kind"] == CHECKPOINT and self._metadata(entry).get("run_id") in runs
        }
        if of_runs:
            self._delete(entries, lambda *key: key in of_runs)

    def _find(self, namespace: str, checkpoint: str | None) -> Entry | None:
        steps = self._steps
        return steps.find(namespace, checkpoint) if checkpoint else steps.latest(namespace)

    def _needed(self, checkpoints: Mapping[str, Entry]) -> list[str]:
        """The latest, then its ancestors back to a snapshot of each DeltaChannel."""
        lacking = {
            channel
            for entry in checkpoints.values()
            for channel in self._metadata(entry).get("counters_since_delta_snapshot") or ()
        }
        needed, checkpoint = [], max(checkpoints)
        while checkpoint in checkpoints and checkpoint not in needed:
            needed.append(checkpoint)
            message = checkpoints[checkpoint].message
            lacking.difference_update(self._values.unpack(message)["channels"])
            checkpoint = message["parent"] if lacking else ""
        return needed

    def _delete(self, entries: Sequence[Entry], is_unwanted: Callable[[str, str], bool]) -> None:
        """Only pieces of deleted steps go: a piece that no step names may be of a running put."""
        unwanted = [entry for entry in entries if is_unwanted(*_key(entry))]
        kept = [entry for entry in entries if not is_unwanted(*_key(entry))]
        pieces = self._values.entry_ids(self._references(unwanted))
        pieces -= self._values.entry_ids(self._references(kept))
        for entry in unwanted:
            self._steps.delete(entry)
        self._values.delete(pieces)

    def _references(self, entries: Sequence[Entry]) -> Iterator[Reference]:
        for entry in entries:
            if "pieces" in entry.message:
                yield entry.message["pieces"]
            document = self._values.unpack(entry.message)
            if entry.message["kind"] == CHECKPOINT:
                values = [document["body"], document["metadata"], *document["channels"].values()]
            else:
                values = [value for _, _, value in document["writes"]]
            yield from filter(None, map(_reference, values))

    def _save_channels(
        self, checkpoint: Mapping[str, Any], changed: Collection[str], parent: Entry | None
    ) -> dict[str, Stored]:
        """Branches share version numbers, so a version is only compared with the parent's."""
        before = self._values.unpack(parent.message) if parent else {"channels": {}}
        versions = checkpoint["channel_versions"]
        channels = {
            name: stored
            for name, stored in before["channels"].items()
            if name not in changed
            and name in versions
            and versions[name] == before["versions"].get(name)
        }
        for name, value in checkpoint["channel_values"].items():
            if name not in channels:
                channels[name] = self._save_channel(name, value, before["channels"].get(name, {}))
        return channels

    def _save_channel(self, name: str, value: object, before: Stored) -> Stored:
        # A vector of numbers changes as a whole, and would take an entry for each.
        if type(value) is list and not all(isinstance(each, int | float) for each in value):
            blobs = [self._serializer.dumps_typed(each) for each in value]
            if sum(len(data) for _, data in blobs) > _CHANNEL_INLINE_BYTES_MAX:
                return {"elements": self._values.write(name, blobs, _reference(before))}
        return self._save(name, value, _CHANNEL_INLINE_BYTES_MAX, _reference(before))

    def _save(
        self,
        label: str,
        value: object,
        inline_bytes_max: int = _INLINE_BYTES_MAX,
        parent: Reference | None = None,
    ) -> Stored:
        kind, data = self._serializer.dumps_typed(value)
        if len(data) <= inline_bytes_max:
            return {"type": kind, "base64": base64.b64encode(data).decode()}
        return {"blob": self._values.write(label, [(kind, bytes(data))], parent)}

    def _load(self, stored: Stored) -> Any:
        reference = _reference(stored)
        if reference is None:
            return self._serializer.loads_typed(
                (stored["type"], base64.b64decode(stored["base64"]))
            )
        values = [self._serializer.loads_typed(blob) for blob in self._values.read(reference)]
        return values if "elements" in stored else values[0]

    def _metadata(self, entry: Entry) -> Any:
        return self._load(self._values.unpack(entry.message)["metadata"])

    def _loaded(self, entry: Entry, writes: Sequence[Entry]) -> Loaded:
        document = self._values.unpack(entry.message)
        channels = {name: self._load(stored) for name, stored in document["channels"].items()}
        return Loaded(
            self._thread,
            entry.message["namespace"],
            {**self._load(document["body"]), "channel_values": channels},
            self._load(document["metadata"]),
            entry.message["parent"],
            self._load_writes(writes),
        )

    def _load_writes(
        self, entries: Sequence[Entry], channels: Collection[str] | None = None
    ) -> list[tuple[str, str, Any]]:
        """By task path, the order in which a graph applies them, whichever task ended first."""
        found: dict[tuple[str, int], tuple[str, str, int, str, Stored]] = {}
        for entry in entries:
            document = self._values.unpack(entry.message)
            task = document["task"]
            for index, channel, stored in document["writes"]:
                if index < 0 or (task, index) not in found:
                    found[task, index] = (document["path"], task, index, channel, stored)
        ordered = sorted(found.values(), key=lambda write: write[:3])
        return [
            (task, channel, self._load(stored))
            for _, task, _, channel, stored in ordered
            if channels is None or channel in channels
        ]


def _key(entry: Entry) -> tuple[str, str]:
    return entry.message["namespace"], entry.message["checkpoint"]


def _reference(stored: Stored) -> Reference | None:
    return stored.get("elements") or stored.get("blob")
