"""Blocking system calls, for any event loop and any stage of the program.

Python stops asyncio's default executor when the main thread returns, although other threads and
`atexit` still run. Python 3.12 can then refuse new threads too, so each call also works without.
"""

import asyncio
import os
import socket
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from functools import partial
from threading import Thread
from typing import IO, Any, TypeVar

_Result = TypeVar("_Result")
_CHUNK_BYTES_MAX = 4096
_POLL_SECONDS = 0.05


async def resolve(host: str, port: int) -> Sequence[tuple[int, int, int, str, Any]]:
    """Return the TCP addresses of a host, as `getaddrinfo` does."""
    look_up = partial(socket.getaddrinfo, host, port, type=socket.SOCK_STREAM)
    addresses = _try_in_thread(look_up)
    return look_up() if addresses is None else await addresses


async def read_chunk(pipe: IO[bytes]) -> bytes:
    """Return the next bytes of an unbuffered pipe, which are empty at its end."""
    read = partial(pipe.read, _CHUNK_BYTES_MAX)
    if (reading := _try_in_thread(read)) is not None:
        return await reading
    os.set_blocking(pipe.fileno(), False)
    while True:
        if (chunk := read()) is not None:
            os.set_blocking(pipe.fileno(), True)
            return chunk
        await asyncio.sleep(_POLL_SECONDS)


def _try_in_thread(function: Callable[[], _Result]) -> asyncio.Future[_Result] | None:
    future: Future[_Result] = Future()

    def work() -> None:
        if future.set_running_or_notify_cancel():
            try:
                future.set_result(function())
            except Exception as error:
                future.set_exception(error)

    try:
        Thread(target=work, name="plexo_connect system call", daemon=True).start()
    except RuntimeError:
        return None
    return asyncio.wrap_future(future)
