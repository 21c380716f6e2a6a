"""The snippets of docs/python.md and the README run as printed, apart from the server's port."""

import asyncio
import re
import runpy
import subprocess
import sys

import pytest
from support import ROOT, until

from plexo_connect import connect

PAGE = (ROOT / "docs/python.md").read_text(encoding="utf-8")
# test/services/shared-types runs that section, which needs the generators.
PAGE = re.sub(r"\n## Shared types\n.*?(?=\n## )", "", PAGE, flags=re.DOTALL)
# test/services/python-formats runs that section, which needs protoc.
PAGE = re.sub(r"\n## Other formats\n.*?(?=\n## )", "", PAGE, flags=re.DOTALL)
MODULE, *PROGRAMS = re.findall(r"```python\n(.*?)```", PAGE, re.DOTALL)
THERMOSTAT = PROGRAMS.pop(2)
# test_jobs.py runs it, because it needs a stream.
PROGRAMS = [program for program in PROGRAMS if "confirm=True" not in program]
HARDWARE = """
import itertools, os

class Output:
    def __init__(self, name):
        self.__dict__["name"] = name
    def __setattr__(self, _, value):
        os.write(1, f"{self.name} {value}\\n".encode())

cooler, pump, read_celsius = Output("cooler"), Output("pump"), itertools.count(20).__next__
"""


@pytest.mark.usefixtures("child_pid")
@pytest.mark.parametrize(
    "program", PROGRAMS, ids=["sensor", "sleeper", "save", "asyncio", "private server"]
)
def test_a_snippet_prints_what_it_says(server, program):
    module = MODULE.replace("ws://127.0.0.1:5590", server.url)
    (server.folder / "brewery.py").write_text(module, encoding="utf-8")
    program = program.replace("mesh://", f"mesh://test-{server.port}?interface=127.0.0.1")
    output = subprocess.check_output([sys.executable, "-c", program], cwd=server.folder, text=True)
    assert output.splitlines() == re.findall(r"# prints: (.*)", program)


@pytest.mark.usefixtures("child_pid")
async def test_the_readme_reaches_the_quickstart_subscriber(server):
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    [program] = re.findall(r"```python\n(.*?)```", readme, re.DOTALL)
    url = f"mesh://test-{server.port}?interface=127.0.0.1"
    quickstart = ROOT / "examples/quickstart"
    start = asyncio.create_subprocess_exec
    subscriber = await start("node", quickstart / "subscriber.mjs", url, stdout=subprocess.PIPE)
    try:
        # This publisher waits until the subscriber is running.
        await (await start("node", quickstart / "publisher.mjs", url)).wait()
        await subscriber.stdout.readline()
        program = program.replace("mesh://", url)
        assert await (await start(sys.executable, "-c", program)).wait() == 0
        line = await asyncio.wait_for(subscriber.stdout.readline(), 30)
        assert line.decode() == "tank B has 9.5 °C\n"
    finally:
        subscriber.kill()
        await subscriber.wait()


async def test_the_thermostat(server, client, link, monkeypatch):
    monkeypatch.chdir(server.folder)
    module = MODULE.replace("ws://127.0.0.1:5590", link.url)
    (server.folder / "brewery.py").write_text(module, encoding="utf-8")
    (server.folder / "hardware.py").write_text(HARDWARE)
    brewery = runpy.run_path("brewery.py")
    wanted = brewery["Reading"](tank="A", celsius=8)
    readings, outputs = [], []
    await client.react(brewery["Temperature"], lambda each: readings.append(each.celsius)).ready()
    start = asyncio.create_subprocess_exec
    thermostat = await start(sys.executable, "-c", THERMOSTAT, stdout=subprocess.PIPE)

    async def output(line):
        async for each in thermostat.stdout:
            outputs.append(each.decode().strip())
            if outputs[-1] == line:
                return
        pytest.fail(f"the thermostat has ended before {line}")

    try:
        await output("cooler False")
        async with connect(server.url, token=brewery["TOKEN"]) as panel:
            await panel.transmit(brewery["SetPoint"], wanted)
            await output("cooler True")
            assert await panel.ask(brewery["Dose"], 0.1) == 0.1
            await output("pump False")
        await client.withdraw(brewery["SetPoint"], "A")
        await output("cooler False")
        await client.transmit(brewery["SetPoint"], wanted)
        await output("cooler True")

        link.cut()
        await output("cooler False")
        queued_count = sum(each.startswith("cooler") for each in outputs)
        await output("cooler False")
        thermostat.terminate()
        await output("cooler False")
        assert len(readings) < queued_count
        link.is_up = True
        assert await thermostat.wait() == 0
        await until(lambda: len(readings) >= queued_count)
        assert readings == list(range(20, 20 + len(readings)))
    finally:
        if thermostat.returncode is None:
            thermostat.kill()
        await thermostat.communicate()
