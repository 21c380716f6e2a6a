import { expect, test } from "vitest";
import { Peer } from "./peer.ts";

const follow = { kind: "follow", topic: "a.json", from: "x", leaseMs: 30_000, isNew: true };
/** Nobody can know who is there, and so whether a bridge has gone. */
const channel = { name: "me", peers: undefined, isOpening: false, isShared: true, isPaused: false };
const [short, long] = [
  { channel, peer: "one bridge" },
  { channel, peer: "another bridge" },
];

test("who follows is reached by the shorter way, also if a message was late there", () => {
  const party = new Peer(short, 0);
  party.recordFlooded({ ...follow, number: 0, hops: 1 }, short, 0);
  party.subscribedUntilMs = 30_000;
  party.recordFlooded({ ...follow, number: 1, hops: 2 }, long, 10_000);
  expect(party.routeToSubscriber).toBe(short);
  party.recordFlooded({ ...follow, number: 2, hops: 2 }, long, 20_000);
  expect(party.routeToSubscriber).toBe(long);
});

test("who follows anew is answered by the way by which it asks, not by a shorter one of long ago", () => {
  const party = new Peer(short, 0);
  party.recordFlooded({ ...follow, number: 0, hops: 1 }, short, 0);
  party.subscribedUntilMs = 30_000;
  party.recordFlooded({ ...follow, number: 1, hops: 2 }, long, 80_000);
  expect(party.routeToSubscriber).toBe(long);
});

test("who has left is not brought back by what others still say of it", () => {
  const party = new Peer(short, 0);
  party.recordFlooded({ ...follow, number: 4, hops: 0 }, short, 0);
  expect(party.recordFlooded({ ...follow, number: 5, hops: 0, leaseMs: 0 }, short, 1)).toBe("news");
  expect(party.recordFlooded({ ...follow, number: 5, hops: 2 }, long, 2)).toBe("old");
  expect(party.recordFlooded({ ...follow, number: 6, hops: 0 }, short, 3)).toBe("news");
});

test("a repeated message replaces a route whose bridge has gone", () => {
  const known = { ...channel, peers: new Set(), neighbours: new Set(["old bridge", "new bridge"]) };
  const [before, after] = [...known.neighbours].map((peer) => ({ channel: known, peer }));
  const party = new Peer(before, 0);
  const message = { ...follow, number: 0, hops: 1 };
  party.recordFlooded(message, before, 0);
  party.subscribedUntilMs = 30_000;
  expect(party.recordFlooded(message, after, 1)).toBe("old");
  known.neighbours.delete("old bridge");
  // A longer route may lead through this plexus itself.
  expect(party.recordFlooded({ ...message, hops: 3 }, after, 2)).toBe("old");
  expect(party.recordFlooded(message, after, 3)).toBe("again");
  expect(party.routeToSubscriber).toBe(after);
});
