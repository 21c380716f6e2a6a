"""`flush` after `react` and `answer`."""

import asyncio

import pytest
from brewery import A
from support import READ_TOKEN, TOKEN, until

from plexo_connect import TransportError, connect


async def flush_late(client, link):
    """The link stalls at first, so an early return leaves the server without the handler."""
    link.is_flowing.clear()
    asyncio.get_running_loop().call_later(0.3, link.is_flowing.set)
    await client.flush()
    assert link.is_flowing.is_set()


async def test_a_request_after_a_flush_finds_the_responder(client, link, types):
    async with connect(link.url, token=TOKEN) as device:
        device.answer(types.cool, lambda _: "cooling")
        await flush_late(device, link)
        assert await client.ask(types.cool, A) == "cooling"


async def test_a_message_after_a_flush_reaches_the_subscription(client, remote, link, types):
    received = []
    remote.react(types.count, received.append)
    await flush_late(remote, link)
    await client.transmit(types.count, 1)
    await until(lambda: received == [1])


async def test_a_flush_raises_until_the_server_has_a_handler(link, types):
    link.cut()
    async with connect(link.url, token=TOKEN) as device:
        device.react(types.count, print)
        device.answer(types.cool, str)
        with pytest.raises(TransportError, match="unconfirmed subscriptions and responders: 2"):
            await device.flush(timeout_ms=100)
        link.is_up = True
        await device.flush()


async def test_a_flush_during_an_outage_ignores_an_accepted_handler(remote, link, types):
    await remote.react(types.count, print).ready()
    link.cut()
    await until(lambda: not remote.is_connected)
    await remote.flush(timeout_ms=100)


async def test_a_flush_ignores_a_closed_handler(link, types):
    link.cut()
    async with connect(link.url, token=TOKEN) as device:
        subscription = device.react(types.count, print)
        asyncio.get_running_loop().call_later(0.1, subscription.close)
        await device.flush()


async def test_a_flush_ends_with_the_refusal_of_a_handler(server, types, caplog):
    async with connect(server.url, token=READ_TOKEN) as reader:
        reader.answer(types.cool, str)
        await reader.flush()
        assert f"{types.cool.asked.topic} is refused" in caplog.text
