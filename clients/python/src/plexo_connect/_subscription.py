"""Passes the messages of a type to a handler, in order."""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable
from inspect import isawaitable
from typing import Any

from ._channel import Channel, logger
from ._command import Command
from ._handler import Metadata, metadata_of, takes_metadata
from ._lines import Header
from .types import Neuron

_BACKLOG_BYTES_MAX = 16 * 2**20
_OVERHEAD_BYTES = 40

_Message = tuple[bytes, Metadata | None]


class Subscription(Command):
    """`gaps` increases whenever the handler may have missed messages."""

    def __init__(
        self, channel: Channel, neuron: Neuron[Any], handler: Callable[..., object]
    ) -> None:
        self._takes_metadata = takes_metadata(handler)
        super().__init__(channel, neuron.topic, "subscribe", type=channel.declare(neuron))
        channel.new_handlers.add(self._id)
        self.gaps = 0
        self._decode = neuron.codec.decode
        self._handler = handler
        # The messages behind an async call. The two sums include those in the scheduler.
        self._backlog: deque[_Message] = deque()
        self._waiting_count = 0
        self._waiting_bytes = 0
        self._is_busy = False

    def close(self) -> None:
        """Start the handler no more. A call that is running can finish."""
        self._report_unhandled()
        super().close()

    def _receive(self, header: Header, payload: bytes) -> None:
        match header["op"]:
            case "message":
                self._queue(header, payload)
            case "gap":
                self._count_gap("the program reads too slowly, or a message is too large")
            case "ok":
                self._set_ready()

    def _queue(self, header: Header, payload: bytes) -> None:
        if self._waiting_bytes >= _BACKLOG_BYTES_MAX:
            self._count_gap("the handler is too slow")
            return
        self._waiting_count += 1
        self._waiting_bytes += len(payload) + _OVERHEAD_BYTES
        metadata = metadata_of(header) if self._takes_metadata else None
        self._channel.scheduler.add_message(self._start, (payload, metadata))

    def _start(self, message: _Message) -> asyncio.Future[object] | None:
        if self._is_busy:
            self._backlog.append(message)
        elif running := self._call(*message):
            self._is_busy = True
            return self._channel.start_task(self._drain(running))
        return None

    def _call(self, payload: bytes, metadata: Metadata | None) -> Awaitable[object] | None:
        self._waiting_count -= 1
        self._waiting_bytes -= len(payload) + _OVERHEAD_BYTES
        if self._is_closed:
            return None
        try:
            value = self._decode(payload)
        except Exception as error:  # A model's own validator can raise anything.
            self._count_gap(str(error))
            return None
        try:
            result = self._handler(value) if metadata is None else self._handler(value, metadata)
        except (Exception, asyncio.CancelledError):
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
            if self._channel.scheduler.must_pause():
                await self._channel.scheduler.pause()
            if not self._backlog or self._channel.failure is not None:
                break
            running = self._call(*self._backlog.popleft())
        self._is_busy = False

    def _report_unhandled(self) -> None:
        if self._waiting_count > 0 and not self._is_closed:
            self.gaps += 1
            count = self._waiting_count
            logger.warning("closing has left messages of %s unhandled: %d", self._topic, count)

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
