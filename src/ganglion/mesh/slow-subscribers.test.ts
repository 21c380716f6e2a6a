/** How long a publisher waits for a slow subscriber, and how it and `why` name that subscriber. */
// @module-tag long
import { type Incident, Neuron, type PlexusOptions } from "plexo";
import { jsonCodec } from "plexo/json";
import { MeshGanglion } from "plexo/mesh";
import { diagnose, Network } from "plexo/network";
import { PubSubGanglion } from "plexo/pubsub";
import { describe, expect, onTestFinished, test } from "vitest";
import { home } from "../../../test/support/monitor/observed.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus } from "../../../test/support/wired.ts";

useSimulatedHost();
const host = "127.0.0.1";
const Frame = new Neuron("Frame", home, jsonCodec<string>());
const Alarm = new Neuron("Alarm", home, jsonCodec<number>());
const frame = "x".repeat(50_000);
const queue = { limit: 10, policy: "block" } as const;
const peersOf = (port: number) =>
  [7000, 7001].filter((each) => each < port).map((each) => ({ host, port: each }));
const transports = {
  mesh: (port: number) =>
    new MeshGanglion({ interface: host, discovery: false, port, peers: peersOf(port), queue }),
  pubsub: (port: number) =>
    new PubSubGanglion({ bind: { host, port }, peers: peersOf(port), queue }),
};

describe.for(["mesh", "pubsub"] as const)("over %s", (transport) => {
  const open = (port: number, options: PlexusOptions) =>
    quietPlexus({ ...options, ganglia: [transports[transport](port)] });

  async function site(options: PlexusOptions, hasOther: boolean) {
    const camera = open(7000, { name: "camera", sendTimeoutMs: 60_000 });
    const incidents: Incident[] = [];
    camera.on("incident", (each) => void (each.kind === "slow-subscriber" && incidents.push(each)));
    const slow = { count: 0, callMs: 100, plexus: open(7001, { name: "archive", ...options }) };
    const handle = () => {
      slow.count += 1;
      return sleep(slow.callMs);
    };
    slow.plexus.react(Frame, handle, { queue });
    const other = { count: 0 };
    if (hasOther) open(7002, { name: "wired" }).react(Frame, () => void other.count++);
    await sleep(2_000);
    const send = async (count: number, gapMs: number) => {
      for (let sent = 0; sent < count; sent++) {
        await camera.transmit(Frame, frame);
        if (gapMs > 0) await sleep(gapMs);
      }
    };
    const dropCount = () => camera.stats().dropped["queue-full"] ?? 0;
    return { camera, incidents, slow, other, send, dropCount };
  }

  test("a passive subscriber delays others once, and loses messages until it has caught up", async () => {
    const { incidents, slow, other, send, dropCount } = await site({ watches: "messages" }, true);
    const startMs = Date.now();
    await send(1_000, 10);
    expect(Date.now() - startMs).toBeLessThan(14_000);
    expect(incidents).toMatchObject([
      {
        code: "passive-skipped",
        topic: Frame.name,
        message: expect.stringContaining(`passive subscriber at ${host}:`),
      },
    ]);
    slow.callMs = 1;
    await sleep(5_000);
    const lostCount = dropCount();
    expect([other.count, slow.count + lostCount]).toEqual([1_000, 1_000]);
    await send(600, 0);
    expect(dropCount()).toBe(lostCount);
  });

  test.for([
    ["an ordinary subscriber", {}, true],
    ["a passive subscriber without others", { watches: "messages" }, false],
  ] as const)("%s is named, and loses nothing", async ([, options, hasOther]) => {
    const { incidents, slow, send } = await site(options, hasOther);
    await send(600, 10);
    slow.callMs = 1;
    await sleep(5_000);
    expect(slow.count).toBe(600);
    expect(incidents[0]?.message).toMatch(/has held back .*Frame.* for 3000 ms/);
    expect(incidents[0]?.code).toBe("blocks-publisher");
  });

  test("why names the slow program and its topic, also when asked about another", async () => {
    const { camera, slow, send } = await site({}, false);
    slow.plexus.react(Alarm, () => {});
    slow.callMs = 300;
    send(1_000, 0).catch(() => {});
    const timer = setInterval(() => void camera.transmit(Alarm, 1).catch(() => {}), 1_000);
    onTestFinished(() => clearInterval(timer));
    await sleep(2_000);
    const network = new Network(open(7003, { watches: "network", visibility: "hidden" }));
    await network.ready;
    const findings = await diagnose(network, Alarm.name);
    slow.callMs = 0;
    expect(findings.map(({ text }) => text)).toEqual([
      `archive has not kept up with ${Frame.name} from camera`,
      `archive gets ${Alarm.name} from camera`,
    ]);
  });
});
