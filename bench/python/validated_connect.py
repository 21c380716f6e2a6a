"""plexo_connect with its default options, through `plexo serve`."""

import asyncio
from functools import partial

from plexo_connect import Neuron, Question, connect

from measure import HOST, read_job, report_listening
from validated import Counter, Job, Reading, send_all, stay_connected

Temperature = Neuron("Temperature", "dev.bench", Reading)
Echo = Question(Neuron("Echo", "dev.bench", Reading), Neuron("Echoed", "dev.bench", Reading))


async def main(job: Job) -> None:
    async with connect(f"ws://{HOST}:{job.port}", token=job.token) as client:
        await client.ready()
        if job.role == "listener":
            counter = Counter(job)
            await client.react(Temperature, counter.take).ready()
            await client.answer(Echo, counter.echo).ready()
            report_listening(job.port)
        elif job.scenario == "one way":
            await send_all(job, partial(client.transmit, Temperature))
        else:
            await send_all(job, partial(client.ask, Echo))
        await stay_connected()


asyncio.run(main(read_job(Job)))
