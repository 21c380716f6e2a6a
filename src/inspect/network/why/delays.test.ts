/** What `diagnose` says of a publisher whose messages wait, in virtual time. */
// @module-tag long
import { bytesCodec, Neuron, openGanglion, type PlexusOptions } from "plexo";
import { diagnose, Network } from "plexo/network";
import { expect, onTestFinished, test } from "vitest";
import { sleep, useSimulatedHost } from "../../../../test/support/simulated/host.ts";
import { quietPlexus } from "../../../../test/support/wired.ts";

useSimulatedHost();
const Frame = new Neuron("Frame", "dev.rig", bytesCodec);
/** 50 kB a second. */
const url = "multicast://?interface=127.0.0.1&bitsPerSecond=400000";

async function open(options: PlexusOptions) {
  return quietPlexus({ ...options, ganglia: [await openGanglion(url)] });
}

/** A camera that sends ten frames a second. */
async function site(frameBytes: number) {
  const camera = await open({ name: "camera" });
  (await open({ name: "viewer" })).react(Frame, () => {});
  await camera.ready(Frame);
  const stream = { frameBytes };
  const send = () => void camera.transmit(Frame, new Uint8Array(stream.frameBytes)).catch(() => {});
  const timer = setInterval(send, 100);
  onTestFinished(() => clearInterval(timer));
  return { stream, send };
}

async function why() {
  const observer = await open({ watches: "network", visibility: "hidden" });
  const network = new Network(observer);
  await network.ready;
  const findings = await diagnose(network, Frame.name);
  await observer.close();
  return findings.filter(({ state }) => state !== "ok");
}

test("names a publisher for as long as its delay grows", async () => {
  const { stream } = await site(8_000);
  const finding = {
    state: "note",
    text: `camera is behind with ${Frame.name}, which reaches viewer later and later`,
    remedy: "send less, raise bitsPerSecond, or use mesh://",
  };
  await sleep(5_000);
  expect(await why()).toMatchObject([finding]);
  await sleep(70_000);
  expect(await why()).toMatchObject([finding]);
  stream.frameBytes = 100;
  await sleep(70_000);
  expect(await why()).toEqual([]);
});

test.for([0, 500, 1_000, 1_500, 2_000, 2_500])(
  "does not name a healthy publisher for a burst %i ms into the observation",
  async (afterMs) => {
    const { send } = await site(2_000);
    await sleep(5_000);
    const findings = why();
    await sleep(afterMs);
    for (let count = 0; count < 100; count++) send();
    expect(await findings).toEqual([]);
  },
);
