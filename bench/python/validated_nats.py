"""nats-py with pydantic, through nats-server."""

import asyncio

import nats
from nats.aio.msg import Msg

from measure import HOST, read_job, report_listening
from validated import Counter, Job, Reading, decode, encode, send_all, stay_connected


async def main(job: Job) -> None:
    client = await nats.connect(f"nats://{HOST}:{job.port}")
    counter = Counter(job)

    async def take(message: Msg) -> None:
        counter.take(decode(message.data))

    async def answer(message: Msg) -> None:
        await message.respond(encode(counter.echo(decode(message.data))))

    async def ask(reading: Reading) -> Reading:
        return decode((await client.request("echo", encode(reading), timeout=10)).data)

    if job.role == "listener":
        await client.subscribe("temperature", cb=take)
        await client.subscribe("echo", cb=answer)
        await client.flush()
        report_listening(job.port)
    elif job.scenario == "one way":
        await send_all(job, lambda reading: client.publish("temperature", encode(reading)))
    else:
        await send_all(job, ask)
    await stay_connected()


asyncio.run(main(read_job(Job)))
