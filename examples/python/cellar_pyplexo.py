"""Publishes, subscribes and sends requests with pyplexo. Argument: port of the office."""

import asyncio
import ipaddress
import os
import sys
import uuid

from plexo.codec.json_codec import JsonCodec
from plexo.ganglion.tcp_pair import GanglionZmqTcpPair
from plexo.namespace.namespace import Namespace
from plexo.neuron.neuron import Neuron
from plexo.plexus import Plexus


def neuron(name, **fields):
    schema = {
        "$schema": "http://json-schema.org/draft-04/schema",
        "id": name.lower(),
        "title": name,
        "type": "object",
        "properties": {field: {"type": kind} for field, kind in fields.items()},
    }
    codec = JsonCodec.load_from_schema(schema, name)
    # Without the last argument, the topic would contain the name in lower case.
    return Neuron(codec.schema_class, Namespace(["dev", "brewery"]), codec, name)


Temperature = neuron("Temperature", tank="string", celsius="number")
Alert = neuron("Alert", text="string")
Stock = neuron("Stock", id="string", tank="string")
Level = neuron("Level", id="string", bottles="integer", error="string")


async def main(port):
    plexus = Plexus([GanglionZmqTcpPair(peer=(ipaddress.ip_address("127.0.0.1"), port))])
    alerts = asyncio.Queue()
    pending = {}

    async def on_alert(alert, _neuron, _reaction_id):
        alerts.put_nowait(alert.as_dict())

    async def on_level(level, _neuron, _reaction_id):
        if future := pending.pop(str(level.id), None):
            future.set_result(level.as_dict())

    async def ask(tank):
        request_id = str(uuid.uuid4())
        future = pending[request_id] = asyncio.get_running_loop().create_future()
        try:
            await plexus.transmit(Stock.type(id=request_id, tank=tank), Stock)
            return await asyncio.wait_for(future, timeout=10)
        finally:
            pending.pop(request_id, None)

    await plexus.adapt(Alert, [on_alert])
    await plexus.adapt(Level, [on_level])
    await plexus.adapt(Temperature)
    await plexus.adapt(Stock)

    await plexus.transmit(Temperature.type(tank="A", celsius=19.8), Temperature)
    print("alert:", (await alerts.get())["text"])

    for tank in ["A", "Z"]:
        reply = await ask(tank)
        print(f"tank {tank}:", reply.get("error") or f"{reply['bottles']} bottles")

    sys.stdout.flush()
    os._exit(0)  # A normal exit would block for ten seconds in pyplexo 1.0.0.


asyncio.run(main(int(sys.argv[1]) if sys.argv[1:] else 5580))
