"""Python values and identifiers, to and from their protobuf forms."""

import json
import math
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any, TypeAlias, TypeVar
from uuid import UUID

from tideline._errors import invalid
from tideline.v1 import identifier_pb2, types_pb2

TimelineId: TypeAlias = str | int | bytes | tuple[str | int | bytes, ...]
"""The identifier of a timeline: its only field, or a tuple of its fields."""

Name: TypeAlias = str | UUID
"""A UUID stands for its string, and is read back as that."""

TimelineLike: TypeAlias = Name | int | bytes | tuple[Name | int | bytes, ...]
"""What a call takes for a `TimelineId`."""

TimelineKey = TypeVar("TimelineKey", bound=TimelineLike)  # The keys of a Mapping are invariant.

_JSON_DEPTH_MAX = 64
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)


@dataclass(frozen=True, slots=True)
class GeoPoint:
    """A place on the earth, in degrees."""

    latitude: float
    longitude: float


@dataclass(frozen=True, slots=True)
class Json:
    """Stores a string, number, boolean or list of strings as JSON instead of its own type."""

    value: object


def encode_text(text: Name, field: str) -> str:
    if not isinstance(text, str):
        if isinstance(text, UUID):
            return str(text)
        raise TypeError(f"{field} must be a str, not {type(text).__name__}")
    if text.isascii():
        return text
    try:
        text.encode()
    except UnicodeEncodeError as error:
        surrogate = text[error.start]
        raise invalid("INVALID_UTF8", field, surrogate, "text without lone surrogates") from None
    return text


def encode_int(number: int, field: str) -> int:
    if not -(2**63) <= number < 2**63:
        shown = number if number.bit_length() < 400 else f"{number.bit_length()} bits"
        raise invalid("OUT_OF_RANGE", field, shown, f"{-(2**63)}..{2**63 - 1}")
    return number


def _encode_float(number: float, field: str) -> float:
    if not math.isfinite(number):
        raise invalid("NOT_FINITE", field, number, "a finite number")
    return number


def encode_value(value: object, field: str) -> types_pb2.Value:
    encoded = types_pb2.Value()
    _fill_value(encoded, value, field)
    return encoded


def _fill_value(target: types_pb2.Value, value: object, field: str) -> None:
    if isinstance(value, Name):
        target.string_value = encode_text(value, field)
    elif isinstance(value, bool):
        target.bool_value = value
    elif isinstance(value, int):
        target.int64_value = encode_int(value, field)
    elif isinstance(value, float):
        target.double_value = _encode_float(value, field)
    elif isinstance(value, bytes | bytearray | memoryview):
        target.bytes_value = bytes(value)
    elif isinstance(value, datetime):
        target.int64_value = encode_time(value)
    elif isinstance(value, GeoPoint):
        target.geo_point_value.CopyFrom(encode_point(value))
    elif isinstance(value, list | tuple) and all(isinstance(element, Name) for element in value):
        target.string_list_value.CopyFrom(encode_strings(value, field))
    else:
        text = json.dumps(_plain(value, field, 0), ensure_ascii=False, separators=(",", ":"))
        target.json_value = encode_text(text, field)


def _plain(value: object, field: str, depth: int) -> object:
    """Refuses what `json.dumps` would change or write wrongly, such as the name 1 or NaN."""
    match value:
        case None | str() | int():
            return value
        case float():
            return _encode_float(value, field)
        case UUID():
            return str(value)
        case datetime():
            return encode_json_time(value)
        case Json():
            return _plain(value.value, field, depth)
        case Mapping() | list() | tuple() if depth == _JSON_DEPTH_MAX:
            raise invalid("TOO_DEEP", field, depth + 1, f"{_JSON_DEPTH_MAX} levels")
        case Mapping():
            return {
                encode_text(name, f"each name in {field}"): _plain(member, field, depth + 1)
                for name, member in value.items()
            }
        case list() | tuple():
            return [_plain(element, field, depth + 1) for element in value]
        case _:
            kind = type(value).__name__
            raise TypeError(f"{field} cannot hold this {kind}; convert it to a string or a number")


def decode_value(value: types_pb2.Value) -> Any:
    match value.WhichOneof("kind"):
        case "string_value":
            return json.loads(value.string_value) if value.is_json else value.string_value
        case "string_list_value":
            return list(value.string_list_value.values)
        case "geo_point_value":
            return GeoPoint(value.geo_point_value.latitude, value.geo_point_value.longitude)
        case None:
            raise ValueError("a value has a type that this client does not know; upgrade it")
        case kind:
            return getattr(value, kind)


def encode_point(point: GeoPoint) -> types_pb2.GeoPoint:
    return types_pb2.GeoPoint(latitude=point.latitude, longitude=point.longitude)


def encode_strings(strings: Iterable[Name], field: str) -> types_pb2.StringList:
    return types_pb2.StringList(values=[encode_text(string, field) for string in strings])


def encode_fields(fields: Mapping[str, object], path: str) -> Mapping[str, types_pb2.Value]:
    encoded: defaultdict[str, types_pb2.Value] = defaultdict(types_pb2.Value)
    _fill_fields(encoded, fields, path)
    return encoded


def _fill_fields(
    target: Mapping[str, types_pb2.Value], fields: Mapping[str, object], path: str
) -> None:
    if not isinstance(fields, (dict, Mapping)):
        raise TypeError(f"{path} must be a dict, not {type(fields).__name__}")
    for name, value in fields.items():
        if type(name) is type(value) is str and name.isascii() and value.isascii():
            target[name].string_value = value  # It cannot fail, so it needs no path for an error.
        else:
            field = target[encode_text(name, f"each name in {path}")]
            _fill_value(field, value, f'{path}["{name}"]')


def encode_message(message: Mapping[str, object], path: str = "message") -> types_pb2.Message:
    encoded = types_pb2.Message()
    _fill_fields(encoded.fields, message, f"{path}.fields")
    return encoded


def fill_message(target: types_pb2.Message, message: Mapping[str, object]) -> None:
    """Encodes in place. A constructor copies its arguments, again at each level of a request."""
    target.SetInParent()
    _fill_fields(target.fields, message, "message.fields")


def decode_message(message: types_pb2.Message) -> dict[str, Any]:
    """The fields by name: protobuf's own order changes from one process to the next."""
    fields = message.fields
    return {name: decode_value(fields[name]) for name in sorted(fields)} if fields else {}


def encode_id(timeline: TimelineLike) -> identifier_pb2.TimelineId:
    encoded = identifier_pb2.TimelineId()
    fill_id(encoded, timeline)
    return encoded


def fill_id(target: identifier_pb2.TimelineId, timeline: TimelineLike) -> None:
    target.SetInParent()
    for field in timeline if isinstance(timeline, tuple) else (timeline,):
        if isinstance(field, Name):
            target.fields.add().string_value = encode_text(field, "timeline")
        elif isinstance(field, int) and not isinstance(field, bool):
            target.fields.add().int64_value = encode_int(field, "timeline")
        elif isinstance(field, bytes):
            target.fields.add().bytes_value = field
        else:
            kind = type(field).__name__
            raise TypeError(f"a timeline is a str, UUID, int, bytes or a tuple of them, not {kind}")


def encode_user(user: Name, field: str = "user") -> identifier_pb2.IdentifierValue:
    return identifier_pb2.IdentifierValue(string_value=encode_text(user, field))


def encode_ids(timelines: Iterable[TimelineLike]) -> list[identifier_pb2.TimelineId]:
    if isinstance(timelines, Name | bytes):
        raise TypeError(f"timelines must be a list, such as [{timelines!r}]")
    return [encode_id(timeline) for timeline in timelines]


def decode_id(timeline: identifier_pb2.TimelineId) -> TimelineId:
    # The slice spares the IndexError that ends each iteration of a repeated field.
    return canonical(tuple(getattr(f, f.WhichOneof("kind") or "") for f in timeline.fields[:]))


def canonical(timeline: TimelineLike) -> TimelineId:
    """The form that replies have, in which a single field stands without a tuple."""
    if not isinstance(timeline, tuple):
        return str(timeline) if isinstance(timeline, UUID) else timeline
    fields = tuple([str(field) if isinstance(field, UUID) else field for field in timeline])
    return fields[0] if len(fields) == 1 else fields


def encode_projection(fields: Sequence[str] | None) -> types_pb2.Projection:
    if isinstance(fields, str):
        raise TypeError(f"fields must be a list, such as [{fields!r}]")
    return types_pb2.Projection(field_names=fields, ids_only=fields is not None and not fields)


def encode_time(time: datetime) -> int:
    return (time.astimezone(UTC) - _EPOCH) // _MILLISECOND


def encode_json_time(time: datetime) -> str:
    """As JavaScript writes a Date. Such strings sort as their times do."""
    return time.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def encode_retention(duration: timedelta | None, field: str) -> int:
    """In milliseconds, of which 0 means none. So a short one must not be rounded to that."""
    if duration is not None and duration < timedelta(seconds=1):
        raise ValueError(f"{field} {duration} must be at least a second, or None")
    return 0 if duration is None else duration // _MILLISECOND


def decode_retention(milliseconds: int) -> timedelta | None:
    return milliseconds * _MILLISECOND if milliseconds else None


def decode_time(milliseconds: int) -> datetime:
    return _EPOCH + milliseconds * _MILLISECOND
