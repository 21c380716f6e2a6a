"""Finds objects of another class than the declared one.

pydantic writes them as the declared class, which drops their own fields and units.
"""

import json
import re
from collections.abc import Iterator
from dataclasses import is_dataclass
from functools import lru_cache
from typing import Any

from pydantic import BaseModel, TypeAdapter

from ._fields import FieldError, members_of

# The members of a core schema that hold the schemas of a value's parts.
_is_part = re.compile(r"(?!json_)(\w+_)?schema|choices|steps|fields").fullmatch
_find_units = re.compile(r'"unit": "([^"]*)"').findall


class ClassCheck:
    """Visits only the fields that are declared to hold models or dataclasses."""

    def __init__(self, core_schema: Any) -> None:
        self._definitions = {each["ref"]: each for each in core_schema.get("definitions", ())}
        self._nested: dict[type, dict[str, set[type]]] = {}
        self._roots = self._declared_in(core_schema)

    def check(self, value: object) -> None:
        if not self._roots:
            return
        self._check(value, self._roots, "")

    def _check(self, value: object, declared: set[type], pointer: str) -> None:
        cls: type = type(value)
        if cls not in declared:
            if not isinstance(value, BaseModel) and not is_dataclass(value):
                for step, member in members_of(value):
                    self._check(member, declared, f"{pointer}/{step}")
                return
            cls = _declared_base(value, declared, pointer)
        for name, inner in self._nested.get(cls, {}).items():
            self._check(getattr(value, name, None), inner, f"{pointer}/{name}")

    def _declared_in(self, schema: Any) -> set[type]:
        """Return the outermost classes. Beside others, `object` stands for `Any`."""
        classes = set(self._classes_in(schema, set()))
        return set() if classes == {object} else classes

    def _classes_in(self, schema: Any, seen: set[str]) -> Iterator[type]:
        match schema:
            case {"type": "model" | "dataclass", "cls": cls}:
                if cls not in self._nested:
                    self._nested[cls] = {}
                    for name, field in _fields_in(schema).items():
                        if declared := self._declared_in(field):
                            self._nested[cls][name] = declared
                yield cls
            case {"type": "any"}:
                yield object
            case {"type": "definition-ref", "schema_ref": ref}:
                if ref not in seen:
                    yield from self._classes_in(self._definitions[ref], seen | {ref})
            case {"type": str()}:
                yield from self._classes_in([schema[key] for key in schema if _is_part(key)], seen)
            case _:
                for _, part in members_of(schema):
                    yield from self._classes_in(part, seen)


def _fields_in(schema: Any) -> dict[str, Any]:
    if schema.get("root_model"):
        return {"root": schema["schema"]}
    while "schema" in schema:
        schema = schema["schema"]
    fields = schema.get("fields", {})
    return fields if isinstance(fields, dict) else {each["name"]: each for each in fields}


def _declared_base(value: object, declared: set[type], pointer: str) -> type:
    """Return the class as which pydantic writes the value, if that loses nothing."""
    given: type = type(value)
    base = next((each for each in given.__mro__ if each in declared), None)
    if base is None:
        expected = " or ".join(sorted(each.__name__ for each in declared))
        raise FieldError(pointer, f"it must be a {expected}, not a {given.__name__}")
    if base is object:
        return base
    known, own = _units_by_field(base), _units_by_field(given)
    if getattr(base, "model_config", {}).get("extra") != "allow":
        own = own | {name: set() for name in getattr(value, "model_extra", None) or ()}
    for name, units in own.items():
        if name not in known:
            raise FieldError(f"{pointer}/{name}", f"{base.__name__} lacks this field")
        if units and known[name] and units != known[name]:
            raise FieldError(f"{pointer}/{name}", f"{base.__name__} has another unit")
    return base


@lru_cache(maxsize=1024)
def _units_by_field(cls: type) -> dict[str, set[str]]:
    schema = TypeAdapter(cls).json_schema(by_alias=False)
    if "$ref" in schema:
        schema = schema["$defs"][schema["$ref"].rpartition("/")[2]]
    fields = schema.get("properties", {"root": schema})
    return {name: set(_find_units(json.dumps(field))) for name, field in fields.items()}
