"""Starts handlers outside the socket's reader, and lets the connection work between them."""

import asyncio
import itertools
from collections import deque
from collections.abc import Awaitable, Callable
from time import monotonic
from typing import Any

# Quick handlers run back to back for this long.
_SLICE_SECONDS = 0.005
# The event loop reads the socket, wakes the reader, wakes the task that awaits the line, and wakes
# the writer. Each takes a tick, and the next handler starts in the one after those.
_PAUSE_TICKS = 5

# Starts the handler for its argument. Returns the handler's task, if it has one.
_Start = Callable[[Any], asyncio.Future[object] | None]


class Scheduler:
    """Keeps the order of arrival, except that requests alternate with a backlog of messages.

    Subscriptions limit their waiting messages, and the server limits the requests.
    """

    def __init__(self, start_task: Callable[[Awaitable[object]], asyncio.Future[object]]) -> None:
        self._start_task = start_task
        self._numbers = itertools.count()
        self._messages: deque[tuple[int, _Start, object]] = deque()
        self._requests: deque[tuple[int, _Start, object]] = deque()
        self._held: deque[tuple[asyncio.Future[object], _Start, object]] = deque()
        self._starter: asyncio.Future[object] | None = None
        self._running: set[asyncio.Future[object]] = set()
        self._pausing = asyncio.Lock()
        self._slice_end = 0.0

    def add_message(self, start: _Start, message: object) -> None:
        self._messages.append((next(self._numbers), start, message))
        self._starter = self._starter or self._start_task(self._start_all())

    def add_request(self, start: _Start, request: object, gate: asyncio.Future[object]) -> None:
        """This request and all later ones wait until `gate` is done or cancelled."""
        self._held.append((gate, start, request))
        if gate.done():
            self._release()
        else:
            gate.add_done_callback(lambda _: self._release())

    def _release(self) -> None:
        while self._held and self._held[0][0].done():
            gate, start, request = self._held.popleft()
            if not gate.cancelled():
                self._requests.append((next(self._numbers), start, request))
                self._starter = self._starter or self._start_task(self._start_all())

    def must_pause(self) -> bool:
        return monotonic() >= self._slice_end

    async def pause(self) -> None:
        """Let the connection read and write. Several callers continue one at a time."""
        async with self._pausing:
            for _ in range(_PAUSE_TICKS):
                await asyncio.sleep(0)
            self._slice_end = monotonic() + _SLICE_SECONDS

    async def caught_up(self) -> None:
        """Wait until the messages that have arrived so far have reached their subscriptions."""
        if self._messages and self._starter is not None:
            marker: asyncio.Future[object] = asyncio.Future()
            self.add_message(marker.set_result, None)
            await asyncio.wait([marker, self._starter], return_when=asyncio.FIRST_COMPLETED)

    async def started(self) -> None:
        """Wait until the plain handlers have run, and the async ones have their tasks."""
        if self._held:
            await asyncio.wait([gate for gate, _, _ in self._held])
        if self._starter is not None:
            await asyncio.wait([self._starter])

    async def finished(self) -> None:
        await self.started()
        if self._running:
            await asyncio.wait(self._running)

    async def _start_all(self) -> None:
        messages, requests = self._messages, self._requests
        prefers_request = False
        try:
            if self._pausing.locked():
                await self.pause()
            self._slice_end = monotonic() + _SLICE_SECONDS
            while messages or requests:
                is_request = bool(requests) and (
                    prefers_request or not messages or requests[0][0] < messages[0][0]
                )
                _, start, argument = (requests if is_request else messages).popleft()
                if (task := start(argument)) is not None:
                    self._running.add(task)
                    task.add_done_callback(self._running.discard)
                    # An async handler can block too, so its first step counts for the slice.
                    await asyncio.sleep(0)
                prefers_request = False
                if self.must_pause():
                    await self.pause()
                    prefers_request = not is_request
        finally:
            self._starter = None
