"""Saves, and the messages that overtake a stalled one."""

import asyncio
import json

import pytest
from brewery import A, Reading
from support import READ_TOKEN, until
from websockets.asyncio.server import serve

from plexo_connect import Neuron, RefusedError, TransportError, connect


@pytest.fixture
def target(types):
    return Neuron("Target", types.namespace, Reading, keep="tank", durable=True)


async def test_a_save_waits_for_the_store(remote, link, target):
    link.cut()
    await until(lambda: not remote.is_connected)
    saving = asyncio.create_task(remote.transmit(target, A))
    await asyncio.sleep(0.05)
    assert not saving.done()
    link.is_up = True
    await saving
    state = remote.state(target)
    await state.ready()
    assert state.fresh("A") == A


async def test_a_refused_save_raises_once(server, target):
    async with connect(server.url, token=READ_TOKEN) as reader:
        with pytest.raises(RefusedError):
            await reader.transmit(target, A)
        await reader.flush()


async def test_a_save_that_times_out_is_not_sent_later(remote, link, target):
    link.cut()
    await until(lambda: not remote.is_connected)
    with pytest.raises(TransportError, match="not saved within 10 ms") as unsent:
        await remote.transmit(target, A, timeout_ms=10)
    assert "may still" not in str(unsent.value)
    link.is_up = True
    state = remote.state(target)
    await state.ready()
    assert state.fresh("A") is None
    link.loses_replies = True
    with pytest.raises(TransportError, match="may still take effect"):
        await remote.transmit(target, A, timeout_ms=10)
    link.cut()


async def test_only_the_stalled_change_is_repeated_on_another_replica(types):
    connections = []

    async def replica(socket):
        numbers = []
        connections.append(numbers)
        await socket.recv()
        await socket.send('{"op":"welcome","seq":0,"messageBytesMax":1000,"binary":true}')
        async for frame in socket:
            headers = [json.loads(line.split("\t")[0]) for line in frame.splitlines() if line]
            numbers.extend(header["seq"] for header in headers if header["op"] == "publish")
            if connections == [[1, 2, 3]]:
                await socket.send('{"op":"ack","seq":0,"ahead":[2]}')
                await socket.close(1001)

    async with serve(
        replica, "127.0.0.1", 0, select_subprotocol=lambda _, offered: offered[0]
    ) as server:
        url = f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        async with connect(url, close_timeout_ms=10) as client:
            for count in range(3):
                await client.transmit(types.count, count)
            await until(lambda: len(connections) == 2 and 3 in connections[1])
            assert connections[1] == [1, 3]
            with pytest.raises(TransportError, match="may still take effect"):
                await client.close()
