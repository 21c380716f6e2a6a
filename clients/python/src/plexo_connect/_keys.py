"""The text of a key."""

from decimal import Decimal
from enum import Enum
from uuid import UUID

from pydantic_core import to_jsonable_python

Key = str | int | float | Enum | UUID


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
