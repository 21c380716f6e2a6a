"""A client's copy of a state that its server follows."""

import asyncio
from collections import deque
from collections.abc import AsyncGenerator, Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, Generic

from ._channel import Channel, logger
from ._command import Command
from ._lines import Header, now_ms
from .errors import PlexoError
from .types import Neuron, T

# As in a plexus, a value is stale as `delayed` once a change of its key has waited this long.
_DELAY_MS_MAX = 3_500
# How often `changes` can yield for such values. More would slow down a program that is behind.
_DELAY_CHECK_SECONDS = 0.25
# A longer value always counts as a change, so that a state holds no second copy of it.
_COMPARED_BYTES_MAX = 256


@dataclass(frozen=True)
class Entry(Generic[T]):
    """A key's value at one moment. `stale` is the reason why it is stale, or None."""

    value: T
    stale: str | None
    sender: str | None
    name: str | None
    _published_ms: float | None = field(repr=False)

    @property
    def is_stale(self) -> bool:
        """Whether the value may be out of date."""
        return self.stale is not None

    @property
    def age_ms(self) -> float | None:
        """The time since the value was published, or None if that is unknown."""
        return None if self._published_ms is None else now_ms() - self._published_ms


def _as_lost(entry: Entry[T]) -> Entry[T]:
    return replace(entry, stale=entry.stale or "connection-lost")


class StateSource(Command, Generic[T]):
    """What a `State` reads from. Its channel holds it until it is closed."""

    def __init__(
        self,
        channel: Channel,
        neuron: Neuron[T],
        keys: list[str] | None,
        stale_after_ms: float | None,
    ) -> None:
        type_id = channel.declare(neuron)
        super().__init__(
            channel, neuron.topic, "state", type=type_id, keys=keys, staleAfterMs=stale_after_ms
        )
        self.is_complete = False
        # True once the program has dropped the `State`.
        self.is_abandoned = False
        self._neuron = neuron
        self._keys = None if keys is None else frozenset(keys)
        self._stale_after_ms = stale_after_ms
        self._decode = neuron.codec.decode
        self._entries: dict[str, Entry[T]] = {}
        # The values of further senders, which precede the next entry.
        self._others: list[tuple[Header, bytes]] = []
        self._unconfirmed: set[str] = set()
        self._has_unreadable = False
        self._has_snapshot = False
        self._version = 0
        self._disconnect_count = 0
        # By key, the arrival times of the lines that wait for earlier handlers.
        self._waiting: dict[str, deque[int]] = {}
        self._overdue_keys: set[str] = set()
        # By key, the sender, the stale reason and the payload of its last line.
        self._last_lines: dict[str, tuple[str | None, str | None, bytes]] = {}
        self._delay_check: asyncio.TimerHandle | None = None
        # Older states whose values this one shows until its snapshot has arrived.
        self._lenders: list[StateSource[T]] = [
            other
            for other in channel.receivers.values()
            if isinstance(other, StateSource) and self._can_borrow_from(other)
        ]

    def _can_borrow_from(self, other: "StateSource[Any]") -> bool:
        """The server judges each value by the schema and the time limit, so both must be equal."""
        return (
            other._neuron is self._neuron
            and other._stale_after_ms == self._stale_after_ms
            and bool(other._entries)
            and (self._keys is None or not other._entries.keys().isdisjoint(self._keys))
        )

    def entry(self, key: str) -> Entry[T] | None:
        self._channel.check_process()
        # Another thread may end the snapshot meanwhile, so the lenders are read first.
        lenders = self._lenders
        if entry := self._entries.get(key):
            return self._judged(key, entry)
        if self._wants(key):
            for lender in lenders:
                if not lender._is_closed and (entry := lender._entries.get(key)):
                    return lender._judged(key, entry)
        return None

    def entries(self) -> dict[str, Entry[T]]:
        self._channel.check_process()
        borrowed: dict[str, Entry[T]] = {}
        for lender in reversed(self._lenders):
            # A part of the keys would look like all of them.
            if not lender._is_closed and lender._has_all(self._keys):
                lent = lender._own_entries().items()
                borrowed.update((key, entry) for key, entry in lent if self._wants(key))
        return borrowed | self._own_entries() if borrowed else self._own_entries()

    def _has_all(self, keys: frozenset[str] | None) -> bool:
        is_covered = self._keys is None or (keys is not None and keys <= self._keys)
        return is_covered and self._has_snapshot

    def _wants(self, key: str) -> bool:
        return self._keys is None or key in self._keys

    def _own_entries(self) -> dict[str, Entry[T]]:
        # A blocking client calls this from another thread, for which only `copy` is atomic.
        entries = self._entries.copy()
        if self._waiting or self._channel.is_silent():
            return {key: self._judged(key, entry) for key, entry in entries.items()}
        return entries

    def _judged(self, key: str, entry: Entry[T]) -> Entry[T]:
        if self._channel.is_silent():
            return _as_lost(entry)
        # Handlers run in order, so for them a value is as fresh as it was at their message.
        if entry.stale or not self._is_overdue(key) or self._channel.scheduler.is_in_handler():
            return entry
        return replace(entry, stale="delayed")

    def _is_overdue(self, key: str) -> bool:
        if arrivals_ms := self._waiting.get(key):
            with suppress(IndexError):  # Another thread has just applied the last line.
                return now_ms() - arrivals_ms[0] >= _DELAY_MS_MAX
        return False

    async def changes(self) -> AsyncGenerator[dict[str, Entry[T]], None]:
        # The loop gets the values with the snapshot, and must not act on them twice.
        self._lenders = []
        seen = -1

        def has_news() -> bool:
            return self._version != seen or self._is_closed

        while self._version != seen:
            seen = self._version
            yield self.entries()
            await self._channel.until(has_news)
        if self._error is not None:
            raise self._error

    def close(self) -> None:
        if self._lenders:
            self._entries = self.entries()
            self._lenders = []
        self._mark_lost()
        super().close()

    def _receive(self, header: Header, payload: bytes) -> None:
        if "ageMs" in header:
            header["publishedMs"] = now_ms() - header["ageMs"]
        apply: Callable[[], None] = partial(self._apply, header, payload, self._disconnect_count)
        is_change = "key" in header and self._is_change(header, payload)
        if is_change and self._channel.scheduler.has_backlog:
            self._waiting.setdefault(header["key"], deque()).append(now_ms())
            self._schedule_delay_check()
            apply = partial(self._end_wait, header["key"], apply)
        self._channel.scheduler.run_in_order(apply, len(payload))

    def _is_change(self, header: Header, payload: bytes) -> bool:
        """False if a line repeats its key's previous one, so that its wait makes no value wrong."""
        last = self._last_lines.pop(header["key"], None)
        if header["op"] != "entry" or len(payload) > _COMPARED_BYTES_MAX:
            return True
        line = self._last_lines[header["key"]] = (
            header.get("sender"),
            header.get("stale"),
            payload,
        )
        return line != last

    def _end_wait(self, key: str, apply: Callable[[], None]) -> None:
        # In this order, another thread never finds the old value fresh again.
        try:
            apply()
        finally:
            self._waiting[key].popleft()
            if not self._waiting[key]:
                del self._waiting[key]
                self._overdue_keys.discard(key)

    def _schedule_delay_check(self) -> None:
        if self._delay_check is None:
            loop = asyncio.get_running_loop()
            self._delay_check = loop.call_later(_DELAY_CHECK_SECONDS, self._check_delays)

    def _check_delays(self) -> None:
        """Wake `changes`. Reads do not depend on this timer, which a blocking handler delays."""
        self._delay_check = None
        if not self._waiting or self._is_closed or self._channel.failure is not None:
            return
        overdue_keys = set(filter(self._is_overdue, self._waiting))
        if any(key in self._entries for key in overdue_keys - self._overdue_keys):
            self._changed()
        self._overdue_keys = overdue_keys
        self._schedule_delay_check()

    def _apply(self, header: Header, payload: bytes, disconnect_count: int) -> None:
        if self._is_closed:
            return
        if disconnect_count != self._disconnect_count:
            header.setdefault("stale", "connection-lost")
        key = header.get("key", "")
        match header["op"]:
            case "other":
                self._others.append((header, payload))
                return
            case "entry":
                self._replace(key, header, payload)
            case "unreadable":
                self._mark_unreadable(key)
            case "removed":
                self._entries.pop(key, None)
            case "ready":
                self._end_snapshot(header["isComplete"], header.get("unknownKeys"))
            case _:
                return
        self._changed()

    def _replace(self, key: str, header: Header, payload: bytes) -> None:
        others, self._others = self._others, []
        index = header.get("index", len(others))
        entry = self._entry_of(key, header, payload)
        newer = [self._entry_of(key, *other) for other in others[index:]]
        self._unconfirmed.discard(key)
        if entry and all(newer):
            self._entries[key] = entry
            return
        self._has_unreadable |= entry is None
        # An unreadable value makes the older ones stale. None is fresh then, so the last counts.
        sent = [*(self._entry_of(key, *other) for other in others[:index]), entry, *newer]
        last = next(filter(None, reversed(sent)), None)
        # The sender's previous value stays current. It is not among those that the server has sent.
        shown = self._entries.get(key)
        if last is None or (entry is None and shown and shown.sender == header.get("sender")):
            self._mark_unreadable(key)
        else:
            self._entries[key] = last if last is sent[-1] else _as_unreadable(last)

    def _entry_of(self, key: str, header: Header, payload: bytes) -> Entry[T] | None:
        try:
            value = self._decode(payload)
        except Exception as error:  # A model's own validator can raise anything.
            logger.warning("the key %r of %s is unreadable: %s", key, self._topic, error)
            return None
        published_ms = header.get("publishedMs")
        return Entry(
            value, header.get("stale"), header.get("sender"), header.get("name"), published_ms
        )

    def _mark_unreadable(self, key: str) -> None:
        self._has_unreadable = True
        self._unconfirmed.discard(key)
        if key in self._entries:
            self._entries[key] = _as_unreadable(self._entries[key])

    def _end_snapshot(self, is_complete: bool, unknown_keys: list[str] | None) -> None:
        self._lenders = []
        self._has_snapshot = True
        self.is_complete = is_complete and not self._has_unreadable
        if is_complete or unknown_keys is not None:
            for key in self._unconfirmed.difference(unknown_keys or ()):
                self._entries.pop(key, None)
        self._set_ready()

    def _refuse(self, error: PlexoError) -> None:
        self._lenders = []
        super()._refuse(error)

    def _disconnected(self) -> None:
        super()._disconnected()
        self._disconnect_count += 1
        self._last_lines.clear()
        self._mark_lost()
        # Lines of this connection may still be waiting.
        self._channel.scheduler.run_in_order(self._expect_snapshot)

    def _expect_snapshot(self) -> None:
        self._is_ready = False
        self._others = []
        self._unconfirmed = set(self._entries)
        self._has_unreadable = False

    def _mark_lost(self) -> None:
        for key, entry in self._entries.items():
            self._entries[key] = _as_lost(entry)
        self._changed()

    def _changed(self) -> None:
        self._version += 1
        self._channel.notify()


def _as_unreadable(entry: Entry[T]) -> Entry[T]:
    """A mismatch comes first, because that value is not just old."""
    return entry if entry.stale == "mismatch" else replace(entry, stale="unreadable")
