"""The arguments of a handler."""

import sys
from collections.abc import Callable
from dataclasses import dataclass
from inspect import signature
from typing import Any, TypeAlias, TypeVar

from ._lines import Header, now_ms
from .types import T

Result = TypeVar("Result")

_SIGNATURE_OPTIONS: dict[str, Any] = {"follow_wrapped": False}
if sys.version_info >= (3, 14):
    from annotationlib import Format

    # An annotation may name a class that only the type checker imports.
    _SIGNATURE_OPTIONS["annotation_format"] = Format.STRING


class _WithDeadline:
    """Keeps the deadline out of the fields, which `asdict` shows."""

    __slots__ = ("_deadline_ms",)
    _deadline_ms: float | None


@dataclass(frozen=True, slots=True)
class Metadata(_WithDeadline):
    """What a handler with a second parameter gets. A member is None if it is unknown."""

    sender: str | None
    sent_at_ms: float | None


Handler: TypeAlias = Callable[[T], Result] | Callable[[T, Metadata], Result]


def metadata_of(header: Header) -> Metadata:
    metadata = Metadata(header.get("sender"), header.get("sentAtMs"))
    object.__setattr__(metadata, "_deadline_ms", header.get("deadlineMs"))
    return metadata


def has_expired(metadata: Metadata) -> bool:
    """On a stalled link, a cancellation comes later than its request."""
    return metadata._deadline_ms is not None and now_ms() > metadata._deadline_ms


def takes_metadata(handler: Callable[..., Any]) -> bool:
    """An optional parameter does not count, as in `print` or `lambda value, tank=tank: …`."""
    try:
        parameters = signature(handler, **_SIGNATURE_OPTIONS).parameters.values()
    except ValueError:  # Some built-in functions have no signature.
        return False
    positional = [each for each in parameters if each.kind <= each.POSITIONAL_OR_KEYWORD]
    return sum(each.default is each.empty for each in positional) == 2
