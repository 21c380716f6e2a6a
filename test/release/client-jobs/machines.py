"""`machines.py URL TOKEN`: like machines.ts, with 45 asyncio clients and 5 blocking ones."""

import asyncio
import itertools
import math
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from threading import Event, Thread
from typing import Any

from plexo_connect import Client, Neuron, PlexoError, connect, connect_blocking
from pydantic import BaseModel

ASYNC_COUNT = 45
BLOCKING_COUNT = 5
PAUSE_SECONDS = 0.5

url, token = sys.argv[1:]
stopped = Event()


class SaleModel(BaseModel):
    id: str


Sale = Neuron("Sale", "shop", SaleModel)


def report(line: str) -> None:
    """One write keeps the lines of several threads apart."""
    os.write(1, f"{line}\n".encode())


@contextmanager
def reported_sale(index: int, number: int) -> Iterator[dict[str, Any]]:
    """Yield the arguments of `transmit`."""
    name = f"python-{index}-{number}"
    key = name if number % 2 == 0 else None
    report(f"sent {name}")
    try:
        yield dict(value=SaleModel(id=name), confirm=True, idempotency_key=key, timeout_ms=math.inf)
        report(f"confirmed {name}")
    except PlexoError as error:
        report(f"failed {name} {error!r}")


async def sell(client: Client, index: int, number: int) -> None:
    with reported_sale(index, number) as arguments:
        await client.transmit(Sale, **arguments)


async def run_async_machine(index: int) -> None:
    numbers = itertools.count()
    await asyncio.sleep(index / ASYNC_COUNT * PAUSE_SECONDS)
    async with connect(url, token=token) as client, asyncio.TaskGroup() as sales:
        while not stopped.is_set():
            sales.create_task(sell(client, index, next(numbers)))
            await asyncio.sleep(PAUSE_SECONDS)


def run_blocking_machine(index: int) -> None:
    numbers = itertools.count()
    with connect_blocking(url, token=token) as client:
        while not stopped.wait(PAUSE_SECONDS):
            with reported_sale(index, next(numbers)) as arguments:
                client.transmit(Sale, **arguments)


async def main() -> None:
    threads = [
        Thread(target=run_blocking_machine, args=[ASYNC_COUNT + index])
        for index in range(BLOCKING_COUNT)
    ]
    for thread in threads:
        thread.start()
    machines = asyncio.gather(*map(run_async_machine, range(ASYNC_COUNT)))
    await asyncio.to_thread(sys.stdin.read)
    stopped.set()
    await machines
    for thread in threads:
        await asyncio.to_thread(thread.join)


asyncio.run(main())
