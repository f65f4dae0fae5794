"""The changes of fields that an update can make besides setting them."""

from collections.abc import Mapping
from dataclasses import dataclass

from tideline._values import Name, encode_fields, encode_strings, encode_text, encode_value
from tideline.v1.members_pb2 import UpdateMemberRequest
from tideline.v1.meta_pb2 import UpdateMetaRequest
from tideline.v1.operation_pb2 import FieldOperation
from tideline.v1.timeline_pb2 import UpdateRequest


@dataclass(frozen=True, slots=True)
class Remove:
    """Removes the field."""


@dataclass(frozen=True, slots=True)
class Increment:
    """Adds to a number. An absent field counts as 0."""

    amount: int | float = 1


@dataclass(frozen=True, slots=True)
class SetIfAbsent:
    """Sets the field unless it has a value."""

    value: object


class AddToSet:
    """Adds the strings that a list of strings lacks. An absent field counts as empty."""

    def __init__(self, *strings: Name) -> None:
        self.strings = strings


class RemoveFromSet:
    """Removes strings from a list of strings."""

    def __init__(self, *strings: Name) -> None:
        self.strings = strings


def needs_operations(changes: Mapping[str, object]) -> bool:
    """Setting and removing have a form of their own."""
    operations = (Increment, SetIfAbsent, AddToSet, RemoveFromSet)
    return any(isinstance(change, operations) for change in changes.values())


def add_plain(request: UpdateRequest | UpdateMetaRequest, changes: Mapping[str, object]) -> None:
    kept = {name: change for name, change in changes.items() if not isinstance(change, Remove)}
    for name, value in encode_fields(kept, "set_fields").items():
        request.set_fields[name].CopyFrom(value)
    request.remove_fields.extend(encode_text(n, "remove_fields") for n in changes if n not in kept)


def add_operations(
    request: UpdateRequest | UpdateMetaRequest | UpdateMemberRequest, changes: Mapping[str, object]
) -> None:
    for name, operation in encode_operations(changes).items():
        request.operations[name].CopyFrom(operation)


def encode_operations(
    changes: Mapping[str, object], field: str = "operations"
) -> dict[str, FieldOperation]:
    return {
        encode_text(name, f"each name in {field}"): _operation(change, f'{field}["{name}"]')
        for name, change in changes.items()
    }


def _operation(change: object, field: str) -> FieldOperation:
    match change:
        case Remove():
            return FieldOperation(remove=True)
        case Increment():
            return FieldOperation(increment=encode_value(change.amount, f"{field}.increment"))
        case SetIfAbsent():
            value = encode_value(change.value, f"{field}.set_if_absent")
            return FieldOperation(set_if_absent=value)
        case AddToSet():
            return FieldOperation(add_to_set=encode_strings(change.strings, f"{field}.add_to_set"))
        case RemoveFromSet():
            strings = encode_strings(change.strings, f"{field}.remove_from_set")
            return FieldOperation(remove_from_set=strings)
        case _:
            return FieldOperation(set=encode_value(change, f"{field}.set"))
