"""Conditions on the fields of messages and meta, which need no index."""

import math
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import NoReturn, TypeAlias

from tideline._values import Name, encode_json_time, encode_text, encode_value
from tideline.v1 import types_pb2

_INT64_MIN, _INT64_MAX = -(2**63), 2**63 - 1

# The operators that hold for what is below their operand, and for what is above it.
_BELOW = {
    types_pb2.COMPARISON_OPERATOR_NOT_EQUAL,
    types_pb2.COMPARISON_OPERATOR_LESS,
    types_pb2.COMPARISON_OPERATOR_LESS_OR_EQUAL,
}
_ABOVE = {
    types_pb2.COMPARISON_OPERATOR_NOT_EQUAL,
    types_pb2.COMPARISON_OPERATOR_GREATER,
    types_pb2.COMPARISON_OPERATOR_GREATER_OR_EQUAL,
}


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
    A number compares exactly with both ints and floats, and counts as up to four conditions on
    two levels.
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
        """A node before 0.5 compares within one type, so a number gets conditions for both."""
        condition = self._comparison(operator, value)
        if isinstance(value, datetime):  # Inside JSON, it is stored as a string.
            return condition | self._comparison(operator, encode_json_time(value))
        if isinstance(value, bool) or not isinstance(value, int | float):
            return condition
        below, above = _neighbours(value)
        if below == above:
            return condition | self._comparison(operator, below)
        if operator in _BELOW and below is not None:
            condition |= self._comparison(types_pb2.COMPARISON_OPERATOR_LESS_OR_EQUAL, below)
        if operator in _ABOVE and above is not None:
            condition |= self._comparison(types_pb2.COMPARISON_OPERATOR_GREATER_OR_EQUAL, above)
        return condition

    def _comparison(self, operator: types_pb2.ComparisonOperator, value: object) -> Filter:
        operand = encode_value(value, f'filter["{self._name}"]')
        comparison = types_pb2.Comparison(field_name=self._name, operator=operator, value=operand)
        return Filter(types_pb2.Filter(comparison=comparison))


def _neighbours(number: float) -> tuple[float | None, float | None]:
    """The nearest values of the other numeric type, from below and from above."""
    if isinstance(number, int):
        near = float(number)
        return (
            near if near <= number else math.nextafter(near, -math.inf),
            near if near >= number else math.nextafter(near, math.inf),
        )
    floor, ceiling = math.floor(number), math.ceil(number)
    return (
        min(floor, _INT64_MAX) if floor >= _INT64_MIN else None,
        max(ceiling, _INT64_MIN) if ceiling <= _INT64_MAX else None,
    )


def encode_filter(where: Where | None) -> types_pb2.Filter | None:
    if where is None:
        return None
    if isinstance(where, Filter):
        return where._wire
    wire = types_pb2.Filter()
    equal = [(Field(name) == value)._wire for name, value in where.items()]
    getattr(wire, "and").CopyFrom(types_pb2.FilterList(filters=equal))
    return wire
