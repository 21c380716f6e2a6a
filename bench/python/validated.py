"""The model, the job and the clocks that all entrants of bench/python-client.ts share."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from typing import NamedTuple

from pydantic import BaseModel

from measure import done, report


class Reading(BaseModel):
    tank: str
    celsius: float
    number: int


class Job(NamedTuple):
    scenario: str
    role: str
    port: int
    token: str
    warm_up: int
    messages: int


def encode(reading: Reading) -> bytes:
    return reading.model_dump_json().encode()


def decode(payload: bytes) -> Reading:
    return Reading.model_validate_json(payload, strict=True)


class Counter:
    """Times the readings after the warm-up, and fails if one is missing."""

    def __init__(self, job: Job) -> None:
        self._job = job
        self._count = 0
        self._start_ns = 0

    def take(self, reading: Reading) -> None:
        if reading.number != self._count:
            raise SystemExit(f"received reading {reading.number} instead of {self._count}")
        self._count += 1
        if self._count == self._job.warm_up:
            self._start_ns = time.perf_counter_ns()
        if self._count == self._job.warm_up + self._job.messages:
            finish(time.perf_counter_ns() - self._start_ns)

    def echo(self, reading: Reading) -> Reading:
        self.take(reading)
        return reading


async def send_all(job: Job, send: Callable[[Reading], Awaitable[object]]) -> None:
    for number in range(job.warm_up + job.messages):
        await send(Reading(tank="A", celsius=11.4, number=number))
    finish(0)


def finish(elapsed_ns: int) -> None:
    """Unlike `report_done`, this lets the event loop send what it still holds."""
    done.set()
    report({"kind": "done", "elapsedNs": elapsed_ns})


async def stay_connected() -> None:
    await asyncio.Event().wait()
