/** What a program reports while NATS fails, and what it repairs. */
import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { countNeuron, sendCounts } from "../../../src/testing/ganglion/fixtures.ts";
import { join, manage } from "./brewery.ts";
import { begin, startServer } from "./server.ts";
import { expectAll, startReplica, startStream, Target } from "./settings-site.ts";

test("the incident names the lost server, and not the next one", async () => {
  const servers = [await startServer(), await startServer()];
  const { ganglion, incidents } = begin({ servers: servers.map(({ address }) => address) });
  await ganglion.opened;
  const lost = () => incidents.filter(({ kind }) => kind === "connection-lost");
  const stopped: string[] = [];
  for (const _ of servers) {
    await expect.poll(() => ganglion.server).toBeDefined();
    const server = servers.find(({ address }) => address === ganglion.server)!;
    stopped.push(server.address);
    await server.stop("SIGKILL");
    await expect.poll(lost).toHaveLength(stopped.length);
  }
  expect(lost()).toMatchObject(
    stopped.map((remote) => ({ remote, message: expect.stringContaining(remote) })),
  );
});

test("messages that the stream has not confirmed for a second count as queued", async () => {
  const server = await startServer({ jetstream: true });
  const { ganglion } = await join(server);
  await sendCounts(ganglion, 1);
  await ganglion.flush();
  const depths = () => {
    const stats = ganglion.stats();
    const all = [stats, stats.topics[countNeuron.name], ganglion.statsOf(countNeuron)];
    return all.map(({ queueDepth }) => queueDepth);
  };

  server.halt();
  const sentMs = performance.now();
  await sendCounts(ganglion, 5);
  await expect.poll(depths).toEqual([5, 5, 5]);
  expect(performance.now() - sentMs).toBeGreaterThan(900);
  server.go();
  await ganglion.flush();
  expect(depths()).toEqual([0, 0, 0]);
});

test("running servers write the settings back after NATS has lost its data", async () => {
  const { nats, url } = await startStream();
  const [one, two] = [await startReplica(url), await startReplica(url)];
  await Promise.all([one.set("A", 4), one.set("B", 12)]);
  await expectAll([two.page.state(Target)], { A: 4, B: 12 });

  await nats.stop("SIGKILL");
  rmSync(nats.path("store"), { recursive: true });
  await nats.restart();
  await expect.poll(() => two.incidents.join()).toMatch(/bucket.*write their settings back/);
  const { streams } = await manage(nats.address);
  await expect.poll(async () => (await streams.info("KV_plexo_SITE")).state.messages).toBe(2);

  await Promise.all([one.plexus.close(), two.plexus.close()]);
  await expectAll([(await startReplica(url)).page.state(Target)], { A: 4, B: 12 });
});
