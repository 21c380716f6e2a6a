"""A state behind a backlog, a new state, and leaked states."""

import asyncio
import threading

import pytest
from brewery import A, B, Reading
from support import until

from plexo_connect import Neuron, _state_source

WARM = Reading(tank="A", value=30)


@pytest.fixture
def wait_ms(monkeypatch):
    """Stop the clock of the states, and return a function that advances it."""
    times_ms = [_state_source.now_ms()]
    monkeypatch.setattr(_state_source, "now_ms", lambda: times_ms[-1])
    return lambda duration_ms: times_ms.append(times_ms[-1] + duration_ms)


@pytest.fixture
async def tanks(client, types):
    await client.transmit(types.heat, A)
    await client.transmit(types.heat, B)
    state = client.state(types.heat)
    await state.ready()
    await until(lambda: state.fresh("A") and state.fresh("B"))
    return state


def receive(state, op="entry"):
    state._source._receive({"op": op, "key": "A"}, WARM.model_dump_json().encode())


@pytest.mark.parametrize(("op", "last"), [("entry", WARM), ("removed", None)])
async def test_an_overdue_change_makes_its_key_stale_outside_handlers(
    client, types, tanks, wait_ms, op, last
):
    seen = []

    async def read_later(_):
        seen.append(tanks.fresh("A"))

    plain = client.react(types.count, lambda _: seen.append(tanks.fresh("A")))
    plain._receive({"op": "message"}, b"1")
    client.react(types.count, read_later)._receive({"op": "message"}, b"1")
    receive(tanks, op)
    wait_ms(3_499)
    assert tanks.fresh("A") == A
    wait_ms(1)
    assert tanks.fresh("A") is None
    assert {key: each.stale for key, each in tanks.entries().items()} == {"A": "delayed", "B": None}
    assert client.state(types.heat).entry("A").stale == "delayed"
    await client._channel.scheduler.finished()
    assert seen == [A, A]
    assert tanks.fresh("A") == last
    assert tanks._source._waiting == {}


async def test_an_overdue_repeat_leaves_its_key_fresh(client, types, tanks, wait_ms):
    receive(tanks)
    client.react(types.count, lambda _: None)._receive({"op": "message"}, b"1")
    receive(tanks)
    assert client._channel.scheduler.has_backlog
    wait_ms(4_000)
    assert tanks.fresh("A") == WARM


async def test_the_handlers_of_a_full_backlog_see_no_delay(client, types, tanks, wait_ms):
    seen = []
    subscription = client.react(types.count, lambda _: seen.append(tanks.fresh("A")))
    subscription._receive({"op": "message"}, b"1")
    receive(tanks)
    wait_ms(4_000)
    client._channel.scheduler.run_in_order(lambda: None, 64 * 2**20)
    assert seen == [A]


async def test_changes_yields_a_delayed_key(client, tanks, wait_ms, monkeypatch):
    monkeypatch.setattr(_state_source, "_DELAY_CHECK_SECONDS", 0)
    scheduler = client._channel.scheduler
    changes = tanks.changes()
    await anext(changes)
    # The backlog stays while another task has the turn to pause.
    async with scheduler._pausing:
        scheduler.add_message(lambda _: None, None)
        receive(tanks)
        wait_ms(4_000)
        async with asyncio.timeout(20):
            assert (await anext(changes))["A"].stale == "delayed"
    assert (await anext(changes))["A"].value == WARM
    await changes.aclose()


def test_only_the_handlers_of_a_blocking_client_see_no_delay(blocking, types, wait_ms):
    blocking.transmit(types.heat, A)
    blocking.flush()
    tanks = blocking.state(types.heat)
    tanks.ready()
    seen, has_read = [], threading.Event()
    subscription = blocking.react(
        types.count, lambda _: (seen.append(tanks.fresh("A")), has_read.set())
    )
    scheduler = blocking._client._channel.scheduler

    def start_backlog():
        subscription._command._receive({"op": "message"}, b"1")
        scheduler.add_message(lambda _: has_read.wait(20) and has_looked.wait(20) and None, None)
        receive(tanks._command)
        wait_ms(4_000)

    has_looked = threading.Event()
    blocking._portal._loop.call_soon_threadsafe(start_backlog)
    has_read.wait(20)
    stale = tanks.entry("A").stale
    has_looked.set()
    assert (seen, stale) == ([A], "delayed")


async def test_a_new_state_has_the_values_that_its_client_holds(client, types, tanks):
    assert client.state(types.heat).entries() == tanks.entries()
    with client.state(types.heat, keys=["B", "C"]) as some:
        assert (some.fresh("A"), some.fresh("B"), list(some.entries())) == (None, B, ["B"])
    assert some.entry("B").stale == "connection-lost"


async def test_a_new_state_does_not_list_a_part_of_its_keys(client, types, tanks):
    one = client.state(types.heat, keys=["A"])
    await one.ready()
    tanks.close()
    every = client.state(types.heat)
    assert (every.entries(), every.fresh("A")) == ({}, A)
    assert list(client.state(types.heat, keys=["A"]).entries()) == ["A"]


async def test_a_state_with_another_limit_or_schema_waits_for_its_snapshot(client, types, tanks):
    assert client.state(types.heat, stale_after_ms=1).entries() == {}
    assert client.state(Neuron("Heat", types.namespace, dict[str, str], keep=True)).entries() == {}


async def test_a_loop_gets_the_values_of_a_new_state_with_its_snapshot(client, types, tanks):
    changes = client.state(types.heat).changes()
    assert await anext(changes) == {}
    await changes.aclose()


async def test_only_leaked_states_cause_a_warning(client, types, caplog):
    in_use = [client.state(types.heat) for _ in range(120)]
    for _ in range(120):
        client.state(types.heat).close()
    assert caplog.messages == []
    for _ in range(220):
        client.state(types.heat).fresh("A")
    [warning] = caplog.messages
    assert warning.startswith(f"100 states of {types.heat.topic} were never closed")
    await in_use[0].ready()
