import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { heartbeat, pyplexoHeartbeat, record } from "../../../test/support/consensus-messages.ts";
import { AddressSpace } from "./address-space.ts";
import { OwnListenedTypes } from "./listened-types.ts";
import { Membership } from "./membership.ts";
import type { Heartbeat } from "./messages/message.ts";
import type { RouteOutput } from "./output.ts";
import { RecordTable } from "./record-table.ts";
import { Routes } from "./routes.ts";

const type = "dev.Tea";
const [sends, listens] = [
  { sends: true, listens: false },
  { sends: false, listens: true },
];
const both = { sends: true, listens: true };

/** The routes of one node, and what changes them. */
class World {
  readonly membership = new Membership(
    1n,
    100,
    (pattern, typeName) => pattern === "dev.>" && typeName.startsWith("dev."),
  );
  readonly table = new RecordTable(new AddressSpace("239.255.0.0/16"));
  readonly told: RouteOutput[] = [];
  readonly routes: Routes;
  nowMs = 0;

  constructor(heldAddresses: () => Iterable<number> = () => []) {
    const { table, membership, told } = this;
    this.routes = new Routes({
      table,
      membership,
      heldAddresses,
      emit: (output) => told.push(output),
    });
  }

  get last(): Pick<RouteOutput, "send" | "listen"> {
    const { send = [], listen = [] } = this.told.at(-1) ?? {};
    return { send, listen };
  }

  decide(address: number, epoch: bigint): void {
    this.table.merge(record(type, address, { epoch }));
    this.routes.update(type, this.nowMs);
  }

  /** The first address, which all who are there have shown. */
  begin(address: number): void {
    this.decide(address, 0n);
    for (const { instanceId } of this.membership.nodes) this.shown(instanceId);
  }

  hear(message: Heartbeat): void {
    this.membership.handleHeartbeat(message, this.nowMs);
    this.routes.viewChanged(this.nowMs);
  }

  /** All that is due up to then. */
  passTo(endMs: number): void {
    for (let dueMs = this.routes.deadlineMs; dueMs <= endMs; dueMs = this.routes.deadlineMs) {
      this.nowMs = dueMs;
      this.routes.wake(dueMs);
    }
    this.nowMs = endMs;
  }

  shown(instanceId: bigint): void {
    const known = this.table.get(type);
    if (known !== undefined) this.routes.acknowledge(instanceId, known, this.nowMs);
  }
}

/** Of a node that listens to these types. */
function listener(instanceId: bigint, ...names: readonly string[]): Heartbeat {
  const types = new OwnListenedTypes(64);
  for (const name of names) types.set(name, true);
  return heartbeat(instanceId, types.nextAnnouncement());
}

describe("R10: the first address", () => {
  test("it is used at once, both for sending and for listening", () => {
    for (const use of [sends, listens, both]) {
      const world = new World();
      world.routes.use(type, use, 0);
      expect(world.told).toEqual([]);
      world.decide(77, 0n);
      expect(world.last).toEqual({
        send: use.sends ? [77] : [],
        listen: use.listens ? [77] : [],
      });
    }
  });

  test("a node that reports that it cannot hear a type is not a receiver, even with a pattern", () => {
    const world = new World();
    world.hear(listener(2n, "dev.>", ">dev.Tea"));
    world.hear(listener(3n, "dev.>"));
    world.routes.use(type, sends, 0);
    world.decide(77, 0n);
    for (const id of [2n, 3n]) world.routes.acknowledgeAll(id, 0);
    expect(world.routes.receiverCount(type)).toBe(1);
  });

  test("a new sender waits until all listeners, by name or by pattern, have shown that they know it", () => {
    const world = new World();
    world.hear(listener(2n, type));
    world.hear(listener(3n, "dev.>"));
    world.hear(listener(4n, "dev.Milk", "org.>"));
    world.routes.use(type, sends, 0);
    world.decide(77, 0n);
    world.shown(2n);
    expect(world.last.send).toEqual([]);
    world.routes.acknowledgeAll(3n, 0);
    expect(world.last.send).toEqual([77]);
  });

  test("it waits half a second for listeners that show nothing, and never for nodes of pyplexo", () => {
    const world = new World();
    world.hear(pyplexoHeartbeat(9n));
    world.hear(listener(2n, type));
    world.routes.use(type, sends, 0);
    world.decide(77, 0n);
    world.passTo(499);
    expect(world.last.send).toEqual([]);
    world.passTo(500);
    expect(world.last.send).toEqual([77]);
  });

  test("a node that has only listened also waits before it first sends", () => {
    const world = new World();
    world.routes.use(type, listens, 0);
    world.decide(77, 0n);
    world.passTo(10_000);
    world.hear(listener(2n, type));
    world.routes.use(type, both, 10_000);
    expect(world.last.send).toEqual([]);
    world.shown(2n);
    expect(world.last.send).toEqual([77]);
  });

  test("it does not wait for nodes with the same records, nor for those that have gone", () => {
    const world = new World();
    world.hear(listener(2n, type));
    world.decide(77, 0n);
    world.hear({ ...listener(3n, type), digest: world.table.digest });
    world.routes.use(type, sends, 0);
    expect(world.last.send).toEqual([]);
    world.hear(heartbeat(2n, { leaving: true }));
    expect(world.last.send).toEqual([77]);
  });

  test("a node uses the existing address of a type, and leaves it on release", () => {
    const world = new World();
    world.decide(77, 0n);
    world.routes.use(type, both, 0);
    expect(world.last).toEqual({ send: [77], listen: [77] });
    world.routes.use(type, listens, 0);
    expect(world.last).toEqual({ send: [], listen: [77] });
    world.routes.release(type);
    expect(world.last).toEqual({ send: [], listen: [] });
    world.decide(78, 1n);
    expect(world.told).toHaveLength(3);
  });
});

describe("R10: a move", () => {
  test("R10: a sender switches when all it hears have shown the record, and no sooner", () => {
    const world = new World();
    world.hear(listener(2n, type));
    world.hear(listener(3n, type));
    world.hear(listener(4n, "dev.Milk"));
    world.routes.use(type, sends, 0);
    world.begin(77);
    world.decide(78, 1n);
    expect(world.last.send).toEqual([77]);
    world.shown(2n);
    expect(world.last.send).toEqual([77]);
    world.routes.acknowledgeAll(3n, 0);
    // The word that it listens to this type, too, may be under way.
    expect(world.last.send).toEqual([77]);
    world.shown(4n);
    expect(world.last.send).toEqual([78]);
  });

  test("R10: it does not wait for nodes that have gone, nor for those of pyplexo", () => {
    const world = new World();
    world.hear(listener(2n, type));
    world.hear(pyplexoHeartbeat(9n));
    world.routes.use(type, sends, 0);
    world.begin(77);
    world.decide(78, 1n);
    expect(world.last.send).toEqual([77]);
    world.hear(heartbeat(2n, { leaving: true }));
    expect(world.last.send).toEqual([78]);
  });

  test("R10: it waits 20 s for a node that is heard, but shows nothing", () => {
    const world = new World();
    world.hear(listener(2n, type));
    world.routes.use(type, sends, 0);
    world.begin(77);
    world.decide(78, 1n);
    world.passTo(19_999);
    expect(world.last.send).toEqual([77]);
    world.passTo(20_000);
    expect(world.last.send).toEqual([78]);
  });

  test("R10: a receiver joins the new address at once, and leaves the old 30 s after all have shown it", () => {
    const world = new World();
    world.hear(listener(2n));
    world.routes.use(type, listens, 0);
    world.begin(77);
    world.decide(78, 1n);
    expect(world.last.listen).toEqual([78, 77]);
    world.passTo(5_000);
    world.shown(2n);
    world.passTo(34_999);
    expect(world.last.listen).toEqual([78, 77]);
    world.passTo(35_000);
    expect(world.last.listen).toEqual([78]);
    expect(world.routes.deadlineMs).toBe(Number.POSITIVE_INFINITY);
  });

  test("R10: it leaves after 10 minutes in any case", () => {
    const world = new World();
    world.hear(listener(2n));
    world.routes.use(type, listens, 0);
    world.begin(77);
    world.decide(78, 1n);
    world.passTo(599_999);
    expect(world.last.listen).toEqual([78, 77]);
    world.passTo(600_000);
    expect(world.last.listen).toEqual([78]);
  });

  test("L2: after many records at once, the first addresses, which are in use, and the last one are heard", () => {
    const world = new World();
    world.hear(listener(2n));
    world.routes.use(type, listens, 0);
    world.begin(77);
    for (let count = 1; count <= 100; count += 1) world.decide(100 + count, BigInt(count));
    expect(world.last.listen).toEqual([200, 77, 101, 102, 103, 104, 105, 106, 107]);
    world.passTo(600_000);
    expect(world.last.listen).toEqual([200]);
  });

  test("a node that has shown an earlier record has not yet shown a later one", () => {
    const world = new World();
    world.hear(listener(2n, type));
    world.routes.use(type, sends, 0);
    world.begin(77);
    world.decide(78, 1n);
    world.routes.acknowledge(2n, record(type, 77), 0);
    expect(world.last.send).toEqual([77]);
    world.decide(79, 2n);
    world.routes.acknowledge(2n, record(type, 78, { epoch: 1n }), 0);
    expect(world.last.send).toEqual([77]);
    world.shown(2n);
    expect(world.last.send).toEqual([79]);
  });
});

test("further addresses of pyplexo's nodes are also used for sending and listening", () => {
  const held = new Set<number>([77]);
  const world = new World(() => held);
  world.routes.use(type, both, 0);
  world.decide(77, 0n);
  held.add(80);
  world.routes.update(type, 0);
  expect(world.last).toEqual({ send: [77, 80], listen: [77, 80] });
});

test("while a type moves to the address of a pyplexo node, nothing is sent to both addresses", () => {
  const held = new Set<number>();
  const world = new World(() => held);
  world.hear(listener(2n, type));
  world.routes.use(type, sends, 0);
  world.begin(77);
  held.add(80);
  world.decide(80, 1n);
  expect(world.last.send).toEqual([77]);
  world.shown(2n);
  expect(world.last.send).toEqual([80]);
});

describe("the number of receivers", () => {
  test("counts listeners that have shown the record, or the digest of all records", () => {
    const world = new World();
    world.routes.use(type, sends, 0);
    world.decide(77, 0n);
    world.hear(listener(2n, type));
    world.hear({ ...listener(3n, type), digest: world.table.digest });
    world.hear({ ...listener(4n), digest: world.table.digest });
    expect(world.routes.receiverCount(type)).toBe(1);
    world.shown(2n);
    world.hear({ ...listener(2n, type), digest: 1n });
    expect(world.routes.receiverCount(type)).toBe(2);
    expect(world.routes.receiverCount("dev.Milk")).toBe(0);
  });

  test("counts a node that has sent the record after the next heartbeat, which would report a failure to hear", () => {
    const world = new World();
    world.routes.use(type, sends, 0);
    world.hear({ ...listener(2n, type), digest: 1n });
    world.decide(77, 0n);
    world.shown(2n);
    expect(world.routes.receiverCount(type)).toBe(0);
    // It has not yet told of all types whether it hears them.
    world.hear(listener(2n, type));
    expect(world.routes.receiverCount(type)).toBe(0);
    world.hear({ ...listener(2n, type), digest: 1n });
    expect(world.routes.receiverCount(type)).toBe(1);
    world.hear({ ...listener(2n, type, `>${type}`), digest: 1n });
    expect(world.routes.receiverCount(type)).toBe(0);
  });

  test("counts a node that was silent again from its first heartbeat on", () => {
    const world = new World();
    const told = { ...listener(2n, type), digest: 1n };
    world.routes.use(type, sends, 0);
    for (let count = 0; count < 9; count += 1) world.hear(told);
    world.decide(77, 0n);
    world.shown(2n);
    world.membership.wake(10_000);
    expect(world.membership.size).toBe(0);
    world.hear(told);
    expect(world.routes.receiverCount(type)).toBe(1);
  });

  test("does not change when another type gets an address that they have not shown yet", () => {
    const world = new World();
    world.decide(77, 0n);
    world.hear({ ...listener(2n, type), digest: world.table.digest });
    world.routes.acknowledgeAll(2n, 0);
    world.table.merge(record("dev.Milk", 78));
    expect(world.routes.receiverCount(type)).toBe(1);
    world.routes.use(type, sends, 0);
    expect(world.last.send).toEqual([77]);
    expect(world.routes.receiverCount(type)).toBe(1);
  });

  test("keeps counting a node whose matching digest arrived before the record", () => {
    const [world, peer] = [new World(), new World()];
    peer.decide(77, 0n);
    world.hear({ ...listener(2n, type), digest: peer.table.digest });
    world.decide(77, 0n);
    expect(world.routes.receiverCount(type)).toBe(1);
    world.table.merge(record("dev.Milk", 78));
    expect(world.routes.receiverCount(type)).toBe(1);
  });
});

test("G5: a receiver always listens at some address, including the one for sending", () => {
  // A receiver's node also sends: what it sends on is what others of its kind send on.
  const events = fc.array(
    fc.oneof(
      fc.record({ kind: fc.constant("decide"), address: fc.integer({ min: 40, max: 45 }) }),
      fc.record({ kind: fc.constant("shown"), id: fc.bigInt(2n, 4n) }),
      fc.record({ kind: fc.constant("all"), id: fc.bigInt(2n, 4n) }),
      fc.record({ kind: fc.constant("leave"), id: fc.bigInt(2n, 4n) }),
      fc.record({ kind: fc.constant("pass"), ms: fc.nat(40_000) }),
    ),
    { maxLength: 40 },
  );
  fc.assert(
    fc.property(events, (all) => {
      const world = new World();
      for (const id of [2n, 3n, 4n]) world.hear({ ...listener(id, type), intervalMs: 3_600_000 });
      world.routes.use(type, both, 0);
      world.begin(40);
      let epoch = 0n;
      for (const event of all) {
        if ("address" in event) world.decide(event.address, (epoch += 1n));
        else if ("ms" in event) world.passTo(world.nowMs + event.ms);
        else if (event.kind === "shown") world.shown(event.id);
        else if (event.kind === "all") world.routes.acknowledgeAll(event.id, world.nowMs);
        else world.hear(heartbeat(event.id, { leaving: true }));
        expect(world.routes.deadlineMs).toBeGreaterThan(world.nowMs);
      }
      const target = world.table.get(type)?.address;
      // At first it waited for the others.
      for (const { send, listen } of world.told.slice(1)) {
        expect(send).toHaveLength(1);
        expect(listen).toEqual(expect.arrayContaining([...send]));
        expect(new Set(listen).size).toBe(listen.length);
      }
      world.passTo(world.nowMs + 700_000);
      expect(world.last).toEqual({ send: [target], listen: [target] });
    }),
  );
});
