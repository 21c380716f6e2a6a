"""A node of the multicast ganglion, which does what each line of standard input tells.

The one argument, the lines and the messages are those of the program of ours.
"""

import asyncio
import ipaddress
import json
import os
import sys
import time
from typing import Any

from plexo.ganglion.plexo_multicast import GanglionPlexoMulticast, approval_neuron

from exchange import next_command
from forms import stranger

# OpenPGM prints warnings to standard output, in parts of lines. They are redirected to standard error.
LINES = os.fdopen(os.dup(1), "w")
os.dup2(2, 1)

PEERS_EVERY_SECONDS = 0.02


def say(event: str, **fields: Any) -> None:
    print(json.dumps({"event": event, **fields}), file=LINES, flush=True)


class Node:
    def __init__(self, given: Any) -> None:
        self.name = given["name"]
        self.ganglion = GanglionPlexoMulticast(
            bind_interface=given["interface"],
            multicast_cidr=ipaddress.ip_network(given["network"]),
            port=given["port"],
            heartbeat_interval_seconds=given["heartbeatIntervalMs"] / 1000,
        )
        # In plexo 1.0.0, startup() waits for its own end, so it never ends. Setting this private flag
        # before it starts avoids that, without a change of the package.
        self.ganglion._startup_done = True
        self.tasks = [
            asyncio.create_task(self.ganglion.startup()),
            asyncio.create_task(self.watch_peers()),
        ]

    async def watch_peers(self) -> None:
        said = None
        while True:
            # The number of peers whose answers it waits for.
            if (count := self.ganglion._num_peers) != said:
                said = count
                say("peers", count=count)
            await asyncio.sleep(PEERS_EVERY_SECONDS)

    async def adapt(self, type_name: str) -> None:
        neuron = stranger(type_name)
        started = time.monotonic()
        await self.ganglion.adapt(neuron, [self.show])
        milliseconds = round((time.monotonic() - started) * 1000)
        address = self.ganglion._synapses[neuron.name].multicast_address
        say("adapted", type=type_name, tookMs=milliseconds, address=str(address))

    async def show(self, text: str, neuron: Any, _reaction_id: Any) -> None:
        say("arrived", type=neuron.type_name_alias, text=text)

    async def send(self, type_name: str, texts: Any) -> None:
        for text in texts:
            await self.ganglion.transmit(f"{self.name} {text}", stranger(type_name))


async def main() -> None:
    node = Node(json.loads(sys.argv[1]))
    # startup() adapts this type last. A request for an address before that fails.
    while approval_neuron not in node.ganglion._transmitters:
        await asyncio.sleep(PEERS_EVERY_SECONDS)
    say("listening")
    while (command := await next_command()) is not None:
        if "adapt" in command:
            # The next command may arrive before the type has an address.
            node.tasks.append(asyncio.create_task(node.adapt(command["adapt"])))
        else:
            await node.send(command["type"], command["texts"])
    # Like in exchange.py: closing would take ten seconds.
    os._exit(0)


asyncio.run(main())
