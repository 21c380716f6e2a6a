"""The types of zod-types.js in pydantic."""

from datetime import date, datetime
from enum import Enum, IntEnum
from typing import Annotated, Any, Literal
from uuid import UUID, uuid4

from plexo_connect import Bytes, Unit
from pydantic import BaseModel, Field, RootModel

Celsius = Annotated[float, Unit("°C")]

OPTIONS = {
    "Reading": {"keep": "tank", "stale_after_ms": 60_000},
    "Counter": {"keep": "id"},
    "Aliases": {"keep": "tank_id"},
    "Mode": {"keep": "mode"},
    "Batch": {"keep": "id"},
    "Command": {"keep": "kind"},
    "Day": {"keep": True},
}


class Reading(BaseModel):
    tank: str
    value: Celsius


class Counter(BaseModel):
    id: int
    total: int


class Limits(BaseModel):
    level: Annotated[float, Unit("%"), Field(ge=0, le=100)]


class Label(BaseModel):
    text: str = Field(min_length=2, max_length=40)


class Code(BaseModel):
    code: str = Field(pattern=r"^[A-Z]\d+$")


class Unset(BaseModel):
    value: Celsius | None = None


class Nullable(BaseModel):
    value: Annotated[float | None, Unit("°C")]


class Nullish(BaseModel):
    on: bool | None = None


class Probe(BaseModel):
    depth: Annotated[float, Unit("m")]
    note: str | None = None


class Defaults(BaseModel):
    tries: int = 3
    tags: list[str] = Field(default_factory=list)
    probe: Probe = Probe(depth=1)
    mode: Literal["on", "off"] = "on"


class Aliases(BaseModel):
    tank_id: str = Field(alias="tank-id")
    source: str = Field(alias="from")
    max_level: float = Field(alias="maxLevel")


class Switch(Enum):
    ON = "on"
    OFF = "off"


class Mode(BaseModel):
    mode: Switch


class Photo(BaseModel):
    jpeg: Bytes


class Stage(BaseModel):
    stage: Literal[1, 2, 3]


class Phase(IntEnum):
    OFF = 0
    PRE_HEAT = 1
    COOL = 2


class Program(BaseModel):
    step: Phase


class Moment(BaseModel):
    at: datetime


class Day(BaseModel):
    day: date


class Batch(BaseModel):
    id: UUID = Field(default_factory=uuid4)


class Series(BaseModel):
    values: list[Celsius]


class Grid(BaseModel):
    rows: list[list[int]]


class Pair(BaseModel):
    pair: tuple[str, Celsius]


class ByTank(BaseModel):
    tanks: dict[str, Celsius]


class Nested(BaseModel):
    probes: list[Probe]


class Either(BaseModel):
    value: float | str | bool


class Heat(BaseModel):
    kind: Literal["heat"]
    target: Celsius


class Stop(BaseModel):
    kind: Literal["stop"]
    reason: str | None = None


class Step(BaseModel):
    command: Heat | Stop = Field(discriminator="kind")


class Command(RootModel):
    root: Heat | Stop = Field(discriminator="kind")


class Tree(BaseModel):
    name: str
    children: list["Tree"]


class Loose(BaseModel, extra="allow"):
    data: Any
