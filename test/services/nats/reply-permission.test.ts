/** A requester needs the subjects of its replies; see docs/permissions.md. */
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron, openGanglion, Plexus, Question } from "../../../src/index.ts";
import { startServer } from "./server.ts";

const Stock = new Question(
  new Neuron("Count", "dev.shop", jsonCodec()),
  new Neuron("Counted", "dev.shop", jsonCodec()),
);

async function requesterWithout(deniedSubject) {
  const { address } = await startServer({
    configuration: `authorization { users: [
      { user: store, password: test }
      { user: till, password: test, permissions: { subscribe: { deny: ["${deniedSubject}"] } } }
    ] }`,
  });
  const join = async (user) => {
    const ganglion = await openGanglion(`nats://${address}`, { user, password: "test" });
    const plexus = new Plexus({ ganglia: [ganglion] });
    onTestFinished(() => plexus.close());
    return plexus;
  };
  const [store, till] = [await join("store"), await join("till")];
  const incidents = [];
  till.on("incident", (incident) => incidents.push(incident));
  await store.answer(Stock, () => 7).ready;
  return { till, incidents };
}

test("a requester that may not receive its replies learns which permission it lacks", async () => {
  const { till, incidents } = await requesterWithout("$plexo.dev.shop.Counted.json.$values.*");
  await expect(till.ask(Stock, {}, { timeoutMs: 3_000 })).rejects.toMatchObject({
    reason: "unheard",
  });
  await expect
    .poll(() => incidents)
    .toMatchObject([
      {
        kind: "connection-failed",
        code: "broker-refused",
        topic: "dev.shop.Counted.json",
        message: expect.stringContaining("subscribe to $plexo.dev.shop.Counted.json.$values.*"),
      },
    ]);
});

test("a requester that gets its replies reports nothing", async () => {
  const { till, incidents } = await requesterWithout("$plexo.dev.shop.Counted.json");
  expect(await till.ask(Stock, {}, { timeoutMs: 60_000 })).toBe(7);
  expect(incidents).toEqual([]);
});
