/** A client's kept command runs once in a running handler, although its server restarts. */
import { Plexus } from "plexo";
import { connect } from "plexo/client";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { ownMesh } from "../../support/mesh-world.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { Relay } from "../../support/relay.ts";
import { setUpNatsServer } from "../../support/set-up/nats-server.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { setUpPython } from "./python-driver.ts";
import { a, b, c, Heat } from "./types.ts";
import { listenForClients, ways } from "./ways.ts";

beforeAll(setUpPython);

const defer = (cleanUp) => onTestFinished(async () => void (await cleanUp()));

const transports = {
  mesh: async () => `mesh://${ownMesh().name}?interface=127.0.0.1`,
  async NATS() {
    const server = await NatsServer.start((await setUpNatsServer()).file);
    defer(() => server[Symbol.asyncDispose]());
    return `nats://${server.address}`;
  },
  MQTT: async () => (await startMosquitto()).url,
};

async function open(url) {
  const plexus = await Plexus.open(url, { lingerMs: 0 });
  plexus.on("incident", () => {});
  defer(() => plexus.close());
  return plexus;
}

async function openRelay() {
  const relay = await Relay.open();
  defer(() => relay.close());
  return relay;
}

function cut(relay) {
  relay.target = undefined;
  relay.cut();
}

/** Starts a server, and leads the relays to it. Returns a function that ends it. */
async function serve(url, relays) {
  const plexus = await open(url);
  const entrance = await listenForClients(plexus);
  defer(() => entrance.close());
  for (const relay of relays) relay.target = { host: "127.0.0.1", port: entrance.port };
  return () => plexus.close();
}

/** Returns the tanks of the commands that a handler with `kept` runs. */
async function runCommands(pump) {
  const tanks: string[] = [];
  await pump.react(Heat, ({ tank }) => void tanks.push(tank), { kept: true }).ready;
  return tanks;
}

describe.each(Object.keys(transports))("over %s", (transport) => {
  describe.each(["`plexo/client`", "Python, `ws://`"])("%s", (way) => {
    test("a client's command runs once", async () => {
      const url = await transports[transport]();
      const [toPanel, toPump] = [await openRelay(), await openRelay()];
      const plexus = await open(url);
      const [inPlexus, state] = [await runCommands(plexus), plexus.state(Heat)];
      const stop = await serve(url, [toPanel, toPump]);
      const client = connect(`ws://127.0.0.1:${toPump.address.port}`, { retryMaxMs: 500 });
      client.on("incident", () => {});
      defer(() => client.close({ lingerMs: 0 }).catch(() => {}));
      const inClient = await runCommands(client);
      const panelUrl = `ws://127.0.0.1:${toPanel.address.port}`;
      const panel = await ways.get(way).start({ url: panelUrl, sleeps: false, defer });

      // The client restores A and B, of which one handler has missed B. It repeats C, whose ack is lost.
      await panel.transmit(Heat, a);
      await expect.poll(() => [inPlexus, inClient]).toEqual([["A"], ["A"]]);
      cut(toPump);
      await panel.transmit(Heat, b);
      await panel.flush();
      const isAckHeld = toPanel.holdFrom('"ack"');
      await panel.transmit(Heat, c);
      await isAckHeld;
      await expect.poll(() => inPlexus).toEqual(["A", "B", "C"]);
      const { sender } = state.entry("A");
      cut(toPanel);
      await stop();

      await serve(url, [toPanel, toPump]);
      const areRestored = () =>
        [...state.entries()].map((entry) => !entry.isStale && entry.sender !== sender);
      await expect.poll(areRestored).toEqual([true, true, true]);
      const shown = client.state(Heat);
      await expect.poll(() => ["A", "B", "C"].map((key) => shown.fresh(key))).toEqual([a, b, c]);
      // A subscription that begins now gets all three values again.
      toPump.cut();
      await expect.poll(() => inClient.toSorted()).toEqual(["A", "B", "C"]);

      await panel.transmit(Heat, a, { ...a, tank: "D" });
      await expect.poll(() => inPlexus).toEqual(["A", "B", "C", "A", "D"]);
      await expect.poll(() => inClient.toSorted()).toEqual(["A", "A", "B", "C", "D"]);
    });
  });
});
