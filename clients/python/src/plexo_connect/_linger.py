"""Limits the waits of `flush` and `close`."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from ._channel import Channel
from ._lines import now_ms

IDLE_MS = 10_000


class Linger:
    """Ends after `timeout_ms`. Without that, it ends when the server takes no data for 10 s."""

    def __init__(self, channel: Channel, timeout_ms: float | None) -> None:
        self._channel = channel
        self._timeout_ms = timeout_ms
        self._began_ms = now_ms()

    def left_ms(self) -> float:
        if self._timeout_ms is not None:
            return max(0, self._began_ms + self._timeout_ms - now_ms())
        return max(0, max(self._began_ms, self._channel.progress_ms) + IDLE_MS - now_ms())

    @asynccontextmanager
    async def limit(self) -> AsyncIterator[None]:
        """Like `asyncio.timeout`."""
        loop = asyncio.get_running_loop()
        timer: asyncio.TimerHandle
        async with asyncio.timeout(None) as timeout:

            def check() -> None:
                nonlocal timer
                if (left_ms := self.left_ms()) > 0:
                    timer = loop.call_later(left_ms / 1000, check)
                else:
                    timeout.reschedule(loop.time())

            timer = loop.call_later(self.left_ms() / 1000, check)
            try:
                yield
            finally:
                timer.cancel()
