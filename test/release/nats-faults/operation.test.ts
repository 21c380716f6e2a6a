/** Requests between real processes: restarts under 500 requests a second, and a long stream. */

import { expect, test, vi } from "vitest";
import { startServer } from "../../services/nats/server.ts";
import { expectFlatMemory } from "../../support/requests/long-stream.ts";
import { rotate } from "../../support/requests/pool.ts";

vi.setConfig({ testTimeout: 180_000 });

async function urls() {
  const url = `nats://127.0.0.1:${(await startServer()).port}`;
  return { requester: url, workers: [url, url, url] };
}

test("with SIGTERM, no request fails and none runs twice", async () => {
  const result = await rotate(await urls(), "SIGTERM");
  expect(result.failures).toEqual({});
  expect(result).toMatchObject({ twiceCount: 0, misreportedCount: 0 });
});

test("with SIGKILL, no request runs twice", async () => {
  const result = await rotate(await urls(), "SIGKILL");
  expect(Object.keys(result.failures)).toEqual(["gone"]);
  expect(result).toMatchObject({ twiceCount: 0, misreportedCount: 0 });
});

test("a long stream reaches a slow reader whole, with flat memory", async () => {
  const { requester, workers } = await urls();
  await expectFlatMemory(workers[0], requester);
});
