"""A writer of podpings, as the Python one answers: an IRI with a space in it is refused, each other one
is announced in a transaction of its own. Argument: URL."""

import asyncio
import os
import sys
import time
from typing import Any

from plexo.plexus import Plexus
from podping_schemas.org.podcastindex.podping.hivewriter.podping_hive_transaction import (
    PodpingHiveTransaction,
)
from podping_schemas.org.podcastindex.podping.podping import Podping
from podping_schemas.org.podcastindex.podping.podping_write_error import (
    PodpingWriteError,
    PodpingWriteErrorType,
)

from exchange import next_command, open_ganglion, say
from podpings import TRANSACTION, WRITE, WRITE_ERROR, line_of_write


async def main() -> None:
    plexus = Plexus([open_ganglion(sys.argv[1])])

    async def write(podping_write: Any, _neuron: Any, _reaction_id: Any) -> None:
        say("arrived", value=line_of_write(podping_write))
        if " " in podping_write.iri:
            error = PodpingWriteError(
                podpingWrite=podping_write, errorType=PodpingWriteErrorType.invalidIri
            )
            await plexus.transmit(error, WRITE_ERROR)
            return
        podping = Podping(
            medium=podping_write.medium,
            reason=podping_write.reason,
            iris=[podping_write.iri],
            timestampNs=time.time_ns(),
            sessionId=2**64 - 1,
        )
        transaction = PodpingHiveTransaction(
            podpings=[podping], hiveTxId="0" * 40, hiveBlockNum=80_000_000
        )
        await plexus.transmit(transaction, TRANSACTION)

    await plexus.adapt(WRITE_ERROR, [])
    await plexus.adapt(TRANSACTION, [])
    await plexus.adapt(WRITE, [write])
    say("listening")
    while await next_command() is not None:
        pass
    # Like in exchange.py: closing would take ten seconds.
    os._exit(0)


asyncio.run(main())
