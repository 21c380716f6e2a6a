"""`python greeter.py NAME URL`: behaves like greeter.js."""

import json
import signal
import sys
import time

from plexo_connect import Neuron, connect_blocking

name, url = sys.argv[1:]
Hello = Neuron("Hello", "dev.lan", str)

signal.signal(signal.SIGTERM, lambda *_: sys.exit())
with connect_blocking(url) as client:
    client.react(Hello, lambda sender: print(json.dumps(sender), flush=True))
    while True:
        client.transmit(Hello, name)
        time.sleep(0.25)
