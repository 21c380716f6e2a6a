"""The types of the brewery, written independently of those in TypeScript."""

from typing import Annotated

from plexo_connect import Neuron, Unit
from pydantic import BaseModel, Field

HISTORY_MS = 3_600_000


def neurons_in(unit: str) -> dict[str, Neuron]:
    class Reading(BaseModel):
        room: str
        celsius: Annotated[float, Unit(unit)]
        number: int
        true_ms: float = Field(alias="trueMs")

    return {
        "Kept": Neuron("Kept", "dev.brewery", Reading, keep="room", history_ms=HISTORY_MS),
        "Plain": Neuron("Plain", "dev.brewery", Reading, history_ms=HISTORY_MS),
    }
