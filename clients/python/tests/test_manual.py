"""The snippets of docs/python.md run as printed, apart from the server's port."""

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
