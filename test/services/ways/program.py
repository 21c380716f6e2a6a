"""A blocking client that runs the calls of python-driver.ts, each in its own thread."""

import itertools
import json
import os
import sys
import threading
from concurrent.futures import Future
from typing import Annotated

from formats import FORMAT, failure_of, model_and_codec, reading_of, value_of
from plexo_connect import AnswerError, Neuron, Question, Unit, connect_blocking
from pydantic import BaseModel, Field, field_validator


class Reading(BaseModel):
    tank: str
    value: Annotated[float, Field(le=1000), Unit("°C")]


class CheckedReading(BaseModel):
    tank: Annotated[str, Field(pattern=r"\d$")]
    value: Annotated[float, Field(le=30), Unit("°C")]

    @field_validator("value")
    @classmethod
    def refine(cls, value):
        if value == 13:
            raise ValueError("must not be 13")
        return value


types = {}


def declare(name, namespace="dev.brewery", model=Reading, form=FORMAT, layout="reading", **options):
    is_keyless = form in ("bytes", "text")
    model, codec = model_and_codec("json" if is_keyless and options else form, model, layout)
    neuron = Neuron(name, namespace, model, codec=codec, **options)
    types[neuron.topic] = neuron
    return neuron


declare("Probe")
declare("Sample")
declare("Hourly", keep="tank", stale_after_ms=3_600_000)
declare("Brief", keep="tank", stale_after_ms=5_000)
declare("Setting", keep="tank", durable=True)
declare("Limit", keep="tank", durable=True)
Heat = declare("Heat", keep="tank")
Cool = Question(declare("Cool"), declare("Cooled"))
questions = {Cool.asked.topic: Cool}

# The types of serve/formats.js. The setting is the outdated one.
sources, forms = ("dev.declared", "dev.announced"), ("json", "msgpack", "cbor", "protobuf")
for source, form in itertools.product(sources, forms):
    declare("Sample", source, CheckedReading, form)
    declare("Setting", source, Reading, form, keep="tank", durable=True)
    asked = declare("Cool", source, CheckedReading, form)
    questions[asked.topic] = Question(asked, declare("Cooled", source, Reading, form, "reply"))

output_lock = threading.Lock()
call_ids = itertools.count()
handler_results = {}


def send(**line):
    with output_lock:
        print(json.dumps(line, default=reading_of), flush=True)


def call_handler(handler, reading):
    call_id = next(call_ids)
    future = handler_results[call_id] = Future()
    send(id=call_id, call={"handler": handler, "reading": reading_of(reading)})
    line = future.result()
    if "error" in line:
        raise RuntimeError(line["error"])
    return line.get("result")


def unchecked(topic, reading):
    return value_of(types[topic].model, reading)


def show(entry):
    shown = {"value": entry.value, "isStale": entry.is_stale}
    return {**shown, "reason": entry.stale} if entry.is_stale else shown


class Program:
    def connect(self, url, token, sleeps):
        self.client = connect_blocking(
            url, name="device", token=token, sleeps=sleeps, close_timeout_ms=60_000
        )
        self.heat = None

    def transmit(self, topic, readings):
        for reading in readings:
            timeout_ms = 60_000 if types[topic].durable else None
            self.client.transmit(types[topic], unchecked(topic, reading), timeout_ms=timeout_ms)

    def withdraw(self, topic, key):
        self.client.withdraw(types[topic], key)

    def flush(self):
        self.client.flush(timeout_ms=60_000)

    def react(self, topic, handler):
        self.client.react(types[topic], lambda reading: call_handler(handler, reading)).ready()

    def state(self):
        if self.heat is None:
            self.heat = self.client.state(Heat)
            self.heat.ready()
        return {key: show(entry) for key, entry in self.heat.entries().items()}

    def ask(self, topic, reading, timeout_ms):
        request = unchecked(topic, reading)
        try:
            return reading_of(self.client.ask(questions[topic], request, timeout_ms=timeout_ms))
        except AnswerError as error:
            error.data = failure_of(questions[topic].asked.codec.name, error.data)
            raise

    def answer(self, handler):
        def reply(reading):
            return unchecked(Cool.answered.topic, call_handler(handler, reading))

        self.client.answer(Cool, reply).ready()

    def close(self):
        self.client.close()


def run(program, line):
    try:
        send(id=line["id"], result=getattr(program, line["method"])(*line["args"]))
    except Exception as error:
        details = {name: getattr(error, name, None) for name in ("reason", "data")}
        send(id=line["id"], error={"name": type(error).__name__, "message": str(error), **details})


def main():
    program = Program()
    for line in map(json.loads, sys.stdin):
        if "method" in line:
            threading.Thread(target=run, args=(program, line)).start()
        else:
            handler_results.pop(line["id"]).set_result(line)
    # The test has gone, so running handlers would wait for ever.
    os._exit(1)


main()
