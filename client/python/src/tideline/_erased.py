"""An erasure names timelines by a salted hash of their identifiers, as the nodes store them."""

import hashlib
from collections.abc import Iterator
from itertools import accumulate

from tideline._values import TimelineId, encode_id

_TAG_BYTES = 0x01
_TAG_TEXT = 0x02
_TAG_ZERO = 0x14


def matches(salt: bytes, hashed: bytes, start: bytes, end: bytes, timeline: TimelineId) -> bool:
    """Whether the identifier is in [start, end), and the hash is of it or of leading fields."""
    keys = accumulate(_fields(timeline))
    found = any(hashlib.sha256(salt + key).digest().startswith(hashed) for key in keys)
    return found and is_in(start, end, timeline)


def is_in(start: bytes, end: bytes, timeline: TimelineId) -> bool:
    key = b"".join(_fields(timeline))
    return start <= key and (not end or key < end)


def _fields(timeline: TimelineId) -> Iterator[bytes]:
    for field in encode_id(timeline).fields:
        if field.HasField("int64_value"):
            yield _number(field.int64_value)
        elif field.HasField("bytes_value"):
            yield _content(_TAG_BYTES, field.bytes_value)
        else:
            yield _content(_TAG_TEXT, field.string_value.encode())


def _number(number: int) -> bytes:
    """The tag tells sign and length. The magnitude follows, complemented if it is negative."""
    magnitude = abs(number).to_bytes((number.bit_length() + 7) // 8, "big")
    if number < 0:
        return bytes([_TAG_ZERO - len(magnitude), *(byte ^ 0xFF for byte in magnitude)])
    return bytes([_TAG_ZERO + len(magnitude), *magnitude])


def _content(tag: int, content: bytes) -> bytes:
    """It ends with 0, so 0 and 1 are escaped."""
    return bytes([tag]) + content.replace(b"\1", b"\1\2").replace(b"\0", b"\1\1") + b"\0"
