/** A publisher reports a send queue that keeps growing, long before it is full. */
// @module-tag long
import { bytesCodec, type Incident, Neuron, openGanglion, type QueueOptions } from "plexo";
import { describe, expect, test } from "vitest";
import { sleep, useSimulatedHost } from "../../support/simulated/host.ts";
import { quietPlexus } from "../../support/wired.ts";

useSimulatedHost();
const Image = new Neuron("Image", "dev.rig", bytesCodec);
const image = new Uint8Array(50_000);
const urls = {
  mesh: ["mesh://?interface=127.0.0.1", "mesh://?interface=127.0.0.1"],
  pair: ["pair://127.0.0.1:7000?bind", "pair://127.0.0.1:7000"],
  pubsub: ["pubsub://127.0.0.1:7000", "pubsub://?peers=127.0.0.1:7000"],
} as const;

describe.for(["mesh", "pair", "pubsub"] as const)("over %s", (transport) => {
  async function site(queue: QueueOptions = {}) {
    const [cameraUrl, viewerUrl] = urls[transport];
    const camera = quietPlexus({ ganglia: [await openGanglion(cameraUrl, { queue })] });
    const incidents: Incident[] = [];
    camera.on("incident", (each) => void (each.kind === "slow-subscriber" && incidents.push(each)));
    const viewer = { count: 0, plexus: quietPlexus({ ganglia: [await openGanglion(viewerUrl)] }) };
    const show = () => {
      viewer.count += 1;
      return sleep(100);
    };
    viewer.plexus.react(Image, show, { queue: { limit: 1, policy: "block" } });
    await sleep(2_000);
    const send = async (count: number, gapMs: number) => {
      for (let sent = 0; sent < count; sent++) {
        await camera.transmit(Image, image);
        if (gapMs > 0) await sleep(gapMs);
      }
    };
    return { camera, incidents, viewer, send };
  }

  test("each backlog is reported once, with both remedies, and loses nothing", async () => {
    const { incidents, viewer, send } = await site();
    for (const round of [1, 2]) {
      await send(400, 30);
      await sleep(60_000);
      expect([incidents.length, viewer.count]).toEqual([round, 400 * round]);
    }
    expect(incidents[0]).toMatchObject({
      topic: Image.name,
      message: expect.stringMatching(/keeps growing.*handler is slow.*link is slow/),
    });
  });

  test("a burst that drains beside further messages is not reported", async () => {
    const { camera, incidents, viewer, send } = await site();
    await send(300, 0);
    expect(camera.stats().queueDepth).toBeGreaterThan(50);
    await send(60, 500);
    await sleep(30_000);
    expect([incidents, viewer.count]).toEqual([[], 360]);
  });

  test("a short queue that drops is not reported", async () => {
    const { camera, incidents, send } = await site({ limit: 1, policy: "drop-oldest" });
    await send(400, 30);
    expect(camera.stats().dropped["queue-full"]).toBeGreaterThan(0);
    expect(incidents).toEqual([]);
  });
});

test("a message that the incident's listener sends does not overtake the current one", async () => {
  const open = async () => quietPlexus({ ganglia: [await openGanglion(urls.mesh[0])] });
  const camera = await open();
  (await open()).react(Image, () => sleep(100), { queue: { limit: 1, policy: "block" } });
  await sleep(2_000);
  // The publisher offers each message to this subscriber after the slow one.
  const lengths: number[] = [];
  (await open()).react(Image, ({ length }) => void lengths.push(length));
  await sleep(2_000);
  const sentLengths: number[] = [];
  const send = (bytes: Uint8Array) => {
    sentLengths.push(bytes.length);
    return camera.transmit(Image, bytes);
  };
  camera.on("incident", ({ kind }) => void (kind === "slow-subscriber" && send(new Uint8Array(1))));
  for (let sent = 0; sent < 400; sent++) {
    await send(image);
    await sleep(30);
  }
  await sleep(60_000);
  expect(sentLengths).toContain(1);
  expect(lengths).toEqual(sentLengths);
});
