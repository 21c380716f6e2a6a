"""`python service.py URL`: controls tank A, and prints the rooms that have a fresh reading."""

import asyncio
import sys
from pathlib import Path
from typing import Annotated

from plexo_connect import Neuron, Question, Unit, connect
from pydantic import BaseModel
from readings import neurons_in


class Target(BaseModel):
    tank: str
    celsius: Annotated[float, Unit("°C")]


SetTarget = Question(
    Neuron("SetTarget", "dev.brewery", Target), Neuron("Target", "dev.brewery", Target), key="tank"
)


def set_target(wanted: Target) -> Target:
    print(f"request: {wanted.tank} {wanted.celsius}")
    return Target(tank=wanted.tank, celsius=max(wanted.celsius, 4))


async def main() -> None:
    async with connect(sys.argv[1], token=Path("token").read_text().strip()) as client:
        client.answer(SetTarget, set_target, keys=["A"])
        rooms = client.state(neurons_in("°C")["Kept"])
        async for entries in rooms.changes():
            print("fresh:", " ".join(sorted(room for room in entries if rooms.fresh(room))))


asyncio.run(main())
