"""The identifier and the options of a store that is created or altered."""

from collections.abc import Mapping
from datetime import timedelta
from enum import Enum
from typing import Any, Literal, TypeAlias, TypeVar
from uuid import UUID

from tideline._errors import invalid
from tideline._values import encode_retention
from tideline.messenger import Delivery
from tideline.v1 import index_pb2, store_pb2

K = TypeVar("K")
V = TypeVar("V")

Index: TypeAlias = Mapping[
    str, Literal["keyword", "text", "long", "double", "bool", "date", "geo_point"]
]
"""The type of each indexed field. A name may be a dotted path into a JSON value."""


class Unchanged(Enum):
    """The default of an option in an alteration, where None switches the option off."""

    UNCHANGED = "unchanged"


UNCHANGED = Unchanged.UNCHANGED

# The field of StoreOptions for each option that can be altered.
_ALTERABLE = {
    "ttl": "ttl_ms",
    "max_entries": "retention_max_entries",
    "max_bytes": "retention_max_bytes",
    "replicas": "replicas",
    "message_index": "message_index",
    "meta_index": "meta_index",
    "change_retention": "changes",
    "delivery": "delivery",
    "cold_after": "cold_after_ms",
    "owned_consumers": "owned_consumers",
}
_IDENTIFIER_TYPES: dict[type, store_pb2.IdentifierType] = {
    str: store_pb2.IDENTIFIER_TYPE_STRING,
    UUID: store_pb2.IDENTIFIER_TYPE_STRING,
    int: store_pb2.IDENTIFIER_TYPE_INT64,
    bytes: store_pb2.IDENTIFIER_TYPE_BYTES,
}
_SEQUENCE_MODES = {
    "dense": store_pb2.SEQUENCE_MODE_DENSE,
    "monotonic": store_pb2.SEQUENCE_MODE_MONOTONIC,
    "manual": store_pb2.SEQUENCE_MODE_MANUAL,
}
_INDEX_TYPES = {
    "keyword": index_pb2.INDEX_FIELD_TYPE_KEYWORD,
    "text": index_pb2.INDEX_FIELD_TYPE_TEXT,
    "long": index_pb2.INDEX_FIELD_TYPE_LONG,
    "double": index_pb2.INDEX_FIELD_TYPE_DOUBLE,
    "bool": index_pb2.INDEX_FIELD_TYPE_BOOL,
    "date": index_pb2.INDEX_FIELD_TYPE_DATE,
    "geo_point": index_pb2.INDEX_FIELD_TYPE_GEO_POINT,
}


def encode_identifier_schema(fields: Mapping[str, type]) -> list[store_pb2.IdentifierField]:
    return [
        store_pb2.IdentifierField(name=name, type=_one_of(_IDENTIFIER_TYPES, kind, name))
        for name, kind in fields.items()
    ]


def encode_options(
    *,
    ttl: timedelta | None = None,
    max_entries: int | None = None,
    max_bytes: int | None = None,
    replicas: int | None = None,
    message_index: Index | None = None,
    meta_index: Index | None = None,
    language: str | None = None,
    change_retention: timedelta | None = None,
    delivery: Delivery | None = None,
    cold_after: timedelta | None = None,
    owned_consumers: bool = False,
) -> store_pb2.StoreOptions:
    require_text_for(language, message_index, meta_index)
    options = store_pb2.StoreOptions(
        ttl_ms=encode_retention(ttl, "ttl"),
        cold_after_ms=encode_retention(cold_after, "cold_after"),
        owned_consumers=owned_consumers,
        retention_max_entries=max_entries,
        retention_max_bytes=max_bytes,
        replicas=replicas,
        message_index=encode_index(message_index, language),
        meta_index=encode_index(meta_index, language),
        delivery=None if delivery is None else _encode_delivery(delivery),
    )
    if change_retention is not None:
        options.changes.retention_ms = encode_retention(change_retention, "change_retention")
    return options


def encode_alteration(language: str | None, **options: Any) -> store_pb2.AlterStoreRequest:
    """A node switches off an option that the request names without a value."""
    given = {name: value for name, value in options.items() if value is not UNCHANGED}
    if not given:
        raise invalid("REQUIRED", "options", given, f"one or more of {', '.join(_ALTERABLE)}")
    return store_pb2.AlterStoreRequest(
        options=encode_options(language=language, **given),
        update_fields=[_ALTERABLE[name] for name in given],
    )


def encode_sequence_mode(mode: str) -> store_pb2.SequenceMode:
    return _one_of(_SEQUENCE_MODES, mode, "sequence_mode")


def require_text_for(language: str | None, *indexes: Index | None) -> None:
    if language and not any("text" in index.values() for index in indexes if index):
        raise ValueError(f'language {language!r} needs an index with a field of the type "text"')


def encode_index(index: Index | None, language: str | None) -> index_pb2.IndexSchema | None:
    fields = [
        index_pb2.IndexField(
            name=name,
            type=_one_of(_INDEX_TYPES, kind, name),
            language=language if kind == "text" else None,
        )
        for name, kind in (index or {}).items()
    ]
    return index_pb2.IndexSchema(fields=fields) if fields else None


def _encode_delivery(delivery: Delivery) -> store_pb2.DeliveryOptions:
    return store_pb2.DeliveryOptions(
        inbox_store=delivery.inbox_store,
        membership_store=delivery.membership_store,
        sender_field=delivery.sender_field,
        fan_out_members_max=delivery.fan_out_members_max,
        backlog_entries_max=delivery.backlog_entries_max,
    )


def _one_of(choices: Mapping[K, V], choice: K, field: str) -> V:
    if choice not in choices:
        raise ValueError(f"{field} is {choice!r}, and must be one of {list(choices)}")
    return choices[choice]
