"""Publishing from a program without asyncio."""

import asyncio
import atexit
from collections.abc import Coroutine, Iterator
from contextlib import ExitStack, contextmanager
from threading import Thread
from typing import Any, Unpack

from ._client import TIMEOUT_MS, Client, Options
from ._keys import Key
from .errors import TransportError
from .types import Neuron, T


class BlockingClient:
    """The publishing methods of `Client`, for any thread."""

    def __init__(self, client: Client, loop: asyncio.AbstractEventLoop) -> None:
        self._client = client
        self._loop = loop

    def transmit(self, neuron: Neuron[T], value: T) -> None:
        """Queue a message, also while disconnected."""
        _run(self._loop, self._client.transmit(neuron, value))

    def withdraw(self, neuron: Neuron[Any], key: Key | None = None) -> None:
        """Queue the removal of this client's kept value."""
        _run(self._loop, self._client.withdraw(neuron, key))

    def flush(self, *, timeout_ms: float = TIMEOUT_MS) -> None:
        """Wait until the server has published all messages so far."""
        _run(self._loop, self._client.flush(timeout_ms=timeout_ms))


@contextmanager
def connect_blocking(url: str, **options: Unpack[Options]) -> Iterator[BlockingClient]:
    """Return a client for `with`. A thread keeps it connected while the program blocks."""
    client = Client(url, **options)
    with ExitStack() as cleanup:
        loop = cleanup.enter_context(_loop_in_thread())
        _run(loop, client.__aenter__())
        cleanup.push(lambda kind, error, trace: _run(loop, client.__aexit__(kind, error, trace)))
        # A program can end without leaving the block, as when the block is in a daemon thread.
        atexit.register(cleanup.close)
        try:
            yield BlockingClient(client, loop)
        finally:
            atexit.unregister(cleanup.close)


@contextmanager
def _loop_in_thread() -> Iterator[asyncio.AbstractEventLoop]:
    loop = asyncio.new_event_loop()
    stopped = asyncio.Event()

    def run() -> None:
        with asyncio.Runner(loop_factory=lambda: loop) as runner:
            runner.run(stopped.wait())

    thread = Thread(target=run, name="plexo_connect", daemon=True)
    thread.start()
    try:
        yield loop
    finally:
        loop.call_soon_threadsafe(stopped.set)
        thread.join()


def _run(loop: asyncio.AbstractEventLoop, work: Coroutine[Any, Any, object]) -> None:
    if loop.is_closed():
        work.close()
        raise TransportError("the client is closed")
    asyncio.run_coroutine_threadsafe(work, loop).result()
