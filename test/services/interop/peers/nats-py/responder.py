"""A NATS responder without plexo, which doubles a number: responder.py URL SUBJECT.

The reply and an event on dev.brewery.Audit.json have the headers of the request.
"""
import asyncio
import json
import sys

import nats
from nats.aio.msg import Msg


async def main(url: str, subject: str) -> None:
    client = await nats.connect(url)

    async def answer(message: Msg) -> None:
        reply = json.dumps(2 * json.loads(message.data)).encode()
        await client.publish("dev.brewery.Audit.json", reply, headers=message.headers)
        # respond() copies the headers by itself.
        await message.respond(reply)

    await client.subscribe(subject, cb=answer)
    await client.flush()
    print("ready", flush=True)
    await asyncio.Event().wait()


asyncio.run(main(*sys.argv[1:]))
