/** Every way to delete a durable value, while the store cannot write. */
import { renameSync } from "node:fs";
import { Neuron, Plexus } from "plexo";
import { serveHttp } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder } from "../../support/console/running-serve.ts";
import { needs } from "../../support/platform.ts";
import { serve, visit } from "../client/site.ts";
import { brewery, clientOf, plexusOf, reading } from "../http/site.ts";

const Limit = new Neuron("Limit", brewery, jsonCodec(reading()), { keep: "tank", durable: true });
const value = { tank: "A", degrees: 2 };
const failure = "cannot write the store";

/** Each stores the value, and returns a function that deletes it and expects the failure. */
const writers = {
  async "a program"(plexus: Plexus) {
    await plexus.transmit(Limit, value);
    return async () => {
      plexus.withdraw(Limit, "A");
      await expect(plexus.flush()).rejects.toThrow(failure);
    };
  },
  async "a client"(plexus: Plexus) {
    const { client, incidents } = await visit(await serve({ types: [Limit] }, plexus));
    await client.transmit(Limit, value);
    return async () => {
      client.withdraw(Limit, "A");
      await expect.poll(() => incidents.shift()?.message).toContain(failure);
    };
  },
  async "a server's code"(plexus: Plexus) {
    const { clients } = await serve({ types: [Limit] }, plexus);
    await clients.transmit(Limit, value);
    return async () => {
      await expect(clients.withdraw(Limit, "A")).rejects.toThrow(failure);
    };
  },
  async "an HTTP client"(plexus: Plexus) {
    const server = await serveHttp(plexus, "http://127.0.0.1:0?bind", { types: [Limit] });
    onTestFinished(() => server.close());
    const { call } = clientOf(server.url);
    await call(`/topics/${Limit.name}`, { body: value });
    return async () => {
      expect(await call(`/state/${Limit.name}/A`, { method: "DELETE" })).toMatchObject({
        status: 502,
        json: { reason: "unstored" },
      });
    };
  },
};

/** The store cannot write while its directory has another name. */
async function whileFailing(directory: string, action: () => Promise<void>) {
  needs("POSIX file permissions");
  renameSync(directory, `${directory}.away`);
  try {
    await action();
  } finally {
    renameSync(`${directory}.away`, directory);
  }
}

test.each(Object.entries(writers))(
  "%s learns that its deletion is not stored, also on a retry, and the store catches up",
  async (_, write) => {
    const directory = makeFolder()("store");
    const plexus = plexusOf("server", [], { store: fileStore(directory) });
    const deleteAndFail = await write(plexus);
    await plexus.transmit(Limit, { ...value, tank: "B" });
    await whileFailing(directory, async () => {
      await deleteAndFail();
      await deleteAndFail();
    });
    expect(plexus.reports.join()).toContain("a change to a durable value is not stored yet");
    await plexus.close();
    const state = plexusOf("next run", [], { store: fileStore(directory) }).state(Limit);
    expect([...state.entries()]).toMatchObject([{ key: "B" }]);
  },
);

test("close rejects if a deletion is not stored", async () => {
  const directory = makeFolder()("store");
  const plexus = new Plexus({ store: fileStore(directory) });
  plexus.on("incident", () => {});
  await plexus.transmit(Limit, value);
  await whileFailing(directory, async () => {
    plexus.withdraw(Limit, "A");
    await expect(plexus.close()).rejects.toThrow(failure);
  });
});
