"""The wire form of calls on a Multiplex stream. Requests stay bytes, so none can spoil another."""

from collections.abc import Mapping
from functools import cache, lru_cache
from typing import TypeVar

import grpc
from google.protobuf.message import Message

from tideline.v1.timeline_pb2 import MultiplexCall, MultiplexError, MultiplexReply, MultiplexRequest

R = TypeVar("R", bound=Message)

MULTIPLEX = "/tideline.v1.TimelineService/Multiplex"

# The methods that every node with streams carries.
OWN_FIELDS = {
    "/tideline.v1.TimelineService/Append": MultiplexCall.APPEND_FIELD_NUMBER,
    "/tideline.v1.TimelineService/Scan": MultiplexCall.SCAN_FIELD_NUMBER,
    "/tideline.v1.TimelineService/Sync": MultiplexCall.SYNC_FIELD_NUMBER,
}

# These wait on purpose, so they are no sign of a busy client.
WAITING_METHODS = ("/AwaitDelivery", "/EraseUser", "/ReadChanges")

# A call without a request. Its refusal proves that messages pass both ways, through any proxy.
PROBE = MultiplexRequest(calls=[MultiplexCall()]).SerializeToString()

_TIMEOUT_MS_MAX = 2**31 - 1


def carried_methods(headers: Mapping[str, str]) -> set[str]:
    names = headers.get("tideline-multiplex-methods", "").split(",")
    return {*OWN_FIELDS, *(f"/{name}" for name in names if name)}


def encode_call(number: int, method: str, request: bytes, trace: str, seconds: float) -> bytes:
    """A MultiplexRequest with one call. Joined, several are one with all their calls."""
    timeout_ms = min(int(seconds * 1000) + 1, _TIMEOUT_MS_MAX)
    call = b"\x08%b\x10%b%b%b%b" % (  # The tags of `id` and `timeout_ms`.
        _varint(number),
        _usual_varint(timeout_ms),
        _before_request(method),
        _usual_varint(len(request)),
        request,
    )
    if trace:
        call += MultiplexCall(traceparent=trace).SerializeToString()
    return b"\x0a%b%b" % (_usual_varint(len(call)), call)  # The tag of `calls`.


def encode_cancellations(numbers: list[int]) -> bytes:
    return MultiplexRequest(cancelled_ids=numbers).SerializeToString()


def failure(status: grpc.StatusCode, text: str) -> MultiplexReply:
    """Stands for a reply that has not come."""
    return MultiplexReply(error=MultiplexError(code=status.value[0], message=text))


def decode_reply(reply: MultiplexReply, reply_type: type[R]) -> R | MultiplexError:
    field = reply.WhichOneof("reply")
    content = field and getattr(reply, field)
    if isinstance(content, (reply_type, MultiplexError)):
        return content
    if isinstance(content, bytes):
        return reply_type.FromString(content)
    return failure(grpc.StatusCode.INTERNAL, "the node's reply is incomplete").error


@cache
def _before_request(method: str) -> bytes:
    name = b"" if method in OWN_FIELDS else MultiplexCall(method=method[1:]).SerializeToString()
    return name + _varint(OWN_FIELDS.get(method, MultiplexCall.REQUEST_FIELD_NUMBER) << 3 | 2)


def _varint(number: int) -> bytes:
    digits = []
    while number > 0x7F:
        digits.append(number & 0x7F | 0x80)
        number >>= 7
    digits.append(number)
    return bytes(digits)


_usual_varint = lru_cache(maxsize=1024)(_varint)
