/** What a plexus makes of messages from a stream, which brings them again until they were taken. */
import { afterEach, beforeEach, expect, test } from "vitest";
import type { MemoryGanglion } from "../../test/support/memory-ganglion.ts";
import { textNeuron } from "../../test/support/neurons.ts";
import { incidentsOf, microtasks } from "../../test/support/notebook.ts";
import { NotedReceipt } from "../../test/support/noted-receipt.ts";
import { Wiring } from "../../test/support/wiring.ts";
import { duplicateWindowWidth } from "../core/impulse-id.ts";
import { ClosedError } from "../util/errors.ts";
import { makeLatch } from "../util/waiting/latch.ts";
import { Plexus } from "./plexus.ts";

const text = textNeuron();
const ale = new TextEncoder().encode("ale");

let plexus: Plexus;
let wiring: Wiring;
let stream: MemoryGanglion;

beforeEach(() => {
  // There is a place for what is named here only.
  plexus = new Plexus({ topicsMax: 0 });
  incidentsOf(plexus);
  wiring = new Wiring(plexus);
  stream = wiring.wire(plexus, "stream").near;
});

afterEach(() => wiring.close());

/** Brings a message as a stream does. Resolves with why it is to come again; undefined if it was taken. */
async function bring(sequence: number, attempt = 1): Promise<unknown> {
  const receipt = new NotedReceipt();
  await stream.inject(
    text.name,
    ale,
    { originHigh: 1, originLow: 2, sequence, hops: 0 },
    {
      delivery: { messageId: `${sequence}`, attempt, sequence, cause: undefined },
      receipt,
    },
  );
  await microtasks();
  return receipt.failures.at(-1);
}

/** A reactant that fails the first time. */
function failingOnce(): () => void {
  let hasFailed = false;
  return () => {
    wiring.log.push("called");
    if (hasFailed) return;
    hasFailed = true;
    throw new Error("on purpose");
  };
}

test("a message with which a reactant failed is delivered to it again, even in an inner plexus", async () => {
  const inner = new Plexus();
  plexus.infuse(inner);
  await plexus.adapt(text);
  inner.react(text, failingOnce());
  expect(await bring(0)).toMatchObject({ message: "on purpose" });
  expect(await bring(0, 2)).toBeUndefined();
  expect(wiring.log).toEqual(["called", "called"]);
  expect(plexus.stats().dropped).toEqual({});
});

test("a message that could not be forwarded is forwarded when it is repeated", async () => {
  const { near, far } = wiring.wire(plexus, "lan", {
    sendQueue: { limit: 1, policy: "error" },
  });
  await plexus.adapt(text);
  far.cut();
  await bring(0);
  expect(await bring(1)).toBeInstanceOf(Error);
  near.join(far);
  await microtasks();
  // With a gap, so that numbers are remembered one by one.
  await bring(3);
  await bring(3 + duplicateWindowWidth);
  const before = near.frames.length;
  expect(await bring(1, 2)).toBeUndefined();
  expect(near.frames).toHaveLength(before + 1);
  expect(plexus.stats().dropped).not.toHaveProperty("late");
});

test("messages left in an iteration at its end have to be repeated", async () => {
  const values = plexus.axon(text).values();
  const receipt = new NotedReceipt();
  await stream.inject(text.name, ale, undefined, { receipt });
  expect(receipt.holders).toBe(1);
  await values.return?.();
  await microtasks();
  expect(receipt.holders).toBe(0);
  expect(receipt.failures).toEqual([expect.any(ClosedError)]);
  expect(plexus.stats()).toMatchObject({ delivered: 0, failed: 0, dropped: { closed: 1 } });
});

test("no reactant begins with a message that goes back to its server", async () => {
  const gate = makeLatch();
  const busy = plexus.react(text, () => {
    wiring.log.push("called");
    return gate.opened;
  });
  const receipt = new NotedReceipt();
  for (const _ of [1, 2, 3]) await stream.inject(text.name, ale, undefined, { receipt });
  receipt.isRecalled = true;
  gate.open();
  await microtasks();
  busy.unsubscribe();
  expect(wiring.log).toEqual(["called"]);
  expect(receipt.failures).toEqual([expect.any(ClosedError), expect.any(ClosedError)]);
  expect(plexus.stats()).toMatchObject({ delivered: 1, queueDepth: 0, dropped: {} });
});

test("a message refused by the limit of topics has to be repeated", async () => {
  plexus.reactRaw("dev.>", () => void wiring.log.push("called"));
  expect(await bring(0)).toBeInstanceOf(Error);
  expect(wiring.log).toEqual([]);
  expect(plexus.stats().dropped).toEqual({ "topic-limit": 1 });
});

test("own messages are not delivered, however often a stream repeats them", async () => {
  const { near, far } = wiring.wire(plexus, "stream of another");
  plexus.react(text, () => void wiring.log.push("called"));
  far.reactRaw(text, (bytes, { label }) => {
    const delivery = { messageId: "0", attempt: 2, sequence: 0, cause: undefined };
    void near.inject(text.name, bytes, label, { delivery });
  });
  await plexus.transmit(text, "ale");
  await microtasks();
  expect(wiring.log).toEqual(["called"]);
  expect(plexus.stats().dropped).toMatchObject({ duplicate: 1 });
});
