/** What a call leaves behind when its signal ends the wait. */
// @module-tag long
import { expect, test } from "vitest";
import type { Ganglion } from "../../../src/core/ganglion.ts";
import { CustomGanglion } from "../../../src/ganglion/custom.ts";
import { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { usedBytes } from "../../support/memory.ts";
import { textNeuron } from "../../support/neurons.ts";

const text = textNeuron();
const options = { queue: { limit: 1 }, lingerMs: 0 };
const pair = { bind: { host: "127.0.0.1", port: 0 }, ...options };
const stuck = { send: () => new Promise<void>(() => {}) };

type Call = (ganglion: Ganglion, signal: AbortSignal) => Promise<void>;

const flush: Call = (ganglion, signal) => ganglion.flush({ signal });
const ready: Call = (ganglion, signal) => ganglion.ready(text, { signal });
const transmit: Call = (ganglion, signal) => ganglion.transmit(text, "ale", { signal });

test.each<[string, () => Ganglion, Call]>([
  ["flush on a pair without a peer", () => new PairGanglion(pair), flush],
  ["ready on a pair without a peer", () => new PairGanglion(pair), ready],
  ["transmit on a pair without a peer", () => new PairGanglion(pair), transmit],
  [
    "flush on a plexus",
    () => new Plexus({ ganglia: [new PairGanglion(pair)], lingerMs: 0 }),
    flush,
  ],
  [
    "ready on a plexus",
    () => new Plexus({ ganglia: [new PairGanglion(pair)], lingerMs: 0 }),
    ready,
  ],
  ["flush on a ganglion whose `send` is busy", () => new CustomGanglion(stuck, options), flush],
])("%s: nothing", async (_, open, call) => {
  await using ganglion = open();
  ganglion.on("incident", () => {});
  await ganglion.transmit(text, "ale");
  const giveUp = async (): Promise<void> => {
    const giving = new AbortController();
    const outcome = call(ganglion, giving.signal).catch((reason: unknown) => reason);
    giving.abort();
    if ((await outcome) !== giving.signal.reason) throw new Error("the wait was over before");
  };
  for (let count = 0; count < 1_000; count++) await giveUp();
  const before = await usedBytes();
  for (let count = 0; count < 5_000; count++) await giveUp();
  expect((await usedBytes()) - before).toBeLessThan(1_000_000);
});
