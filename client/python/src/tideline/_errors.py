"""The errors of calls, and what each says about a retry."""

from collections.abc import Sequence
from enum import Enum, auto
from typing import Any

import grpc
from google.protobuf import any_pb2, empty_pb2
from google.protobuf.unknown_fields import UnknownFieldSet

from tideline.v1 import error_pb2, timeline_pb2, types_pb2


class TidelineError(Exception):
    """A failed call. Branch on the class or on `reason`, because the text may change."""

    reason: str = ""
    """The API's reason without its prefix, such as "STORE_NOT_FOUND"; else the gRPC status."""
    status: str = ""
    """The name of the gRPC status."""
    field: str = ""
    value: str = ""
    limit: str = ""
    retry_after: float = 0
    """Seconds to wait before another attempt."""
    retryable: bool = False
    """Whether a repeat is safe and may succeed. Repeat a write with `key`, if that is set."""
    outcome_unknown: bool = False
    """Whether the write may have happened."""
    key: str | None = None
    """The message key or request id that was sent."""
    trace_id: str = ""
    """That of the call's traceparent, by which the nodes' logs name it."""
    results: Sequence[Any] = ()
    """For a call about many items: the result or the error of each."""

    def __str__(self) -> str:
        text = self.args[0] if self.args else ""
        parts = [f"{self.reason}: {text}" if text else self.reason]
        facts = {"field": self.field, "value": self.value, "limit": self.limit}
        if not (self.field and text.startswith(self.field)):  # Else the node's text has them.
            parts += [f"{name} {fact}" for name, fact in facts.items() if fact]
        if self.outcome_unknown:
            parts.append("it may or may not have been written")
        return "; ".join(parts)


class InvalidRequestError(TidelineError, ValueError):
    """The request is wrong. `field`, `value` and `limit` say how."""


class NotFoundError(TidelineError):
    """The store, entry or meta does not exist."""


class AlreadyExistsError(TidelineError):
    """The name or id is taken."""


class ConflictError(TidelineError):
    """A condition is false, or the key belongs to another write."""


class AccessError(TidelineError):
    """The credentials are missing, refused or insufficient."""


class UnavailableError(TidelineError):
    """No node completed the call in time."""


class Kind(Enum):
    """What repeating a call would do."""

    READ = auto()
    REPEATABLE = auto()
    ONCE = auto()


# Nothing was written, so any call may be repeated.
_TEMPORARY = frozenset(
    {
        "NOT_LEADER",
        "STALE_EPOCH",
        "PARTITION_UNAVAILABLE",
        "SHUTTING_DOWN",
        "IN_FLIGHT_BYTES",
        "MEMTABLE_MEMORY",
        "COMPACTION_BACKLOG",
        "LOG_BACKLOG",
        "DISK_FULL",
        "TOO_MANY_TAILS",
        "WRONG_CLUSTER",
        "HOT_TIMELINE",
        "INDEX_LAG",
        "SEARCH_BUSY",
        "INDEX_REBUILDING",
        "RATE_LIMITED",
        "DELIVERY_BACKLOG",
    }
)
_INTERRUPTED = frozenset({"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"})
_CONFLICTS = frozenset({"CONDITION_FAILED", "MESSAGE_KEY_REUSED"})
_REFUSALS: dict[str, type[TidelineError]] = {
    "INVALID_ARGUMENT": InvalidRequestError,
    "OUT_OF_RANGE": InvalidRequestError,
    "NOT_FOUND": NotFoundError,
    "ALREADY_EXISTS": AlreadyExistsError,
    "UNAUTHENTICATED": AccessError,
    "PERMISSION_DENIED": AccessError,
    "FAILED_PRECONDITION": TidelineError,
    "UNIMPLEMENTED": TidelineError,
}
_STATUS_NAMES = {status.value[0]: status.name for status in grpc.StatusCode}

NOT_TAKEN = "no node has taken the request"
DETAILS_HEADER = "grpc-status-details-bin"

# gRPC tells only by its text that a request never left. Any other text counts as sent.
_NEVER_SENT = (
    "failed to connect to all addresses",
    "dns resolution failed",
    "errors resolving",
    NOT_TAKEN,
)

# A stream that a proxy has reset, or whose connection broke, may have the status of a bug.
_BROKEN = ("Received RST_STREAM", "Stream removed")

# The number of `details` in google.rpc.Status.
_DETAILS_FIELD = 3


def invalid(reason: str, field: str, value: object, limit: str) -> InvalidRequestError:
    """A refusal by the client itself, in the form of the server's."""
    error = InvalidRequestError("the request was not sent")
    error.reason, error.status = reason, "INVALID_ARGUMENT"
    error.field, error.value, error.limit = field, ascii(value)[:128], limit
    return error


def conflict(text: str, reason: str = "CONDITION_FAILED") -> ConflictError:
    """A state of the cluster in which the client does not go on."""
    error = ConflictError(text)
    error.reason, error.status = reason, "FAILED_PRECONDITION"
    return error


def missed(timeline: object, first_id: int, first_retained_id: int) -> TidelineError:
    error = TidelineError(
        f"the entries {first_id} to {first_retained_id - 1} of timeline {timeline!r} are gone;"
        f" begin at {first_retained_id}, or pass skip_gaps=True"
    )
    error.reason, error.status, error.field = "NOT_RETAINED", "FAILED_PRECONDITION", "sequence_id"
    error.value, error.limit = str(first_id), f"at least {first_retained_id}"
    return error


def closed() -> TidelineError:
    error = TidelineError("the client is closed")
    error.reason, error.status = "CLIENT_CLOSED", "CANCELLED"
    return error


def rpc_error(status: grpc.StatusCode, text: str, details: bytes = b"") -> grpc.RpcError:
    """A failure in grpcio's form. It is plain Python, and so safe where grpcio is not."""
    trailers = grpc.aio.Metadata((DETAILS_HEADER, details))
    return grpc.aio.AioRpcError(status, grpc.aio.Metadata(), trailers, text)


def of_call(failure: Any, kind: Kind) -> TidelineError:
    """From a `MultiplexError`, or a `grpc.RpcError`, whose two forms share methods but no type."""
    if isinstance(failure, timeline_pb2.MultiplexError):
        status = _STATUS_NAMES.get(failure.code, "UNKNOWN")
        return _judge(status, failure.message, failure.detail, kind)
    trailers = dict(tuple(failure.trailing_metadata() or ()))
    detail = _detail(trailers.get(DETAILS_HEADER, b""))
    status, text = failure.code().name, failure.details() or ""
    if not detail.reason and status in {"INTERNAL", "UNKNOWN"} and text.startswith(_BROKEN):
        status = "UNAVAILABLE"
    return _judge(status, text, detail, kind)


def of_item(failure: types_pb2.ItemError, kind: Kind) -> TidelineError:
    return _judge(_STATUS_NAMES.get(failure.code, "UNKNOWN"), "", failure.detail, kind)


def _detail(status: bytes) -> error_pb2.ErrorDetail:
    detail = error_pb2.ErrorDetail()
    fields: Any = UnknownFieldSet(empty_pb2.Empty.FromString(status))
    for field in fields:
        if field.field_number == _DETAILS_FIELD and any_pb2.Any.FromString(field.data).Unpack(
            detail
        ):
            break
    return detail


def _judge(status: str, text: str, detail: error_pb2.ErrorDetail, kind: Kind) -> TidelineError:
    reason = status
    if detail.reason and detail.reason in error_pb2.ErrorReason.values():
        reason = error_pb2.ErrorReason.Name(detail.reason).removeprefix("ERROR_REASON_")
    elif status == "CANCELLED":  # A node that stops resets its streams.
        reason = "UNAVAILABLE"
    elif status == "UNIMPLEMENTED":
        reason = "NOT_IMPLEMENTED"

    error: TidelineError
    if reason == "UNAVAILABLE" and text.lower().startswith(_NEVER_SENT):
        error = UnavailableError(f"{text}; check that the node runs, and that tls fits it")
        error.retryable = True
    elif reason in _TEMPORARY:
        error = UnavailableError(text)
        error.retryable = True
    elif status in _INTERRUPTED or reason == "OUTCOME_UNKNOWN":
        error = UnavailableError(text)
        error.retryable = kind is not Kind.ONCE
        error.outcome_unknown = kind is not Kind.READ
    elif reason in _CONFLICTS:
        error = ConflictError(text)
    elif status in _REFUSALS or reason == "QUOTA_EXCEEDED":
        error = _REFUSALS.get(status, TidelineError)(text)
    else:
        error = TidelineError(text)
        error.outcome_unknown = kind is not Kind.READ
    error.reason, error.status = reason, status
    error.field, error.value, error.limit = detail.field, detail.value, detail.limit
    error.retry_after = max(0, detail.retry_after_ms) / 1000
    return error
