"""Limits what decoding one payload may allocate, by the same count as in TypeScript."""

import re
from typing import Any

from pydantic_core import CoreSchema, SchemaValidator

VALUES_MAX = 5_000_000

_OBJECT_COST = 4
# The last quote is optional, so that a string without an end is not read once for each escape.
_replace_strings = re.compile(rb'"[^"\\]*+(?:\\.[^"\\]*+)*+"?', re.DOTALL).subn
_COLLECTIONS = {"list", "tuple", "set", "frozenset", "deque", "dict"}
# These members of a schema hold the user's data, or do not concern validation.
_DATA_MEMBERS = {"default", "expected", "members", "metadata", "config", "serialization"}


def check_values(data: bytes, values_max: int) -> None:
    """Raise `ValueError` if the JSON has too many values. Its syntax is not checked."""
    # Empty arrays are the densest values, with two bytes each.
    if len(data) * _OBJECT_COST <= 2 * values_max or _count_from_above(data) <= values_max:
        return
    outline, string_count = _replace_strings(b"0", data, count=values_max + 1)
    outline = outline.translate(None, b" \t\r\n")
    count = _count_from_above(outline) - outline.count(b"[]") - outline.count(b"{}")
    if max(count, string_count) > values_max:
        raise ValueError(f"more than {values_max} values (values_max); send it in parts")


def _count_from_above(data: bytes) -> int:
    """Exact for a text without empty containers, and without these marks in its strings."""
    container_count = data.count(b"[") + data.count(b"{")
    return 1 + data.count(b",") + data.count(b":") + _OBJECT_COST * container_count


def failing_fast(schema: CoreSchema) -> SchemaValidator:
    """Return a validator that stops at the first wrong item, instead of collecting all errors."""
    classes: set[Any] = set()
    copy = _with_fail_fast(schema, classes)
    # pydantic would reuse the validator of a complete class, and ignore the copy of its schema.
    complete = [each for each in classes if vars(each).get("__pydantic_complete__")]
    for each in complete:
        each.__pydantic_complete__ = False
    try:
        return SchemaValidator(copy)
    finally:
        for each in complete:
            each.__pydantic_complete__ = True


def _with_fail_fast(part: Any, classes: set[Any]) -> Any:
    if type(part) in (list, tuple):
        return type(part)(_with_fail_fast(each, classes) for each in part)
    if not isinstance(part, dict):
        return part
    kind = part.get("type")
    if not isinstance(kind, str):
        return {name: _with_fail_fast(member, classes) for name, member in part.items()}
    # The user's wrap validator may need all errors, as when it drops the wrong items.
    if kind == "function-wrap" and not _is_pydantics(part["function"]["function"]):
        return part
    if kind in ("model", "dataclass"):
        classes.add(part["cls"])
    copy = {
        name: member if name in _DATA_MEMBERS else _with_fail_fast(member, classes)
        for name, member in part.items()
    }
    return {**copy, "fail_fast": True} if kind in _COLLECTIONS else copy


def _is_pydantics(function: Any) -> bool:
    return str(getattr(function, "__module__", "")).startswith("pydantic.")
