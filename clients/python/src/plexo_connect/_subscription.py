"""Passes the messages of a type to a handler, in order."""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable
from inspect import isawaitable
from typing import Any

from ._channel import Channel, logger
from ._command import Command
from ._lines import Header
from .types import Neuron

_BACKLOG_BYTES_MAX = 16 * 2**20
_OVERHEAD_BYTES = 40


class Subscription(Command):
    """`gaps` increases whenever the handler may have missed messages."""

    def __init__(
        self, channel: Channel, neuron: Neuron[Any], handler: Callable[[Any], object]
    ) -> None:
        super().__init__(channel, neuron.topic, "subscribe", type=channel.declare(neuron))
        self.gaps = 0
        self._decode = neuron.codec.decode
        self._handler = handler
        self._backlog: deque[bytes] = deque()
        self._backlog_bytes = 0
        self._is_busy = False

    def _receive(self, header: Header, payload: bytes) -> None:
        match header["op"]:
            case "message" if self._is_busy:
                self._queue(payload)
            case "message":
                if running := self._call(payload):
                    self._is_busy = True
                    self._channel.start_task(self._drain(running))
            case "gap":
                self._count_gap("the program reads too slowly")
            case "ok":
                self._set_ready()

    def _queue(self, payload: bytes) -> None:
        if self._backlog_bytes >= _BACKLOG_BYTES_MAX:
            self._count_gap("the handler is too slow")
            return
        self._backlog.append(payload)
        self._backlog_bytes += len(payload) + _OVERHEAD_BYTES

    def _call(self, payload: bytes) -> Awaitable[object] | None:
        try:
            value = self._decode(payload)
        except Exception as error:  # A model's own validator can raise anything.
            self._count_gap(str(error))
            return None
        try:
            result = self._handler(value)
        except Exception:
            logger.exception("a handler of %s has failed", self._topic)
            return None
        return result if result is not None and isawaitable(result) else None

    async def _drain(self, running: Awaitable[object] | None) -> None:
        while True:
            try:
                if running is not None:
                    await running
            except (Exception, asyncio.CancelledError):
                if _is_cancelling():
                    raise
                logger.exception("a handler of %s has failed", self._topic)
            if self._is_closed or not self._backlog:
                break
            payload = self._backlog.popleft()
            self._backlog_bytes -= len(payload) + _OVERHEAD_BYTES
            running = self._call(payload)
        self._is_busy = False

    def _count_gap(self, reason: str) -> None:
        self.gaps += 1
        # Only powers of two, so that a flood of messages does not become one of warnings.
        if self.gaps.bit_count() == 1:
            logger.warning("gap %d in %s: %s", self.gaps, self._topic, reason)

    def _disconnected(self) -> None:
        super()._disconnected()
        if self._channel.failure is None:
            self._count_gap("the connection is lost")


def _is_cancelling() -> bool:
    """Distinguish this task's cancellation from that of something which a handler has awaited."""
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0
