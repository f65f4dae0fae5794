"""Conditions on the fields of messages and meta, which need no index."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import NoReturn, TypeAlias

from tideline._values import Name, encode_json_time, encode_text, encode_value
from tideline.v1 import types_pb2


@dataclass(frozen=True, slots=True)
class Filter:
    """A condition made from a `Field`. Combine conditions with `&`, `|` and `~`."""

    _wire: types_pb2.Filter

    def __and__(self, other: "Filter") -> "Filter":
        return self._join("and", other)

    def __or__(self, other: "Filter") -> "Filter":
        return self._join("or", other)

    def __invert__(self) -> "Filter":
        wire = types_pb2.Filter()
        getattr(wire, "not").CopyFrom(self._wire)
        return Filter(wire)

    def __bool__(self) -> NoReturn:
        raise TypeError("combine filters with &, | and ~, not with and, or and not")

    def _join(self, operator: str, other: "Filter") -> "Filter":
        """Keeps a chain flat, because a filter has at most ten levels."""
        wire = types_pb2.Filter()
        for side in (self._wire, other._wire):
            is_chain = side.WhichOneof("condition") == operator
            parts = getattr(side, operator).filters if is_chain else [side]
            getattr(wire, operator).filters.extend(parts)
        return Filter(wire)


Where: TypeAlias = Filter | Mapping[str, object]
"""A filter, or a dict of fields that must all be equal."""


class Field:
    """A field, or a dotted path into a JSON value: `Field("tokens") > 100`.

    A comparison is false if the field is absent or has another type. That holds for `!=` too.
    A number compares exactly with both ints and floats.
    """

    def __init__(self, name: str) -> None:
        self._name = encode_text(name, "field_name")

    def __eq__(self, value: object) -> Filter:  # type: ignore[override]
        return self._compare(types_pb2.COMPARISON_OPERATOR_EQUAL, value)

    def __ne__(self, value: object) -> Filter:  # type: ignore[override]
        return self._compare(types_pb2.COMPARISON_OPERATOR_NOT_EQUAL, value)

    def __lt__(self, value: object) -> Filter:
        return self._compare(types_pb2.COMPARISON_OPERATOR_LESS, value)

    def __le__(self, value: object) -> Filter:
        return self._compare(types_pb2.COMPARISON_OPERATOR_LESS_OR_EQUAL, value)

    def __gt__(self, value: object) -> Filter:
        return self._compare(types_pb2.COMPARISON_OPERATOR_GREATER, value)

    def __ge__(self, value: object) -> Filter:
        return self._compare(types_pb2.COMPARISON_OPERATOR_GREATER_OR_EQUAL, value)

    def startswith(self, prefix: str) -> Filter:
        return self._comparison(types_pb2.COMPARISON_OPERATOR_PREFIX, prefix)

    def contains(self, element: Name) -> Filter:
        """Holds if the field is a list with this string in it."""
        return self._comparison(types_pb2.COMPARISON_OPERATOR_CONTAINS, element)

    def exists(self) -> Filter:
        return Filter(types_pb2.Filter(exists=self._name))

    def _compare(self, operator: types_pb2.ComparisonOperator, value: object) -> Filter:
        condition = self._comparison(operator, value)
        if isinstance(value, datetime):  # Inside JSON, it is stored as a string.
            return condition | self._comparison(operator, encode_json_time(value))
        return condition

    def _comparison(self, operator: types_pb2.ComparisonOperator, value: object) -> Filter:
        operand = encode_value(value, f'filter["{self._name}"]')
        comparison = types_pb2.Comparison(field_name=self._name, operator=operator, value=operand)
        return Filter(types_pb2.Filter(comparison=comparison))


def encode_filter(where: Where | None) -> types_pb2.Filter | None:
    if where is None:
        return None
    if isinstance(where, Filter):
        return where._wire
    wire = types_pb2.Filter()
    equal = [(Field(name) == value)._wire for name, value in where.items()]
    getattr(wire, "and").CopyFrom(types_pb2.FilterList(filters=equal))
    return wire
