// A host that throttles timers, but has no `document` that says so. test/services/browsers has real tabs.
import { Worker } from "node:worker_threads";
import { Namespace, Neuron, Plexus } from "plexo";
import { CustomGanglion } from "plexo/custom";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";

const SetPoint = new Neuron("SetPoint", new Namespace("dev.tab"), jsonCodec(), { keep: true });
const built = (file) => JSON.stringify(new URL(`../../../dist/${file}.js`, import.meta.url).href);

const source = `(async () => {
  const { parentPort } = require("node:worker_threads");
  const plain = setTimeout;
  let isThrottled = false;
  globalThis.setTimeout = (fire, delayMs = 0) =>
    plain(fire, isThrottled ? 1000 - ((Date.now() + delayMs) % 1000) + delayMs : delayMs);
  const { Namespace, Neuron, Plexus } = await import(${built("index")});
  const { jsonCodec } = await import(${built("codec/json")});
  const { CustomGanglion } = await import(${built("ganglion/custom")});
  const ganglion = new CustomGanglion({ send: (bytes) => parentPort.postMessage(bytes) });
  parentPort.on("message", (data) => (data === "throttle" ? (isThrottled = true) : ganglion.receive(data)));
  const SetPoint = new Neuron("SetPoint", new Namespace("dev.tab"), jsonCodec(), { keep: true });
  await new Plexus({ ganglia: [ganglion] }).transmit(SetPoint, 12);
})()`;

test("a sender whose timers fire once a second stays fresh", { tags: "long" }, async () => {
  const worker = new Worker(source, { eval: true });
  onTestFinished(() => worker.terminate());
  const ganglion = new CustomGanglion({ send: (bytes) => worker.postMessage(bytes) });
  let messageCount = 0;
  worker.on("message", (bytes) => {
    messageCount += 1;
    void ganglion.receive(bytes);
  });
  const plexus = new Plexus({ ganglia: [ganglion] });
  onTestFinished(() => plexus.close());
  const setPoint = plexus.state(SetPoint);
  await expect.poll(() => setPoint.entry()?.senderName).toBeDefined();
  const reasons = [];
  setPoint.on("change", ({ stale }) => stale && reasons.push(stale.reason));

  worker.postMessage("throttle");
  messageCount = 0;
  await expect.poll(() => messageCount >= 7 || reasons.length > 0).toBe(true);
  expect(reasons).toEqual([]);
});
