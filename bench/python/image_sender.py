"""Sends images: `image_sender.py URL [TOKEN]`. Each line of its input has a count and a size."""

import asyncio
import os
import sys
from functools import cache, partial

image_of = cache(os.urandom)


async def main(url: str, token: str | None = None) -> None:
    if url.startswith("nats"):
        import nats

        send = partial((await nats.connect(url)).publish, "image")
    else:
        from plexo_connect import Neuron, connect

        client = await connect(url, token=token)
        send = partial(client.transmit, Neuron("Up", "dev.bench", bytes))
    while line := await asyncio.to_thread(sys.stdin.readline):
        count, byte_count = map(int, line.split())
        for _ in range(count):
            await send(image_of(byte_count))


asyncio.run(main(*sys.argv[1:]))
