"""Programs whose main thread has returned."""

import os
import signal
import sys
import time
from contextlib import contextmanager
from queue import SimpleQueue
from subprocess import PIPE, Popen

from support import TOKEN, free_port, serve

from plexo_connect import connect_blocking

SENSOR = """
import sys, threading
from plexo_connect import Neuron, connect_blocking

url, namespace, token = sys.argv[1:]
client = connect_blocking(url, token=token or None, close_timeout_ms=60_000)
count = Neuron("Count", namespace, int)
client.react(Neuron("Note", namespace, str), lambda _: client.transmit(count, 0))

def refuse(_):
    raise RuntimeError("can't create new thread at interpreter shutdown")

def measure():
    threading.main_thread().join()
    threading.Thread.start = refuse  # As Python 3.12.1 does.
    for line in sys.stdin:
        match line.strip():
            case "flush":
                client.flush(timeout_ms=60_000)
            case reading:
                client.transmit(count, int(reading))
        print("done", flush=True)

threading.Thread(target=measure).start()
"""


@contextmanager
def start_sensor(url, types, token=""):
    command = [sys.executable, "-c", SENSOR, url, types.namespace, token]
    with Popen(command, stdin=PIPE, stdout=PIPE, text=True) as sensor:
        try:
            yield sensor
        finally:
            sensor.kill()


def perform(sensor, *steps):
    for step in steps:
        print(step, file=sensor.stdin, flush=True)
        assert sensor.stdout.readline() == "done\n"


def test_a_sensor_in_a_thread_loses_no_reading_when_its_server_restarts(tmp_path_factory, types):
    pair = f"pair://127.0.0.1:{free_port()}"
    folder = tmp_path_factory.mktemp("near")
    got = SimpleQueue()
    with (
        serve(tmp_path_factory.mktemp("far"), via=f"{pair}?bind") as far,
        connect_blocking(far.url, token=TOKEN) as reader,
    ):
        reader.react(types.count, lambda value: got.put(value)).ready()
        port = free_port()
        with start_sensor(f"ws://localhost:{port}", types, TOKEN) as sensor:
            perform(sensor, 1)
            with serve(folder, port, pair):
                perform(sensor, 2, "flush")
                assert [got.get(), got.get()] == [1, 2]
            perform(sensor, 3)
            with serve(folder, port, pair):
                perform(sensor, 4, "flush")
                assert [got.get(), got.get()] == [3, 4]
            # The worker ends too, so the client must reconnect while the program exits.
            perform(sensor, 5)
            sensor.stdin.close()
            with serve(folder, port, pair):
                assert sensor.wait() == 0
                assert got.get() == 5


def test_a_child_restarts_and_a_handler_runs_without_new_threads(
    server, blocking, types, child_pid
):
    got = []
    blocking.react(types.count, got.append).ready()
    with start_sensor(server.mesh, types) as sensor:
        perform(sensor, 1, "flush")
        os.kill(child_pid(), signal.SIGKILL)
        while 0 not in got:
            blocking.transmit(types.note, "hello")
            time.sleep(0.05)
        sensor.stdin.close()
        assert sensor.wait() == 0
