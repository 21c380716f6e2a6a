"""The subscriptions, responders and states of a blocking client, for any thread."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any, Generic, Self, TypeVar

from ._command import Command
from ._keys import Key
from ._requests import Responder
from ._state import State
from ._state_source import Entry
from ._subscription import Subscription
from ._threads import Portal
from .errors import TransportError
from .types import T

Wrapped = TypeVar("Wrapped", bound=Command | State[Any])


class _BlockingCommand(Generic[Wrapped]):
    def __init__(
        self, portal: Portal, command: Wrapped, on_close: Callable[[], None] = lambda: None
    ) -> None:
        self._portal = portal
        self._command = command
        self._on_close = on_close

    def ready(self) -> None:
        """Wait until the server has accepted this, and a state has its snapshot."""
        self._portal.run(self._command.ready(), may_cancel=True)

    def close(self) -> None:
        """Receive nothing more. A handler that is running can finish."""
        with suppress(TransportError):  # It has ended with its client.
            self._portal.call(self._command.close)
        self._on_close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class BlockingResponder(_BlockingCommand[Responder]):
    """A `Responder` without asyncio."""


class BlockingSubscription(_BlockingCommand[Subscription]):
    """A `Subscription` without asyncio."""

    @property
    def gaps(self) -> int:
        """Increases whenever the handler may have missed messages."""
        return self._command.gaps


class BlockingState(_BlockingCommand[State[T]]):
    """A `State` without asyncio. Reading an entry never waits."""

    @property
    def is_complete(self) -> bool:
        """Whether the last snapshot had the values of all publishers."""
        return self._command.is_complete

    def entry(self, key: Key = "") -> Entry[T] | None:
        """Return the key's entry, fresh or stale."""
        return self._command.entry(key)

    def fresh(self, key: Key = "") -> T | None:
        """Return the key's value, or None if it is missing or stale."""
        return self._command.fresh(key)

    def entries(self) -> dict[str, Entry[T]]:
        """Return a copy of all entries, by key."""
        return self._command.entries()

    def changes(self) -> Iterator[dict[str, Entry[T]]]:
        """Yield the entries now and after each change. A slow loop gets only the latest."""
        changes = self._command.changes()

        async def next_change() -> dict[str, Entry[T]] | None:
            return await anext(changes, None)

        while (entries := self._portal.run(next_change(), may_cancel=True)) is not None:
            yield entries
