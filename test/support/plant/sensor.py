"""A sensor with a private server. It runs one command for each line, and prints the result."""

import sys

from plexo_connect import Neuron, Question, connect_blocking
from pydantic import BaseModel


class Reading(BaseModel):
    tank: str
    celsius: float


Temperature = Neuron("Temperature", "dev.plant", Reading, keep="tank", history_ms=600_000)
SetPoint = Neuron("SetPoint", "dev.plant", Reading, keep="tank", durable=True)
Dose = Question(Neuron("Dose", "dev.plant", float), Neuron("Dosed", "dev.plant", float))
Recipe = Question(Neuron("Recipe", "dev.plant", str), Neuron("Steps", "dev.plant", str))

with connect_blocking(sys.argv[1], name="sensor") as client:
    set_points = client.state(SetPoint)
    client.answer(Dose, lambda litres: 2 * litres)
    for line in sys.stdin:
        command, argument = line.split()
        if command == "send":
            client.transmit(Temperature, Reading(tank="A", celsius=float(argument)))
            print("sent", flush=True)
        elif command == "ask":
            print(client.ask(Recipe, argument), flush=True)
        else:
            wanted = set_points.fresh(argument)
            print(wanted and wanted.celsius, flush=True)
