"""Jobs: messages with `confirm`, through `plexo serve` to a real NATS stream."""

import asyncio
import json
import math
import os
import re
import signal
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from secrets import token_hex

import pytest
from brewery import A, Brewery
from support import READ_TOKEN, ROOT, TOKEN, free_port, needs_posix, serve, until

from plexo_connect import Neuron, RefusedError, TransportError, _jobs, connect, connect_blocking

pytestmark = needs_posix

FIND_NATS = """
const nats = await import("./build/test/support/set-up/nats-server.js");
const isSystem = process.env.TEST_NATS === "system";
console.log((await (isSystem ? nats.setUpNatsServer() : nats.setUpCurrentNatsServer())).file);
"""
DOUBT = "may have been stored"


class Nats:
    def __init__(self, process, port):
        self.url = f"nats://127.0.0.1:{port}?stream=JOBS"
        self._process = process
        self._port = port

    @contextmanager
    def paused(self):
        self._process.send_signal(signal.SIGSTOP)
        # On a busy machine, its other threads keep running for a while.
        os.waitpid(self._process.pid, os.WUNTRACED)
        try:
            yield
        finally:
            self._process.send_signal(signal.SIGCONT)

    def count(self, neuron):
        """Ask NATS itself how many messages of the type its stream has."""
        request = json.dumps({"subjects_filter": neuron.topic})
        with socket.create_connection(("127.0.0.1", self._port)) as connection:
            publish = f"PUB $JS.API.STREAM.INFO.JOBS reply {len(request)}\r\n{request}\r\n"
            connection.sendall(f"CONNECT {{}}\r\nSUB reply 1\r\n{publish}".encode())
            with connection.makefile() as lines:
                info = json.loads(next(line for line in lines if line.startswith("{")))
        return info["state"].get("subjects", {}).get(neuron.topic, 0)


@pytest.fixture(scope="module")
def nats(tmp_path_factory):
    find = ["node", "--input-type=module", "--eval", FIND_NATS]
    program = subprocess.check_output(find, cwd=ROOT, text=True).splitlines()[-1]
    port, folder = free_port(), tmp_path_factory.mktemp("nats")
    command = [program, "--addr=127.0.0.1", f"--port={port}", "--jetstream", f"--sd={folder}"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
        try:
            assert any("Server is ready" in line for line in process.stderr)
            yield Nats(process, port)
        finally:
            process.kill()


@pytest.fixture(scope="module")
def server(nats, tmp_path_factory):
    with serve(tmp_path_factory.mktemp("server"), via=nats.url) as running:
        with connect_blocking(running.url, token=TOKEN) as first:
            first.transmit(Brewery("test.start").count, 0, confirm=True, timeout_ms=math.inf)
        yield running


async def start_job(client, neuron, value, timeout_ms=math.inf):
    """Return a task that has queued its job."""
    task = asyncio.create_task(client.transmit(neuron, value, confirm=True, timeout_ms=timeout_ms))
    await asyncio.sleep(0)
    return task


def test_the_snippet_of_the_manual_stores_its_job(nats, server):
    page = (ROOT / "docs/python.md").read_text(encoding="utf-8")
    module, *programs = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
    [program] = (each for each in programs if "confirm=True" in each)
    module = module.replace("ws://127.0.0.1:5590", server.url)
    (server.folder / "brewery.py").write_text(module, encoding="utf-8")
    output = subprocess.check_output([sys.executable, "-c", program], cwd=server.folder, text=True)
    assert output == "stored\n"
    assert nats.count(Neuron("Sale", "dev.brewery", float)) == 1


async def test_a_confirmed_job_survives_its_server(nats, types, tmp_path):
    with serve(tmp_path, via=nats.url) as replica:
        client = await connect(replica.url, token=TOKEN)
        await asyncio.gather(*[await start_job(client, types.count, each) for each in range(200)])
    await client.close()
    assert nats.count(types.count) == 200


async def test_another_replica_stores_a_repeated_job_once(nats, remote, link, types, tmp_path):
    with serve(tmp_path, via=nats.url) as other:
        link.loses_replies = True
        job = await start_job(remote, types.count, 1)
        await until(lambda: nats.count(types.count))
        assert not job.done()
        link.cut()
        link.port, link.is_up = other.port, True
        await job
    assert nats.count(types.count) == 1


def test_two_clients_store_one_job_for_a_key(nats, server, types):
    for key in ("1", "1", "2"):
        with connect_blocking(server.url, token=TOKEN) as client:
            client.transmit(types.count, 1, confirm=True, idempotency_key=types.namespace + key)
    assert nats.count(types.count) == 2


async def test_stalled_jobs_fill_only_their_own_queue_and_free_it(nats, server, types):
    job_bytes = _jobs._OVERHEAD_BYTES + 1
    async with connect(server.url, token=TOKEN, queue_bytes_max=400 * job_bytes) as client:
        notes = []
        await client.react(types.note, notes.append).ready()
        await client.answer(types.cool, lambda _: "cooled", keys=["A"]).ready()
        for number in range(1, 3):
            await client.ask(types.cool, A)
            with nats.paused():
                jobs = [await start_job(client, types.count, 1) for _ in range(400)]
                with pytest.raises(RefusedError, match="queue_bytes_max"):
                    await client.transmit(types.count, 1, confirm=True)
                await client.transmit(types.note, "plain")
                await until(lambda number=number: notes.count("plain") == number)
                assert await client.ask(types.cool, A) == "cooled"
                assert not any(job.done() for job in jobs)
            await asyncio.gather(*jobs)
    assert nats.count(types.count) == 800


async def test_every_end_of_a_job_frees_the_queue(nats, link, types, caplog):
    async with connect(link.url, token=TOKEN, queue_bytes_max=_jobs._OVERHEAD_BYTES + 50) as client:
        with pytest.raises(RefusedError, match="is kept"):
            await client.transmit(types.heat, A, confirm=True)
        link.cut()
        await until(lambda: not client.is_connected)
        with pytest.raises(TransportError, match="no confirmation within 1 ms") as timeout:
            await client.transmit(types.count, 1, confirm=True, timeout_ms=1)
        assert DOUBT not in str(timeout.value)
        cancelled = await start_job(client, types.count, 2)
        cancelled.cancel()
        await asyncio.wait([cancelled])
        assert "is cancelled before its confirmation" in caplog.text
        link.is_up = True
        await client.transmit(types.count, 3, confirm=True, timeout_ms=math.inf)
    assert nats.count(types.count) == 1


async def test_the_server_refuses_no_job_of_a_large_backlog(nats, client, types):
    counts = []
    await client.react(types.count, counts.append).ready()
    await client.transmit(types.note, "first", confirm=True)
    with nats.paused():
        jobs = [await start_job(client, types.note, "x" * 100_000) for _ in range(120)]
        await client.transmit(types.count, 1)
        await until(lambda: counts)
    await asyncio.gather(*jobs)
    assert nats.count(types.note) == 121


async def test_jobs_that_timed_out_still_count_for_the_server(nats, client, types):
    readings = []
    await client.react(types.heat, readings.append).ready()
    await client.transmit(types.note, "first", confirm=True)
    with nats.paused():
        for _ in range(120):
            with pytest.raises(TransportError, match="the stream is slow"):
                await client.transmit(types.note, "x" * 100_000, confirm=True, timeout_ms=1)
        job = await start_job(client, types.count, 1)
        await client.transmit(types.heat, A)
        await until(lambda: readings)
    await job
    assert nats.count(types.count) == 1


@pytest.mark.parametrize("method", ["flush", "close"])
async def test_flush_and_close_wait_for_the_job_of_another_task(nats, remote, link, types, method):
    link.cut()
    await until(lambda: not remote.is_connected)
    job = await start_job(remote, types.count, 1)
    link.is_up = True
    await getattr(remote, method)()
    assert nats.count(types.count) == 1
    await job


async def test_flush_raises_while_a_job_is_not_stored(nats, client, types):
    with nats.paused():
        job = await start_job(client, types.count, 1)
        with pytest.raises(TransportError, match="unconfirmed jobs: 1; the stream is slow"):
            await client.flush(timeout_ms=50)
    await job
    refused = await start_job(client, types.heat, A)
    for waiting in (client.flush(), refused):
        with pytest.raises(RefusedError, match="is kept"):
            await waiting


async def test_flush_raises_if_a_job_is_cancelled_meanwhile(nats, client, types):
    with nats.paused():
        job = await start_job(client, types.count, 1)
        asyncio.get_running_loop().call_soon(job.cancel)
        with pytest.raises(TransportError, match=f"cancelled.*{DOUBT}"):
            await client.flush()


async def test_close_ignores_a_job_that_its_caller_has_just_cancelled(nats, client, types):
    with nats.paused():
        job = await start_job(client, types.count, 1)
        job.cancel()
        await client.close()
    assert job.cancelled()


async def test_flush_names_a_stalled_job_beside_a_later_message(remote, link, types):
    link.cut()
    await until(lambda: not remote.is_connected)
    job = await start_job(remote, types.count, 1)
    sending = asyncio.create_task(remote.transmit(types.note, "later"))
    with pytest.raises(TransportError, match="unconfirmed jobs: 1"):
        await remote.flush(timeout_ms=50)
    link.is_up = True
    await asyncio.gather(job, sending)


def test_closing_ends_the_stalled_job_of_another_thread(nats, server, types):
    client = connect_blocking(server.url, token=TOKEN, close_timeout_ms=50)
    client.ready()
    with nats.paused(), ThreadPoolExecutor() as threads:
        job = threads.submit(client.transmit, types.count, 1, confirm=True, timeout_ms=math.inf)
        asyncio.run(until(lambda: client._client._jobs._unsettled))
        with pytest.raises(TransportError, match="unconfirmed jobs: 1"):
            client.close()
        with pytest.raises(TransportError, match=f"the client is closed.*{DOUBT}"):
            job.result()


@pytest.mark.parametrize("token", [READ_TOKEN, "wrong"], ids=["read-only", "wrong"])
async def test_a_token_without_the_right_ends_the_wait(server, types, token):
    async with connect(server.url, token=token) as client:
        with pytest.raises(RefusedError) as refusal:
            await client.transmit(types.count, 1, confirm=True, timeout_ms=math.inf)
    assert refusal.value.code == "forbidden"
    assert DOUBT not in str(refusal.value)


@pytest.mark.usefixtures("child_pid")
def test_private_servers_store_one_job_for_a_key(nats, types):
    key = token_hex(8)
    for _ in range(2):
        with connect_blocking(nats.url) as client:
            client.transmit(types.count, 1, confirm=True, idempotency_key=key, timeout_ms=math.inf)
            assert nats.count(types.count) == 1


@pytest.mark.usefixtures("child_pid")
def test_a_private_server_without_a_stream_refuses_jobs(types):
    with (
        connect_blocking(f"mesh://test-{token_hex(4)}?interface=127.0.0.1") as client,
        pytest.raises(RefusedError, match="confirm needs a NATS stream"),
    ):
        client.transmit(types.count, 1, confirm=True, timeout_ms=math.inf)


async def test_a_job_beyond_the_size_limit_leaves_the_connection_open(nats, client, types):
    with pytest.raises(RefusedError, match="the server's limit is"):
        await client.transmit(types.note, "x" * client._channel.message_bytes_max, confirm=True)
    await client.transmit(types.note, "small", confirm=True)
    assert nats.count(types.note) == 1


@pytest.mark.parametrize(
    "options",
    [
        {"idempotency_key": "1"},
        {"timeout_ms": 1},
        *({"confirm": True, "timeout_ms": each} for each in (0, math.nan)),
        *({"confirm": True, "idempotency_key": each} for each in ("", 17, "x" * 2000, "\ud800")),
    ],
)
async def test_a_wrong_option_is_named(client, types, options):
    with pytest.raises(ValueError, match=list(options)[-1]):
        await client.transmit(types.count, 1, **options)


async def test_a_job_is_stored_after_the_connection_was_cancelled(nats, server, types):
    others = asyncio.all_tasks()
    async with connect(server.url, token=TOKEN) as client:
        await client.ready()
        for task in asyncio.all_tasks() - others:
            task.cancel()
        await client.transmit(types.count, 1, confirm=True)
    assert nats.count(types.count) == 1
