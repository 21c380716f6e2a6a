"""Host names and redirects."""

import asyncio
import socket

from support import TOKEN, free_port, until
from websockets.asyncio.server import serve

from plexo_connect import connect


async def test_each_address_is_tried_without_the_default_executor(server, monkeypatch):
    addresses = [
        (socket.AF_INET6, socket.SOCK_STREAM, 0, "", ("::1", free_port(), 0, 0)),
        (socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", server.port)),
    ]
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: addresses)
    await asyncio.get_running_loop().shutdown_default_executor()
    async with connect(f"ws://localhost:{server.port}", token=TOKEN) as client:
        await client.ready()


async def test_a_redirect_is_followed(server):
    def redirect(connection, _request):
        response = connection.respond(307, "")
        response.headers["Location"] = server.url
        return response

    async with serve(None, "127.0.0.1", 0, process_request=redirect) as proxy:
        url = f"ws://127.0.0.1:{proxy.sockets[0].getsockname()[1]}"
        async with connect(url, token=TOKEN) as client:
            await client.ready()


async def test_a_server_without_binary_frames_is_refused(caplog):
    async def older(socket):
        await socket.recv()
        await socket.send('{"op":"welcome","seq":0,"messageBytesMax":1000}')
        await socket.wait_closed()

    async with serve(
        older, "127.0.0.1", 0, select_subprotocol=lambda _, offered: offered[0]
    ) as server:
        url = f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        async with connect(url):
            await until(lambda: "0.10 or older; upgrade it" in caplog.text)
