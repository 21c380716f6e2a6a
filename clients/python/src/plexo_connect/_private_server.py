"""Runs `plexo serve` as a child process, for URLs that only Node can open."""

import asyncio
import os
import re
import shutil
from asyncio.subprocess import PIPE, Process
from collections import deque
from contextlib import AsyncExitStack, closing, suppress
from http.client import HTTPConnection, HTTPException
from io import FileIO
from pathlib import Path
from weakref import WeakSet

from ._channel import logger
from .errors import TransportError

_START_SECONDS_MAX = 60
_STOP_SECONDS_MAX = 10
_HEALTH_TRIES = 30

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
        self._command = [_find_command(), "serve", "--port=0", "--history-mb=1"]
        self._command += [f"--name={name}", "--", url]
        self._cleanup = AsyncExitStack()
        self._process: Process | None = None
        self._port = 0
        self._token = ""
        self._last_output: deque[str] = deque(maxlen=10)

    async def start(self) -> None:
        try:
            async with asyncio.timeout(_START_SECONDS_MAX):
                first_line = await self._spawn()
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
        if self._process is None or self._process.returncode is not None:
            await self.stop()
            await self.start()
        # Until the transport is open, the server would confirm messages that may never leave it.
        for _ in range(_HEALTH_TRIES):
            if await asyncio.to_thread(self._is_healthy):
                return f"ws://127.0.0.1:{self._port}", self._token
            await asyncio.sleep(0.1)
        raise TransportError(" ".join(["the transport is not open.", *self._last_output]))

    async def stop(self) -> str | None:
        """Return the problem if the server has failed, as it does after losing a message."""
        process, self._process = self._process, None
        await self._cleanup.aclose()
        if process is None or process.returncode == 0:
            return None
        return " ".join([f"plexo serve has ended with {process.returncode}.", *self._last_output])

    async def _spawn(self) -> str:
        self._last_output.clear()
        read_end, write_end = os.pipe()
        lifeline = self._cleanup.enter_context(FileIO(write_end, "w"))
        _lifelines.add(lifeline)
        with FileIO(read_end) as stdin:
            process = self._process = await asyncio.create_subprocess_exec(
                *self._command,
                stdin=stdin,
                stdout=PIPE,
                stderr=PIPE,
                env={**os.environ, "PLEXO_PRIVATE_CHILD": "1"},
                # After Ctrl-C, the program still needs its server for its last messages.
                start_new_session=True,
            )
        assert process.stdout is not None
        assert process.stderr is not None
        relay = asyncio.create_task(self._relay(process.stderr))
        self._cleanup.push_async_callback(_end, process, lifeline, relay)
        return (await process.stdout.readline()).decode(errors="replace")

    async def _relay(self, output: asyncio.StreamReader) -> None:
        while chunk := await output.read(4096):
            text = chunk.decode(errors="replace").strip()
            self._last_output.append(text)
            logger.warning("%s", text)

    def _is_healthy(self) -> bool:
        with closing(HTTPConnection("127.0.0.1", self._port, timeout=5)) as http:
            try:
                http.request("GET", "/health", headers={"Authorization": f"Bearer {self._token}"})
                with http.getresponse() as response:
                    return response.status == 200
            except (OSError, HTTPException):
                return False


async def _end(process: Process, lifeline: FileIO, relay: asyncio.Task[None]) -> None:
    lifeline.close()
    try:
        with suppress(TimeoutError):
            async with asyncio.timeout(_STOP_SECONDS_MAX):
                await relay
                await process.wait()
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()


def _find_command() -> str:
    """Prefer the project's own installation, as npx does."""
    command = shutil.which("plexo", path=Path("node_modules", ".bin")) or shutil.which("plexo")
    if command is None:
        raise TransportError(
            "this URL needs the plexo command, which is neither in node_modules/.bin nor on the "
            "PATH. Install Node and the npm package plexo (see plexo's docs/install.md), "
            "or connect to a running plexo serve with ws://HOST:5590"
        )
    return os.path.abspath(command)
