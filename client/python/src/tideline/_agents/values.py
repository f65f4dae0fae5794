"""The timeline (thread, "values"), which holds what is too large for a step, or shared by several.

A blob is cut into pieces, and each piece is an entry:

    label   the channel or other owner, so that a read can skip the pieces of others
    type    the serializer's name for the encoding
    hash    of the whole blob
    data    at most 512 KiB
    more    whether the blob goes on in the next piece of the reference

A `Reference` names a sequence of blobs by ranges of ids. Lists that grow in turns break each
other's ranges. So a reference with many ranges moves them to an index entry, which has the fields
`ranges` and `earlier` as a reference has them. That keeps each step's size constant.
"""

import hashlib
import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, TypeAlias, TypedDict

from tideline import NotFoundError, Store
from tideline._agents.threads import VALUES, delete_entry

PIECE_BYTES_MAX = 512 << 10  # Half of the largest message.
_REFERENCE_RANGES_MAX = 16
_INDEX_RANGES_MAX = 10_000  # At most 440 KB as JSON.
_SCAN_GAP_MAX = 256  # To skip so many entries costs about as much as another call.

Blob: TypeAlias = tuple[str, bytes]
"""The name of an encoding, and the bytes."""


class Reference(TypedDict):
    label: str
    earlier: int
    """The index entry with the ranges that come first, or 0."""
    ranges: list[list[int]]
    """Each is [start, stop)."""
    count: int
    digest: str
    """Of the hashes of all blobs. With `count`, it recognises a list that has only grown."""


class Values:
    def __init__(self, store: Store, thread: str, part: str = VALUES) -> None:
        self._store = store
        self._timeline = (thread, part)

    def write(
        self, label: str, blobs: Sequence[Blob], parent: Reference | None = None
    ) -> Reference:
        """Appends the blobs that `parent`, which has the same label, lacks."""
        hashes = [_hash(blob) for blob in blobs]
        earlier, ranges, kept = 0, [], 0
        known: dict[bytes, list[int]] = {}
        if parent is not None and _digest(hashes[: parent["count"]]) == parent["digest"]:
            earlier, kept = parent["earlier"], parent["count"]
            ranges = [list(each) for each in parent["ranges"]]
        elif parent is not None:
            for pieces in self._blobs(parent, ["hash", "more"]):
                known[pieces[0][1]["hash"]] = [piece_id for piece_id, _ in pieces]
        added = zip(hashes[kept:], blobs[kept:], strict=True)
        known |= self._append(label, {key: blob for key, blob in added if key not in known})
        _extend(ranges, (piece_id for key in hashes[kept:] for piece_id in known[key]))
        while len(ranges) > _REFERENCE_RANGES_MAX:
            index = {"earlier": earlier, "ranges": ranges[:_INDEX_RANGES_MAX]}
            earlier = self._store.append(self._timeline, index).id
            ranges = ranges[_INDEX_RANGES_MAX:]
        return Reference(
            label=label, earlier=earlier, ranges=ranges, count=len(blobs), digest=_digest(hashes)
        )

    def read(self, reference: Reference) -> list[Blob]:
        blobs = [
            (pieces[0][1]["type"], b"".join(piece["data"] for _, piece in pieces))
            for pieces in self._blobs(reference, ["type", "data", "more"])
        ]
        if _digest(map(_hash, blobs)) != reference["digest"]:
            raise self._lacks(f"the pieces that were written for {reference['label']}")
        return blobs

    def pack(self, document: object, inline_bytes_max: int = PIECE_BYTES_MAX) -> dict[str, object]:
        """The field of a step that holds JSON of any size: `json` itself, or its `pieces`."""
        text = json.dumps(document, separators=(",", ":"))
        if len(text) <= inline_bytes_max:
            return {"json": text}
        return {"pieces": self.write("json", [("json", text.encode())])}

    def unpack(self, step: Mapping[str, Any]) -> Any:
        return json.loads(step["json"] if "json" in step else self.read(step["pieces"])[0][1])

    def entry_ids(self, references: Iterable[Reference]) -> set[int]:
        """The pieces and index entries that the references need."""
        ids: set[int] = set()
        seen: set[int] = set()
        for reference in references:
            for start, stop in self._ranges(reference, seen):
                ids.update(range(start, stop))
        return ids | seen

    def delete(self, entry_ids: Iterable[int]) -> None:
        for entry_id in sorted(entry_ids):
            delete_entry(self._store, self._timeline, entry_id)

    def _append(self, label: str, blobs: Mapping[bytes, Blob]) -> dict[bytes, list[int]]:
        keys, pieces = [], []
        for key, (kind, data) in blobs.items():
            for start in range(0, len(data) or 1, PIECE_BYTES_MAX):
                stop = start + PIECE_BYTES_MAX
                piece = {"type": kind, "data": data[start:stop], "more": stop < len(data)}
                keys.append(key)
                pieces.append((self._timeline, {"label": label, "hash": key, **piece}))
        ids: dict[bytes, list[int]] = {key: [] for key in blobs}
        for key, appended in zip(keys, self._store.append_all(pieces), strict=True):
            ids[key].append(appended.id)
        return ids

    def _blobs(
        self, reference: Reference, fields: Sequence[str]
    ) -> Iterator[list[tuple[int, dict[str, Any]]]]:
        """For each blob, the ids and fields of its pieces."""
        ids = [
            each for start, stop in self._ranges(reference, set()) for each in range(start, stop)
        ]
        spans: list[list[int]] = []
        _extend(spans, sorted(set(ids)), _SCAN_GAP_MAX)
        found = {
            entry.id: entry.message
            for start, stop in spans
            for entry in self._store.scan(
                self._timeline,
                start=start,
                stop=stop,
                where={"label": reference["label"]},
                fields=fields,
                page_size=1_000,
                messages_only=True,
                skip_gaps=True,
            )
        }
        pieces = []
        for piece_id in ids:
            if piece_id not in found:
                raise self._lacks(f"entry {piece_id}, a piece of {reference['label']}")
            pieces.append((piece_id, found[piece_id]))
            if not found[piece_id]["more"]:
                yield pieces
                pieces = []

    def _ranges(self, reference: Reference, seen: set[int]) -> list[list[int]]:
        """All ranges in order. Index entries that are `seen` are left out, and others added."""
        parts, earlier = [reference["ranges"]], reference["earlier"]
        while earlier and earlier not in seen:
            seen.add(earlier)
            index = self._store.get(self._timeline, earlier)
            if index is None:
                raise self._lacks(f"entry {earlier}, an index of {reference['label']}")
            parts.append(index.message["ranges"])
            earlier = index.message["earlier"]
        return [each for part in reversed(parts) for each in part]

    def _lacks(self, what: str) -> NotFoundError:
        error = NotFoundError(f"timeline {self._timeline} of store {self._store.name} lacks {what}")
        error.reason, error.status = "ENTRY_NOT_FOUND", "NOT_FOUND"
        return error


def _extend(ranges: list[list[int]], ids: Iterable[int], gap_max: int = 0) -> None:
    for each in ids:
        if ranges and 0 <= each - ranges[-1][1] <= gap_max:
            ranges[-1][1] = each + 1
        else:
            ranges.append([each, each + 1])


def _hash(blob: Blob) -> bytes:
    digest = hashlib.sha256(blob[0].encode() + b"\0")
    digest.update(blob[1])
    return digest.digest()


def _digest(hashes: Iterable[bytes]) -> str:
    return hashlib.sha256(b"".join(hashes)).hexdigest()[:32]
