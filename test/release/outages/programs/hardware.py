"""A tank for the manual's thermostat. It warms unless it is cooled, and prints each reading."""

import json
import os
from types import SimpleNamespace

cooler, pump = SimpleNamespace(value=False), SimpleNamespace(value=False)
tank = SimpleNamespace(celsius=float(os.environ["START_CELSIUS"]))


def read_celsius() -> float:
    tank.celsius += -0.5 if cooler.value else 0.125
    print(json.dumps({"celsius": tank.celsius, "isCooling": cooler.value}))
    return tank.celsius
