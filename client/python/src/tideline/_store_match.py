"""A store that exists already must be as the caller has asked. What they left out is no request."""

from collections.abc import Iterator, Sequence
from typing import TypeAlias

from tideline._errors import AlreadyExistsError
from tideline.v1 import index_pb2
from tideline.v1 import store_pb2 as wire

# An option, the value that was asked for, and the store's.
_Comparison: TypeAlias = tuple[str, object, object]

# What a node takes for an empty value.
_DELIVERY_DEFAULTS = {
    "inbox_store": "",
    "membership_store": "",
    "sender_field": "sender",
    "fan_out_members_max": 1_000,
    "backlog_entries_max": 10_000,
}
_PLAIN = (
    "ttl_ms",
    "cold_after_ms",
    "retention_max_entries",
    "retention_max_bytes",
    "replicas",
    "owned_consumers",
)


def require_as_asked(
    store: wire.Store, asked: wire.StoreOptions, identifier: Sequence[wire.IdentifierField] = ()
) -> None:
    """A change stream may be kept for longer. An index may have more fields, unless it is empty."""
    if identifier:
        require_equal(store, "identifier", _named(identifier), _named(store.identifier_schema))
    for comparison in _comparisons(asked, store.options):
        require_equal(store, *comparison)


def require_equal(store: wire.Store, option: str, asked: object, present: object) -> None:
    if asked == present:
        return
    is_fixed = option in ("identifier", "sequence_mode")
    advice = "choose another name" if is_fixed else "change it with alter_store"
    error = AlreadyExistsError(
        f"{option} of the existing store {store.name} is {present}, not {asked};"
        f" ask for that, or {advice}"
    )
    error.reason, error.status = "STORE_ALREADY_EXISTS", "ALREADY_EXISTS"
    error.field, error.value, error.limit = option, str(asked), str(present)
    raise error


def _comparisons(asked: wire.StoreOptions, present: wire.StoreOptions) -> Iterator[_Comparison]:
    if asked.sequence_mode:
        mode = wire.SequenceMode.Name
        yield "sequence_mode", mode(asked.sequence_mode), mode(present.sequence_mode)
    for option in _PLAIN:
        if wanted := getattr(asked, option):
            yield option, wanted, getattr(present, option)
    if asked.changes.retention_ms > present.changes.retention_ms:
        yield "change_retention_ms", asked.changes.retention_ms, present.changes.retention_ms
    if asked.HasField("message_index"):
        yield from _of_index("message_index", asked.message_index, present.message_index)
    if asked.HasField("meta_index"):
        yield from _of_index("meta_index", asked.meta_index, present.meta_index)
    for option, default in _DELIVERY_DEFAULTS.items():
        if wanted := getattr(asked.delivery, option):
            found = getattr(present.delivery, option) or default
            yield f"delivery.{option}", wanted, found if present.HasField("delivery") else "unset"


def _of_index(
    option: str, asked: index_pb2.IndexSchema, present: index_pb2.IndexSchema
) -> Iterator[_Comparison]:
    if present.fields and not asked.fields:
        yield option, "unset", "set"
    by_name = {field.name: field for field in present.fields}
    kind = index_pb2.IndexFieldType.Name
    for field in asked.fields:
        found = by_name.get(field.name)
        yield f"{option}.{field.name}", kind(field.type), kind(found.type) if found else "unset"
        if found and field.language:
            yield f"{option}.{field.name}.language", field.language, found.language or "unset"


def _named(identifier: Sequence[wire.IdentifierField]) -> str:
    return ", ".join(f"{each.name}: {wire.IdentifierType.Name(each.type)}" for each in identifier)
