/** A slow subscriber makes room for waiting senders long before it has read a part of the window. */
import { setTimeout as work } from "node:timers/promises";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { WebSocketGanglion } from "plexo/websocket";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { expect, test } from "vitest";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { home } from "../../support/monitor/observed.ts";
import { quietPlexus } from "../../support/wired.ts";

const Log = new Neuron("Log", home, jsonCodec<string>());

test.for(["client", "server"])("a slow %s lets waiting senders continue", async (slowEnd) => {
  const queue = { limit: 50, policy: "block" } as const;
  const bind = { host: "127.0.0.1", port: 0 };
  const server = new WebSocketServerGanglion({ bind, queue, pingMs: 3_600_000 });
  const hub = quietPlexus({ ganglia: [server] });
  await server.opened;
  const page = quietPlexus({ ganglia: [new WebSocketGanglion({ url: server.url, queue })] });
  const [publisher, subscriber] = slowEnd === "client" ? [hub, page] : [page, hub];
  const over = makeLatch();
  let count = 0;
  const handle = () => (++count < 40 ? work(20) : over.opened);
  await subscriber.react(Log, handle, { queue: { limit: 1 } }).ready;
  await publisher.ready(Log);
  const send = (size: number) => publisher.transmit(Log, "x".repeat(size), { timeoutMs: Infinity });
  const sendSmall = (length: number) => Promise.all(Array.from({ length }, () => send(100)));
  // The two large messages overfill the window, and the small ones after them fill the queue.
  await Promise.all([sendSmall(50), send(700_000), send(700_000), sendSmall(50)]);
  // These wait forever unless the progress of the first 40 messages makes room.
  await sendSmall(10);
  over.open();
  await expect.poll(() => count).toBe(112);
});
