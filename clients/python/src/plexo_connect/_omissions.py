"""Finds the members that a type does not declare, by comparing a value with its validated form."""

from collections.abc import Iterator

from ._fields import members_of


def omitted_in(given: object, kept: object, pointer: str = "") -> Iterator[str]:
    """Yield the JSON pointer of each member of `given` that `kept` lacks."""
    others = dict(members_of(kept))
    for name, member in members_of(given):
        if name in others:
            yield from omitted_in(member, others[name], f"{pointer}/{name}")
        elif isinstance(given, dict) and isinstance(kept, dict):
            yield f"{pointer}/{name}"
