"""Writes a payload as the schema of the type's owner requires.

A generated model is wider than that schema: it takes None for an optional field, and any offset
for a time. What this module cannot judge passes, so that it refuses nothing that would arrive.
"""

import operator
import re
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime
from typing import Any
from urllib.parse import unquote

from pydantic_core import from_json, to_json

from ._fields import FieldError, members_of
from ._schema import LENIENT, NO_FLAGS, OWN_LIMITS

_TYPE_NAMES: dict[type, str] = {
    type(None): "null",
    bool: "boolean",
    int: "number",
    float: "number",
    str: "string",
    list: "array",
    dict: "object",
}
_LIMITS = {
    "minimum": ("number", operator.ge),
    "maximum": ("number", operator.le),
    "exclusiveMinimum": ("number", operator.gt),
    "exclusiveMaximum": ("number", operator.lt),
    "minLength": ("string", operator.ge),
    "maxLength": ("string", operator.le),
    "minItems": ("array", operator.ge),
    "maxItems": ("array", operator.le),
}
_split_time = re.compile(r"(.{10}T\d\d:\d\d:\d\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d)").fullmatch
# Python reads these parts of a pattern differently from JavaScript, or warns of them.
_find_unportable = re.compile(r"\[\^?\]|\[\[|--|&&|~~|\|\||\{,|\\[AZaz]").search


class OwnerSchema:
    """In its methods, `full` is `data` with a null for each unset field."""

    def __init__(self, schema: dict[str, Any], of_model: dict[str, Any]) -> None:
        self._root = schema
        self._targets: dict[str, object] = {}
        self._flags = [re.NOFLAG] if _has_hint(schema, NO_FLAGS) else [re.NOFLAG, re.IGNORECASE]
        self._has_own_rules = bool(Counter(_rules_in(schema)) - Counter(_rules_in(of_model)))

    def fit(self, data: bytes, full: bytes) -> bytes:
        """Return the same value in the owner's form, or raise `FieldError`."""
        # The walk is slow, and the model has already checked the rules that it shares.
        if not self._has_own_rules and b"null" not in full:
            return data
        given = from_json(data)
        fitted = self._fit(given, given if full is data else from_json(full), self._root, "")
        return data if fitted == given else to_json(fitted)

    def _fit(self, data: Any, full: Any, schema: Any, pointer: str) -> Any:
        try:
            return self._fit_strictly(data, full, schema, pointer)
        except FieldError:
            if _has_hint(schema, LENIENT):
                return data
            raise

    def _fit_strictly(self, data: Any, full: Any, schema: Any, pointer: str) -> Any:
        if schema is False:
            raise FieldError(pointer, "the schema does not allow this member")
        if not isinstance(schema, dict) or (data is None and schema.get("nullable")):
            return data
        if rule := _broken_rule(data, schema):
            raise FieldError(pointer, f"the schema requires {rule} {schema[rule]!r}")
        if "$ref" in schema:
            data = self._fit(data, full, self._resolved(schema), pointer)
        for part in schema.get("allOf", ()):
            data = self._fit(data, full, part, pointer)
        if choices := schema.get("anyOf") or schema.get("oneOf"):
            data = self._fit_union(data, full, choices, pointer)
        if isinstance(data, dict):
            return self._fit_object(data, full, schema, pointer)
        if isinstance(data, list):
            return self._fit_array(data, full, schema, pointer)
        if isinstance(data, str) and "pattern" in schema and not _has_hint(schema, OWN_LIMITS):
            return self._fit_text(data, schema, pointer)
        return data

    def _fit_union(self, data: Any, full: Any, choices: list[Any], pointer: str) -> Any:
        """Prefer the choice that knows the most fields, and then one that needs no change."""
        results, errors = [], []
        for choice in [each for each in choices if self._may_be(data, each)] or choices:
            try:
                fitted = self._fit(data, full, choice, pointer)
            except FieldError as error:
                errors.append(error)
            else:
                results.append((len(self._fields_of(data, choice)), fitted == data, fitted))
        if not results:
            raise max(errors, key=lambda error: error.args[0].count("/"))
        return max(results, key=lambda result: result[:2])[2]

    def _may_be(self, data: Any, choice: Any) -> bool:
        """Compare only discriminators, which spares a recursive union an exponential search."""
        return _has_hint(self._resolved(choice), LENIENT) or all(
            data[name] in (None, field["const"]) or _has_hint(field, LENIENT)
            for name, field in self._fields_of(data, choice).items()
            if isinstance(field, dict) and "const" in field
        )

    def _fields_of(self, data: Any, choice: Any) -> dict[str, Any]:
        schema = self._resolved(choice)
        if not isinstance(data, dict) or not isinstance(schema, dict):
            return {}
        return {name: each for name, each in schema.get("properties", {}).items() if name in data}

    def _fit_object(self, data: Any, full: Any, schema: Any, pointer: str) -> dict[str, Any]:
        fields, required = schema.get("properties", {}), schema.get("required", ())
        others = None if "patternProperties" in schema else schema.get("additionalProperties")
        fitted = {}
        for name, member in data.items():
            inner, field = f"{pointer}/{name}", fields.get(name, others)
            if "propertyNames" in schema:
                self._check_name(name, schema["propertyNames"], inner)
            if member is None and name in fields and name not in required:
                # Even a lenient field is omitted, because a coercion would turn null into 0.
                with suppress(FieldError):
                    fitted[name] = self._fit_strictly(None, None, field, inner)
            else:
                fitted[name] = self._fit(member, full.get(name, member), field, inner)
        for name in required:
            field = fields.get(name, others)
            if name in data or _has_hint(self._resolved(field), LENIENT):
                continue
            if name not in full:
                raise FieldError(f"{pointer}/{name}", "the schema requires this field")
            fitted[name] = self._fit(None, None, field, f"{pointer}/{name}")
        return fitted

    def _check_name(self, name: str, schema: Any, pointer: str) -> None:
        # zod also declares numbers as names, and parses them from the text.
        is_text = isinstance(schema, dict) and schema.get("type") == "string"
        if is_text and (fitted := self._fit(name, name, schema, pointer)) != name:
            raise FieldError(pointer, f"the schema requires this key as {fitted}")

    def _fit_array(self, data: Any, full: Any, schema: Any, pointer: str) -> list[Any]:
        first, others = schema.get("prefixItems", ()), schema.get("items")
        if isinstance(others, list):
            first, others = others, schema.get("additionalItems")
        by_index = dict(enumerate(first))
        return [
            self._fit(item, full[index], by_index.get(index, others), f"{pointer}/{index}")
            for index, item in enumerate(data)
        ]

    def _fit_text(self, text: str, schema: Any, pointer: str) -> str:
        pattern = schema["pattern"]
        if self._may_match(text, pattern):
            return text
        if schema.get("format") != "date-time":
            raise FieldError(pointer, f"the schema requires pattern {pattern!r}")
        for form in _forms_of_time(text):
            if self._may_match(form, pattern):
                return form
        raise FieldError(pointer, f"the schema does not allow {text}; round it to its precision")

    def _may_match(self, text: str, pattern: str) -> bool:
        if not (text.isascii() and text.isprintable()) or _find_unportable(pattern):
            return True
        try:
            return any(re.search(pattern, text, flags) for flags in self._flags)
        except re.error:
            return True

    def _resolved(self, schema: Any) -> Any:
        """Follow a reference. One that is no pointer into this schema gives None."""
        if not isinstance(schema, dict) or "$ref" not in schema:
            return schema
        reference = schema["$ref"]
        if reference not in self._targets:
            self._targets[reference] = self._target_of(reference)
        return self._targets[reference]

    def _target_of(self, reference: str) -> object:
        start, *steps = unquote(reference).split("/")
        target: object = self._root if start == "#" else None
        for step in steps:
            members = {str(name): member for name, member in members_of(target)}
            target = members.get(step.replace("~1", "/").replace("~0", "~"))
        return target


def _has_hint(schema: object, hint: str) -> bool:
    return isinstance(schema, dict) and hint in schema.get("$comment", "")


def _rules_in(schema: object) -> Iterator[tuple[object, object]]:
    """Yield the rules that a generator may leave out of a model."""
    for keyword, part in members_of(schema):
        if keyword in ("required", "enum") and isinstance(part, list):
            yield from ((keyword, str(each)) for each in part)
        elif isinstance(part, (dict, list)):
            yield from _rules_in(part)
        elif keyword in ("pattern", "const", *_LIMITS):
            yield keyword, part


def _broken_rule(data: Any, schema: dict[str, Any]) -> str | None:
    """Return a keyword that the value itself violates, apart from its members."""
    kind = _TYPE_NAMES[type(data)]
    allowed = schema.get("type", kind)
    if kind not in allowed and not (kind == "number" and "integer" in allowed and data % 1 == 0):
        return "type"
    if "const" in schema and data != schema["const"]:
        return "const"
    if "enum" in schema and data not in schema["enum"]:
        return "enum"
    for keyword in schema:
        if keyword in _LIMITS and not _has_hint(schema, OWN_LIMITS):
            limited, is_within = _LIMITS[keyword]
            if limited == kind and not any(is_within(n, schema[keyword]) for n in _sizes_of(data)):
                return keyword
    return None


def _sizes_of(data: Any) -> list[float]:
    if isinstance(data, str):
        # Some validators count code points, and others UTF-16 units.
        return [len(data), len(data.encode("utf-16-le")) // 2]
    return [len(data) if isinstance(data, list) else data]


def _forms_of_time(text: str) -> Iterator[str]:
    """Yield the texts of the same instant, with its own offset first and then in UTC."""
    if not (parts := _split_time(text)):
        return
    local, fraction, offset = parts.groups("")
    zones = [(local, offset)]
    with suppress(OverflowError, ValueError):
        utc = datetime.fromisoformat(local + offset).astimezone(UTC)
        zones.append((utc.replace(tzinfo=None).isoformat(), "Z"))
    digits = fraction.rstrip("0")
    for seconds, zone in zones:
        for count in range(len(digits), 10):
            yield f"{seconds}.{digits.ljust(count, '0')}{zone}" if count else seconds + zone
        if not digits and seconds.endswith(":00"):
            yield seconds.removesuffix(":00") + zone
