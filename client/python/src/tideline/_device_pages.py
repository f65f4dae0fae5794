"""Turns the replies of a device's sync or tail into pages with whole positions."""

from io import BytesIO

from tideline import _errors, _replies
from tideline._values import decode_id, decode_retention, decode_time
from tideline.messenger import (
    ConversationView,
    Departure,
    DeviceEvent,
    DeviceEventKind,
    DevicePage,
    StateEvent,
    StateEventKind,
    StatePage,
)
from tideline.v1 import conversation_change_pb2
from tideline.v1 import inbox_pb2 as wire

_KINDS: dict[int, DeviceEventKind] = {
    wire.DEVICE_EVENT_KIND_MESSAGE: "message",
    wire.DEVICE_EVENT_KIND_CHANGED: "changed",
    wire.DEVICE_EVENT_KIND_DELETED: "deleted",
    wire.DEVICE_EVENT_KIND_REWOUND: "rewound",
    wire.DEVICE_EVENT_KIND_DIRECT: "direct",
}

_STATE_KINDS: dict[int, StateEventKind] = {
    wire.DEVICE_EVENT_KIND_STATE: "state",
    wire.DEVICE_EVENT_KIND_SKIPPED: "skipped",
    wire.DEVICE_EVENT_KIND_GONE: "gone",
    wire.DEVICE_EVENT_KIND_LIST_STARTED: "list_started",
    wire.DEVICE_EVENT_KIND_LIST_ENDED: "list_ended",
}
_DEPARTURES: dict[int, Departure] = {
    conversation_change_pb2.DEPARTURE_REMOVED: "removed",
    conversation_change_pb2.DEPARTURE_CLOSED: "closed",
    conversation_change_pb2.DEPARTURE_DISSOLVED: "dissolved",
}


def device_page(request: wire.SyncInboxRequest, reply: wire.SyncInboxResponse) -> DevicePage:
    user = request.user.string_value
    events = [_event(user, each) for each in reply.events]
    return DevicePage(events, _position(request, reply), reply.has_more)


def state_page(request: wire.SyncInboxRequest, reply: wire.SyncInboxResponse) -> StatePage:
    user = request.user.string_value
    events = [
        _state_event(each) if each.kind in _STATE_KINDS else _event(user, each)
        for each in reply.events
    ]
    return StatePage(events, _position(request, reply), reply.has_more)


def _event(user: str, event: wire.DeviceEvent) -> DeviceEvent:
    is_direct = not event.HasField("conversation")
    timeline = user if is_direct else decode_id(event.conversation)
    return DeviceEvent(
        kind=_KINDS.get(event.kind, "other"),
        conversation=None if is_direct else str(timeline),
        id=event.sequence_id,
        entry=_replies.entry(timeline, event.entry) if event.HasField("entry") else None,
        expires=decode_time(event.expire_time_ms) if event.expire_time_ms else None,
        filtered_out=event.filtered_out,
    )


def _state_event(event: wire.DeviceEvent) -> StateEvent:
    return StateEvent(
        kind=_STATE_KINDS[event.kind],
        conversation=str(decode_id(event.conversation)) if event.HasField("conversation") else None,
        id=event.sequence_id,
        state=_view(event.state) if event.HasField("state") else None,
    )


def _view(view: wire.ConversationView) -> ConversationView:
    return ConversationView(
        row=_replies.conversation(view.row),
        member=view.member,
        removed=[range(each.after + 1, each.through + 1) for each in view.removed],
        ttl=decode_retention(view.ttl_ms),
        timer=decode_retention(view.timer_ms),
        sender_field=view.sender_field,
        departure=_DEPARTURES.get(view.departure),
        banned=view.banned,
    )


def _position(request: wire.SyncInboxRequest, reply: wire.SyncInboxResponse) -> bytes:
    previous, patch = BytesIO(request.position), BytesIO(reply.position_patch)
    parts: list[bytes] = []
    size = len(reply.position_patch)
    while patch.tell() < size:
        keep, drop, add = _varint(patch), _varint(patch), _varint(patch)
        parts += _take(previous, keep), _take(patch, add)
        _take(previous, drop)
    return b"".join([*parts, previous.read()])


def _varint(patch: BytesIO) -> int:
    value = shift = 0
    while (byte := _take(patch, 1)[0]) >= 0x80:
        value |= (byte & 0x7F) << shift
        shift += 7
    return value | byte << shift


def _take(source: BytesIO, size: int) -> bytes:
    if len(taken := source.read(size)) == size:
        return taken
    error = _errors.TidelineError("the node's patch does not fit the position")
    error.reason = error.status = "INTERNAL"
    raise error
