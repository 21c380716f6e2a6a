"""Converts values to JSON and back, and refuses those that would change on the way."""

import dataclasses
import json
import logging
import math
import re
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime
from decimal import Decimal
from functools import cached_property
from typing import Any, Generic, TypeVar

from pydantic import BaseModel, TypeAdapter, ValidationError
from pydantic_core import PydanticSerializationError, from_json, to_json

from ._budget import VALUES_MAX, check_values, failing_fast
from ._classes import ClassCheck
from ._fields import FieldError, members_of
from ._keys import KeyField, check_key_field
from ._omissions import omitted_in, without_omitted
from ._owner import OwnerSchema
from ._schema import INTEGER_MAX, describe
from .errors import CodecError

T = TypeVar("T")

logger = logging.getLogger("plexo_connect")

_SMALL_BYTES_MAX = 4096
# pydantic can only list all errors at once, with about a kilobyte for each.
_LISTED_ERRORS_MAX = 100_000

_SCALARS = (str, int, float, datetime)
_ALWAYS_VALID = frozenset({str, int, bool})

# Walking a value in Python is slow, so these tests of its JSON decide whether that is necessary.
# They look at the text's shape, in which every digit is 0, and may also match inside strings.
_TO_SHAPE = bytes.maketrans(b"123456789E[,- \t\r\n", b"000000000e:::::::")
_LONG_INTEGER = ":" + "0" * len(str(INTEGER_MAX))
_find_naive_time = re.compile(r'0000:00:00(?:[Tt:_]00:00(?::00(?:[.:]0+)?)?)?"').search


def _shape_of(data: bytes) -> str:
    # Python searches a str faster than bytes.
    return ":" + data.translate(_TO_SHAPE).decode("latin-1")


def _has_nonfinite(shape: str) -> bool:
    return "NaN" in shape or "Infinity" in shape or "e000" in shape or "e+000" in shape


class JsonCodec(Generic[T]):
    """The JSON form of a type that pydantic can validate."""

    name = "json"

    def __init__(
        self, model: type[T], name: str = "a message", values_max: int = VALUES_MAX
    ) -> None:
        adapter = TypeAdapter(model)
        description = describe(adapter, is_json=True)
        self.schema_text = json.dumps(description.schema, ensure_ascii=False, allow_nan=False)
        self._model = model
        self._name = name
        self._is_class = hasattr(model, "model_fields") or dataclasses.is_dataclass(model)
        # The class of a message without a value. A nullable type is not one, since None may be a
        # forgotten `return` there.
        self._is_void = self._is_class and description.schema.get("type") == "null"
        self._check_classes = ClassCheck(adapter.core_schema).check
        self._has_times = description.has_times
        self._has_typed_dicts = description.has_typed_dicts
        self._has_untyped_parts = description.has_untyped_parts
        self._has_reported_omission = False
        # After a validator has seen the raw input, strict mode refuses text for a time or an enum.
        self._strict = None if description.converts_input else True
        self._to_json = adapter.serializer.to_json
        self._validate_json = adapter.validator.validate_json
        self._core_schema = adapter.core_schema
        self._values_max = values_max
        self._small_bytes_max = min(_SMALL_BYTES_MAX, values_max // 2)
        self._owner: OwnerSchema | None = None

    @cached_property
    def _validate_large(self) -> Callable[..., Any]:
        return failing_fast(self._core_schema).validate_json

    @property
    def schema(self) -> dict[str, str]:
        return {"notation": "json-schema", "text": self.schema_text}

    def key_field(self, name: str) -> KeyField:
        """Read a key as the server does from the payload."""
        model: Any = self._model
        plain_attribute = None
        if not getattr(model, "__pydantic_root_model__", True):
            attribute, name = check_key_field(model, name)
            field = model.model_fields[attribute]
            if not field.is_required():
                self._declare_required(name)
            if not _has_serializer(model, field.metadata):
                plain_attribute = attribute

        def read(value: T) -> object:
            key = getattr(value, plain_attribute, None) if plain_attribute else None
            if type(key) in (str, int):
                return key
            data = json.loads(self.encode(value))
            return data.get(name) if isinstance(data, dict) else None

        return KeyField(name, read)

    def _declare_required(self, name: str) -> None:
        """Every message has its key, even a default one, and `plexo types` relies on that."""
        schema = json.loads(self.schema_text)
        if "properties" in schema and name not in schema.setdefault("required", []):
            schema["required"].append(name)
            self.schema_text = json.dumps(schema, ensure_ascii=False)

    def adopt(self, schema: dict[str, Any]) -> None:
        """Announce the schema of the type's owner, and write values as it requires."""
        self._owner = OwnerSchema(schema, json.loads(self.schema_text))
        self.schema_text = json.dumps(schema, ensure_ascii=False, indent=2)

    def encode(self, value: T) -> bytes:
        """Return the payload, or raise a `CodecError` that names the field."""
        if value is None and self._is_void:
            value = self.decode("null")
        if self._is_class and not isinstance(value, self._model):
            expected, given = self._model.__name__, type(value).__name__
            raise CodecError(f"value refused: it must be a {expected}, not a {given}")
        try:
            data, full = self._write_declared(value)
            if self._owner is not None:
                data = self._owner.fit(data, full)
        except ValueError as cause:
            raise refusal_of("value", cause) from cause
        return data

    def _write_declared(self, value: T) -> tuple[bytes, bytes]:
        """Return the payload, and its form with a null for each unset field."""
        try:
            full = self._to_json(value, by_alias=True, round_trip=True, warnings="error")
            has_declared_types = True
        except PydanticSerializationError:
            # pydantic writes all members of a part of another type, such as a dict for a model.
            full = self._write_any(value)
            has_declared_types = False
        self._check_classes(value)
        data = self._without_unset(value, full)
        # A program can change a model after pydantic has validated it.
        valid = self._validate_json(data, strict=self._strict, by_alias=True)
        if self._has_untyped_parts and valid != value:
            _check_bytes(value, valid)
        if not has_declared_types:
            declared = self._write_any(valid)
            if self._find_omission(from_json(data), from_json(declared)):
                return self._without_undeclared(data, valid, declared), declared
        elif self._has_typed_dicts and not self._has_reported_omission and valid != value:
            # pydantic has already omitted the undeclared keys of a TypedDict.
            self._find_omission(value, valid)
        return data, full

    def _without_undeclared(self, data: bytes, valid: T, declared: bytes) -> bytes:
        """Prefer the given members, because the receiver runs the validators again."""
        rest = to_json(without_omitted(from_json(data), from_json(declared)))
        with suppress(ValidationError):
            if self._validate_json(rest, strict=self._strict, by_alias=True) == valid:
                return rest
        # A validator has read one of the omitted members, or has reordered a list.
        return self._without_unset(valid, declared)

    def _write_any(self, value: T, exclude: dict[Any, Any] | None = None) -> bytes:
        return self._to_json(value, by_alias=True, round_trip=True, warnings=False, exclude=exclude)

    def _without_unset(self, value: T, full: bytes) -> bytes:
        """Also refuse the numbers and times that would change on the way."""
        shape = _shape_of(full)
        if _LONG_INTEGER in shape:
            _check_integers(from_json(full), "", _is_safe)
        # pydantic writes null for NaN and for an unset field.
        is_doubtful = "null" in shape or _has_nonfinite(shape) or _find_naive_time(shape)
        if is_doubtful and (unset := _inspect(value)):
            return self._write_any(value, unset)
        return full

    def _find_omission(self, given: object, kept: object) -> bool:
        """Return whether `kept` lacks a member, and log the first such member of this type."""
        pointer = next(omitted_in(given, kept), None)
        if pointer is not None and not self._has_reported_omission:
            self._has_reported_omission = True
            logger.warning("%s does not declare %s, so it was not sent", self._name, pointer)
        return pointer is not None

    def decode(self, text: str | bytes) -> T:
        """Return the value, or raise a `CodecError` that names the field."""
        try:
            data = text.encode() if isinstance(text, str) else text
            validate: Callable[..., Any] = self._validate_json
            if len(data) > self._small_bytes_max:
                check_values(data, self._values_max)
                validate = self._validate_large
            value: T = validate(data, strict=self._strict, by_alias=True)
            shape = _shape_of(data)
            if _LONG_INTEGER in shape:
                _check_integers(from_json(data), "", _is_double)
            if _has_nonfinite(shape) or (self._has_times and _find_naive_time(shape)):
                _inspect(value)
        except ValueError as cause:
            raise refusal_of("payload", cause) from cause
        return value


def _has_serializer(model: type[Any], annotations: list[object]) -> bool:
    decorators = model.__pydantic_decorators__
    is_annotated = any(hasattr(each, "when_used") for each in annotations)
    return is_annotated or bool(decorators.field_serializers or decorators.model_serializers)


def refusal_of(subject: str, cause: Exception) -> CodecError:
    if isinstance(cause, FieldError):
        pointer, reason = cause.args
    elif isinstance(cause, ValidationError) and cause.error_count() > _LISTED_ERRORS_MAX:
        pointer, reason = "", f"it has {cause.error_count()} errors"
    elif isinstance(cause, ValidationError):
        first = cause.errors()[0]
        pointer, reason = "".join(f"/{step}" for step in first["loc"]), first["msg"]
    else:
        pointer, reason = "", str(cause) or type(cause).__name__
    return CodecError(f"{subject} refused at {pointer or 'its root'}: {reason}")


def _check_bytes(given: object, read: object) -> None:
    """Where a model declares no type, pydantic writes bytes as text."""
    if isinstance(given, (bytes, bytearray)) and isinstance(read, str):
        raise FieldError("", "bytes would arrive as text; declare the field as plexo_connect.Bytes")
    read_members = dict(members_of(read))
    for name, member in members_of(given):
        try:
            _check_bytes(member, read_members.get(name))
        except FieldError as error:
            error.move_into(name)
            raise


def _is_safe(integer: int) -> bool:
    return abs(integer) <= INTEGER_MAX


def _is_double(integer: int) -> bool:
    """JavaScript writes a large float as an integer, with its shortest digits and then zeros."""
    nearest = float(str(integer))
    return integer in (nearest, Decimal(repr(nearest)))


def _check_integers(data: object, pointer: str, fits: Callable[[int], bool]) -> None:
    if isinstance(data, int) and not fits(data):
        raise FieldError(pointer, "JavaScript rounds integers from 2^53 on; use a string")
    for name, member in members_of(data):
        _check_integers(member, f"{pointer}/{name}", fits)


def _inspect(value: object) -> dict[Any, Any]:
    """Refuse NaN, infinity and naive times, and return the unset fields as pydantic's `exclude`.

    Only fields that default to None count. The reader may lack another default, so it is sent.
    """
    given = None
    if type(value) is list:
        # The tests below are slow when they fail.
        pass
    elif isinstance(value, BaseModel):
        if value.__pydantic_root_model__:
            return _inspect(value.__dict__["root"])
        given = value.__pydantic_fields_set__
    elif isinstance(value, float) and not math.isfinite(value):
        raise FieldError("", f"JSON has no number {value}")
    elif isinstance(value, datetime) and value.utcoffset() is None:
        raise FieldError("", "the time has no time zone; use datetime.now(UTC)")
    elif isinstance(value, _SCALARS):
        return {}
    unset: dict[Any, Any] = {}
    for name, member in members_of(value):
        if type(name) not in _ALWAYS_VALID:
            _inspect(name)
        # A call for each of these would take most of the time.
        if type(member) in _ALWAYS_VALID or (type(member) is float and math.isfinite(member)):
            continue
        if member is None:
            if given is not None and name not in given:
                unset[name] = True
            continue
        try:
            if inner := _inspect(member):
                unset[name] = inner
        except FieldError as error:
            error.move_into(name)
            raise
    return unset
