"""`python sensor.py URL ROOM VALUE UNIT`: a blocking loop with the output of ../sensor.js."""

import json
import sys
import time
from pathlib import Path
from select import select

from plexo_connect import connect_blocking
from readings import neurons_in

INTERVAL_SECONDS = 0.2

url, room, value, unit = sys.argv[1:]
neurons = neurons_in(unit)
counts = dict.fromkeys(neurons, 0)
is_sending = True

with connect_blocking(url, token=Path("token").read_text().strip(), name=room) as client:
    while True:
        if is_sending:
            for name, neuron in neurons.items():
                fields = {"room": room, "celsius": float(value), "number": counts[name]}
                client.transmit(neuron, neuron.model(**fields, trueMs=time.time() * 1000))
                counts[name] += 1
        has_command, _, _ = select([sys.stdin], [], [], INTERVAL_SECONDS)
        if has_command:
            if input() == "stop":
                is_sending = False
            print(json.dumps(counts))
