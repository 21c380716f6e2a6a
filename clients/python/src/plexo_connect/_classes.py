"""Finds objects of another class than the declared one.

pydantic writes them as the declared class, which drops their own fields, units and methods.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import is_dataclass
from types import NoneType
from typing import Any

from pydantic import BaseModel

from ._fields import FieldError, members_of

# The members of a core schema that hold further schemas of the same value.
_is_part = re.compile(r"(?!json_)(\w+_)?schema|choices|steps").fullmatch

# These steps stand for every item of a collection, and for every value of a mapping.
_ITEMS, _VALUES = object(), object()


class _Declared:
    """What one position in a value may hold. The class `object` stands for `Any`."""

    def __init__(self) -> None:
        self.classes: set[type] = set()
        # A value of exactly one of these classes is right, and holds no models.
        self.leaves: set[type] = set()
        self.members: dict[object, _Declared] = {}
        # A recursive type reads this before it is known.
        self.may_hold_models = True


class ClassCheck:
    """Visits only the fields that are declared to hold models or dataclasses."""

    def __init__(self, core_schema: Any) -> None:
        self._definitions = {each["ref"]: each for each in core_schema.get("definitions", ())}
        self._known: dict[frozenset[int], _Declared] = {}
        self._nested: dict[type, dict[str, _Declared]] = {object: {}}
        self._root = self._declared_in(core_schema)
        for each in self._known.values():
            each.leaves = {NoneType, *(cls for cls in each.classes if not self._nested[cls])}

    def check(self, value: object) -> None:
        if self._root.may_hold_models:
            self._check(value, self._root)

    def _check(self, value: object, declared: _Declared) -> None:
        cls: type = type(value)
        if cls not in declared.classes:
            if not declared.classes or not (isinstance(value, BaseModel) or is_dataclass(value)):
                self._check_members(value, declared)
                return
            cls = _declared_base(value, declared.classes)
        for name, inner in self._nested[cls].items():
            member = getattr(value, name, None)
            if type(member) not in inner.leaves:
                try:
                    self._check(member, inner)
                except FieldError as error:
                    error.move_into(name)
                    raise

    def _check_members(self, value: object, declared: _Declared) -> None:
        usual = declared.members.get(_VALUES if isinstance(value, Mapping) else _ITEMS)
        for step, member in members_of(value):
            inner = declared.members.get(step, usual)
            if inner is not None and inner.may_hold_models and type(member) not in inner.leaves:
                try:
                    self._check(member, inner)
                except FieldError as error:
                    error.move_into(step)
                    raise

    def _declared_in(self, schemas: Any) -> _Declared:
        choices = list(self._choices_in(schemas, set()))
        identity = frozenset(map(id, choices))
        if identity in self._known:
            return self._known[identity]
        declared = self._known[identity] = _Declared()
        members: dict[object, list[Any]] = {}
        for choice in choices:
            if choice["type"] in ("model", "dataclass"):
                declared.classes.add(self._add_class(choice))
            elif choice["type"] == "any":
                declared.classes.add(object)
            for step, member in _members_in(choice).items():
                members.setdefault(step, []).append(member)
        for step, own in members.items():
            # In a union, another choice may allow any position or name.
            every = _ITEMS if isinstance(step, int) else _VALUES if isinstance(step, str) else None
            declared.members[step] = self._declared_in(own + members.get(every, []))
        declared.may_hold_models = bool(declared.classes - {object}) or any(
            each.may_hold_models for each in declared.members.values() if each is not declared
        )
        return declared

    def _add_class(self, schema: Any) -> type:
        cls: type = schema["cls"]
        if cls not in self._nested:
            self._nested[cls] = {}
            for name, field in _fields_in(schema).items():
                if (declared := self._declared_in(field)).may_hold_models:
                    self._nested[cls][name] = declared
        return cls

    def _choices_in(self, schema: Any, seen: set[str]) -> Iterator[Any]:
        """Yield the classes and containers behind unions, validators and references."""
        match schema:
            case {"type": str(kind)} if kind in ("model", "dataclass") or _members_in(schema):
                yield schema
            case {"type": "definition-ref", "schema_ref": ref}:
                if ref not in seen:
                    yield from self._choices_in(self._definitions[ref], seen | {ref})
            case {"type": str()}:
                yield from self._choices_in([schema[key] for key in schema if _is_part(key)], seen)
            case _:
                for _, part in members_of(schema):
                    yield from self._choices_in(part, seen)


def _members_in(schema: Any) -> dict[object, Any]:
    """Return the schemas of a container's members, by position or name."""
    match schema:
        case {"type": "any"}:
            return {_ITEMS: schema, _VALUES: schema}
        case {"items_schema": list(items)} if "variadic_item_index" not in schema:
            return dict(enumerate(items))
        # The form of a named tuple depends on the version of pydantic.
        case {"arguments_schema": list(items)} | {"fields": list(items)}:
            return dict(enumerate(items))
        case {"fields": fields}:
            return {**fields, _VALUES: schema.get("extras_schema")}
        case {"items_schema": items}:
            return {_ITEMS: items}
        case {"values_schema": values}:
            return {_VALUES: values}
    return {}


def _fields_in(schema: Any) -> dict[str, Any]:
    if schema.get("root_model"):
        return {"root": schema["schema"]}
    while "schema" in schema:
        schema = schema["schema"]
    fields = schema.get("fields", {})
    return fields if isinstance(fields, dict) else {each["name"]: each for each in fields}


def _declared_base(value: object, declared: set[type]) -> type:
    """Return the class as which pydantic writes the value, unless that is a base class."""
    given: type = type(value)
    base = next((each for each in given.__mro__ if each in declared), None)
    if base is None:
        expected = " or ".join(sorted(each.__name__ for each in declared))
        raise FieldError("", f"it must be a {expected}, not a {given.__name__}")
    # pydantic implements `Page[int]` as a subclass of `Page`.
    origin = getattr(given, "__pydantic_generic_metadata__", {}).get("origin")
    if base not in (object, origin):
        reason = f"{given.__name__} would arrive as its base class {base.__name__}"
        raise FieldError("", f"{reason}; declare a union, or give it its own neuron")
    return base
