"""States in Python clients, with the calls of readers.js. Python has no handlers of kept values."""

import json
import os
import sys
from typing import Annotated

from plexo_connect import Neuron, Unit, connect_blocking
from pydantic import BaseModel, Field


class Reading(BaseModel):
    tank: str
    value: Annotated[float, Field(le=1000), Unit("°C")]


Setting = Neuron("Setting", "dev.brewery", Reading, keep="tank", durable=True)
states = {}


def show(entry):
    return f"{entry.value.value:g} ({entry.stale})" if entry.is_stale else entry.value.value


def follow(name, url, _is_shared):
    states[name] = connect_blocking(url).state(Setting)
    states[name].ready()


def read():
    return [
        {
            "name": f"state of {name}",
            "isHandler": False,
            "shown": {key: show(entry) for key, entry in state.entries().items()},
        }
        for name, state in states.items()
    ]


methods = {"follow": follow, "read": read}
for call in map(json.loads, sys.stdin):
    try:
        outcome = {"result": methods[call["method"]](*call["args"])}
    except Exception as error:
        outcome = {"error": repr(error)}
    print(json.dumps({"id": call["id"], **outcome}), flush=True)
os._exit(0)
