import { expect, test } from "vitest";
import { PendingChanges } from "./pending-changes.ts";

const bytes = (count) => ({ payload: new Uint8Array(count) });
const taken = (changes) =>
  [...changes.take()].map(({ entryName, content }) => `${entryName}${content.payload.length}`);

test("a change that was sent is repeated as it is, and only the newest one follows it", () => {
  const changes = new PendingChanges({ countMax: 10, bytesMax: 100 });
  changes.add("a", bytes(1));
  const first = changes.add("a", bytes(2));
  expect(taken(changes)).toEqual(["a2"]);
  changes.add("a", bytes(3));
  changes.add("b", bytes(1));
  expect(taken(changes)).toEqual(["b1"]);
  changes.rewind();
  changes.add("a", bytes(4));
  expect(taken(changes)).toEqual(["a2", "b1"]);
  changes.remove(first);
  expect(taken(changes)).toEqual(["a4"]);
});

test("at its limits it accepts only changes that need no more room", () => {
  const changes = new PendingChanges({ countMax: 2, bytesMax: 10 });
  const fits = (name, count) => changes.add(name, bytes(count)) !== undefined;
  expect([fits("a", 50), fits("b", 0), fits("a", 4), fits("b", 4)]).toEqual([
    true,
    false,
    true,
    true,
  ]);
  expect([fits("b", 5), fits("b", 0), fits("c", 0)]).toEqual([false, true, false]);
});

test("a flush waits for earlier changes, and not for later ones", async () => {
  const changes = new PendingChanges({ countMax: 10, bytesMax: 100 });
  const [a, b] = [changes.add("a", bytes(1)), changes.add("b", bytes(1))];
  const events = [];
  const flushed = changes.flushed().then(() => events.push("flushed"));
  changes.add("c", bytes(1));
  for (const change of [b, a]) {
    events.push(change.entryName);
    changes.remove(change);
    changes.notifyFlushed();
    await Promise.resolve().then();
  }
  await flushed;
  expect(events).toEqual(["b", "a", "flushed"]);
});
