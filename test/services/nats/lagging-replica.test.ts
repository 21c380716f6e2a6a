/** What readers get when a setting is changed and deleted while one replica lags behind. */
import type { Socket } from "node:net";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { Relay } from "../../support/relay.ts";
import { expectAll, startProgram, startReplica, startStream, Target } from "./settings-site.ts";

async function startSite() {
  const { nats, url } = await startStream();
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port: Number(nats.address.split(":")[1]) };
  const socketsToNats: Socket[] = [];
  relay.connected = (socket) => socketsToNats.push(socket);
  const prompt = await startReplica(url);
  const lagging = await startReplica(`nats://127.0.0.1:${relay.address.port}?stream=SITE`);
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
