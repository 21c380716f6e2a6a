"""Key fields, and the text of a key."""

from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

from pydantic_core import to_jsonable_python

from .errors import CodecError

Key = str | int | float | Enum | UUID


@dataclass(frozen=True)
class KeyField:
    """`name` is the field's name for other programs, and `member_of` reads it from a value."""

    name: str
    member_of: Callable[[Any], object]

    def read(self, value: object) -> str:
        member = self.member_of(value)
        try:
            return key_text(member)
        except ValueError as error:
            raise CodecError(f"value refused at /{self.name}: {error}") from None


def check_key_field(model: type[Any], name: str) -> tuple[str, str]:
    """Return the attribute and the sent name of a pydantic model's field, or raise `ValueError`."""
    for attribute, field in model.model_fields.items():
        if name in (attribute, field.serialization_alias):
            return attribute, field.serialization_alias or attribute
    known = ", ".join(model.model_fields)
    raise ValueError(f"{model.__name__} has no key field {name!r}; its fields are {known}")


def key_text(key: object) -> str:
    """Return what the server reads from a key field with this value."""
    data = key if type(key) is str else to_jsonable_python(key)
    if isinstance(data, float):
        return _as_javascript_prints(data)
    if type(data) not in (str, int):
        raise ValueError("a key must be a string or a number")
    return str(data)


def _as_javascript_prints(number: float) -> str:
    if number == 0:
        return "0"
    is_positional = 1e-6 <= abs(number) < 1e21
    return format(Decimal(repr(number)), "f" if is_positional else "e").removesuffix(".0")
