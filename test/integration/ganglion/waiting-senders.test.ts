/** Whether a sender that waits for a place in a queue keeps the process alive. */
import { expect, test } from "vitest";
import type { Ganglion } from "../../../src/core/ganglion.ts";
import { CustomGanglion } from "../../../src/ganglion/custom.ts";
import { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import { MulticastNodes } from "../../support/multicast-nodes.ts";
import { textNeuron } from "../../support/neurons.ts";

const text = textNeuron();
const options = { queue: { limit: 3 }, lingerMs: 0 };

interface Sender {
  readonly open: () => Ganglion | Promise<Ganglion>;
  /** How many messages it takes before senders wait. */
  readonly places: number;
  /** How many timers its queue has while it is unreferenced, to wait for progress. */
  readonly queueTimers: number;
}

const pair = { bind: { host: "127.0.0.1", port: 0 }, ...options };
const stuck = { send: () => new Promise<void>(() => {}) };

test.each<[string, Sender]>([
  ["a pair", { open: () => new PairGanglion(pair), places: 3, queueTimers: 1 }],
  [
    "a custom ganglion",
    { open: () => new CustomGanglion(stuck, options), places: 4, queueTimers: 1 },
  ],
  [
    "a multicast node",
    { open: async () => (await MulticastNodes.create()).make(options), places: 3, queueTimers: 0 },
  ],
])("by %s: until it gives up, unless the ganglion is unreferenced", async (_, sender) => {
  const { open, places, queueTimers } = sender;
  await using ganglion = await open();
  ganglion.on("incident", () => {});
  const transmit = (): void => void ganglion.transmit(text, "ale").catch(() => {});
  for (let count = 0; count < places; count++) transmit();
  const before = timerCount();
  transmit();
  expect(timerCount()).toBe(before + 1);
  ganglion.unref();
  expect(timerCount()).toBe(before + queueTimers);
  transmit();
  expect(timerCount()).toBe(before + queueTimers);
  ganglion.ref();
  expect(timerCount()).toBe(before + 2);
});

/** Timers that keep the process alive. */
function timerCount(): number {
  return process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length;
}
