"""Answers each Foo with a Bar, as the responders among the examples of plexo do: pickled dataclasses of the
program that runs. Argument: URL.
"""

import asyncio
import sys
from dataclasses import dataclass
from typing import Any
from uuid import UUID

from plexo.codec.pickle_codec import PickleCodec
from plexo.neuron.neuron import Neuron
from plexo.plexus import Plexus

from exchange import open_ganglion, say
from forms import NAMESPACE


@dataclass
class Foo:
    message: str
    message_id: UUID
    message_num: int
    node_id: str


@dataclass
class Bar:
    foo_message_id: UUID
    node_id: str


async def main() -> None:
    foos = Neuron(Foo, NAMESPACE, PickleCodec())
    bars = Neuron(Bar, NAMESPACE, PickleCodec())
    plexus = Plexus([open_ganglion(sys.argv[1])])

    async def answer(foo: Foo, _neuron: Any, _reaction_id: Any) -> None:
        say("arrived", value=foo.message_num)
        await plexus.transmit(Bar(foo.message_id, "the original"), bars)

    await plexus.adapt(foos, [answer])
    await plexus.adapt(bars)
    say("listening")
    await asyncio.Event().wait()


asyncio.run(main())
