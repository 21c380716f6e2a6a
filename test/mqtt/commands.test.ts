/** A command reaches its device once, and now or never. */
import { expect, test } from "vitest";
import { SetFlag, SetTasmotaRelay, tasmotaRoutes } from "../../src/ganglion/mqtt.ts";
import { type OpenMqttOptions, openGanglion } from "../../src/index.ts";
import { quietPlexus } from "../support/wired.ts";
import { expectSoon, startHouse } from "./house.ts";

const plugOn = { entity: "switch/plug", value: true };
const pumpOn = { device: "pump", isOn: true };

async function startPlug() {
  const house = await startHouse();
  await house.announce("switch/plug", { cmd_t: "cmnd/plug", stat_t: "plug" });
  return house;
}

async function join(url: `mqtt://${string}`, options: OpenMqttOptions = {}) {
  const ganglion = await openGanglion(url, { retryMinMs: 10, retryMaxMs: 50, ...options });
  return { ganglion, plexus: quietPlexus({ ganglia: [ganglion] }) };
}

test.for(["flush", "close"] as const)("%s waits for discovery to start", async (call) => {
  const { broker, record } = await startPlug();
  const commands = await record("cmnd/#");
  const { plexus } = await join(broker.url, { discover: true });
  for (let count = 0; count < 3; count++) await plexus.transmit(SetFlag, plugOn);
  if (call === "flush") await plexus.flush();
  await plexus.close({ lingerMs: call === "flush" ? 0 : 20_000 });
  expect(plexus.stats().dropped).toEqual({});
  await expectSoon(() => commands).toEqual(Array(3).fill("cmnd/plug ON"));
});

test.for(["flush", "close"] as const)(
  "%s waits for the queued commands of routes",
  async (call) => {
    const { broker, record } = await startHouse();
    const commands = await record("cmnd/#");
    const { plexus } = await join(broker.url, { routes: tasmotaRoutes() });
    for (let count = 0; count < 300; count++) await plexus.transmit(SetTasmotaRelay, pumpOn);
    if (call === "flush") await plexus.flush();
    await plexus.close({ lingerMs: call === "flush" ? 0 : 20_000 });
    expect(plexus.stats().dropped).toEqual({});
    await expectSoon(() => commands.length).toBe(300);
  },
);

test("close gives up on a silent broker, and counts the command as closed", async () => {
  const { broker } = await startPlug();
  const ganglion = await openGanglion(`${broker.url}?discover`);
  broker.pause();
  const plexus = quietPlexus({ ganglia: [ganglion] });
  await plexus.transmit(SetFlag, plugOn);
  await plexus.close({ lingerMs: 50 });
  broker.resume();
  expect(ganglion.stats().dropped.closed).toBe(1);
  expect(ganglion.stats().dropped.refused).toBeUndefined();
});
