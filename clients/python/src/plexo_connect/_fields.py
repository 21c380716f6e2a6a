"""Walking the fields of a value."""

import dataclasses
from collections import deque
from collections.abc import Iterable, Mapping

from pydantic import BaseModel

_COLLECTIONS = (list, tuple, set, frozenset, deque)


class FieldError(ValueError):
    """Its arguments are a JSON pointer and a reason."""

    def move_into(self, step: object) -> None:
        """Prefix the pointer, so that a walk need not build one for each valid member."""
        pointer, reason = self.args
        self.args = (f"/{step}{pointer}", reason)


def members_of(value: object) -> Iterable[tuple[object, object]]:
    if isinstance(value, _COLLECTIONS):
        return enumerate(value)
    if isinstance(value, BaseModel):
        extra = value.__pydantic_extra__
        return (value.__dict__ | extra if extra else value.__dict__).items()
    if isinstance(value, Mapping):
        return value.items()
    if dataclasses.is_dataclass(value):
        return [(field.name, getattr(value, field.name)) for field in dataclasses.fields(value)]
    return ()
