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


def without_omitted(given: object, kept: object) -> object:
    """Return the JSON data `given` without the members that `kept` lacks."""
    if isinstance(given, dict) and isinstance(kept, dict):
        return {name: without_omitted(given[name], kept[name]) for name in given if name in kept}
    if isinstance(given, list) and isinstance(kept, list) and len(given) == len(kept):
        return list(map(without_omitted, given, kept))
    # A container that a validator has reshaped may have undeclared members anywhere.
    return kept if isinstance(given, dict | list) else given
