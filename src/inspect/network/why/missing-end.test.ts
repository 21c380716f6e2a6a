/** What `plexo why` says if nobody sends a type, or nobody listens to it, and why that may be. */
import { once } from "node:events";
import { connect } from "node:net";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { freePort } from "../../../../test/support/free-port.ts";
import { useSimulatedHost } from "../../../../test/support/simulated/host.ts";
import {
  brewery,
  findingsOf,
  openMember,
  openPublisher,
  Temperature,
  topic,
} from "../../../../test/support/why/network.ts";

useSimulatedHost();

const neuronOf = (name) => new Neuron(name, brewery, jsonCodec());

test("another type of the same namespace is no misspelt one", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  const [Eggs, Milk] = ["Eggs", "Milk"].map(neuronOf);
  (await openMember("office", url)).react(Milk, () => {});
  await cellar.transmit(Eggs, 11);
  await expect
    .poll(() => findingsOf(Milk.name, url))
    .toMatchObject([
      { cause: "nobody-sends", state: "wrong" },
      { cause: "elsewhere", state: "unseen" },
    ]);
});

test("an abbreviated name may be another type", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  (await openMember("office", url)).react(neuronOf("Temp"), () => {});
  await cellar.transmit(Temperature, 11);
  const findings = await findingsOf(topic, url);
  expect(findings).toContainEqual(
    expect.objectContaining({ cause: "other-name", state: "unseen" }),
  );
  expect(findings[0]).toMatchObject({ cause: "nobody-listens", state: "wrong" });
});

test("a topic without its codec is completed", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  await cellar.transmit(Temperature, 11);
  const [finding] = await findingsOf("dev.brewery.Temperature", url);
  expect(finding).toMatchObject({ cause: "other-name", remedy: `write ${topic}` });
});

test("the name of a type alone is completed", async () => {
  const { plexus: cellar, url } = await openPublisher("cellar");
  await cellar.transmit(Temperature, 11);
  for (const part of ["Temperature", "temperature.json"]) {
    expect(await findingsOf(part, url)).toMatchObject([
      { cause: "other-name", remedy: `write ${topic}` },
    ]);
  }
});

test("the peer of a pair that listens to something else does not get the type", async () => {
  const url = `pair://127.0.0.1:${await freePort()}`;
  const cellar = await openMember("cellar", `${url}?bind`);
  const logs = await openMember("logs", url);
  logs.react(neuronOf("Press"), () => {});
  await cellar.transmit(Temperature, 11);
  const findings = await findingsOf(topic, url);
  expect(findings.map(({ cause }) => cause)).toEqual(["nobody-listens", "elsewhere"]);
});

test.each(["pubsub://ADDRESS", "pair://ADDRESS?bind"])(
  "a health check of %s is not why nobody listens",
  async (form) => {
    const port = await freePort();
    const url = form.replace("ADDRESS", `127.0.0.1:${port}`);
    const cellar = await openMember("cellar", url);
    await cellar.transmit(Temperature, 11);
    const incident = new Promise((resolve) => {
      cellar.on("incident", (each) => each.kind === "connection-failed" && resolve(each));
    });
    await once(connect(port, "127.0.0.1").end().resume(), "close");
    expect(await incident).toMatchObject({ code: "port-probe" });
    await expect
      .poll(() => findingsOf(topic, url))
      .toMatchObject([{ cause: "nobody-listens", state: "wrong" }, { cause: "elsewhere" }]);
  },
);

test("a receiver that a pair has refused is mentioned", async () => {
  const url = `pair://127.0.0.1:${await freePort()}`;
  const cellar = await openMember("cellar", `${url}?bind`);
  await openMember("logs", url);
  await cellar.ready(Temperature);
  await cellar.transmit(Temperature, 11);
  const office = await openMember("office", url);
  office.react(Temperature, () => {});
  await expect
    .poll(async () => (await findingsOf(topic, url))[0], { timeout: 20_000 })
    .toMatchObject({
      cause: "connection",
      text: expect.stringMatching(/^cellar has refused a program/),
    });
});

test("a receiver that reads nothing more is seen by the queue of its sender", {
  tags: "long",
}, async () => {
  const queue = { limit: 2, policy: "drop-newest" };
  const { plexus: cellar, url } = await openPublisher("cellar", { queue });
  const office = await openMember("office", url);
  // The full handler of a pattern stops the connection.
  office.reactRaw("dev.>", () => new Promise(() => {}), { queue: { limit: 1 } });
  await cellar.ready(Temperature);
  const long = "x".repeat(2_000_000);
  for (let count = 0; count < 24; count += 1) {
    await cellar.transmit(Temperature, long);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  const fault = expect.objectContaining({ cause: "queue", state: "wrong" });
  expect(await findingsOf(topic, url)).toContainEqual(fault);
});
