"""Messages that overtake a stalled save."""

import json

import pytest
from support import until
from websockets.asyncio.server import serve

from plexo_connect import TransportError, connect


async def test_only_the_stalled_change_is_repeated_on_another_replica(types):
    connections = []

    async def replica(socket):
        numbers = []
        connections.append(numbers)
        await socket.recv()
        await socket.send('{"op":"welcome","seq":0,"messageBytesMax":1000}')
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
