"""A full link, and what closing waits for."""

import asyncio

import pytest
from support import TOKEN, until

from plexo_connect import TransportError, _connection, _linger, connect

IMAGE = "x" * 300_000


async def test_a_stop_passes_the_images_whose_transmit_waits(client, remote, link, types):
    got = []
    await client.react(types.note, lambda _: got.append("image")).ready()
    await client.react(types.count, got.append).ready()
    link.is_flowing.clear()
    sending = [asyncio.create_task(remote.transmit(types.note, IMAGE))]
    await asyncio.sleep(0.4)
    sending += [asyncio.create_task(remote.transmit(types.note, IMAGE)) for _ in range(5)]
    await asyncio.sleep(0)
    await remote.transmit(types.count, 1)
    link.is_flowing.set()
    await asyncio.gather(*sending)
    await until(lambda: len(got) == 7)
    assert got.index(1) == 1


async def test_a_burst_of_tasks_keeps_its_order_across_types(client, remote, types):
    got = []
    await client.react(types.note, lambda _: got.append("image")).ready()
    await client.react(types.count, got.append).ready()
    images = [remote.transmit(types.note, IMAGE) for _ in range(5)]
    await asyncio.gather(*images, remote.transmit(types.count, 1))
    await until(lambda: len(got) == 6)
    assert got.index(1) == 5


async def test_a_long_payload_keeps_its_characters_in_both_directions(client, types):
    got, sent = [], ["🍺" * 100_000, "°" + "🍺" * 100_000]
    await client.react(types.note, got.append).ready()
    for text in sent:
        await client.transmit(types.note, text)
    await until(lambda: len(got) == 2)
    assert got == sent


async def test_close_waits_while_the_server_takes_data(client, link, types, monkeypatch):
    monkeypatch.setattr(_linger, "IDLE_MS", 1_500)
    got = []
    await client.react(types.note, got.append).ready()
    link.cut()
    async with connect(link.url, token=TOKEN) as sensor:
        for _ in range(8):
            await sensor.transmit(types.note, IMAGE)
        link.is_up, link.pause_seconds = True, 0.05
    await until(lambda: len(got) == 8)


async def test_close_gives_up_without_progress(link, types, monkeypatch):
    monkeypatch.setattr(_linger, "IDLE_MS", 50)
    link.cut()
    with pytest.raises(TransportError, match="unconfirmed messages: 1"):
        async with connect(link.url, token=TOKEN) as sensor:
            await sensor.transmit(types.count, 1)


async def test_a_quiet_client_speaks_without_a_ping(remote, link, monkeypatch):
    monkeypatch.setattr(_connection, "_QUIET_SECONDS_MAX", 1)
    await asyncio.sleep(0.1)
    link.loses_replies = True
    count = link.request_count
    await until(lambda: link.request_count > count)
    assert remote.is_connected
