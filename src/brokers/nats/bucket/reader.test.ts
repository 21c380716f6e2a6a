import { setImmediate as nextTick } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { BucketReader } from "./reader.ts";

test("pulls that expire at a stalling server do not end the catch-up before the last entry", async () => {
  let receive;
  let pullInbox;
  const consumers = { add: async () => ({ name: "reader", num_pending: 2 }) };
  const bucket = {
    entryPrefixOf: (topic) => `${topic}.`,
    subjectOf: (name) => name,
    makeInbox: () => "inbox",
    open: async () => ({ manager: { consumers } }),
    lastOf: async () => ({ sequence: 5 }),
    link: {
      subscribe: ({ callback }) => (receive = callback),
      unsubscribe: () => {},
      publishUncounted: (_subject, _request, { reply }) => (pullInbox = reply),
    },
  };
  const owner = { entry: () => {}, caughtUp: vi.fn() };
  const reader = new BucketReader(bucket, "a.json", "all", owner);
  onTestFinished(() => reader.close());
  const callCounts = [];
  for (let sequence = 1; sequence <= 5; sequence++) {
    await nextTick();
    const reply = `$JS.ACK.KV.reader.1.${sequence}.${sequence}.0.1`;
    receive(null, { subject: "a.json.A", reply, size: () => 1 });
    receive(null, { subject: pullInbox, headers: { code: 408 } });
    callCounts.push(owner.caughtUp.mock.calls.length);
  }
  expect(callCounts).toEqual([0, 0, 0, 0, 1]);
});
