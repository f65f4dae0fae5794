"""Turns the parts of replies into the records of `_model`."""

from collections.abc import Iterable
from typing import Literal, TypeVar

from tideline import _errors
from tideline._errors import Kind, TidelineError
from tideline._model import (
    Appended,
    Conversation,
    Coverage,
    Cursor,
    EarlierVersion,
    Entry,
    Head,
    Hit,
    Meta,
    ReactionCount,
    Synced,
)
from tideline._values import TimelineId, decode_id, decode_message, decode_retention, decode_time
from tideline.v1 import conversation_pb2, cursor_pb2, meta_pb2, search_pb2, timeline_pb2, types_pb2

T = TypeVar("T")

_CHANGES: dict[int, Literal["updated", "recalled", "deleted"]] = {
    types_pb2.CHANGE_TYPE_UPDATED: "updated",
    types_pb2.CHANGE_TYPE_RECALLED: "recalled",
    types_pb2.CHANGE_TYPE_DELETED: "deleted",
}


def entry(timeline: TimelineId, wire: types_pb2.Entry) -> Entry:
    return Entry(
        timeline=timeline,
        id=wire.sequence_id,
        time=decode_time(wire.append_time_ms),
        message=decode_message(wire.message),
        revision=wire.revision,
        recalled=wire.recalled,
        change=_CHANGES.get(wire.change_type),
        target_id=wire.target_sequence_id if wire.kind == types_pb2.ENTRY_KIND_CHANGE else None,
        withheld=wire.withheld,
        additions_withheld=wire.additions_withheld,
        ttl=decode_retention(wire.ttl_ms),
        target_expired=wire.target_expired,
        edit_id=wire.edit_sequence_id or None,
        # Iterating an empty repeated field costs several times as much as testing it.
        earlier=[_earlier(each) for each in wire.earlier] if wire.earlier else [],
        reactions={it.kind: _reaction_count(it) for it in wire.reactions} if wire.reactions else {},
    )


def _earlier(wire: types_pb2.EarlierVersion) -> EarlierVersion:
    edit_time = decode_time(wire.edit_time_ms)
    return EarlierVersion(wire.revision, edit_time, decode_message(wire.fields))


def _reaction_count(wire: types_pb2.ReactionCount) -> ReactionCount:
    latest = [each.user.string_value for each in wire.latest]
    return ReactionCount(wire.count, latest, wire.mine if wire.HasField("mine") else None)


def coverage(wire: types_pb2.Coverage) -> Coverage:
    return Coverage(
        last_id=wire.last_sequence_id,
        first_retained_id=wire.first_retained_sequence_id,
        next_id=wire.next_sequence_id,
        has_more=wire.has_more,
        trimmed=wire.status == types_pb2.COVERAGE_STATUS_TRIMMED,
        epoch=wire.epoch,
        rewound=wire.rewound,
    )


def synced(wire: timeline_pb2.SyncResult, after: int | None) -> Synced:
    timeline = decode_id(wire.timeline)
    read = coverage(wire.coverage)
    if wire.HasField("error"):
        return Synced(timeline, [], after, read, _errors.of_item(wire.error, Kind.READ))
    position = read.next_id - 1 if after is None or read.rewound else max(after, read.next_id - 1)
    return Synced(timeline, [entry(timeline, each) for each in wire.entries], position, read, None)


def head(wire: types_pb2.TimelineHead) -> Head:
    return Head(
        timeline=decode_id(wire.timeline),
        last_id=wire.last_sequence_id,
        first_retained_id=wire.first_retained_sequence_id,
        last_time=decode_time(wire.last_append_time_ms) if wire.last_append_time_ms else None,
        epoch=wire.epoch,
    )


def appended(wire: timeline_pb2.AppendResponse) -> Appended:
    return Appended(wire.sequence_id, decode_time(wire.append_time_ms), wire.duplicate)


def append_result(wire: timeline_pb2.BatchAppendResult) -> Appended | TidelineError:
    if wire.HasField("error"):
        return _errors.of_item(wire.error, Kind.REPEATABLE)
    return appended(wire.ok)


def meta(wire: meta_pb2.Meta) -> Meta:
    time = decode_time(wire.update_time_ms)
    return Meta(decode_id(wire.timeline), decode_message(wire.fields), wire.revision, time)


def cursor(timeline: TimelineId, wire: cursor_pb2.Cursor) -> Cursor:
    return Cursor(timeline, wire.reader, wire.sequence_id)


def conversation(wire: conversation_pb2.Conversation, counts: Iterable[str] = ()) -> Conversation:
    timeline = decode_id(wire.timeline)
    return Conversation(
        timeline=timeline,
        last=entry(timeline, wire.last_message) if wire.HasField("last_message") else None,
        unread=wire.unread_count,
        unread_capped=wire.unread_capped,
        cursor=wire.cursor_sequence_id,
        meta=decode_message(wire.meta),
        membership=decode_message(wire.membership),
        counts={name: wire.counts.get(name, 0) for name in counts},
        coverage=coverage(wire.coverage),
        error=_errors.of_item(wire.error, Kind.READ) if wire.HasField("error") else None,
    )


def hit(item: T, score: float, highlights: Iterable[search_pb2.Highlight]) -> Hit[T]:
    by_field = {
        each.field: [[(span.text, span.matched) for span in part.spans] for part in each.fragments]
        for each in highlights
    }
    return Hit(item, score, by_field)
