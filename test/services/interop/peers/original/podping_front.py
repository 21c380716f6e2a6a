"""A front of podpings: writes what it is told, and shows what the writer answers. Argument: URL."""

import asyncio
import os
import sys
from typing import Any

from plexo.plexus import Plexus
from podping_schemas.org.podcastindex.podping.podping_write import PodpingWrite

from exchange import next_command, open_ganglion, say
from podpings import TRANSACTION, WRITE, WRITE_ERROR, line_of_write


async def refused(error: Any, _neuron: Any, _reaction_id: Any) -> None:
    say("arrived", value={"refused": line_of_write(error.podpingWrite)})


async def announced(transaction: Any, _neuron: Any, _reaction_id: Any) -> None:
    for podping in transaction.podpings:
        for iri in podping.iris:
            write = {"medium": int(podping.medium), "reason": int(podping.reason), "iri": iri}
            say("arrived", value={"announced": write})


async def main() -> None:
    plexus = Plexus([open_ganglion(sys.argv[1])])
    await plexus.adapt(WRITE, [])
    await plexus.adapt(WRITE_ERROR, [refused])
    await plexus.adapt(TRANSACTION, [announced])
    say("listening")
    while (command := await next_command()) is not None:
        await plexus.transmit(PodpingWrite(**command["write"]), WRITE)
    # Like in exchange.py: closing would take ten seconds.
    os._exit(0)


asyncio.run(main())
