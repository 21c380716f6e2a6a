"""A client's queue belongs to its user."""

import asyncio
import subprocess
from contextlib import suppress

import pytest
from support import ROOT, Link, until

from plexo_connect import PlexoError, RefusedError, connect

# Its arguments are the users of the first and of all later connections.
SERVER = """
import { createServer } from "node:http";
import { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
const [first, next] = process.argv.slice(1).map((text) => JSON.parse(text));
const users = [first];
const server = createServer().listen(0, "127.0.0.1", () => console.log(server.address().port));
const authorize = () => ({ user: users.pop() ?? next, send: [">"] });
new ClientServer(new Plexus(), { server, authorize });
"""


async def send_after_outage(types, first, later):
    command = ["node", "--input-type=module", "--eval", SERVER, first, later]
    process = await asyncio.create_subprocess_exec(*command, cwd=ROOT, stdout=subprocess.PIPE)
    link = Link(int(await process.stdout.readline()))
    try:
        async with await asyncio.start_server(link.forward, "127.0.0.1", 0) as listener:
            client = await connect(f"ws://127.0.0.1:{listener.sockets[0].getsockname()[1]}")
            try:
                await client.ready()
                link.cut()
                await until(lambda: not client.is_connected)
                await client.transmit(types.count, 1)
                link.is_up = True
                await client.flush()
                return client.is_connected
            finally:
                with suppress(PlexoError):
                    await client.close()
                link.cut()
    finally:
        process.kill()
        await process.wait()


async def test_another_user_is_refused(types):
    with pytest.raises(RefusedError, match="another user"):
        await send_after_outage(types, '"ann"', '"bob"')


async def test_the_same_user_with_other_roles_sends_the_queue(types):
    assert await send_after_outage(types, '{"id":1,"roles":[]}', '{"id":1,"roles":["brewer"]}')
