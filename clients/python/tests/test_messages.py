"""Publishing, subscriptions and state."""

import asyncio
import sys
from enum import Enum
from typing import Annotated

import pytest
from brewery import A, B, Reading
from pydantic import BaseModel, create_model
from support import READ_TOKEN, TOKEN, until

from plexo_connect import Neuron, RefusedError, TransportError, Unit, connect, connect_blocking


async def test_a_burst_larger_than_the_queue_arrives_in_order(server, client, types):
    got = []
    await client.react(types.count, got.append).ready()
    async with connect(server.url, token=TOKEN, queue_bytes_max=100_000) as sender:
        await sender.ready()
        for number in range(10_000):
            await sender.transmit(types.count, number)
    await until(lambda: len(got) >= 10_000)
    assert got == list(range(10_000))


@pytest.mark.parametrize("failure", [KeyError, asyncio.CancelledError])
async def test_an_async_handler_runs_in_order_and_survives_a_failure(client, types, failure):
    got = []

    async def handle(number):
        await asyncio.sleep(0.02 if number == 0 else 0)
        if number == 1:
            raise failure
        got.append(number)

    client.react(types.count, handle)
    for number in range(4):
        await client.transmit(types.count, number)
    await until(lambda: len(got) == 3)
    assert got == [0, 2, 3]


async def test_a_blocked_handler_has_a_bounded_backlog(client, types):
    subscription = client.react(types.note, lambda _: asyncio.Event().wait())
    for _ in range(20):
        await client.transmit(types.note, "x" * 1_000_000)
    await until(lambda: subscription.gaps == 2)


async def test_a_state_follows_its_keys_until_it_is_closed(client, remote, types):
    await client.transmit(types.heat, A)
    await client.transmit(types.heat, B)
    await client.flush()
    with remote.state(types.heat, keys=["A"]) as state:
        await state.ready()
        changes = state.changes()
        assert list(await anext(changes)) == ["A"]
        assert (state.fresh("A"), state.entry("A").name) == (A, "cellar")
        await client.withdraw(types.heat, "A")
        assert await anext(changes) == {}
        await client.transmit(types.heat, A)
        await until(lambda: state.fresh("A"))
    assert [entries["A"].is_stale async for entries in changes] == [True]


class Positive(Reading):
    def model_post_init(self, _context):
        if self.value < 0:
            raise ValueError("it is negative")


async def test_an_unreadable_value_leaves_other_reasons_alone(server, client, remote, types):
    state = client.state(Neuron("Heat", types.namespace, Positive, keep="tank"))
    for tank, value in [("B", -1), ("C", 1)]:
        await client.transmit(types.heat, Reading(tank=tank, value=value))
    await until(lambda: state.fresh("C"))
    async with connect(server.url, token=TOKEN) as newer:
        await newer.transmit(types.heat, B)
        await until(lambda: state.fresh("B"))
    await until(lambda: state.entry("B").is_stale)
    assert state.entry("B").stale == "closed"


async def test_mismatch_none_refuses_another_unit(client, remote, types):
    class Fahrenheit(BaseModel):
        tank: str
        value: Annotated[float, Unit("°F")]

    state = client.state(Neuron("Heat", types.namespace, Reading, keep="tank", mismatch=None))
    await remote.transmit(types.heat, A)
    await until(lambda: state.fresh("A"))
    outdated = Neuron("Heat", types.namespace, Fahrenheit, keep="tank")
    await remote.transmit(outdated, Fahrenheit(tank="A", value=68))
    await until(lambda: state.entry("A").is_stale)
    assert state.entry("A").value == A


async def test_the_last_value_counts_if_none_stays_fresh(server, client, remote, types):
    state = client.state(Neuron("Heat", types.namespace, Positive, keep="tank"))
    brief = Neuron("Heat", types.namespace, Reading, keep="tank", stale_after_ms=1)
    await client.transmit(types.heat, A)
    await until(lambda: state.fresh("A"))
    await remote.transmit(brief, Reading(tank="A", value=-1))
    await until(lambda: state.entry("A").stale == "unreadable")
    async with connect(server.url, token=TOKEN) as last:
        await last.transmit(brief, Reading(tank="A", value=3))
        await until(lambda: state.entry("A").stale == "expired")
        assert state.entry("A").value.value == 3


async def test_another_unit_is_withheld(client, remote, types, caplog):
    class Fahrenheit(BaseModel):
        tank: str
        value: Annotated[float, Unit("°F")]

    got = []
    state = client.state(types.heat)
    await client.react(types.heat, got.append).ready()
    outdated = Neuron("Heat", types.namespace, Fahrenheit, keep="tank")
    await remote.transmit(outdated, Fahrenheit(tank="A", value=68))
    await remote.flush()
    await client.transmit(types.heat, B)
    await until(lambda: got and state.fresh("B") and "°F" in caplog.text)
    assert (got, state.fresh("A")) == ([B], None)


async def test_equal_neurons_do_not_use_up_the_limit_of_types(client, types):
    for number in range(1100):
        await client.transmit(Neuron("Count", types.namespace, int), number)
    await client.flush()


async def test_an_oversized_message_does_not_block_later_ones(client, remote, link, types):
    got = []
    await client.react(types.note, got.append).ready()
    with pytest.raises(RefusedError, match="4000002 bytes"):
        await remote.transmit(types.note, "x" * 4_000_000)
    link.cut()
    await until(lambda: not remote.is_connected)
    await remote.transmit(types.note, "x" * 4_000_000)
    await remote.transmit(types.note, "a\tb\n°")
    link.is_up = True
    with pytest.raises(RefusedError, match="4000002 bytes"):
        await remote.flush()
    assert await until(lambda: got) == ["a\tb\n°"]


@pytest.mark.parametrize("token", ["wrong", READ_TOKEN], ids=["wrong", "read-only"])
def test_a_script_learns_of_a_refusal(server, types, token):
    with pytest.raises(RefusedError) as caught, connect_blocking(server.url, token=token) as sensor:
        sensor.transmit(types.heat, A)
    assert caught.value.code == "forbidden"
    with pytest.raises(TransportError, match="closed"):
        sensor.transmit(types.heat, A)


async def test_a_sleeping_sensor_stays_fresh_beyond_the_limit_for_silence(server, client, types):
    state = client.state(types.heat)
    with connect_blocking(server.url, token=TOKEN) as sensor:
        sensor.transmit(types.heat, A)
        first = await until(lambda: state.entry("A"))
        await asyncio.sleep(10)
        assert (state.fresh("A"), state.entry("A").sender) == (A, first.sender)
    assert await until(lambda: state.entry("A").stale) == "closed"


@pytest.mark.parametrize("url", ["127.0.0.1:5590", "http://127.0.0.1", "ws://"])
def test_a_wrong_url_fails_at_once(url):
    with pytest.raises(ValueError, match="URL"):
        connect(url)


@pytest.mark.parametrize(
    ("ending", "status"),
    [
        ("with opening as sensor: sensor.transmit(count, 7); sys.exit()", 0),
        ("with opening as sensor: sensor.transmit(count, 7); raise OSError", 1),
        ("opening.__enter__().transmit(count, 7)", 0),
    ],
)
async def test_a_script_that_ends_at_once_delivers(server, client, types, ending, status):
    got = []
    await client.react(types.count, got.append).ready()
    script = f"""
import sys
from plexo_connect import Neuron, connect_blocking
count = Neuron("Count", "{types.namespace}", int)
opening = connect_blocking("{server.url}", token="{TOKEN}")
{ending}
"""
    process = await asyncio.create_subprocess_exec(sys.executable, "-c", script)
    assert await process.wait() == status
    assert await until(lambda: got) == [7]


async def test_leaving_the_block_waits_for_another_tasks_close(server, types):
    async with connect(server.url, token=TOKEN) as sensor:
        await sensor.transmit(types.count, 1)
        closing = asyncio.create_task(sensor.close())
        await asyncio.sleep(0)
    assert closing.result() is None


async def test_each_concurrent_flush_learns_of_a_refusal(server, types):
    async with connect(server.url, token=READ_TOKEN) as reader:
        await reader.transmit(types.count, 1)
        results = await asyncio.gather(reader.flush(), reader.flush(), return_exceptions=True)
    assert list(map(type, results)) == [RefusedError, RefusedError]


@pytest.mark.parametrize("key", [Enum("Tank", {"LEFT": "left"}, type=str).LEFT, 7.0])
async def test_the_value_of_a_key_field_names_its_key(client, types, key):
    level = Neuron("Level", types.namespace, create_model("Level", tank=type(key)), keep="tank")
    state = client.state(level, keys=[key])
    await client.transmit(level, level.model(tank=key))
    await until(lambda: state.fresh(key))
    with pytest.raises(ValueError, match="name the key"):
        await client.withdraw(level)
    await client.withdraw(level, key)
    await until(lambda: not state.entries())
