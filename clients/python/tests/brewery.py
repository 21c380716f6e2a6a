"""The types of the tests."""

from typing import Annotated

from pydantic import BaseModel

from plexo_connect import Neuron, Question, Unit


class Reading(BaseModel):
    tank: str
    value: Annotated[float, Unit("°C")]


class Brewery:
    def __init__(self, namespace):
        self.namespace = namespace
        self.heat = Neuron("Heat", namespace, Reading, keep="tank")
        self.count = Neuron("Count", namespace, int)
        self.note = Neuron("Note", namespace, str)
        self.cool = Question(Neuron("Cool", namespace, Reading), self.note, key="tank")


A = Reading(tank="A", value=11.4)
B = Reading(tank="B", value=7)
