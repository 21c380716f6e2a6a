"""Answers every Foo with a Bar."""

from typing import Any

from plexo.axon import Axon

from exchange import Exchange, next_command, run, say


async def respond(exchange: Exchange) -> None:
    form = exchange.form
    # An axon adapts when it first transmits. Bar must not be adapted here, before Foo: that would begin
    # to receive, and drop the Foos of a waiting sender as unknown.
    bars = Axon(form.bar, exchange.plexus)

    async def answer(foo: Any, _neuron: Any, _reaction_id: Any) -> None:
        say("arrived", value=form.line_of(foo))
        await bars.transmit(form.answer(foo, exchange.node_id))

    await exchange.plexus.adapt(form.foo, [answer])
    say("listening")
    # A responder gets no commands, so the next event is the end of its input.
    await next_command()


run(respond)
