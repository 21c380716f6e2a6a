import { expect, test } from "vitest";
import { ReplicaView } from "./replica-view.ts";

test("a sender's withdrawal is no gap if a bucket has reported it first", () => {
  const view = new ReplicaView(10, () => {});
  view.put({ key: "A", value: 12, sender: "server", sequence: 0, isStale: false });
  for (const value of view.all("A")) view.withdrawEarly(value);
  expect(view.keyCount).toBe(0);
  expect(view.withdraw("server", 0)).toBe(true);
  expect(view.withdraw("server", 1)).toBe(false);
});
