"""A real server, and a link to it that a test can disturb."""

import asyncio
import atexit
import os
import socket
import subprocess
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from secrets import token_hex
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest

ROOT = Path(__file__).resolve().parents[3]
MAIN = ROOT / "dist/cli/main.js"
TOKEN = token_hex(16)
READ_TOKEN = token_hex(16)

needs_posix = pytest.mark.skipif(os.name != "posix", reason="needs fork, signals or sh")


def _reserved_ports():
    """Reserve a range by listening on its first port, as test/support/free-port.ts does."""
    for first in range(10_100, 32_500, 400):
        with suppress(OSError):
            atexit.register(socket.create_server(("127.0.0.1", first)).close)
            yield from range(first + 1, first + 400)


_PORTS = _reserved_ports()


def free_port():
    """Return a port that neither the system nor another test takes while it is unbound."""
    for port in _PORTS:
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    raise OSError("no port is free")


async def until(condition):
    while True:
        if result := condition():
            return result
        await asyncio.sleep(0.01)


@contextmanager
def serve(folder, port=0, via=None):
    for name, token in {"admin.token": TOKEN, "read.token": READ_TOKEN}.items():
        (folder / name).touch(0o600)
        (folder / name).write_text(token)
    mesh = f"mesh://test-{token_hex(4)}?interface=127.0.0.1"
    command = ["node", MAIN, "serve", via or mesh, f"--port={port}"]
    command += ["--token-file=admin.token", "--read-token-file=read.token"]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True) as process:
        try:
            port = urlsplit(process.stdout.readline()).port
            assert port, "plexo serve has not started"
            yield SimpleNamespace(port=port, url=f"ws://127.0.0.1:{port}", mesh=mesh, folder=folder)
        finally:
            process.kill()


class Link:
    def __init__(self, port):
        self.port = port
        self.url = ""
        self.is_up = True
        self.loses_replies = False
        # The client's data waits while this is clear, and for a pause after each chunk.
        self.is_flowing = asyncio.Event()
        self.is_flowing.set()
        self.pause_seconds = 0
        self.request_count = 0
        self._writers = []

    def cut(self):
        self.is_up = False
        self.loses_replies = False
        while self._writers:
            self._writers.pop().close()

    async def forward(self, reader, writer):
        with closing(writer), suppress(OSError):
            if self.is_up:
                replies, requests = await asyncio.open_connection("127.0.0.1", self.port)
                self._writers += [writer, requests]
                await asyncio.gather(
                    self._copy(reader, requests), self._copy(replies, writer, is_reply=True)
                )

    async def _copy(self, reader, writer, is_reply=False):
        with closing(writer):
            while data := await reader.read(65536):
                if not is_reply:
                    self.request_count += 1
                    await self.is_flowing.wait()
                    await asyncio.sleep(self.pause_seconds)
                if not (is_reply and self.loses_replies):
                    writer.write(data)
