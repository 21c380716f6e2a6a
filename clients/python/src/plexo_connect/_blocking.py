"""Publishing from a program without asyncio."""

import asyncio
from collections.abc import Coroutine, Iterator
from contextlib import contextmanager
from threading import Thread
from typing import Any, Unpack

from ._client import TIMEOUT_MS, Client, Options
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

    def withdraw(self, neuron: Neuron[Any], key: str | int = "") -> None:
        """Queue the removal of this client's kept value."""
        _run(self._loop, self._client.withdraw(neuron, key))

    def flush(self, *, timeout_ms: float = TIMEOUT_MS) -> None:
        """Wait until the server has published all messages so far."""
        _run(self._loop, self._client.flush(timeout_ms=timeout_ms))


@contextmanager
def connect_blocking(url: str, **options: Unpack[Options]) -> Iterator[BlockingClient]:
    """Return a client for `with`. A thread keeps it connected while the program blocks."""
    client = Client(url, **options)
    with _loop_in_thread() as loop:
        _run(loop, client.__aenter__())
        try:
            yield BlockingClient(client, loop)
        except BaseException as error:
            _run(loop, client.__aexit__(type(error), error, error.__traceback__))
            raise
        _run(loop, client.close())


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
