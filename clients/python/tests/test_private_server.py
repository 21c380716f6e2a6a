"""The child process for URLs other than ws://."""

import asyncio
import os
import shutil
import signal
import subprocess
import sys
import time

import pytest
from brewery import A, Reading
from support import MAIN, free_port, until

from plexo_connect import Neuron, RefusedError, TransportError, connect

# The fork outlives its parent, as a worker of multiprocessing can.
PARENT = """
import os, sys
from plexo_connect import connect_blocking
with connect_blocking(sys.argv[1]):
    if os.fork():
        print("started", flush=True)
    sys.stdin.read()
    os._exit(0)
"""


def is_running(pid):
    status = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True).stdout
    return status.strip()[:1] not in (b"", b"Z")


async def test_a_script_sends_once_and_leaves_nothing(server, client, types, child_pid):
    got = []
    await client.react(types.heat, got.append).ready()
    durable = Neuron("Target", types.namespace, Reading, keep="tank", durable=True)
    greeting = Neuron("Greeting", types.namespace, str, keep=True)
    await client.transmit(greeting, "hello")
    async with connect(server.mesh) as script:
        # Discovery ends after a second, even if a busy server has not replied yet.
        await until(script.state(greeting).fresh)
        script.state(durable)
        with pytest.raises(RefusedError, match="no store"):
            await script.transmit(durable, A)
        await script.transmit(types.heat, A)
    assert not is_running(child_pid())
    assert os.listdir() == []
    assert await until(lambda: got) == [A]


async def test_a_killed_child_is_restarted(server, client, types, child_pid):
    state = client.state(types.heat)
    async with connect(server.mesh) as sensor:
        await sensor.transmit(types.heat, A)
        first = await until(lambda: state.entry("A"))
        os.kill(child_pid(), signal.SIGKILL)
        await until(lambda: state.fresh("A") and state.entry("A").sender != first.sender)


def test_the_child_ends_with_a_killed_parent(server, child_pid):
    command = [sys.executable, "-c", PARENT, server.mesh]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as parent:
        assert parent.stdout.readline() == b"started\n"
        assert is_running(child_pid())
        parent.kill()
        while is_running(child_pid()):
            time.sleep(0.05)


@pytest.mark.usefixtures("child_pid")
async def test_nothing_is_confirmed_without_the_broker(link, types):
    link.cut()
    with pytest.raises(TransportError, match="unconfirmed messages: 1"):
        async with connect(link.url.replace("ws", "mqtt"), close_timeout_ms=1000) as script:
            await script.transmit(types.heat, A)


@pytest.mark.usefixtures("child_pid")
async def test_a_message_that_the_child_leaves_behind_is_an_error(types):
    # A pair holds its messages until its peer comes.
    with pytest.raises(TransportError, match=f"may be lost.*{types.heat.topic}"):
        async with connect("pair://127.0.0.1:0?bind") as script:
            await script.transmit(types.heat, A)


async def test_a_message_that_has_left_but_is_unconfirmed_is_an_error(types, child_pid):
    url = f"pair://127.0.0.1:{free_port()}"
    async with connect(f"{url}?bind") as peer:
        peer_pid, got = child_pid(), []
        await peer.react(types.heat, got.append).ready()
        script = await connect(url)
        try:
            await script.transmit(types.heat, A)
            await until(lambda: got)
            os.kill(peer_pid, signal.SIGSTOP)
            await script.transmit(types.heat, A)
            with pytest.raises(TransportError, match=r"may be lost.*may not have arrived"):
                await script.close()
        finally:
            os.kill(peer_pid, signal.SIGCONT)


@pytest.mark.usefixtures("child_pid")
async def test_a_wrong_url_gives_the_commands_error():
    with pytest.raises(TransportError, match="mash"):
        async with connect("mash://"):
            pass


def test_a_missing_command_says_what_to_install(server, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(TransportError, match="Install Node"):
        connect(server.mesh)


def install_batch_file(shim, text, monkeypatch):
    """Let the client find it as on Windows."""
    shim.parent.mkdir(exist_ok=True)
    shim.write_text(text)
    which = shutil.which
    monkeypatch.setattr(
        shutil, "which", lambda name, path=None: shim if name == "plexo" else which(name, path=path)
    )


@pytest.mark.parametrize(
    ("folder", "modules"), [("node_modules/.bin", ".."), (".", "node_modules")]
)
async def test_the_whole_url_arrives_without_a_shell_or_the_loops_subprocesses(
    server, tmp_path, monkeypatch, folder, modules
):
    script = tmp_path / "node_modules/plexo/dist/cli/main.js"
    script.parent.mkdir(parents=True)
    script.write_text(f'import("{MAIN.as_uri()}");')
    text = rf'"%_prog%" "%dp0%\{modules}\plexo\dist\cli\main.js" %*'
    install_batch_file(tmp_path / folder / "plexo.CMD", text, monkeypatch)
    monkeypatch.delattr(asyncio.BaseEventLoop, "subprocess_exec")
    with pytest.raises(TransportError, match=r"absent\.key"):
        await connect(f"{server.mesh}&key=absent.key")


def test_an_unknown_batch_file_gets_no_url_that_it_would_cut(server, tmp_path, monkeypatch):
    install_batch_file(tmp_path / "plexo.cmd", "other %*", monkeypatch)
    connect(server.mesh)
    with pytest.raises(TransportError, match="is a batch file"):
        connect(f"{server.mesh}&key=net.key")
