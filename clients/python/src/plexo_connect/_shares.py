"""Makes the publishers of a type wait while it overloads the link, so that other types pass it."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from ._channel import Channel
from ._lines import now_ms
from .errors import RefusedError

# While the window is closed, each type may still queue this much, or one message.
_SHARE_BYTES = 32 * 1024
# A shorter wait is no overload, and keeps the order.
_PASS_AFTER_MS = 250
# The length of a line without its payload, roughly.
_HEADER_BYTES = 64
_WAITER_BYTES = 2048


@dataclass(slots=True)
class _Lane:
    """A type that has written while the window was closed."""

    # The channel's `open_count` at that time.
    round: int
    used_bytes: int = 0
    full_since_ms: int | None = None
    # The publishers whose messages are not queued yet.
    held_count: int = 0
    held_bytes: int = 0
    turn: asyncio.Lock = field(default_factory=asyncio.Lock)


class Shares:
    """A publisher usually queues its message and then waits, which keeps the order of a burst.

    Only the further tasks and threads of an overloading type wait before they queue theirs.
    """

    def __init__(self, channel: Channel, bytes_max: int) -> None:
        self._channel = channel
        self._bytes_max = bytes_max
        self._lanes: dict[str, _Lane] = {}

    def is_free(self, byte_count: int) -> bool:
        """Whether a message needs no `publish`."""
        if self._lanes and self._channel.flow.is_open:
            self._lanes = {topic: lane for topic, lane in self._lanes.items() if lane.held_count}
        return not self._lanes and byte_count < _SHARE_BYTES and self._channel.flow.is_open

    async def publish(
        self, topic: str, byte_count: int, queue: Callable[[], Awaitable[None]]
    ) -> None:
        """Call `queue` in the type's turn, and return when the type has room again."""
        lane = self._lanes.setdefault(topic, _Lane(self._channel.open_count))
        since_ms = None if self._has_room(lane) else lane.full_since_ms
        if lane.held_count == 0 and (since_ms is None or now_ms() - since_ms < _PASS_AFTER_MS):
            await self._queue(lane, byte_count, queue)
            return
        size = byte_count + _WAITER_BYTES
        if lane.held_count > 0 and lane.held_bytes + size > self._bytes_max:
            await asyncio.sleep(0)
            message = f"{topic} overloads the link beyond queue_bytes_max, {self._bytes_max}"
            raise RefusedError(message, "limit")
        lane.held_count += 1
        lane.held_bytes += size
        try:
            async with lane.turn:
                await self._channel.until(lambda: self._has_room(lane))
                await self._queue(lane, byte_count, queue)
        finally:
            lane.held_count -= 1
            lane.held_bytes -= size

    async def _queue(
        self, lane: _Lane, byte_count: int, queue: Callable[[], Awaitable[None]]
    ) -> None:
        channel = self._channel
        if lane.round != channel.open_count or channel.flow.is_open:
            lane.round, lane.used_bytes, lane.full_since_ms = channel.open_count, 0, None
        lane.used_bytes += _HEADER_BYTES + byte_count
        is_full, began = lane.used_bytes >= _SHARE_BYTES, lane.round
        if is_full and lane.full_since_ms is None:
            lane.full_since_ms = now_ms()
        await queue()
        if is_full:
            await channel.until(lambda: channel.has_room(began))

    def _has_room(self, lane: _Lane) -> bool:
        return lane.used_bytes < _SHARE_BYTES or self._channel.has_room(lane.round)
