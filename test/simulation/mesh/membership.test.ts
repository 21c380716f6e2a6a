/** The membership of a mesh, in simulated networks. `MESH_SEEDS=1000` tries more of them. */
import process from "node:process";
import { expect, test } from "vitest";
import type { ReceivedBeacon } from "../../../src/protocol/mesh/beacon.ts";
import { peersMax } from "../../../src/protocol/mesh/gossip.ts";
import { type DialOutcome, Membership, type Seed } from "../../../src/protocol/mesh/membership.ts";
import { Random } from "../../../src/testing/random.ts";
import { type Host, type Member, World } from "./world.ts";

const seeds = Array.from({ length: Number(process.env["MESH_SEEDS"] ?? 10) }, (_, index) => index);

function canConnect({ host: one }: Member, { host: other }: Member): boolean {
  return one === other || one.firewall === undefined || other.firewall === undefined;
}

function idsOf(members: Iterable<Member>): string[] {
  return [...members].map(({ id }) => id).sort();
}

/** Each reachable pair has one connection, on which both ends agree. The others are reported. */
function expectComplete({ members }: World): void {
  for (const member of members) {
    const { membership, ends, problems } = member;
    const others = [...members].filter((each) => each !== member);
    const reachable = idsOf(others.filter((each) => canConnect(each, member)));
    expect([...ends.keys()].sort()).toEqual(reachable);
    expect([...membership.gossip.peers.keys()].sort()).toEqual(reachable);
    for (const end of ends.values()) {
      expect(end.other?.member.ends.get(member.id) === end.other).toBe(true);
      expect(end.other?.session).toBe(end.session);
    }
    for (const { id } of others.filter((each) => !canConnect(each, member))) {
      expect(problems).toContainEqual(expect.objectContaining({ code: "unreachable", id }));
      expect(membership.hasUnreachable).toBe(true);
    }
  }
}

/** Starts a member, which must not claim to be complete while it lacks one of the present ones. */
function expectHonestStart(world: World, host: Host, peers: readonly Seed[]): void {
  const present = idsOf(world.members);
  const late = world.start(host, peers);
  const claims = new Set<string>();
  world.observe = (member) => {
    const { isOpening, hasJoined, hasUnreachable } = member.membership;
    if (member === late && (!isOpening || hasJoined) && !hasUnreachable)
      claims.add([...late.ends.keys()].sort().join());
  };
  world.run(20_000);
  world.observe = () => {};
  const isReachable = [...world.members].every((each) => canConnect(each, late));
  expect([...claims]).toEqual(isReachable ? [present.join()] : []);
}

test.each(seeds)("members find each other whatever happens, with the seed %i", (seed) => {
  const random = new Random(seed);
  const world = new World(random);
  world.loss = random.pick([0, 0.2]);
  world.delayMsMax = random.pick([1, 30, 300]);
  let hostCount = 0;
  const newAddress = () => `10.0.${random.below(3)}.${++hostCount}`;
  const newHost = (): Host => ({
    address: newAddress(),
    firewall: random.pick([undefined, undefined, undefined, "drops", "rejects"]),
  });
  const hub: Host = { address: newAddress() };
  const peers = [{ host: hub.address, port: random.pick([undefined, 5600]) }];
  const first = world.start(hub, peers);
  const hosts: [Host, ...Host[]] = [newHost(), newHost(), newHost(), newHost()];
  for (let count = 0; count < 6; count++) world.start(random.pick([hub, ...hosts]), peers);
  for (let count = 0; count < 6; count++) {
    world.run(random.pick([0, 50, 400, 6_000]));
    const victim = [...world.members][1 + random.below(world.members.size - 1)] ?? first;
    const action = random.pick(["start", "replace", "move"]);
    if (action === "replace") world.kill(victim);
    if (action === "move") world.move(random.pick(hosts), newAddress());
    else world.start(action === "start" ? random.pick(hosts) : victim.host, peers);
  }
  world.run(60_000);
  expectComplete(world);

  expectHonestStart(world, newHost(), peers);
  expectComplete(world);

  // The mesh outlives its seed, and a program that returns there is found.
  const sessionsOf = (members: Member[]) =>
    members.flatMap(({ ends }) => members.map(({ id }) => ends.get(id)?.session));
  const survivors = [...world.members].filter(({ host }) => host !== hub);
  const before = sessionsOf(survivors);
  for (const member of world.members) if (member.host === hub) world.kill(member);
  world.run(40_000);
  world.start(hub);
  world.run(40_000);
  expectComplete(world);
  expect(sessionsOf(survivors)).toEqual(before);
});

test("30 members that start together connect each pair once, within their first second", () => {
  const world = new World(new Random(1));
  for (let count = 1; count <= 30; count++) world.start({ address: `10.0.0.${count}` });
  world.run(999);
  expectComplete(world);
  expect([...world.members].filter(({ membership }) => membership.hasJoined)).toEqual([]);
  world.run(1);
  for (const { membership, ends, problems } of world.members) {
    expect([membership.isOpening, membership.hasUnreachable, problems]).toEqual([false, false, []]);
    expect([...ends.keys()].filter((id) => membership.endedSessionOf(id) > 0)).toEqual([]);
  }
});

test("members connect after a firewall has stopped rejecting them", () => {
  const world = new World(new Random(1));
  const hosts: Host[] = [1, 2].map((net) => ({ address: `10.0.${net}.1`, firewall: "rejects" }));
  world.start({ address: "10.0.0.1" });
  for (const host of hosts) world.start(host, [{ host: "10.0.0.1" }]);
  world.run(60_000);
  expectComplete(world);
  for (const host of hosts) host.firewall = undefined;
  world.run(6_000);
  expectComplete(world);
});

test("a member that loses all datagrams of its first second does not claim to be alone", () => {
  const world = new World(new Random(1));
  const host = { address: "10.0.0.1" };
  world.start(host);
  world.run(10_000);
  world.outageEndsMs = world.nowMs + 1_300;
  expectHonestStart(world, { address: "10.0.0.2" }, []);
});

test.each(seeds)("members with one seed name start in a partition, with the seed %i", (seed) => {
  const random = new Random(seed);
  const world = new World(random);
  world.loss = random.pick([0, 0.2]);
  const hosts: Host[] = [0, 1, 2, 3, 4].map((net) => ({ address: `10.0.${net}.1`, side: net % 2 }));
  world.names.set(
    "app",
    hosts.map(({ address }) => address),
  );
  const peers = [{ host: "app", port: random.pick([undefined, 5600]) }];
  world.observe = ({ membership }) => expect(membership.hasUnreachable).toBe(true);
  for (const host of hosts) {
    world.start(host, peers);
    world.run(random.pick([0, 400, 3_000]));
  }
  world.run(10_000);
  expect([...world.members].map(({ ends }) => ends.size)).toEqual([2, 1, 2, 1, 2]);
  world.observe = () => {};
  for (const host of hosts) host.side = undefined;
  world.run(10_000);
  expectComplete(world);
  expectHonestStart(world, { address: "10.0.9.1" }, peers);
});

test.each([undefined, 5600])("a member whose only seed is itself is complete: port %s", (port) => {
  const world = new World(new Random(1));
  const { membership, problems } = world.start({ address: "10.0.0.1" }, [
    { host: "10.0.0.1", port },
  ]);
  world.run(2_000);
  expect([membership.isOpening, membership.hasUnreachable, problems]).toEqual([false, false, []]);
});

test("a seed follows the addresses of its name, and keeps them while lookups fail", () => {
  const world = new World(new Random(1));
  world.names.set("app", ["10.0.1.1", "10.0.2.1"]);
  world.start({ address: "10.0.1.1" });
  const { membership, problems } = world.start({ address: "10.0.0.1" }, [{ host: "app" }]);
  world.run(10_000);
  expect(problems).toMatchObject([{ code: "seed", host: "10.0.2.1" }]);
  world.names.set("app", ["10.0.1.1", "10.0.3.1"]);
  world.run(10_000);
  world.names.set("app", []);
  world.run(10_000);
  world.start({ address: "10.0.3.1" });
  world.run(2_000);
  expectComplete(world);
  expect(membership.hasUnreachable).toBe(false);
});

test.each([
  ["by its port", 5600, 0],
  ["by a query", undefined, 0],
  ["without UDP", undefined, 1],
])("a restarted seed is found %s before it concludes that it is alone", (_, port, loss) => {
  const world = new World(new Random(1));
  world.loss = loss;
  const hub = { address: "10.0.0.1" };
  world.start(hub);
  world.start({ address: "10.0.1.1" }, [{ host: hub.address, port }]);
  world.run(10_000);
  for (const downMs of [500, 1_700, 3_100, 60_000]) {
    for (const member of world.members) if (member.host === hub) world.kill(member);
    world.run(downMs);
    expectHonestStart(world, hub, []);
  }
});

test("all mesh ports of a silent seed are tried, and their refusal is no answer", () => {
  const membership = alone([{ host: from.host }]);
  membership.seedResolved(1, [from.host], 0);
  const ports: number[] = [];
  for (let nowMs = 0; nowMs < 75_000; nowMs += 100) {
    membership.wake(nowMs);
    for (const each of membership.drain()) {
      if (each.kind !== "dial") continue;
      ports.push(each.dial.address.port);
      membership.dialEnded(each.dial, "absent", nowMs);
    }
  }
  expect([new Set(ports).size, Math.max(...ports), ports.length]).toEqual([64, 5663, 120]);
  expect(membership.hasUnreachable).toBe(true);
});

const ownId = "8000000000000000";
const from = { host: "10.0.0.2", port: 40_000 };

function alone(peers: readonly Seed[]): Membership {
  const options = { id: ownId, name: "", port: 5600, hasBeacons: true, scope: "" };
  return new Membership({ ...options, seeds: peers, refusalOf: () => undefined }, 0);
}

function beaconOf(fields: Partial<ReceivedBeacon>): ReceivedBeacon {
  const id = "1000000000000000";
  return {
    kind: "query",
    id,
    name: "",
    port: 5600,
    tag: 0,
    ports: [],
    mismatch: undefined,
    ...fields,
  };
}

test.each([
  ["cannot be dialled", "failed"],
  ["has not admitted the connection", { id: "1000000000000000" }],
] as const)("a member is incomplete while a seed's program %s", (_, outcome) => {
  const membership = alone([{ host: from.host }]);
  membership.seedResolved(1, [from.host], 0);
  membership.receive({ beacon: beaconOf({ kind: "reply", tag: 1, ports: [5600] }), from }, 1);
  const dials = membership.drain().flatMap((each) => (each.kind === "dial" ? each.dial : []));
  expect(dials).toHaveLength(1);
  for (const dial of dials) membership.dialEnded(dial, outcome, 2);
  expect([membership.isCaughtUp, membership.hasUnreachable]).toEqual([false, true]);
});

test("a peer that refuses connections is missing for as long as it sends beacons", () => {
  const membership = alone([]);
  const missingAtMs: number[] = [];
  for (let nowMs = 0; nowMs <= 40_000; nowMs += 50) {
    if (nowMs % 5_000 === 0 && nowMs <= 20_000)
      membership.receive({ beacon: beaconOf({ kind: "beacon" }), from }, nowMs);
    membership.wake(nowMs);
    for (const each of membership.drain())
      if (each.kind === "dial") membership.dialEnded(each.dial, "absent", nowMs);
    if (membership.hasUnreachable) missingAtMs.push(nowMs);
  }
  expect(missingAtMs[25_000 / 50]).toBe(25_000);
  expect(membership.hasUnreachable).toBe(false);
});

test("a flood of beacons costs few dials and replies, is counted, and evicts no connected peer", () => {
  const membership = alone([]);
  const friend = "f000000000000000";
  membership.connected(friend, 1, from, 0);
  membership.disconnected(friend, 1, false, 0);
  membership.connected(friend, 2, from, 0);
  membership.drain();
  const idAt = (count: number) => count.toString(16).padStart(16, "0");
  for (let count = 0; count < 2_000; count++) {
    // Each leaves an ended session behind, which shows whether it is still in the table.
    if (count < 300) membership.connected(idAt(count), 1, from, 0);
    membership.disconnected(idAt(count), 1, false, 0);
    membership.receive({ beacon: beaconOf({ id: idAt(count), port: 1 + count }), from }, 0);
  }
  membership.wake(1_000);
  const kinds = membership.drain().map(({ kind }) => kind);
  const countOf = (kind: string) => kinds.filter((each) => each === kind).length;
  expect([countOf("dial"), countOf("reply"), countOf("problem")]).toEqual([64, 200, 1]);
  expect(countOf("flooded")).toBe(2_000 - 200);
  expect([idAt(0), idAt(peersMax), friend].map((id) => membership.endedSessionOf(id))).toEqual([
    0, 0, 1,
  ]);
  expect([...membership.gossip.peers.keys()]).toEqual([friend]);
});

test("a silent seed is reported once, before the end of the opening", () => {
  const world = new World(new Random(1));
  const silent = { host: "10.0.2.1" };
  world.start({ address: "10.0.1.1" });
  const { membership, problems } = world.start({ address: "10.0.0.1" }, [
    { host: "10.0.1.1" },
    silent,
  ]);
  world.run(2_000);
  expect(problems).toEqual([]);
  world.run(499);
  expect([membership.isOpening, problems]).toEqual([
    true,
    [{ code: "seed", seed: silent, ...silent }],
  ]);
  world.run(1);
  expect(membership.isOpening).toBe(false);
  world.run(20_000);
  expect(problems).toHaveLength(1);
});

test.each([
  [55_000, 1],
  [3_500_000, 1],
  [3_700_000, 0],
])("after a partition of %i ms, a subnet without its seed has %i peers", (ms, count) => {
  const world = new World(new Random(1));
  const seed = world.start({ address: "10.0.0.1" });
  const hosts: Host[] = [{ address: "10.0.0.2" }, { address: "10.0.1.2" }];
  const members = hosts.map((host) => world.start(host, [{ host: "10.0.0.1" }]));
  world.run(10_000);
  world.kill(seed);
  for (const host of hosts) host.firewall = "drops";
  for (const { host } of members) world.move(host, host.address);
  world.run(ms);
  expect(members.map(({ ends }) => ends.size)).toEqual([0, 0]);
  for (const host of hosts) host.firewall = undefined;
  world.run(10_000);
  expect(members.map(({ ends }) => ends.size)).toEqual([count, count]);
});

/** A member that has lost its peers at 0 ms. `run` returns the times of its dials. */
function bereft(ids: readonly string[], hasLeft = false) {
  const membership = alone([]);
  for (const id of ids) {
    membership.connected(id, 1, from, 0);
    membership.disconnected(id, 1, hasLeft, 0);
  }
  let nowMs = 0;
  const run = (endMs: number, outcome: DialOutcome = "failed"): number[] => {
    const dialsMs: number[] = [];
    for (; nowMs < endMs; nowMs += 250) {
      membership.wake(nowMs);
      for (const each of membership.drain()) {
        if (each.kind !== "dial") continue;
        dialsMs.push(nowMs);
        membership.dialEnded(each.dial, outcome, nowMs);
      }
    }
    return dialsMs;
  };
  return { membership, run };
}

const lostId = "1000000000000000";

test("a lost peer is missing for 30 s, and is dialled every 5 s for an hour", () => {
  const { membership, run } = bereft([lostId]);
  run(30_000);
  expect(membership.hasUnreachable).toBe(true);
  run(35_000);
  expect(membership.hasUnreachable).toBe(false);
  expect(run(3_600_000)).toHaveLength((3_600 - 35) / 5);
  expect([run(3_700_000), membership.endedSessionOf(lostId)]).toEqual([[], 0]);
});

test.each([
  ["has closed", true, "failed"],
  ["refuses", false, "absent"],
  ["has a successor", false, { id: "2000000000000000" }],
] as const)("a lost peer that %s is forgotten", (_, hasLeft, outcome) => {
  const { membership, run } = bereft([lostId], hasLeft);
  run(40_000);
  run(45_000, outcome);
  expect([run(60_000), membership.endedSessionOf(lostId)]).toEqual([[], 0]);
});

test("a beacon of a long-lost peer makes it missing, and it is dialled at once", () => {
  const { membership, run } = bereft([lostId]);
  run(60_000);
  membership.receive({ beacon: beaconOf({ kind: "beacon" }), from }, 60_000);
  expect(membership.hasUnreachable).toBe(true);
  membership.wake(60_001);
  const kinds = membership.drain().map(({ kind }) => kind);
  expect([kinds.includes("dial"), kinds.includes("problem")]).toEqual([true, false]);
});

test("long-lost peers leave dials and room in the table for a new one", () => {
  const ids = Array.from({ length: peersMax }, (_, index) => index.toString(16).padStart(16, "0"));
  const { membership, run } = bereft(ids);
  run(60_000);
  membership.wake(70_000);
  membership.drain();
  membership.receive({ beacon: beaconOf({ kind: "beacon", port: 5601 }), from }, 70_000);
  membership.wake(70_100);
  expect(membership.drain().filter(({ kind }) => kind !== "broadcast")).toMatchObject([
    { kind: "dial", dial: { address: { port: 5601 } } },
  ]);
  expect(ids.filter((id) => membership.endedSessionOf(id) > 0)).toHaveLength(peersMax - 1);
});

test.each(["beacon", "list"])("a lost peer that returns in a %s gets time to connect", (sign) => {
  const options = { id: "a", name: "", port: 5600, seeds: [], hasBeacons: true, scope: "" };
  const membership = new Membership({ ...options, refusalOf: () => undefined }, 0);
  const at = { host: "10.0.0.2", port: 5600 };
  const problemsAt = (nowMs: number): string[] => {
    membership.wake(nowMs);
    return membership.drain().flatMap((each) => (each.kind === "problem" ? each.problem.code : []));
  };
  membership.connected("b", 1, at, 0);
  membership.connected("c", 2, { ...at, host: "10.0.0.3" }, 0);
  membership.disconnected("b", 1, false, 1_000);
  expect(problemsAt(19_000)).toEqual([]);

  const beacon = { ...membership.beaconOf("beacon"), id: "b", mismatch: undefined };
  const gossip = { isSettled: true, scope: "", peers: new Map([["b", at]]) };
  if (sign === "beacon") membership.receive({ beacon, from: at }, 20_000);
  else membership.gossipReceived("c", gossip, 20_000);
  expect([20_000, 24_999, 25_000].map(problemsAt)).toEqual([[], [], ["unreachable"]]);
});
