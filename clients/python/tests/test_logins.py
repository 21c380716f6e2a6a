"""Tokens that expire."""

import subprocess

import pytest
from support import IS_SERVER_0_6, ROOT

from plexo_connect import RefusedError, connect

pytestmark = pytest.mark.skipif(IS_SERVER_0_6, reason="its logins do not expire")

SERVER = """
import { createServer } from "node:http";
import { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";

const logins = { expired: { expiresAt: new Date(0) }, valid: {} };
const authorize = (_, token) => logins[token];
const server = createServer();
new ClientServer(new Plexus(), { server, authorize });
server.listen(0, "127.0.0.1", () => console.log(`ws://127.0.0.1:${server.address().port}`));
"""


@pytest.fixture(scope="module")
def url():
    command = ["node", "--input-type=module", "--eval", SERVER]
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process.stdout.readline().strip()
        finally:
            process.kill()


async def test_a_token_function_is_retried_after_an_expired_login(url):
    tokens = ["valid", "expired", "expired"]
    async with connect(url, token=tokens.pop) as client:
        await client.ready()
    assert tokens == []


async def test_an_async_token_function_is_retried_after_it_fails(url, caplog):
    async def token():
        if "no login service" not in caplog.text:
            raise RuntimeError("no login service")
        return "valid"

    async with connect(url, token=token) as client:
        await client.ready()


@pytest.mark.parametrize("token", ["expired", lambda: "banned"])
async def test_a_fixed_token_and_a_forbidden_user_stay_refused(url, token):
    with pytest.raises(RefusedError):
        async with connect(url, token=token) as client:
            await client.ready()
