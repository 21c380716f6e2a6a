"""Lost connections and absent servers."""

import asyncio
import sys

import pytest
from brewery import A, B, Reading
from support import TOKEN, serve, until

from plexo_connect import Neuron, RefusedError, TransportError, connect, connect_blocking
from plexo_connect._lines import now_ms


async def test_a_sensor_starts_before_its_server_and_sends_ages(client, link, types):
    link.cut()
    state = client.state(types.heat)
    async with connect(link.url, token=TOKEN) as sensor:
        await sensor.transmit(types.heat, A)
        await asyncio.sleep(0.5)
        link.is_up = True
        assert (await until(lambda: state.entry("A"))).age_ms >= 490


async def test_a_full_queue_and_unconfirmed_messages_are_errors(link, types):
    link.cut()
    async with connect(link.url, queue_bytes_max=600, close_timeout_ms=100) as sensor:
        await sensor.transmit(types.count, 1)
        await sensor.transmit(types.count, 2)
        with pytest.raises(RefusedError, match="queue_bytes_max"):
            await sensor.transmit(types.count, 3)
        with pytest.raises(TransportError, match="unconfirmed messages: 2"):
            await sensor.close()


async def test_a_lost_confirmation_and_a_restore_double_nothing(client, remote, link, types):
    got = []
    await client.react(types.heat, got.append).ready()
    link.loses_replies = True
    await remote.transmit(types.heat, A)
    await until(lambda: got)
    link.cut()
    await remote.transmit(types.heat, B)
    link.is_up = True
    await until(lambda: B in got)
    assert got == [A, B]


async def test_a_value_is_not_fresh_before_the_queue_has_arrived(client, remote, link, types):
    state = client.state(types.heat)
    await remote.transmit(types.heat, A)
    await remote.flush()
    await until(lambda: state.fresh("A"))
    link.cut()
    await until(lambda: state.entry("A").stale and not remote.is_connected)
    seen = []
    await client.react(types.count, lambda _: seen.append(state.entries())).ready()
    await remote.transmit(types.heat, B)
    for count in range(3_000):
        await remote.transmit(types.count, count)
    await remote.withdraw(types.heat, "A")
    link.is_up = True
    await until(lambda: len(seen) == 3_000 and state.fresh("B") and state.entry("A") is None)
    assert list(state.entries()) == ["B"]
    assert [entries for entries in seen if "A" in entries and not entries["A"].is_stale] == []


async def test_a_reader_is_stale_and_then_catches_up(client, remote, link, types):
    got = []
    subscription = remote.react(types.count, got.append)
    state = remote.state(types.heat)
    await client.transmit(types.heat, A)
    # A server that has just started completes its snapshot later.
    await until(lambda: state.fresh("A") and state.is_complete)
    link.cut()
    assert await until(lambda: state.entry("A").stale) == "connection-lost"
    await client.withdraw(types.heat, "A")
    await client.transmit(types.heat, B)
    await client.flush()
    link.is_up = True
    await state.ready()
    assert (list(state.entries()), subscription.gaps) == (["B"], 1)
    await client.transmit(types.count, 1)
    assert await until(lambda: got) == [1]


async def test_a_queued_withdrawal_leaves_a_newer_setting(client, remote, link, types):
    target = Neuron("Target", types.namespace, Reading, keep="tank", durable=True)
    link.cut()
    await until(lambda: not remote.is_connected)

    async def withdraw():
        await remote.withdraw(target, "A")
        await remote.flush()

    withdrawing = asyncio.create_task(withdraw())
    await asyncio.sleep(0.5)
    await client.transmit(target, A)
    await client.flush()
    link.is_up = True
    with pytest.raises(RefusedError, match="a newer one was set"):
        await withdrawing
    state = client.state(target)
    assert await until(lambda: state.fresh("A")) == A


async def test_an_incomplete_snapshot_leaves_only_the_unknown_keys(client, remote, link, types):
    state = remote.state(types.heat)
    await client.transmit(types.heat, A)
    await client.transmit(types.heat, B)
    await until(lambda: state.fresh("A") and state.fresh("B"))
    link.cut()
    await until(lambda: state.entry("A").stale)
    # The tokens of plexo serve cannot be limited to keys.
    state._source._receive({"op": "ready", "isComplete": False, "unknownKeys": ["B"]}, b"")
    assert list(state.entries()) == ["B"]


async def test_a_later_ready_removes_the_keys_that_were_unknown(client, remote, link, types):
    state = remote.state(types.heat)
    await client.transmit(types.heat, A)
    await until(lambda: state.fresh("A"))
    link.cut()
    await until(lambda: state.entry("A").stale)
    state._source._receive({"op": "ready", "isComplete": False, "unknownKeys": ["A"]}, b"")
    assert list(state.entries()) == ["A"]
    state._source._receive({"op": "ready", "isComplete": False, "unknownKeys": []}, b"")
    assert state.entries() == {}


async def test_a_new_server_gets_the_kept_values(remote, link, types, tmp_path):
    await remote.transmit(types.heat, B)
    await remote.transmit(types.heat, A)
    await remote.withdraw(types.heat, "B")
    await remote.flush()
    with serve(tmp_path) as successor:
        link.cut()
        link.port, link.is_up = successor.port, True
        async with connect(successor.url, token=TOKEN) as reader:
            state = reader.state(types.heat)
            assert await until(lambda: state.fresh("A")) == A
            assert state.entry("B") is None


async def test_a_silent_link_counts_as_lost(remote, link, monkeypatch):
    monkeypatch.setattr("plexo_connect._connection.SILENCE_SECONDS_MAX", 1)
    link.loses_replies = True
    await until(lambda: not remote.is_connected)


async def test_a_state_is_stale_directly_after_a_suspend(client, types, monkeypatch):
    state = client.state(types.heat)
    await client.transmit(types.heat, A)
    await until(lambda: state.fresh("A"))
    monkeypatch.setattr("plexo_connect._channel.now_ms", lambda: now_ms() + 3_600_000)
    assert (state.fresh("A"), state.entries()["A"].stale) == (None, "connection-lost")


async def test_a_script_that_loses_its_message_does_not_exit_with_success(link, types):
    def script():
        with connect_blocking(link.url, close_timeout_ms=50) as sensor:
            sensor.transmit(types.count, 1)
            sys.exit()

    link.cut()
    with pytest.raises(TransportError, match="unconfirmed messages: 1"):
        await asyncio.to_thread(script)


async def test_a_publisher_goes_on_while_the_server_confirms_nothing(
    remote, link, types, monkeypatch
):
    monkeypatch.setattr("plexo_connect._outbox._STALL_SECONDS", 0.05)
    # A server that waits for its stream still confirms marks.
    monkeypatch.setattr(remote._shares, "is_free", lambda *_: True)
    monkeypatch.setattr(remote._outbox, "_window_bytes", 2**18)
    link.loses_replies = True
    for _ in range(10):
        await remote.transmit(types.note, "x" * 100_000)
    assert remote.is_connected
    link.cut()
    link.is_up = True
    await remote.flush()
