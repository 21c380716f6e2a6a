"""pyplexo with pydantic: its TCP pair, without a plexus, which would make it slower."""

import asyncio
import ipaddress

import zmq
from plexo.codec.string_codec import StringCodec
from plexo.ganglion.tcp_pair import GanglionZmqTcpPair
from plexo.namespace.namespace import Namespace
from plexo.neuron.neuron import Neuron

from measure import HOST, read_job, report_listening
from validated import Counter, Job, Reading, decode, encode, send_all, stay_connected

NEURON = Neuron(str, Namespace(["dev", "bench"]), StringCodec(), "Temperature")


async def listen(job: Job) -> None:
    ganglion = GanglionZmqTcpPair(bind_interface=HOST, port=0)
    counter = Counter(job)

    async def take(payload: bytes, *_: object) -> None:
        reading = counter.echo(decode(payload))
        if job.scenario == "round trip":
            await ganglion.transmit_encoded(encode(reading), NEURON)

    await ganglion.adapt(NEURON, raw_reactants=[take])
    report_listening(int(ganglion.socket.getsockopt_string(zmq.LAST_ENDPOINT).rpartition(":")[2]))
    await stay_connected()


async def connect(job: Job) -> None:
    ganglion = GanglionZmqTcpPair(peer=(ipaddress.ip_address(HOST), job.port))
    replies: asyncio.Queue[Reading] = asyncio.Queue()

    async def take(payload: bytes, *_: object) -> None:
        replies.put_nowait(decode(payload))

    async def send(reading: Reading) -> None:
        await ganglion.transmit_encoded(encode(reading), NEURON)
        if job.scenario == "round trip":
            await replies.get()

    await ganglion.adapt(NEURON, raw_reactants=[take])
    await send_all(job, send)
    await stay_connected()


given = read_job(Job)
asyncio.run(listen(given) if given.role == "listener" else connect(given))
