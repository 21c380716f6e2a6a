"""`python clients.py URL ROLE TANK [MEAN UNIT]`. The sensors print what sensor.js prints."""

import asyncio
import itertools
import json
import math
import sys
import time
from pathlib import Path
from typing import Annotated

from plexo_connect import Client, Neuron, Question, Unit, connect
from pydantic import BaseModel

url, role, tank = sys.argv[1:4]
mean, unit = sys.argv[4:] or ("0", "°C")
options = {"token": Path("token").read_text().strip(), "name": f"{role}-{tank}"}
numbers = itertools.count()


class Reading(BaseModel):
    tank: str
    degrees: Annotated[float, Unit(unit)]
    number: int


class Command(BaseModel):
    tank: str
    number: int


Temperature = Neuron(
    "Temperature", "dev.brewery", Reading, keep="tank", stale_after_ms=10_000, history_ms=3_600_000
)
OpenValve = Question(
    Neuron("OpenValve", "dev.brewery", Command),
    Neuron("Opened", "dev.brewery", Command),
    key="tank",
)


async def measure(client: Client) -> None:
    monotonic_ms = time.monotonic() * 1000
    degrees = round(float(mean) + math.sin(monotonic_ms / 5_000), 3)
    reading = Reading(tank=tank, degrees=degrees, number=next(numbers))
    await client.transmit(Temperature, reading)
    print(json.dumps({**reading.model_dump(), "monotonicMs": monotonic_ms}))


async def probe() -> None:
    async with connect(url, **options) as client:
        while True:
            await measure(client)
            await asyncio.sleep(0.25)


async def wake() -> None:
    async with connect(url, **options, sleeps=True, close_timeout_ms=300_000) as client:
        await measure(client)


async def battery() -> None:
    """Each reading has a new client. In an outage the runs overlap, like those of cron."""
    runs = []
    while True:
        runs.append(asyncio.create_task(wake()))
        await asyncio.sleep(1.5)


def open_valve(command: Command) -> Command:
    print(json.dumps({"opened": command.number}))
    return command


async def service() -> None:
    async with connect(url, **options) as client:
        client.answer(OpenValve, open_valve, keys=[tank])
        tanks = client.state(Temperature)
        async for entries in tanks.changes():
            print(json.dumps({"fresh": "".join(sorted(filter(tanks.fresh, entries)))}))


asyncio.run({"probe": probe, "battery": battery, "service": service}[role]())
