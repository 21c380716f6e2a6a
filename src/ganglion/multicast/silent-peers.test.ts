import { expect, test } from "vitest";
import type { Heartbeat } from "../../protocol/consensus/messages/message.ts";
import { SilentPeers } from "./silent-peers.ts";

const beat = (instanceId: bigint, more: Partial<Heartbeat> = {}) =>
  ({ instanceId, intervalMs: 1_000, leaving: false, ...more }) as Heartbeat;

test("each silent node is reported once, and the network only with the last other host", () => {
  const view = new Set([1n, 2n, 3n, 4n]);
  const peers = new SilentPeers((id) => view.has(id));
  for (const [index, host] of ["own", "own", "b", "c"].entries())
    peers.handleHeartbeat(beat(BigInt(index + 1)), host);
  expect(peers.take("own")).toBeUndefined();
  for (const [id, host, isCutOff] of [
    [3n, "b", false],
    [4n, "c", true],
    [2n, "own", false],
  ] as const) {
    view.delete(id);
    expect(peers.take("own")).toEqual({ hosts: [host], count: 1, isCutOff });
  }
});

test("a node that has closed, and a pyplexo node, are not silent", () => {
  const view = new Set([1n, 2n]);
  const peers = new SilentPeers((id) => view.has(id));
  peers.handleHeartbeat(beat(1n), "b");
  peers.handleHeartbeat(beat(2n, { intervalMs: 0 }), "b");
  view.clear();
  peers.handleHeartbeat(beat(1n, { leaving: true }), "b");
  // A heartbeat that the close notice has overtaken.
  peers.handleHeartbeat(beat(1n), "b");
  expect(peers.take("own")).toBeUndefined();
});
