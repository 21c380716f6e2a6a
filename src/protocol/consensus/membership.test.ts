import { describe, expect, test } from "vitest";
import { heartbeat, pyplexoHeartbeat } from "../../../test/support/consensus-messages.ts";
import { markUnreceivable } from "./listened-types.ts";
import { Membership } from "./membership.ts";

function membership(nodesMax = 10): Membership {
  return new Membership(5n, nodesMax);
}

describe("R3: the view", () => {
  test("R3: it contains the voters that are heard, and this node once it votes, in order", () => {
    const members = membership();
    members.handleHeartbeat(heartbeat(9n), 0);
    members.handleHeartbeat(heartbeat(3n), 0);
    members.handleHeartbeat(heartbeat(7n, { voter: false }), 0);
    members.handleHeartbeat(pyplexoHeartbeat(8n), 0);
    expect(members.voters).toEqual([3n, 9n]);
    members.becomeVoter();
    expect(members.voters).toEqual([3n, 5n, 9n]);
    expect([members.size, members.pyplexoCount]).toEqual([4, 1]);
  });

  test("R3: of many voters, the view has the nine with the lowest ids, and twice as many answer", () => {
    const members = membership(100);
    for (let id = 10n; id < 40n; id += 1n) members.handleHeartbeat(heartbeat(id), 0);
    expect(members.view).toEqual([10n, 11n, 12n, 13n, 14n, 15n, 16n, 17n, 18n]);
    const { view } = members;
    members.handleHeartbeat(heartbeat(50n), 0);
    expect(members.view).toBe(view);
    members.becomeVoter();
    expect(members.view).toEqual([5n, ...view.slice(0, 8)]);
    expect(members.isElector).toBe(true);
    const late = new Membership(99n, 100);
    for (let id = 10n; id < 40n; id += 1n) late.handleHeartbeat(heartbeat(id), 0);
    late.becomeVoter();
    expect([late.isElector, late.view.includes(99n)]).toEqual([false, false]);
  });

  test("R3: a node leaves the view after a silence of 3.5 of its intervals", () => {
    const members = membership();
    members.handleHeartbeat(heartbeat(2n, { intervalMs: 100 }), 0);
    members.handleHeartbeat(heartbeat(3n, { intervalMs: 2_000 }), 0);
    expect(members.deadlineMs).toBe(350);
    members.wake(349);
    expect(members.voters).toEqual([2n, 3n]);
    members.wake(350);
    expect(members.voters).toEqual([3n]);
    expect(members.deadlineMs).toBe(7_000);
  });

  test("R3: the array of a view changes only with its voters", () => {
    const members = membership();
    members.handleHeartbeat(heartbeat(2n), 0);
    const before = members.view;
    const { version } = members;
    members.handleHeartbeat(heartbeat(2n), 100);
    members.handleHeartbeat(heartbeat(3n, { voter: false }), 100);
    expect(members.view).toBe(before);
    expect(members.version).not.toBe(version);
    members.handleHeartbeat(heartbeat(3n), 200);
    expect(members.view).not.toBe(before);
  });

  test("an unreasonable interval is replaced by the nearest allowed one", () => {
    const members = membership();
    members.handleHeartbeat(heartbeat(2n, { intervalMs: 1 }), 0);
    members.wake(34);
    expect(members.size).toBe(1);
    members.wake(35);
    expect(members.size).toBe(0);
  });

  test("a node of pyplexo is kept for the time of its default interval", () => {
    const members = membership();
    members.handleHeartbeat(pyplexoHeartbeat(2n), 0);
    members.wake(104_999);
    expect(members.pyplexoCount).toBe(1);
    members.wake(105_000);
    expect(members.pyplexoCount).toBe(0);
  });
});

describe("goodbyes", () => {
  test("a node that says goodbye is removed at once, and its late heartbeats do not bring it back", () => {
    const members = membership();
    expect(members.handleHeartbeat(heartbeat(2n), 0)).toBe("new");
    expect(members.handleHeartbeat(heartbeat(2n, { leaving: true }), 10)).toBe("left");
    expect(members.handleHeartbeat(heartbeat(2n), 20)).toBe("refused");
    expect(members.voters).toEqual([]);
    expect(members.handleHeartbeat(heartbeat(2n), 60_010)).toBe("new");
  });
});

describe("L2: room", () => {
  test("L2: the number of known nodes is limited, and known ones stay", () => {
    const members = membership(2);
    expect([1n, 2n, 3n].map((id) => members.handleHeartbeat(heartbeat(id), 0))).toEqual([
      "new",
      "new",
      "refused",
    ]);
    expect(members.handleHeartbeat(heartbeat(1n), 0)).toBe("known");
    members.handleHeartbeat(heartbeat(1n, { leaving: true }), 0);
    expect(members.handleHeartbeat(heartbeat(3n), 0)).toBe("new");
  });
});

test("the types and patterns that others listen to are known, until these nodes are gone", () => {
  const members = membership();
  const listening = ["dev.A", "dev.>", ">", markUnreceivable("dev.B")];
  const told = { listening, listeningDigest: 1n, listeningCount: listening.length };
  members.handleHeartbeat(heartbeat(2n, { ...told, intervalMs: 100 }), 0);
  expect(members.listenedTypes).toEqual(["dev.A", "dev.>", ">"]);
  members.wake(350);
  expect(members.listenedTypes).toEqual([]);
});

test("the compact form is for networks where all others read it", () => {
  const members = membership();
  const states = [members.isCompact];
  const others = [
    heartbeat(1n, { compact: true }),
    heartbeat(2n, { compact: false }),
    heartbeat(2n, { leaving: true }),
    heartbeat(3n, { compact: true }),
    pyplexoHeartbeat(4n),
  ];
  for (const other of others) {
    members.handleHeartbeat(other, 0);
    states.push(members.isCompact);
  }
  members.wake(4_000);
  states.push(members.isCompact);
  expect(states).toEqual([false, true, false, true, true, false, false]);
});

test("it shows when a node that talks has come or gone", () => {
  const members = membership();
  const others = [
    heartbeat(1n),
    heartbeat(1n, { talks: true }),
    heartbeat(1n, { talks: true }),
    heartbeat(2n, { talks: true }),
    heartbeat(1n),
    heartbeat(2n, { leaving: true }),
  ];
  const versions = others.map((other) => {
    members.handleHeartbeat(other, 0);
    return members.controlGroupVersion;
  });
  expect(versions).toEqual([0, 1, 1, 2, 3, 4]);
});
