// @module-tag long
/** Requests between real processes: restarts under 500 requests a second, and a long stream. */
import { describe, expect, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { expectFlatMemory } from "../../support/requests/long-stream.ts";
import { type PoolUrls, rotate } from "../../support/requests/pool.ts";

const transports: Record<string, () => Promise<PoolUrls>> = {
  multicast: async () => {
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
    return { requester: url, workers: [url, url, url] };
  },
  "pub/sub": async () => {
    const addresses = [];
    while (addresses.length < 3) addresses.push(`127.0.0.1:${await freePort()}`);
    const workers = addresses.map((address) => `pubsub://${address}`);
    return { requester: `pubsub://?peers=${addresses.join(",")}`, workers };
  },
};

describe.each(Object.entries(transports))("over %s", { timeout: 180_000 }, (_, urls) => {
  test("with SIGTERM, no request fails and none runs twice", async () => {
    needs("POSIX signals");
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
    await expectFlatMemory(workers[0], requester.split(",")[0]);
  });
});
