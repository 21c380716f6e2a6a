"""`asyncio.run` cancels all tasks at once, also those of a client that has yet to close."""

import asyncio
import sys
from subprocess import PIPE

import pytest
from brewery import A
from support import TOKEN, needs_posix, until

from plexo_connect import Neuron, connect

SCRIPT = """
import asyncio, os, signal, sys
from plexo_connect import Neuron, connect

url, token, namespace, form = sys.argv[1:]
count = Neuron("Count", namespace, int)
greeting = Neuron("Greeting", namespace, str, keep=True)
has_sent = asyncio.Event()

async def work(client):
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, sys.exit)
    # The greeting shows that a private server has found the subscriber.
    state = client.state(greeting)
    while not state.fresh():
        await asyncio.sleep(0.01)
    try:
        for number in range(2000):
            await client.transmit(count, number)
        has_sent.set()
        if form != "background":
            asyncio.get_running_loop().call_soon(os.kill, os.getpid(), signal.SIGTERM)
        await asyncio.Event().wait()
    finally:
        await client.transmit(count, 2000)
        if form == "flush":
            await client.flush()

async def block():
    async with connect(url, token=token or None) as client:
        await work(client)

async def awaited():
    client = await connect(url, token=token)
    try:
        await work(client)
    finally:
        await client.close()

flush = awaited

async def background():
    task = asyncio.create_task(block())
    await has_sent.wait()

asyncio.run(globals()[form]())
"""


async def run_script(script, *arguments):
    """Return the standard error."""
    command = [sys.executable, "-c", script, *arguments]
    process = await asyncio.create_subprocess_exec(*command, stderr=PIPE)
    _, errors = await process.communicate()
    assert process.returncode == 0, errors
    return errors.decode()


@needs_posix
@pytest.mark.parametrize("form", ["block", "flush", "awaited", "background", "private"])
async def test_each_message_arrives_once(server, client, types, child_pid, form):
    got = []
    await client.react(types.count, got.append).ready()
    await client.transmit(Neuron("Greeting", types.namespace, str, keep=True), "hello")
    if form == "private":
        errors = await run_script(SCRIPT, server.mesh, "", types.namespace, "block")
    else:
        errors = await run_script(SCRIPT, server.url, TOKEN, types.namespace, form)
    assert errors == ""
    async with asyncio.timeout(10):
        await until(lambda: 2000 in got)
    assert got == list(range(2001))


@pytest.mark.parametrize(
    "opening", ["connect(url, token=token)", "stack.enter_async_context(connect(url, token=token))"]
)
async def test_a_client_that_is_never_closed_lets_the_program_end(server, opening):
    script = f"""
import asyncio, contextlib, sys
from plexo_connect import connect

url, token = sys.argv[1:]
stack = contextlib.AsyncExitStack()

async def main():
    client = await {opening}
    await client.ready()
    while tasks := asyncio.all_tasks() - {{asyncio.current_task()}}:
        for task in tasks:
            task.cancel()
        await asyncio.wait(tasks)
    await client.ready()

asyncio.run(main())
"""
    assert await run_script(script, server.url, TOKEN) == ""


async def test_a_last_request_waits_for_the_new_connection(server, client, types):
    await client.answer(types.cool, lambda _: "cooling").ready()
    others = asyncio.all_tasks()
    async with connect(server.url, token=TOKEN) as leaving:
        await leaving.ready()
        for task in asyncio.all_tasks() - others:
            task.cancel()
        assert await leaving.ask(types.cool, A) == "cooling"
