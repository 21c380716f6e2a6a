"""Runs `plexo serve` as a child process, for URLs that only Node can open."""

import asyncio
import os
import re
import shutil
import subprocess
import sys
from collections import deque
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, closing, suppress
from io import FileIO
from pathlib import Path
from subprocess import PIPE, Popen
from typing import IO
from weakref import WeakSet

from ._channel import logger
from ._system_calls import read_chunk
from .errors import TransportError

_START_SECONDS_MAX = 60
_STOP_MS_MAX = 10_000
_HEALTH_SECONDS_MAX = 5
_HEALTH_TRIES = 30

if sys.platform == "win32":
    _NEW_PROCESS_GROUP = subprocess.CREATE_NEW_PROCESS_GROUP
else:
    _NEW_PROCESS_GROUP = 0

# A server ends when its standard input closes, which the system also does for a killed parent.
_lifelines: WeakSet[FileIO] = WeakSet()


def _close_lifelines() -> None:
    for lifeline in _lifelines:
        lifeline.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_lifelines)


class PrivateServer:
    """Listens on loopback, with a new token that it prints into a pipe."""

    def __init__(self, url: str, name: str) -> None:
        arguments = ["serve", "--port=0", "--history-mb=1", f"--name={name}", "--", url]
        self._command = _command_line(arguments)
        self._cleanup = AsyncExitStack()
        self._process: Popen[bytes] | None = None
        self._stop_ms_max: float | None = _STOP_MS_MAX
        self._port = 0
        self._token = ""
        self._last_output: deque[str] = deque(maxlen=5)

    async def start(self) -> None:
        try:
            async with asyncio.timeout(_START_SECONDS_MAX):
                first_line = await _read_line(self._spawn())
        except OSError as error:
            await self.stop()
            raise TransportError(f"plexo serve cannot start: {error!r}") from error
        login = re.match(r"http://127\.0\.0\.1:(\d+)/#token=([\w-]+)", first_line)
        if login is None:
            await self.stop()
            raise TransportError(f"plexo serve cannot start: {' '.join(self._last_output)}")
        self._port, self._token = int(login[1]), login[2]

    async def login(self) -> tuple[str, str]:
        """Return the URL and the token, after restarting the server if it has ended."""
        if self._process is None or self._process.poll() is not None:
            await self.stop()
            await self.start()
        # Until the transport is open, the server would confirm messages that may never leave it.
        for _ in range(_HEALTH_TRIES):
            if await self._is_healthy():
                return f"ws://127.0.0.1:{self._port}", self._token
            await asyncio.sleep(0.1)
        raise TransportError(" ".join(["the transport is not open.", *self._last_output]))

    async def stop(self, limit_ms: float | None = _STOP_MS_MAX) -> str | None:
        """Return the problem if the server has failed, as it does after losing a message."""
        self._stop_ms_max = limit_ms
        process, self._process = self._process, None
        await self._cleanup.aclose()
        if process is None or process.returncode == 0:
            return None
        return " ".join([f"plexo serve has ended with {process.returncode}.", *self._last_output])

    def _spawn(self) -> IO[bytes]:
        """Return the standard output. Not every event loop has asyncio's subprocesses."""
        self._last_output.clear()
        read_end, write_end = os.pipe()
        lifeline = self._cleanup.enter_context(FileIO(write_end, "w"))
        _lifelines.add(lifeline)
        with FileIO(read_end) as stdin:
            process = self._process = Popen(
                self._command,
                bufsize=0,
                stdin=stdin,
                stdout=PIPE,
                stderr=PIPE,
                env={**os.environ, "PLEXO_PRIVATE_CHILD": "1"},
                # After Ctrl-C, the program still needs its server for its last messages.
                start_new_session=True,
                creationflags=_NEW_PROCESS_GROUP,
            )
        assert process.stdout is not None
        assert process.stderr is not None
        self._cleanup.enter_context(process.stdout)
        self._cleanup.enter_context(process.stderr)
        errors = process.stderr
        relay = asyncio.create_task(self._relay(errors))

        async def finish_relay() -> None:
            # At its end, `asyncio.run` cancels all tasks before the client closes.
            await (self._relay(errors) if relay.cancelled() else relay)

        self._cleanup.push_async_callback(
            lambda: _end(process, lifeline, finish_relay, self._stop_ms_max)
        )
        return process.stdout

    async def _relay(self, output: IO[bytes]) -> None:
        while chunk := await read_chunk(output):
            text = chunk.decode(errors="replace").strip()
            # The server repeats a problem while it lasts.
            for line in text.splitlines():
                if line not in self._last_output:
                    self._last_output.append(line)
            logger.warning("%s", text)

    async def _is_healthy(self) -> bool:
        request = (
            "GET /health HTTP/1.0\r\n"
            f"Host: 127.0.0.1:{self._port}\r\n"
            f"Authorization: Bearer {self._token}\r\n\r\n"
        )
        try:
            async with asyncio.timeout(_HEALTH_SECONDS_MAX):
                reader, writer = await asyncio.open_connection("127.0.0.1", self._port)
                with closing(writer):
                    writer.write(request.encode())
                    return (await reader.readline()).startswith(b"HTTP/1.1 200 ")
        except OSError:
            return False


async def _read_line(output: IO[bytes]) -> str:
    line = b""
    while b"\n" not in line and (chunk := await read_chunk(output)):
        line += chunk
    return line.decode(errors="replace")


async def _end(
    process: Popen[bytes],
    lifeline: FileIO,
    finish_relay: Callable[[], Awaitable[None]],
    limit_ms: float | None,
) -> None:
    lifeline.close()
    try:
        with suppress(TimeoutError):
            async with asyncio.timeout(None if limit_ms is None else limit_ms / 1000):
                await finish_relay()
                await _wait_for_exit(process)
    finally:
        if process.poll() is None:
            process.kill()
            await _wait_for_exit(process)


async def _wait_for_exit(process: Popen[bytes]) -> None:
    while True:
        if process.poll() is not None:
            return
        await asyncio.sleep(0.005)


def _command_line(arguments: list[str]) -> list[str]:
    """Bypass npm's shim. On Windows it is a batch file, and cmd.exe ends a URL at its first `&`."""
    command = _find_command()
    node = shutil.which("node", path=command.parent) or shutil.which("node")
    script = _script_behind(command)
    program = [os.path.abspath(node), str(script)] if node and script else [str(command)]
    if _is_batch_file(Path(program[0])) and re.search(r'[&|<>^"\r\n]', "".join(arguments)):
        raise TransportError(
            f"{program[0]} is a batch file, so cmd.exe would change this URL or name. "
            "Install the npm package plexo in the working directory, and put node.exe on the PATH"
        )
    return [*program, *arguments]


def _script_behind(command: Path) -> Path | None:
    if command.parent.name == ".bin":
        script = command.parent.parent / "plexo/dist/cli/main.js"
    elif _is_batch_file(command):
        # The shim of a global installation names the script relative to its own folder.
        named = re.search(r'"%~?dp0%?\\([^"]+\\main\.js)"', command.read_text(errors="replace"))
        if named is None:
            return None
        script = command.parent.joinpath(*named[1].split("\\"))
    else:
        return None
    return script if script.is_file() else None


def _is_batch_file(command: Path) -> bool:
    return command.suffix.lower() in (".cmd", ".bat")


def _find_command() -> Path:
    """Prefer the project's own installation, as npx does."""
    command = shutil.which("plexo", path=Path("node_modules", ".bin")) or shutil.which("plexo")
    if command is None:
        raise TransportError(
            "this URL needs the plexo command, which is neither in node_modules/.bin nor on the "
            "PATH. Install Node and the npm package plexo (see plexo's docs/install.md), "
            "or connect to a running plexo serve with ws://HOST:5590"
        )
    return Path(command).absolute()
