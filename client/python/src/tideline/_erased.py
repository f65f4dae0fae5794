"""An erasure names timelines by a salted hash of their identifiers, as the nodes store them."""

import hashlib

from tideline._values import TimelineId, encode_id

_TAG_BYTES = 0x01
_TAG_TEXT = 0x02
_TAG_ZERO = 0x14


def matches(salt: bytes, hashed: bytes, timeline: TimelineId) -> bool:
    """Whether the hash is of the identifier, or of some leading fields of it."""
    digest = hashlib.sha256(salt)
    for field in encode_id(timeline).fields:
        if field.HasField("int64_value"):
            digest.update(_number(field.int64_value))
        elif field.HasField("bytes_value"):
            digest.update(_content(_TAG_BYTES, field.bytes_value))
        else:
            digest.update(_content(_TAG_TEXT, field.string_value.encode()))
        if digest.digest().startswith(hashed):
            return True
    return False


def _number(number: int) -> bytes:
    """The tag tells sign and length. The magnitude follows, complemented if it is negative."""
    magnitude = abs(number).to_bytes((number.bit_length() + 7) // 8, "big")
    if number < 0:
        return bytes([_TAG_ZERO - len(magnitude), *(byte ^ 0xFF for byte in magnitude)])
    return bytes([_TAG_ZERO + len(magnitude), *magnitude])


def _content(tag: int, content: bytes) -> bytes:
    """It ends with 0, so 0 and 1 are escaped."""
    return bytes([tag]) + content.replace(b"\1", b"\1\2").replace(b"\0", b"\1\1") + b"\0"
