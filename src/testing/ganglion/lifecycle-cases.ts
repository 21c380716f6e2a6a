/** Cases for the lifecycle: opening, closing, crashing, and releasing all resources. */
import assert from "node:assert/strict";
import { Axon } from "../../core/axon.ts";
import { ClosedError } from "../../util/errors.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import { turn, until } from "../until.ts";
import type { GanglionCase } from "./case.ts";
import {
  assertArrived,
  assertDropped,
  countNeuron,
  droppedBy,
  incidentsOf,
  numbers,
  sendCounts,
  textNeuron,
  twoPeers,
  undecodableBytes,
} from "./fixtures.ts";

export const lifecycleCases: readonly GanglionCase[] = [
  {
    name: "a ganglion may be closed several times, also by `await using`",
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      await Promise.all([sender.close(), sender.close(), sender[Symbol.asyncDispose]()]);
      await sender.close();
      await receiver.close();
      await receiver[Symbol.asyncDispose]();
    },
  },
  {
    name: "after close, every call fails with a ClosedError, and the stats can still be read",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      incidentsOf(sender);
      await receiver.react(countNeuron, () => {}).ready;
      await sender.transmit(countNeuron, 1);
      await world.settle();
      await sender.close();
      await receiver.close();
      await assert.rejects(sender.transmit(countNeuron, 1), ClosedError);
      await assert.rejects(sender.transmit({ no: "neuron" }), ClosedError);
      await assert.rejects(sender.transmitRaw(countNeuron, undecodableBytes), ClosedError);
      await assert.rejects(sender.adapt(countNeuron), ClosedError);
      await assert.rejects(sender.adapt("dev.>"), ClosedError);
      await assert.rejects(sender.ready(countNeuron), ClosedError);
      assert.throws(() => sender.react(countNeuron, () => {}), ClosedError);
      assert.throws(() => sender.reactRaw(countNeuron, () => {}), ClosedError);
      assert.throws(() => sender.reactRaw("dev.>", () => {}), ClosedError);
      assert.equal(sender.stats().sent, world.capabilities.external ? 1 : 0);
      assert.equal(receiver.stats().delivered, 1);
    },
  },
  {
    name: "messages accepted before close arrive",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const got: number[] = [];
      await receiver.react(countNeuron, (count) => void got.push(count)).ready;
      const sent = sendCounts(sender, 100);
      // A busy machine may need longer than the default.
      await sender.close({ lingerMs: 30_000 });
      await sent;
      await world.settle();
      assertArrived(world, got, numbers(100));
    },
  },
  {
    name: "messages transmitted before flush arrive, even if the sender then closes without lingering",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const got: number[] = [];
      await receiver.react(countNeuron, (count) => void got.push(count)).ready;
      void sendCounts(sender, 100);
      await sender.flush();
      await sender.close({ lingerMs: 0 });
      await world.settle();
      assertArrived(world, got, numbers(100));
    },
  },
  {
    name: "a waiting flush does not resolve if close drops messages that it waits for",
    async run(world) {
      const sender = await world.peer();
      incidentsOf(sender);
      await sendCounts(sender, 3);
      const flushed = sender.flush().then(
        () => undefined,
        (cause: unknown) => cause,
      );
      await sender.close({ lingerMs: 0 });
      const cause = await flushed;
      const { closed = 0 } = sender.stats().dropped;
      // Flush may also reject without a loss, if a server has not confirmed the messages yet.
      assert.ok(cause === undefined || cause instanceof ClosedError, String(cause));
      assert.ok(cause !== undefined || closed === 0, `flush resolved, but ${closed} were dropped`);
    },
  },
  {
    name: "close while sending: each message is taken, or refused as closed, and none is lost",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      incidentsOf(sender);
      incidentsOf(receiver);
      await receiver.react(countNeuron, () => {}).ready;
      const before = numbers(50).map((count) => sender.transmit(countNeuron, count));
      const closed = sender.close({ lingerMs: 30_000 });
      const after = numbers(50).map((count) => sender.transmit(countNeuron, count));
      const outcomes = await Promise.allSettled(before);
      for (const refused of after) await assert.rejects(refused, ClosedError);
      await closed;
      await world.settle();
      const taken = outcomes.filter(({ status }) => status === "fulfilled").length;
      const accounted = receiver.stats().delivered + droppedBy(sender, receiver);
      assert.ok(accounted >= taken && accounted <= 50, `${accounted} of ${taken}`);
    },
  },
  {
    name: "close waits for running reactants and their queues",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      const gate = makeLatch();
      const got: number[] = [];
      await receiver.react(countNeuron, async (count) => {
        await gate.opened;
        got.push(count);
      }).ready;
      await sendCounts(sender, 3);
      await world.settle();
      let isClosed = false;
      const closed = receiver.close({ lingerMs: 30_000 }).then(() => {
        isClosed = true;
      });
      await turn();
      assert.equal(isClosed, false);
      gate.open();
      await closed;
      assertArrived(world, got, [0, 1, 2]);
      assert.equal(droppedBy(receiver), 0);
    },
  },
  {
    name: "close waits no longer than the linger time; what is left is dropped and counted",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world, { lingerMs: 10 });
      const incidents = incidentsOf(receiver);
      const gate = makeLatch();
      await receiver.react(countNeuron, () => gate.opened).ready;
      await sendCounts(sender, 3);
      await world.settle();
      await receiver.close();
      gate.open();
      await turn();
      assert.equal(receiver.stats().delivered, 1);
      const { name: topic } = countNeuron;
      assertDropped(receiver, incidents, { reason: "closed", count: 2, topic });
    },
  },
  {
    name: "close takes a linger time, and that of the first call applies",
    needs: ["reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world, { lingerMs: 600_000 });
      const incidents = incidentsOf(receiver);
      const gate = makeLatch();
      await receiver.react(countNeuron, () => gate.opened).ready;
      await sendCounts(sender, 3);
      await world.settle();
      await Promise.all([receiver.close({ lingerMs: 10 }), receiver.close({ lingerMs: 600_000 })]);
      gate.open();
      await turn();
      assert.equal(receiver.stats().delivered, 1);
      const { name: topic } = countNeuron;
      assertDropped(receiver, incidents, { reason: "closed", count: 2, topic });
    },
  },
  {
    name: "subscriptions, iterations and listeners end with their ganglion",
    async run(world) {
      const receiver = await world.peer();
      const typed = receiver.react(countNeuron, () => {});
      const raw = receiver.reactRaw(countNeuron, () => {});
      const pattern = receiver.reactRaw("dev.>", () => {});
      const listener = receiver.on("incident", () => {});
      const next = new Axon(countNeuron, receiver).values().next();
      await receiver.close();
      assert.deepEqual(await next, { done: true, value: undefined });
      let ended = 0;
      for (const subscription of [typed, raw, pattern, listener]) {
        void subscription.ended.then(() => {
          ended += 1;
        });
      }
      await turn();
      assert.equal(ended, 4);
    },
  },
  {
    name: "close leaves no socket, no timer and no other resource",
    async run(world) {
      const before = resources();
      const { sender, receiver } = await twoPeers(world, { lingerMs: 30_000 });
      incidentsOf(sender);
      incidentsOf(receiver);
      await receiver.react(countNeuron, () => {}).ready;
      await sendCounts(sender, 10);
      await world.settle();
      await sender.close();
      await receiver.close();
      await until("no resource is left", () => isWithin(resources(), before));
    },
  },
  {
    name: "a peer that vanishes and comes back is heard and hears again",
    needs: ["peersVanish", "reliable"],
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      incidentsOf(sender);
      const got: string[] = [];
      await receiver.react(countNeuron, (count) => void got.push(`first ${count}`)).ready;
      await sender.transmit(countNeuron, 1);
      await world.settle();
      assert.deepEqual(got, ["first 1"]);
      assert.ok(world.vanish !== undefined, "a world of `peersVanish` has `vanish`");
      await world.vanish(receiver);
      const again = await world.peer();
      await again.react(countNeuron, (count) => void got.push(`again ${count}`)).ready;
      await sender.react(textNeuron, (text) => void got.push(text)).ready;
      await sender.transmit(countNeuron, 2);
      await again.transmit(textNeuron, "back");
      await world.settle();
      assert.deepEqual(got.sort(), ["again 2", "back", "first 1"]);
    },
  },
  {
    name: "in-process, all peers are one ganglion",
    lacks: "external",
    async run(world) {
      const { sender, receiver } = await twoPeers(world);
      assert.equal(sender, receiver);
    },
  },
];

/** The number of resources of each kind that keep the process alive. */
function resources(): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const kind of process.getActiveResourcesInfo()) {
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }
  return counts;
}

function isWithin(now: ReadonlyMap<string, number>, before: ReadonlyMap<string, number>): boolean {
  return [...now].every(([kind, count]) => count <= (before.get(kind) ?? 0));
}
