"""Sends a confirmed job for each call of ../settings/program.ts. It takes a URL and a token."""

import json
import os
import sys

from plexo_connect import Neuron, connect_blocking

Sample = Neuron("Sample", "dev.brewery", dict)
client = connect_blocking(sys.argv[1], token=sys.argv[2])

for call in map(json.loads, sys.stdin):
    reading, timeout_ms = call["args"]
    try:
        outcome = {"result": client.transmit(Sample, reading, confirm=True, timeout_ms=timeout_ms)}
    except Exception as error:
        outcome = {"error": repr(error)}
    print(json.dumps({"id": call["id"], **outcome}), flush=True)
os._exit(0)
