"""The snippets of docs/python.md and the README run as printed, apart from the server's port."""

import asyncio
import re
import subprocess
import sys

import pytest
from support import ROOT

PAGE = (ROOT / "docs/python.md").read_text(encoding="utf-8")
MODULE, *PROGRAMS = re.findall(r"```python\n(.*?)```", PAGE, re.DOTALL)


@pytest.mark.usefixtures("child_pid")
@pytest.mark.parametrize("program", PROGRAMS, ids=["sensor", "asyncio", "private server"])
def test_a_snippet_prints_what_it_says(server, program):
    module = MODULE.replace("ws://127.0.0.1:5590", server.url)
    (server.folder / "brewery.py").write_text(module, encoding="utf-8")
    output = subprocess.check_output([sys.executable, "-c", program], cwd=server.folder, text=True)
    assert output.splitlines() == re.findall(r"# prints: (.*)", program)


@pytest.mark.usefixtures("child_pid")
async def test_the_readme_reaches_the_quickstart_subscriber(server):
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    [program] = re.findall(r"```python\n(.*?)```", readme, re.DOTALL)
    url = f"multicast://239.255.0.0/16:{server.port}?interface=127.0.0.1"
    quickstart = ROOT / "examples/quickstart"
    start = asyncio.create_subprocess_exec
    subscriber = await start("node", quickstart / "subscriber.mjs", url, stdout=subprocess.PIPE)
    try:
        # This publisher waits until the subscriber is running.
        await (await start("node", quickstart / "publisher.mjs", url)).wait()
        await subscriber.stdout.readline()
        program = program.replace("multicast://?interface=127.0.0.1", url)
        assert await (await start(sys.executable, "-c", program)).wait() == 0
        line = await asyncio.wait_for(subscriber.stdout.readline(), 30)
        assert line.decode() == "tank B has 9.5 °C\n"
    finally:
        subscriber.kill()
        await subscriber.wait()
