import { afterEach, describe, expect, test } from "vitest";
import { NatsGanglion, type NatsOptions } from "../../../src/brokers/nats/index.ts";
import { TransportError, UsageError } from "../../../src/util/errors.ts";
import { incidentsOf } from "../../support/notebook.ts";
import { Relay } from "../../support/relay.ts";

// What needs a server is in test/services/nats.

const ends: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

/** A port of this host at which every connection is broken at once. */
async function brokenServer(): Promise<string> {
  const relay = await Relay.open();
  ends.push(() => relay.close());
  return `127.0.0.1:${relay.address.port}`;
}

function open(options: NatsOptions): NatsGanglion {
  const ganglion = new NatsGanglion(options);
  ends.push(() => ganglion.close());
  return ganglion;
}

describe("NatsGanglion without a server", () => {
  test("cannot be opened, and names the addresses it has tried", async () => {
    const server = await brokenServer();
    const ganglion = open({ servers: [server] });
    incidentsOf(ganglion);
    const early = ganglion.transmitRaw("dev.brewery.Note.json", new Uint8Array(3));
    await expect(ganglion.flush()).rejects.toThrow(TransportError);
    await expect(ganglion.opened).rejects.toThrow(TransportError);
    await expect(ganglion.opened).rejects.toThrow(`no NATS server can be reached at ${server}`);
    await early;
    expect(ganglion.stats().dropped).toEqual({ closed: 1 });
    await expect(ganglion.transmitRaw("a.B.json", new Uint8Array())).rejects.toThrow(server);
    await expect(ganglion.flush()).rejects.toThrow(server);
  });

  test("with waitForServer keeps trying until it is closed", async () => {
    const server = await brokenServer();
    const ganglion = open({
      servers: [server],
      waitForServer: true,
      retryMinMs: 1,
      retryMaxMs: 2,
      // Nothing is left to linger for.
      lingerMs: 3_600_000,
    });
    const failures = new Promise<void>((resolve) => {
      let count = 0;
      ganglion.on("incident", ({ kind }) => {
        if (kind === "connection-failed" && ++count === 3) resolve();
      });
    });
    await failures;
    expect(ganglion.server).toBeUndefined();
    await ganglion.close();
  });

  test("throws an error for wrong options at once, without showing a secret", () => {
    const unfit: NatsOptions[] = [
      { group: "a.b" },
      { prefix: "a..b" },
      { heartbeatMs: -1 },
      { sendHighWaterBytes: 0 },
      { retryMinMs: 2, retryMaxMs: 1 },
    ];
    for (const options of unfit) expect(() => new NatsGanglion(options)).toThrow(UsageError);
    const password = 1234 as unknown as string;
    expect(() => new NatsGanglion({ user: "brewer", password })).toThrow(/^(?!.*1234).*password/);
  });
});
