import { expect, test, vi } from "vitest";
import { Origin } from "../core/impulse-id.ts";
import { encodeFields } from "../protocol/compact/fields.ts";
import { ServerSync } from "./server-sync.ts";

const topic = "dev.brewery.SetPoint.json";

/** The file has a value of A, and a withdrawal of B, both from second 5. */
function startSync() {
  const version = 5_000_000;
  const recordOf = (key) =>
    new Map([[key, { key, payload: new Uint8Array(), fields: encodeFields({ key, version }) }]]);
  const topics = new Map([
    [topic, recordOf("A")],
    [`$plexo.unconfirmed.${topic}`, recordOf("B")],
  ]);
  const writes = [];
  const server = {
    put: async (_topic, key) => void writes.push(`put ${key}`),
    delete: async (_topic, key) => void writes.push(`delete ${key}`),
    watch: vi.fn(() => ({ ready: Promise.resolve(false), close })),
  };
  const close = vi.fn();
  const host = {
    serversOf: () => [server],
    origin: new Origin(),
    served: (_topic, key) => topics.get(topic).get(key),
    replaced: vi.fn(),
  };
  new ServerSync({ topics, delete: () => {} }, host, { put: () => {} }).start();
  const watcherOf = (owner) => server.watch.mock.calls.find((call) => call[2] === owner)[1];
  watcherOf("site").caughtUp(true);
  return { watcher: watcherOf("program"), writes, close, host };
}

test("a server that refuses to deliver its values is not written to until it does", () => {
  const { watcher, writes, close } = startSync();
  watcher.caughtUp(false);
  expect(writes).toEqual([]);
  expect(close).not.toHaveBeenCalled();
  watcher.stored("B", { version: 1 }, new Date(0));
  watcher.caughtUp(true);
  expect(writes).toEqual(["delete B", "put A"]);
});

test.each([
  [9_000, []],
  [1_000, ["delete B", "put A"]],
])("a malformed entry from %d ms is replaced only if it is older", (storedAtMs, expected) => {
  const { watcher, writes, host } = startSync();
  for (const key of ["A", "B"]) watcher.skipped(key, undefined, new Date(storedAtMs));
  watcher.caughtUp(true);
  expect(writes).toEqual(expected);
  expect(host.replaced).toHaveBeenCalledTimes(expected.length === 0 ? 1 : 0);
});
