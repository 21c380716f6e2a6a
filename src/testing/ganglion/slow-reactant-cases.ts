/** Cases for a slow reactant: its queue, the policy of a full queue, and back pressure. */
import assert from "node:assert/strict";
import type { Ganglion, TransmitOptions } from "../../core/ganglion.ts";
import type { Incident } from "../../core/incident.ts";
import type { QueueOptions } from "../../core/queue.ts";
import { TransportError } from "../../util/errors.ts";
import { type Latch, makeLatch } from "../../util/waiting/latch.ts";
import { turn, until } from "../until.ts";
import type { GanglionCase, GanglionWorld } from "./case.ts";
import {
  assertArrived,
  assertDropped,
  blobNeuron,
  countNeuron,
  droppedBy,
  incidentsOf,
  numbers,
  sendCounts,
  twoPeers,
} from "./fixtures.ts";

// A message size that fills socket buffers quickly, and a message count that far exceeds those
// buffers plus a queue of 1000.
const pressureBytes = 16_384;
const pressureMessagesMax = 16_384;
// Enough if no sender has to wait, with less load for the network.
const lightPressureBytes = 4_096;
// After this many ticks of the event loop, a message counts as blocked by its receiver.
const blockedTickCount = 50;

export const slowReactantCases: readonly GanglionCase[] = [
  {
    name: "a slow reactant delays no other, until its queue is full",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const gate = makeLatch();
      const got: string[] = [];
      await receiver.react(countNeuron, async (count) => {
        await gate.opened;
        got.push(`slow ${count}`);
      }).ready;
      await receiver.react(countNeuron, (count) => void got.push(`quick ${count}`)).ready;
      await sendCounts(sender, 3);
      await world.settle();
      assertArrived(world, got, ["quick 0", "quick 1", "quick 2"]);
      gate.open();
      await world.settle();
      assertArrived(world, got.slice(3), ["slow 0", "slow 1", "slow 2"]);
    },
  },
  {
    name: "the next call starts when the last has settled, or as many as `concurrency` allows",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const gate = makeLatch();
      const started = { one: 0, three: 0 };
      await receiver.react(countNeuron, () => {
        started.one += 1;
        return gate.opened;
      }).ready;
      await receiver.react(
        countNeuron,
        () => {
          started.three += 1;
          return gate.opened;
        },
        { concurrency: 3 },
      ).ready;
      await sendCounts(sender, 5);
      await world.settle();
      assert.deepEqual(started, { one: 1, three: 3 });
      gate.open();
      await world.settle();
      assert.deepEqual(started, { one: 5, three: 5 });
    },
  },
  {
    name: "drop-newest: a full queue keeps what it has, and what is lost is counted",
    needs: ["reliable", "ordered"],
    async run(world) {
      const slow = await slowReactant(world, { limit: 2, policy: "drop-newest" });
      await sendCounts(slow.sender, 6);
      await world.settle();
      slow.gate.open();
      await world.settle();
      assert.deepEqual(slow.got, [0, 1, 2]);
      assertQueueFull(slow, 3);
    },
  },
  {
    name: "drop-oldest: a full queue gives up its oldest, and what is lost is counted",
    needs: ["reliable", "ordered"],
    async run(world) {
      const slow = await slowReactant(world, { limit: 2, policy: "drop-oldest" });
      await sendCounts(slow.sender, 6);
      await world.settle();
      slow.gate.open();
      await world.settle();
      assert.deepEqual(slow.got, [0, 4, 5]);
      assertQueueFull(slow, 3);
    },
  },
  {
    name: "error: a full queue refuses, which is counted; a sender in the process gets an error",
    needs: ["reliable", "ordered"],
    async run(world) {
      const slow = await slowReactant(world, { limit: 2, policy: "error" });
      const outcomes = await Promise.allSettled(
        numbers(6).map((count) => slow.sender.transmit(countNeuron, count)),
      );
      await world.settle();
      slow.gate.open();
      await world.settle();
      assert.deepEqual(slow.got, [0, 1, 2]);
      assertQueueFull(slow, 3);
      const refused: unknown[] = outcomes.flatMap((each) =>
        each.status === "rejected" ? [each.reason as unknown] : [],
      );
      assert.equal(refused.length, world.capabilities.external ? 0 : 3);
      assert.ok(refused.every((reason) => reason instanceof TransportError));
    },
  },
  {
    name: "block: a full queue makes the sender wait, and nothing is lost",
    needs: ["backPressure", "reliable"],
    async run(world) {
      const slow = await slowReactant(world, { limit: 2, policy: "block" });
      const { count, held } = await sendUntilHeld(slow.sender);
      slow.gate.open();
      await held;
      await until("all have arrived", () => slow.got.length >= count);
      await world.settle();
      assertArrived(world, slow.got, numbers(count));
      assert.equal(droppedBy(slow.sender, slow.receiver), 0);
    },
  },
  {
    name: "if a slow receiver cannot hold up senders, messages without a place are counted",
    needs: ["reliable"],
    lacks: "backPressure",
    async run(world) {
      const slow = await slowReactant(world, { limit: 2, policy: "block" });
      incidentsOf(slow.sender);
      let count = 0;
      while (droppedBy(slow.sender, slow.receiver) === 0 && count < pressureMessagesMax) {
        await slow.sender.transmitRaw(blobNeuron, numbered(count, lightPressureBytes));
        count += 1;
        // The receiver may be in this process, and needs the event loop.
        if (count % blockedTickCount === 0) await turn();
      }
      assert.ok(droppedBy(slow.sender, slow.receiver) > 0, "nothing was dropped");
      slow.gate.open();
      const accountedFor = (): number => slow.got.length + droppedBy(slow.sender, slow.receiver);
      await until("every message is accounted for", () => accountedFor() >= count);
      // Lost messages may be counted in packets, and a message may have many.
      const hasLost = Object.hasOwn(slow.receiver.stats().dropped, "lost");
      if (!hasLost) assert.equal(accountedFor(), count);
    },
  },
  {
    name: "a sender that waits for a place can give up by a signal; the message is counted",
    needs: ["backPressure", "reliable"],
    async run(world) {
      const slow = await slowReactant(world, { limit: 2, policy: "block" });
      const incidents = incidentsOf(slow.sender);
      const controller = new AbortController();
      const { count, held } = await sendUntilHeld(slow.sender, { signal: controller.signal });
      const why = new Error("no longer wanted");
      controller.abort(why);
      await assert.rejects(held, why);
      slow.gate.open();
      await until("the others have arrived", () => slow.got.length >= count - 1);
      await world.settle();
      assertArrived(world, slow.got, numbers(count - 1));
      const { name: topic } = blobNeuron;
      assertDropped(slow.sender, incidents, { reason: "aborted", count: 1, topic });
    },
  },
  {
    name: "the wait for a place ends after `timeoutMs`; the message is counted",
    needs: ["backPressure", "reliable"],
    async run(world) {
      const slow = await slowReactant(world, { limit: 2, policy: "block" });
      const incidents = incidentsOf(slow.sender);
      const takenCount = await sendUntilTimedOut(slow.sender, 100);
      slow.gate.open();
      await until("the others have arrived", () => slow.got.length >= takenCount);
      await world.settle();
      assertArrived(world, slow.got, numbers(takenCount));
      const { name: topic } = blobNeuron;
      assertDropped(slow.sender, incidents, { reason: "timed-out", count: 1, topic });
    },
  },
  {
    name: "a sender that waits for a slow reactant goes on when the subscription ends",
    needs: ["backPressure", "reliable"],
    async run(world) {
      // Messages that are still in flight when the case ends do not matter.
      const { sender, receiver } = await twoPeers(world, { lingerMs: 0 });
      incidentsOf(receiver);
      const gate = makeLatch();
      const queue = { limit: 1, policy: "block" } as const;
      const subscription = receiver.reactRaw(blobNeuron, () => gate.opened, { queue });
      await subscription.ready;
      const { held } = await sendUntilHeld(sender);
      subscription.unsubscribe();
      await held;
      gate.open();
    },
  },
  {
    name: "without one stream, a reactant that blocks pauses its own topic only",
    needs: ["reliable"],
    lacks: "oneStream",
    async run(world) {
      const { log, gate } = await blockedReactant(world);
      await until("the other topic's message is there", () => log.length > 0);
      log.push("opened");
      gate.open();
      await world.settle();
      assert.deepEqual(log, ["other", "opened"]);
    },
  },
];

interface SlowReactant {
  readonly sender: Ganglion;
  readonly receiver: Ganglion;
  readonly incidents: readonly Incident[];
  readonly gate: Latch;
  readonly got: number[];
}

/** Reacts to counts, and to blobs by the number at their beginning. No call ends before the gate opens. */
async function slowReactant(world: GanglionWorld, queue: QueueOptions): Promise<SlowReactant> {
  const { sender, receiver } = await twoPeers(world);
  const incidents = incidentsOf(receiver);
  const gate = makeLatch();
  const got: number[] = [];
  const take = async (count: number): Promise<void> => {
    await gate.opened;
    got.push(count);
  };
  await receiver.react(countNeuron, take, { queue }).ready;
  await receiver.reactRaw(blobNeuron, (bytes) => take(numberOf(bytes)), { queue }).ready;
  return { sender, receiver, incidents, gate, got };
}

function assertQueueFull({ receiver, incidents }: SlowReactant, count: number): void {
  assertDropped(receiver, incidents, { reason: "queue-full", count, topic: countNeuron.name });
}

/**
 * Sends to a reactant until its queue is full and one more message is blocked. Then sends a message
 * of another topic.
 */
async function blockedReactant(world: GanglionWorld): Promise<{
  readonly sender: Ganglion;
  readonly receiver: Ganglion;
  readonly gate: Latch;
  readonly log: string[];
}> {
  const { sender, receiver } = await twoPeers(world);
  const gate = makeLatch();
  const log: string[] = [];
  const queue = { limit: 1, policy: "block" } as const;
  await receiver.react(countNeuron, () => gate.opened, { queue }).ready;
  await receiver.reactRaw(blobNeuron, () => void log.push("other")).ready;
  for (const count of numbers(3)) void sender.transmit(countNeuron, count);
  void sender.transmitRaw(blobNeuron, numbered(0));
  return { sender, receiver, gate, log };
}

/** Sends blobs until one has to wait. `count` includes that one, and `held` is its promise. */
async function sendUntilHeld(
  sender: Ganglion,
  options: TransmitOptions = {},
): Promise<{ readonly count: number; readonly held: Promise<void> }> {
  for (let index = 0; index < pressureMessagesMax; index++) {
    const transmitted = sender.transmitRaw(blobNeuron, numbered(index), options);
    if (await isPending(transmitted)) return { count: index + 1, held: transmitted };
  }
  return assert.fail(`${pressureMessagesMax} messages were taken, and no sender had to wait`);
}

/**
 * Sends blobs one after the other, until one is not accepted within `timeoutMs`. Which one cannot be
 * predicted, because system buffers that seemed full may get room a little later.
 * @returns How many were accepted before it.
 */
async function sendUntilTimedOut(sender: Ganglion, timeoutMs: number): Promise<number> {
  for (let index = 0; index < pressureMessagesMax; index++) {
    try {
      await sender.transmitRaw(blobNeuron, numbered(index), { timeoutMs });
    } catch (error) {
      assert.ok(error instanceof TransportError, String(error));
      return index;
    }
  }
  return assert.fail(`${pressureMessagesMax} messages were taken, and no sender had to wait`);
}

async function isPending(promise: Promise<void>): Promise<boolean> {
  const state = { isPending: true };
  const settled = (): void => {
    state.isPending = false;
  };
  promise.then(settled, settled);
  await Promise.resolve();
  for (let turns = 0; state.isPending && turns < blockedTickCount; turns++) await turn();
  return state.isPending;
}

function numbered(index: number, byteCount: number = pressureBytes): Uint8Array {
  const bytes = new Uint8Array(byteCount);
  new DataView(bytes.buffer).setUint32(0, index);
  return bytes;
}

function numberOf(bytes: Uint8Array): number {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint32(0);
}
