"""What the parts of a client share: its output, declared types and open commands."""

import asyncio
import itertools
import logging
import os
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from copy import copy
from typing import Any, Protocol
from weakref import WeakKeyDictionary

from ._flow import Flow, SendWindow
from ._lines import Header, Line, format_line, now_ms
from ._scheduler import Scheduler
from .errors import PlexoError, RefusedError, TransportError
from .types import Neuron

logger = logging.getLogger("plexo_connect")

SILENCE_SECONDS_MAX = 20


def fork_error() -> TransportError:
    return TransportError("a client does not survive a fork; connect in the child process")


class Receiver(Protocol):
    """Gets the lines with one id, and the events of the connection."""

    def _connected(self) -> None: ...
    def _receive(self, header: Header, payload: bytes) -> None: ...
    def _disconnected(self) -> None: ...
    def _fail(self, error: PlexoError) -> None: ...


class Channel:
    """Outlives each connection."""

    def __init__(self) -> None:
        self.is_connected = False
        self.heard_ms = 0
        # When the server has last shown that it takes data.
        self.progress_ms = 0
        # How often the window has opened, or the connection has ended.
        self.open_count = 0
        self.flow = Flow(self.send_ahead, None)
        self.problem = "the server has not responded"
        self.failure: PlexoError | None = TransportError(
            'await the client, or use it in "async with"'
        )
        self.message_bytes_max = 0
        self.ids = itertools.count(1)
        self.receivers: dict[int, Receiver] = {}
        # The ids of the subscriptions and responders that the server has never accepted.
        self.new_handlers: set[int] = set()
        self.calls: dict[int, asyncio.Future[object]] = {}
        self.tasks: set[asyncio.Future[object]] = set()
        self.scheduler = Scheduler(self.start_task)
        self._pid = os.getpid()
        self._waiter_count = 0
        self._connection_task: asyncio.Future[object] | None = None
        # Set while the connection's task has ended.
        self._restart: Callable[[], None] | None = None
        self._lines: list[Line] = []
        self._has_lines = asyncio.Event()
        self._changed = asyncio.Event()
        self._declarations: dict[bytes, tuple[int, bytes]] = {}
        self._type_ids: WeakKeyDictionary[Neuron[Any], dict[str | None, int]] = WeakKeyDictionary()

    def open(self, keep_connected: Callable[[], Awaitable[None]]) -> None:
        self.failure = None
        self._pid = os.getpid()

        def start() -> None:
            self._restart = None
            self._connection_task = self.start_task(keep_connected())
            self._connection_task.add_done_callback(ended)

        def ended(_: object) -> None:
            self._restart = start
            self._restart_if_needed()

        start()

    def can_send(self) -> bool:
        """A cancelled connection counts as connected until its task runs, but sends nothing."""
        task = self._connection_task
        return self.is_connected and not (isinstance(task, asyncio.Task) and task.cancelling())

    @contextmanager
    def waiting_for_server(self) -> Iterator[None]:
        """Restart the connection if `asyncio.run` has cancelled it with all other tasks.

        Only a waiter does that, so a client that is never closed leaves no task behind.
        """
        self._waiter_count += 1
        try:
            self._restart_if_needed()
            yield
        finally:
            self._waiter_count -= 1

    def _restart_if_needed(self) -> None:
        if self._restart is not None and self._waiter_count > 0 and self.failure is None:
            self._restart()

    def check_process(self) -> None:
        if os.getpid() != self._pid:
            raise fork_error()

    def is_silent(self) -> bool:
        """After a suspend, or in a blocked event loop, this is known before the connection ends."""
        return now_ms() - self.heard_ms > SILENCE_SECONDS_MAX * 1000

    def check_open(self) -> None:
        if self.failure is not None:
            # Raising the same object again and again would grow its traceback.
            raise copy(self.failure)
        self.check_process()

    def check_size(self, topic: str, payload: bytes) -> None:
        """The server closes the connection if a payload is far too large."""
        if len(payload) > self.message_bytes_max:
            message = (
                f"a message of {topic} has {len(payload)} bytes, and the server's limit is "
                f"{self.message_bytes_max}; raise --message-max of plexo serve, or send it in parts"
            )
            raise RefusedError(message, "limit")

    def send(self, line: Line) -> None:
        """Do nothing while disconnected: each part sends what it needs on the next connection."""
        if self.is_connected:
            self.flow.write(line)

    def send_ahead(self, line: Line) -> None:
        """Pass the lines that wait for the window."""
        self._lines.append(line)
        self._has_lines.set()

    def marked(self) -> None:
        """The server has confirmed a mark."""
        self.progress_ms = now_ms()
        self.flow.confirm()
        if self.flow.is_open:
            self.open_count += 1
        self.notify()

    def has_room(self, open_count: int) -> bool:
        """Whether the window is open, or has been since `open_count` had this value."""
        return self.flow.is_open or self.open_count != open_count

    async def take_lines(self) -> list[Line]:
        """Return the lines of at least one event-loop tick."""
        await self._has_lines.wait()
        self._has_lines.clear()
        lines, self._lines = self._lines, []
        return lines

    def declare(self, neuron: Neuron[Any], key: str | None = None) -> int:
        """Return the type's id. Equal neurons share one, as the server limits their number."""
        if (known := self._type_ids.get(neuron)) and key in known:
            return known[key]
        members = {
            "topic": neuron.topic,
            "schema": neuron.codec.schema,
            "keep": neuron.keep or None,
            "key": key,
            "staleAfterMs": neuron.stale_after_ms,
            "isDurable": neuron.durable or None,
            "historyMs": neuron.history_ms,
            "mismatch": neuron.mismatch,
        }
        identity = format_line("type", **members)
        if identity not in self._declarations:
            type_id = next(self.ids)
            line = format_line("type", id=type_id, **members)
            self._declarations[identity] = type_id, line
            self.send(line)
        type_id, _ = self._declarations[identity]
        self._type_ids.setdefault(neuron, {})[key] = type_id
        return type_id

    def end(self, command_id: int) -> None:
        if command_id in self.new_handlers:
            self.new_handlers.remove(command_id)
            self.notify()
        if self.receivers.pop(command_id, None) is not None:
            self.send(format_line("end", id=command_id))

    def connected(self, message_bytes_max: int, window: SendWindow) -> None:
        self.flow = Flow(self.send_ahead, window)
        # Only the first connection is progress, because a server may keep closing them.
        self.progress_ms = self.progress_ms or now_ms()
        self.is_connected = True
        self.message_bytes_max = message_bytes_max
        for _, line in self._declarations.values():
            self.send(line)
        for receiver in list(self.receivers.values()):
            receiver._connected()
        self.notify()

    def disconnected(self) -> None:
        self._lines.clear()
        if not self.is_connected:
            return
        self.is_connected = False
        self.flow = Flow(self.send_ahead, None)
        self.open_count += 1
        for call in self.calls.values():
            call.cancel()
        self.calls.clear()
        for receiver in list(self.receivers.values()):
            receiver._disconnected()
        self.notify()

    def fail(self, error: PlexoError) -> None:
        """Make all waiting and later calls raise the first such error."""
        self.failure = self.failure or error
        self.notify()

    def notify(self) -> None:
        """Let the callers of `until` test their conditions again."""
        self._changed.set()
        self._changed.clear()

    async def until(self, condition: Callable[[], object]) -> None:
        while not condition():
            self.check_open()
            with self.waiting_for_server():
                await self._changed.wait()

    def start_task(self, work: Awaitable[object]) -> asyncio.Future[object]:
        """Start a task that is cancelled when the client closes."""
        task = asyncio.ensure_future(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)
        return task
