/** What readers get when a setting is changed and deleted while one replica lags behind. */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { Relay } from "../../support/relay.ts";
import { expectAll, startProgram, startReplica, startStream, Target } from "./settings-site.ts";

async function relayTo({ port }) {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port };
  return { relay, url: `nats://127.0.0.1:${relay.address.port}?stream=SITE` };
}

async function startSite() {
  const { nats, url } = await startStream();
  const { relay, url: relayedUrl } = await relayTo(nats);
  const socketsToNats: Socket[] = [];
  relay.connected = (socket) => socketsToNats.push(socket);
  const prompt = await startReplica(url);
  const lagging = await startReplica(relayedUrl);
  const { plexus } = await startProgram(url);
  const states = [plexus.state(Target), prompt.page.state(Target)];
  const [handled, ...fresh] = [[], [], []];
  for (const [index, state] of states.entries()) {
    state.on("change", ({ key, value, isStale }) => {
      if (key === "A" && value && !isStale && fresh[index].at(-1) !== value.degrees)
        fresh[index].push(value.degrees);
    });
  }
  const handle = ({ tank, degrees }) => void (tank === "A" && handled.push(degrees));
  await plexus.react(Target, handle, { kept: true }).ready;
  await Promise.all([...states, lagging.plexus.state(Target)].map(({ ready }) => ready));
  return { relay, socketsToNats, plexus, prompt, lagging, states, handled, fresh };
}

test.each(["prompt", "lagging"] as const)(
  "a deletion does not uncover an older value that the %s replica has written",
  async (writer) => {
    const site = await startSite();
    const { relay, prompt, states, handled, fresh } = site;
    await site[writer].set("A", 1);
    await expect.poll(() => states[0].all("A")).toHaveLength(2);
    await expectAll(states, { A: 1 });

    const release = relay.hold();
    await prompt.set("A", 9);
    await expectAll(states, { A: 9 });
    await prompt.remove("A");
    await expectAll(states, {});
    release();

    await prompt.set("A", 20);
    await expectAll(states, { A: 20 });
    await expect.poll(() => handled).toContain(20);
    for (const values of [handled, ...fresh]) expect(values).toEqual([1, 9, 20]);
  },
);

test("a copy that arrives after the deletion does not bring the setting back", async () => {
  const { relay, socketsToNats, plexus, prompt, lagging, states, handled, fresh } =
    await startSite();
  const Probe = new Neuron("Probe", "dev.brewery", jsonCodec());
  let probeCount = 0;
  for (const reader of [plexus, prompt.plexus])
    await reader.react(Probe, () => void probeCount++).ready;
  // The readers know the replica as a sender.
  await lagging.set("B", 0);
  await expectAll(states, { B: 0 });

  const ofLagging = lagging.plexus.state(Target);
  const { text: id } = lagging.plexus.internals.host.origin;
  const hasCopy = () => ofLagging.all("A").some(({ sender }) => sender === id);
  for (const socket of socketsToNats) {
    socket.prependListener("data", (chunk) => chunk.includes('"degrees":1}') && socket.cork());
  }
  await prompt.set("A", 1);
  await expect.poll(hasCopy).toBe(true);
  await expectAll(states, { A: 1, B: 0 });
  const release = relay.hold();
  await prompt.set("A", 9);
  await expectAll(states, { A: 9, B: 0 });
  await prompt.remove("A");
  await expectAll(states, { B: 0 });

  // The replica's copy of 1 arrives, and the replica still knows nothing newer.
  for (const socket of socketsToNats) while (socket.writableCorked > 0) socket.uncork();
  await lagging.plexus.transmit(Probe, {});
  await expect.poll(() => probeCount).toBe(2);
  expect(states[0].entry("A")).toBeUndefined();
  release();

  await prompt.set("A", 20);
  await expectAll(states, { A: 20, B: 0 });
  await expect.poll(() => handled).toContain(20);
  for (const values of [handled, ...fresh]) expect(values).toEqual([1, 9, 20]);
});

test("no copy stays when the writer's own plexus replaces the setting and withdraws that", async () => {
  const { prompt, lagging, states } = await startSite();
  await prompt.set("A", 1);
  await expect.poll(() => states[0].all("A")).toHaveLength(2);
  const sent = prompt.plexus.transmit(Target, { tank: "A", degrees: 9 });
  prompt.plexus.withdraw(Target, "A");
  await sent;
  await prompt.set("B", 0);
  await expectAll(states, { B: 0 });
  await prompt.plexus.close();
  await expectAll([states[0], lagging.plexus.state(Target)], { B: 0 });
});

test("a deleted setting returns from a backup after NATS has lost its data", async () => {
  const directory = mkdtempSync(join(tmpdir(), "plexo-backup-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [store, backup] = [join(directory, "store"), join(directory, "backup")];
  const { nats, url } = await startStream();
  const { relay, url: relayedUrl } = await relayTo(nats);
  const state = (await startProgram(relayedUrl)).plexus.state(Target);
  const first = await startReplica(url, { store });
  await first.set("A", 1);
  await expectAll([state], { A: 1 });
  cpSync(store, backup, { recursive: true, filter: (path) => !basename(path).includes("lock") });
  await first.remove("A");
  await first.set("B", 0);
  await first.plexus.close();
  await expectAll([state], { B: [0, "closed"] });

  const { target } = relay;
  relay.target = undefined;
  await nats.stop();
  rmSync(nats.path("store"), { recursive: true });
  await nats.restart();
  const second = await startReplica(url, { store: backup });
  await expectAll([second.page.state(Target)], { A: 1 });
  relay.target = target;
  await expect
    .poll(() => state.entry("A"))
    .toMatchObject({ value: { degrees: 1 }, isStale: false });
});
