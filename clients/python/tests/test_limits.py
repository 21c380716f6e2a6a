"""After a drain, the whole of each byte limit is available again."""

import pytest
from support import READ_TOKEN, TOKEN, until

from plexo_connect import RefusedError, _outbox, _subscription, connect

# Exactly one number with one digit fits.
QUEUE_BYTES_MAX = _outbox._OVERHEAD_BYTES + 1


async def test_confirmed_messages_free_the_queue(server, types):
    async with connect(server.url, token=TOKEN, queue_bytes_max=QUEUE_BYTES_MAX) as sender:
        for number in range(3):
            await sender.transmit(types.count, number)
            await sender.flush()
        with pytest.raises(RefusedError, match="queue_bytes_max"):
            await sender.transmit(types.count, 10)


async def test_refused_messages_free_the_queue(server, types):
    async with connect(server.url, token=READ_TOKEN, queue_bytes_max=QUEUE_BYTES_MAX) as sender:
        for number in range(3):
            await sender.transmit(types.count, number)
            with pytest.raises(RefusedError):
                await sender.flush()


async def test_handled_messages_free_the_backlog(client, types, monkeypatch):
    monkeypatch.setattr(_subscription, "_BACKLOG_BYTES_MAX", 1)
    got = []
    subscription = client.react(types.count, got.append)
    await subscription.ready()
    for number in range(3):
        await client.transmit(types.count, number)
        await until(lambda number=number: number in got or subscription.gaps)
    assert got == [0, 1, 2]
