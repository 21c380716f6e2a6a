import { expect, test } from "vitest";
import { nextImmediate } from "../../../io/immediate.ts";
import { Subscribers } from "./subscribers.ts";

test("a subscriber that has left gets no further snapshots", async () => {
  const topic = "a.json";
  const all = Array.from({ length: 100 }, (_, id) => {
    const publication = { topic, cache: { latest: 0 }, sender: { id, publications: new Map() } };
    publication.sender.publications.set(topic, publication);
    return publication;
  });
  const counts = { stays: 0, leaves: 0 };
  const subscribers = new Subscribers(
    { sendControl: () => {} },
    { of: () => all, sendHeartbeat: () => {}, sendSnapshot: (_, to) => counts[to]++ },
  );

  for (const from of Object.keys(counts))
    subscribers.receive({ topic, from, leaseMs: 30_000, isNew: true });
  subscribers.receive({ topic, from: "leaves", leaseMs: 0, isNew: false });
  while (counts.stays < all.length) await nextImmediate();

  expect(counts.leaves).toBeLessThanOrEqual(25);
});
