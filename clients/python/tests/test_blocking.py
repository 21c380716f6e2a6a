"""The client without asyncio."""

import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from queue import Queue
from threading import Barrier, Event

import pytest
from brewery import A, B
from support import TOKEN, needs_posix

from plexo_connect import AnswerError, Neuron, NoAnswerError, TransportError, connect_blocking


def test_a_state_follows_its_publisher(server, blocking, types):
    sensor = connect_blocking(server.url, token=TOKEN)
    sensor.transmit(types.heat, A)
    with blocking.state(types.heat) as state:
        changes = state.changes()
        next(each for each in changes if "A" in each)
        assert state.fresh("A") == A
        sensor.close()
        next(each for each in changes if each["A"].is_stale)
        assert (state.fresh("A"), state.entry("A").stale) == (None, "closed")
    assert len(list(changes)) == 1
    sensor.close()
    with pytest.raises(TransportError, match="closed"):
        sensor.transmit(types.heat, A)


def test_a_handler_can_block_and_use_its_client(blocking, types):
    seen = Queue()
    blocking.answer(types.cool, lambda asked: asked.tank).ready()
    blocking.react(
        types.heat, lambda value, metadata: seen.put((blocking.ask(types.cool, value), metadata))
    ).ready()
    blocking.transmit(types.heat, A)
    blocking.transmit(types.heat, B)
    (first, metadata), (second, _) = seen.get(), seen.get()
    assert (first, second) == ("A", "B")
    assert len(metadata.sender) == 16


@pytest.mark.parametrize("concurrency", [1, 3])
def test_requests_run_with_their_concurrency(blocking, types, concurrency):
    barrier, running = Barrier(concurrency), []

    def handle(_):
        running.append(None)
        barrier.wait()
        time.sleep(0.01)
        count = len(running)
        barrier.wait()
        running.pop()
        return str(count)

    blocking.answer(types.cool, handle, concurrency=concurrency).ready()
    with ThreadPoolExecutor(12) as pool:
        assert set(pool.map(lambda _: blocking.ask(types.cool, A), range(12))) == {f"{concurrency}"}


def test_an_expired_request_does_not_start_behind_a_blocked_handler(blocking, types):
    runs, gate = [], Event()
    blocking.answer(types.cool, lambda value: runs.append(value) or str(value == A and gate.wait()))
    blocking.ask(types.cool, B)
    for _ in range(3):
        with pytest.raises(NoAnswerError):
            blocking.ask(types.cool, A, timeout_ms=200)
    blocking.react(types.note, len).ready()
    gate.set()
    blocking.ask(types.cool, B)
    assert runs.count(A) <= 1


@pytest.mark.parametrize("error", [ValueError, StopIteration, SystemExit])
def test_a_handler_survives_its_error(blocking, types, error, caplog):
    def handle(value):
        if value == A:
            raise error
        return "on"

    blocking.answer(types.cool, handle)
    with pytest.raises(AnswerError, match="the responder's log has the reason"):
        blocking.ask(types.cool, A)
    assert error.__name__ in caplog.text
    assert blocking.ask(types.cool, B) == "on"


def test_closing_lets_a_handler_publish_and_reply(server, blocking, types):
    started, notes = Event(), Queue()
    blocking.react(types.note, notes.put).ready()

    def handle(_):
        started.set()
        time.sleep(0.2)
        pump.transmit(types.note, "stopped")
        return "done"

    with ThreadPoolExecutor() as pool, connect_blocking(server.url, token=TOKEN) as pump:
        pump.answer(types.cool, handle).ready()
        reply = pool.submit(blocking.ask, types.cool, A)
        started.wait()
    assert (reply.result(), notes.get()) == ("done", "stopped")


def test_closing_waits_for_a_handler_whose_request_has_ended(server, types):
    started, ended, steps = Event(), Event(), []

    def handle(_):
        started.set()
        ended.wait()
        time.sleep(0.2)
        steps.append("off")
        return "done"

    with connect_blocking(server.url, token=TOKEN) as pump, pump.answer(types.cool, handle):
        while not started.is_set():
            with pytest.raises(NoAnswerError):
                pump.ask(types.cool, A, timeout_ms=300)
        pump.react(types.note, len).ready()
        ended.set()
    assert steps == ["off"]


def test_closing_delivers_the_own_messages(server, types):
    seen = []
    with connect_blocking(server.url, token=TOKEN) as client:
        client.react(types.count, seen.append)
        client.transmit(types.count, 1)
    assert seen == [1]


def test_a_handler_can_close_its_client_and_still_reply(server, blocking, types):
    with connect_blocking(server.url, token=TOKEN, close_timeout_ms=600_000) as client:
        client.answer(types.cool, lambda _: client.close() or "closing").ready()
        assert blocking.ask(types.cool, A) == "closing"
        while client.is_connected:
            time.sleep(0.01)


@needs_posix
def test_a_forked_child_gets_an_error_and_the_parent_flushes_at_exit(server, blocking, types):
    program = f"""
import os, sys
from plexo_connect import Neuron, TransportError, connect_blocking
client = connect_blocking("{server.url}", token="{TOKEN}")
Count = Neuron("Count", "{types.namespace}", int)
state = client.state(Neuron("Level", "{types.namespace}", int, keep=True))
client.ready()
if os.fork() == 0:
    for call in (state.fresh, lambda: client.transmit(Count, 1)):
        try:
            call()
        except TransportError as error:
            print(error)
    sys.exit()
os.wait()
client.transmit(Count, 2)
"""
    seen = Queue()
    blocking.react(types.count, seen.put).ready()
    output = subprocess.check_output([sys.executable, "-c", program], text=True)
    assert output.count("connect in the child") == 2
    assert seen.get() == 2


def test_a_sleeper_needs_a_name_a_server_and_a_limit(server, types):
    with pytest.raises(ValueError, match="needs a name"):
        connect_blocking(server.url, sleeps=True)
    with pytest.raises(ValueError, match="ws://"):
        connect_blocking(server.mesh, name="probe", sleeps=True)
    with connect_blocking(server.url, token=TOKEN, name="probe", sleeps=True) as probe:
        with pytest.raises(ValueError, match="stale_after_ms"):
            probe.transmit(types.heat, A)
        probe.transmit(Neuron("Level", types.namespace, int, keep=True, stale_after_ms=1000), 1)
