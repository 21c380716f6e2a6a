"""The arguments of a handler."""

from collections.abc import Callable
from dataclasses import dataclass
from inspect import signature
from typing import Any, TypeAlias, TypeVar

from ._lines import Header
from .types import T

Result = TypeVar("Result")


@dataclass(frozen=True, slots=True)
class Metadata:
    """What a handler with a second parameter gets. A member is None if it is unknown."""

    sender: str | None
    sent_at_ms: float | None


Handler: TypeAlias = Callable[[T], Result] | Callable[[T, Metadata], Result]


def metadata_of(header: Header) -> Metadata:
    return Metadata(header.get("sender"), header.get("sentAtMs"))


def takes_metadata(handler: Callable[..., Any]) -> bool:
    """An optional parameter does not count, as in `print` or `lambda value, tank=tank: …`."""
    try:
        parameters = signature(handler, follow_wrapped=False).parameters.values()
    except ValueError:  # Some built-in functions have no signature.
        return False
    positional = [each for each in parameters if each.kind <= each.POSITIONAL_OR_KEYWORD]
    return sum(each.default is each.empty for each in positional) == 2
