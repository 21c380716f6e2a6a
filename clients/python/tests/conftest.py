import asyncio
import os
from secrets import token_hex

import pytest
from brewery import Brewery
from support import MAIN, TOKEN, Link, serve

from plexo_connect import connect, connect_blocking


@pytest.fixture(scope="session")
def server(tmp_path_factory):
    with serve(tmp_path_factory.mktemp("server")) as running:
        yield running


@pytest.fixture
def types():
    return Brewery(f"test.n{token_hex(4)}")


@pytest.fixture
async def client(server):
    async with connect(server.url, token=TOKEN, name="cellar") as connected:
        await connected.ready()
        yield connected


@pytest.fixture
async def link(server):
    link = Link(server.port)
    async with await asyncio.start_server(link.forward, "127.0.0.1", 0) as listener:
        link.url = f"ws://127.0.0.1:{listener.sockets[0].getsockname()[1]}"
        yield link
        link.cut()


@pytest.fixture
async def remote(link):
    """A client behind the link."""
    async with connect(link.url, token=TOKEN) as connected:
        await connected.ready()
        yield connected


@pytest.fixture
def child_pid(tmp_path_factory, tmp_path, monkeypatch):
    """Put plexo on the PATH, and return a function for the id of its latest process."""
    if os.name != "posix":
        pytest.skip("needs sh")
    folder = tmp_path_factory.mktemp("bin")
    (folder / "plexo").write_text(f'#!/bin/sh\necho $$ > "{folder}/pid"\nexec node "{MAIN}" "$@"\n')
    (folder / "plexo").chmod(0o700)
    monkeypatch.setenv("PATH", str(folder), prepend=os.pathsep)
    monkeypatch.chdir(tmp_path)
    return lambda: int((folder / "pid").read_text())


@pytest.fixture
def blocking(server):
    with connect_blocking(server.url, token=TOKEN) as connected:
        connected.ready()
        yield connected
