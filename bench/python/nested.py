"""A sender or a subscriber of nested JSON in a `Team`; see bench/python-client/nested.ts."""

import asyncio
import json
import sys
from collections.abc import Awaitable, Callable

from pydantic import BaseModel


class Position(BaseModel):
    x: float
    y: float


class Detection(BaseModel):
    label: str
    score: float
    position: Position
    tags: list[str]
    note: str | None = None


class Frame(BaseModel):
    camera: str
    detections: list[Detection]


Send = Callable[[Frame], Awaitable[object]]
job = json.loads(sys.argv[1])
arrivals: asyncio.Queue[None] = asyncio.Queue()


def frame_of(byte_count: int, has_unset: bool) -> Frame:
    note = {} if has_unset else {"note": "ok"}
    detections = [
        Detection(
            label=f"bottle-{index}",
            score=index % 97 / 100,
            position=Position(x=index + 0.5, y=index / 4),
            tags=["full", "capped"],
            **note,
        )
        for index in range(byte_count // 100)
    ]
    return Frame(camera="filler", detections=detections)


async def follow_loads(send: Send) -> None:
    print("ready", flush=True)
    while line := await asyncio.to_thread(sys.stdin.readline):
        load = json.loads(line)
        frame = frame_of(load["bytes"], load["hasUnset"])
        for _ in range(load["count"]):
            await (send(frame) if job["role"] == "sender" else arrivals.get())
        print("done", flush=True)


async def with_plexo() -> None:
    from plexo_connect import Neuron, connect

    neuron = Neuron("Frame", "dev.bench", Frame)
    async with connect(f"ws://127.0.0.1:{job['port']}", token=job["token"]) as client:
        await client.ready()
        if job["role"] == "subscriber":
            await client.react(neuron, lambda _: arrivals.put_nowait(None)).ready()
        await follow_loads(lambda frame: client.transmit(neuron, frame))


async def with_nats() -> None:
    import nats
    from nats.aio.msg import Msg

    client = await nats.connect(f"nats://127.0.0.1:{job['port']}")

    async def take(message: Msg) -> None:
        Frame.model_validate_json(message.data, strict=True)
        arrivals.put_nowait(None)

    async def send(frame: Frame) -> None:
        payload = frame.model_dump_json(exclude_unset=True).encode()
        # Like plexo, refuse a model that was changed into an invalid one.
        Frame.model_validate_json(payload, strict=True)
        await client.publish("frame", payload)

    if job["role"] == "subscriber":
        await client.subscribe("frame", cb=take)
        await client.flush()
    await follow_loads(send)


asyncio.run(with_plexo() if job["library"] == "plexo" else with_nats())
