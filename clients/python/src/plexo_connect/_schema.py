"""Writes the JSON Schema of a model as plexo does for zod, so that the two can be compared."""

import re
from base64 import b64encode
from dataclasses import dataclass
from typing import Any

from pydantic import BaseModel, TypeAdapter
from pydantic.json_schema import GenerateJsonSchema, JsonSchemaValue
from pydantic_core import core_schema

INTEGER_MAX = 2**53 - 1

# plexo matches these exact sentences in `$comment`.
_COMPUTED_DEFAULT = "The program computes a default."
NO_FLAGS = "No pattern in this schema has flags."
LENIENT = "The program accepts other values too."
OWN_LIMITS = "The program checks the limits of this value in its own way."

_PYDANTICS_BASE64 = ("binary", "base64", "base64url")
# JSON needs a string for these, and MessagePack and CBOR may not.
_NATIVE_FORMATS = (*_PYDANTICS_BASE64, "date-time", "date", "time", "duration", "uuid")

# A code generator invents such names for an enum whose schema has none.
_is_placeholder = re.compile(
    r"(?i)(int|integer|number|float|field|value)_(_|minus_)?[\d_]+"
).fullmatch


@dataclass(frozen=True)
class Description:
    """A type's JSON Schema, and what its codec must know beyond that."""

    schema: dict[str, Any]
    has_times: bool
    has_typed_dicts: bool
    has_untyped_parts: bool
    has_units: bool
    converts_input: bool


def describe(adapter: TypeAdapter[Any], *, is_json: bool) -> Description:
    """Raise `ValueError` if the type has a field that it would not read as it has written it."""
    generator = _Generator(is_json)
    adapter.rebuild()
    schema = {"$schema": generator.schema_dialect, **generator.generate(adapter.core_schema)}
    if generator.pattern_flags == {re.UNICODE}:
        schema.setdefault("$comment", NO_FLAGS)
    return Description(
        schema,
        has_times="datetime" in generator.kinds,
        has_typed_dicts="typed-dict" in generator.kinds,
        has_untyped_parts=generator.has_untyped_parts,
        has_units=generator.has_units,
        converts_input=not generator.kinds.isdisjoint({"function-before", "function-wrap"}),
    )


class _Generator(GenerateJsonSchema):
    def __init__(self, is_json: bool) -> None:
        super().__init__()
        self._is_json = is_json
        self.has_units = False
        self.has_untyped_parts = False
        self.kinds: set[str] = set()
        self.pattern_flags: set[int] = set()

    def generate_inner(self, schema: Any) -> JsonSchemaValue:
        self.kinds.add(schema["type"])
        if "pattern" in schema:
            self.pattern_flags.add(getattr(schema["pattern"], "flags", re.UNICODE))
        if schema["type"] == "generator":
            raise ValueError("an Iterable can be read only once, so it cannot be checked; use list")
        if schema["type"] == "dataclass-field":
            _check_aliases(schema["name"], schema)
        elif schema["type"] in ("model-fields", "typed-dict"):
            for name, field in schema["fields"].items():
                _check_aliases(name, field)
        result = super().generate_inner(schema)
        has_extras = schema.get("config", {}).get("extra_fields_behavior") == "allow"
        self.has_untyped_parts |= schema["type"] == "any" or has_extras
        self.has_units |= "unit" in result
        if result.get("format") in _PYDANTICS_BASE64:
            self._check_bytes(schema)
        strings = [each for each in result.get("anyOf", ()) if each.get("type") == "string"]
        if len({"contentEncoding" in each for each in strings}) > 1:
            raise ValueError(
                "a reader of JSON cannot tell text from Bytes; give each its own field"
            )
        is_native = result.get("format") in _NATIVE_FORMATS or "contentEncoding" in result
        if is_native and not self._is_json:
            return {}
        for name, part in result.get("properties", {}).items():
            if _is_secret(part):
                raise ValueError(f"the field {name} is a secret, which pydantic sends as asterisks")
        return result

    def _check_bytes(self, schema: Any) -> None:
        """pydantic's base64 types also decode a program's bytes, and skip all that is invalid."""
        is_decoding = schema["type"] == "function-after"
        if is_decoding or (self._is_json and schema["type"] == "bytes"):
            raise ValueError(
                "a field of bytes, or of one of pydantic's base64 types, can arrive as other "
                "bytes; declare it as plexo_connect.Bytes, which is z.base64() in zod"
            )

    def handle_invalid_for_json_schema(self, schema: Any, error_info: str) -> JsonSchemaValue:
        """A program's own codec may know the field's class."""
        if self._is_json:
            return super().handle_invalid_for_json_schema(schema, error_info)
        return {}

    def field_title_should_be_set(self, schema: object) -> bool:
        return False

    def encode_default(self, dft: object) -> object:
        """Write a default as it is sent, which is without the unset fields of its models."""
        if isinstance(dft, bytes):
            return b64encode(dft).decode()
        return _without_unset(dft, super().encode_default(dft))

    def int_schema(self, schema: core_schema.IntSchema) -> JsonSchemaValue:
        return {"minimum": -INTEGER_MAX, "maximum": INTEGER_MAX, **super().int_schema(schema)}

    def enum_schema(self, schema: core_schema.EnumSchema) -> JsonSchemaValue:
        """Add the names of a numeric enum, so that plexo notices a renumbered member."""
        result = super().enum_schema(schema)
        members = schema["cls"].__members__
        values = [member.value for member in members.values()]
        is_numeric = any(type(value) in (int, float) for value in values)
        if is_numeric and result.get("enum") == values and not all(map(_is_placeholder, members)):
            result["x-enum-varnames"] = list(members)
        return result

    def default_schema(self, schema: core_schema.WithDefaultSchema) -> JsonSchemaValue:
        result = super().default_schema(schema)
        factory: object = schema.get("default_factory")
        if factory is None:
            return result
        if factory in (list, tuple, set, frozenset, dict):
            return {**result, "default": {} if factory is dict else []}
        return {**result, "$comment": _COMPUTED_DEFAULT}


def _without_unset(value: object, data: object) -> object:
    if isinstance(value, (list, tuple)) and isinstance(data, list):
        return list(map(_without_unset, value, data))
    if isinstance(value, BaseModel) and isinstance(data, dict):
        for attribute, field in type(value).model_fields.items():
            name, member = field.serialization_alias or attribute, getattr(value, attribute)
            if member is None and attribute not in value.model_fields_set:
                data.pop(name, None)
            elif name in data:
                data[name] = _without_unset(member, data[name])
    return data


def _check_aliases(name: str, field: dict[str, Any]) -> None:
    written = field.get("serialization_alias", name)
    read = field.get("validation_alias", name)
    # Of several choices, the schema has the first.
    if read not in (written, [written]) and read[0] != [written]:
        raise ValueError(
            f"the field {name} is written as {written!r}, but read as {read!r}; "
            "give it one name with Field(alias=...)"
        )


def _is_secret(part: object) -> bool:
    if not isinstance(part, dict):
        return False
    inner = [part.get("items"), part.get("additionalProperties")]
    inner += [*part.get("anyOf", ()), *part.get("prefixItems", ())]
    is_masked = part.get("format") == "password" and "writeOnly" in part
    return is_masked or any(map(_is_secret, inner))
