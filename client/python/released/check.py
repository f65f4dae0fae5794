"""Fails if the package lacks a line of the last release's list, unless `breaks.txt` has it.

Given a version, it writes that list first.
A line is a fact that programs rely on, so an addition only adds lines. The list also has the
classes that are not exported but returned, such as that of `Store.meta`.
"""

import ast
import inspect
import re
import sys
from collections.abc import Callable, Iterator
from inspect import Parameter
from pathlib import Path
from types import ModuleType, UnionType
from typing import Literal, TypeVar, Union, get_args, get_origin, get_overloads, get_type_hints

import tideline

HERE = Path(__file__).resolve().parent
BREAKS = HERE / "breaks.txt"

# The special methods that programs use through syntax.
SPECIAL = re.compile(
    r"__(a?(enter|exit|iter|next)|and|or|invert|contains|len|getitem|bool|[lg][te]|eq|ne)__"
)


class Listing:
    """The lines of a module's API."""

    def __init__(self, module: ModuleType) -> None:
        self.lines: set[str] = set()
        self._classes: set[type] = set()
        self._add_module(module)

    def _add_module(self, module: ModuleType) -> None:
        for name in getattr(module, "__all__", None) or defined_names(module):
            path, value = f"{module.__name__}.{name}", getattr(module, name)
            if inspect.ismodule(value):
                self._add_module(value)
            elif inspect.isfunction(value):
                self._add_function(path, value)
            else:
                self.lines.add(f"{path} is {self._text(value)}")

    def _add_class(self, cls: type) -> None:
        path = class_name(cls)
        own = [base for base in cls.__mro__ if is_own(base)]
        if issubclass(cls, Exception):
            self.lines.update(f"{path} extends {base.__name__}" for base in cls.__mro__[1:-1])
        for name, hint in get_type_hints(cls).items():
            if is_public(name):
                self.lines.add(f"{path}.{name} is {self._text(hint)}")
        for base in own:
            for name, made in assigned_attributes(base):
                self.lines.add(f"{path}.{name} exists")
                if inspect.isclass(made):
                    self.lines.add(f"{path}.{name} is {self._text(made)}")
        for name in {name for base in own for name in vars(base)}:
            if is_public(name) or (name == "__init__" and is_made_by_programs(cls)):
                self._add_member(f"{path}.{name}", getattr(cls, name))

    def _add_member(self, path: str, member: object) -> None:
        if isinstance(member, property):
            self.lines.add(f"{path} exists")
            self.lines.add(f"{path} is {self._text(get_type_hints(member.fget)['return'])}")
        elif inspect.isfunction(member) or inspect.ismethod(member):
            self._add_function(path, member)

    def _add_function(self, path: str, function: Callable[..., object]) -> None:
        for signature in get_overloads(function) or [function]:
            self._add_signature(path, signature)

    def _add_signature(self, path: str, function: Callable[..., object]) -> None:
        hints = get_type_hints(function)
        if not hints:  # The `__eq__` of a dataclass.
            self.lines.add(f"{path} exists")
            return
        given = [p for p in inspect.signature(function).parameters.values() if p.name != "self"]
        named = [p for p in given if p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD)]
        required = ", ".join(p.name for p in named if p.default is p.empty)
        verb = "awaits" if inspect.iscoroutinefunction(function) else "returns"
        self.lines.add(f"{path}({required}) {verb} {self._text(hints['return'])}")
        for index, parameter in enumerate(given):
            place = f"at {index}, {parameter.kind.description}"
            facts = [] if parameter.kind is Parameter.KEYWORD_ONLY else [f"is {place}"]
            facts += [f"takes {self._text(one)}" for one in alternatives(hints[parameter.name])]
            # What takes a UUID beside other types, also in a list, takes those without it.
            facts += [fact.replace("UUID | ", "") for fact in facts]
            if parameter.default is not Parameter.empty:
                facts.append(f"defaults to {self._text(parameter.default)}")
            self.lines.update(f"{path}: {parameter.name} {fact}" for fact in facts)

    def _text(self, hint: object) -> str:
        """Does not depend on the version of Python, as `repr` does. Lists the classes it meets."""
        if isinstance(hint, TypeVar) and hint.__bound__ is not None:
            return self._text(hint.__bound__)
        if len(alternatives(hint)) > 1:
            return " | ".join(sorted(map(self._text, alternatives(hint))))
        if isinstance(hint, list):
            return f"[{', '.join(map(self._text, hint))}]"
        if origin := get_origin(hint):
            return self._text(origin) + self._text(list(get_args(hint)))
        if not inspect.isclass(hint):
            return repr(hint)
        if is_own(hint) and hint not in self._classes:
            self._classes.add(hint)
            self._add_class(hint)
        return class_name(hint)


def alternatives(hint: object) -> tuple[object, ...]:
    if get_origin(hint) not in (Literal, Union, UnionType):
        return (hint,)
    return tuple(one for part in get_args(hint) for one in alternatives(part))


def class_name(cls: type) -> str:
    if cls is type(None):
        return "None"
    return f"aio.{cls.__name__}" if "._async." in cls.__module__ else cls.__name__


def is_own(cls: type) -> bool:
    """The protos have a baseline of their own."""
    return cls.__module__.startswith("tideline.") and not cls.__module__.startswith("tideline.v1.")


def is_public(name: str) -> bool:
    return not name.startswith("_") or SPECIAL.fullmatch(name) is not None


def is_made_by_programs(cls: type) -> bool:
    """Stores, listings and tails come from a client."""
    return cls.__name__ == "Client" or not re.search(r"\._a?sync\.", cls.__module__)


def defined_names(module: ModuleType) -> Iterator[str]:
    """The public names of a module, without those that it imports."""
    for statement in ast.parse(inspect.getsource(module)).body:
        match statement:
            case (
                ast.ClassDef(name=name)
                | ast.FunctionDef(name=name)
                | ast.AnnAssign(target=ast.Name(id=name))
                | ast.Assign(targets=[ast.Name(id=name)])
            ) if is_public(name):
                yield name


def assigned_attributes(cls: type) -> Iterator[tuple[str, object]]:
    """The public attributes that its methods set, each with what is called to make it, or None."""
    for node in ast.walk(ast.parse(inspect.getsource(cls))):
        match node:
            case ast.Attribute(ast.Name("self"), name, ast.Store()) if is_public(name):
                yield name, None
            case ast.Assign(
                [ast.Attribute(ast.Name("self"), name)], ast.Call(ast.Name(called))
            ) if is_public(name):
                yield name, vars(sys.modules[cls.__module__]).get(called)


def main(version: str | None = None) -> None:
    present = Listing(tideline).lines
    if version is not None:
        with (HERE / f"{version}.txt").open("x", encoding="utf-8") as file:
            file.writelines(f"{line}\n" for line in sorted(present))
    (released,) = HERE.glob("[0-9]*.txt")
    lost = set(released.read_text(encoding="utf-8").splitlines()) - present
    if differing := lost ^ set(BREAKS.read_text(encoding="utf-8").splitlines()):
        advice = f"{BREAKS} must have exactly the lost lines of {released}. These differ:"
        sys.exit("\n".join([advice, *sorted(differing)]))


if __name__ == "__main__":
    main(*sys.argv[1:])
