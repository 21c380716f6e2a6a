"""Walking the fields of a value."""

import dataclasses
from collections import deque
from collections.abc import Iterable, Mapping

from pydantic import BaseModel


class FieldError(ValueError):
    """Its arguments are a JSON pointer and a reason."""


def members_of(value: object) -> Iterable[tuple[object, object]]:
    if isinstance(value, BaseModel):
        return (value.__dict__ | (value.model_extra or {})).items()
    if isinstance(value, (list, tuple, set, frozenset, deque)):
        return enumerate(value)
    if isinstance(value, Mapping):
        return value.items()
    if dataclasses.is_dataclass(value):
        return [(field.name, getattr(value, field.name)) for field in dataclasses.fields(value)]
    return ()
