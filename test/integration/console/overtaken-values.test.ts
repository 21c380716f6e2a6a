/** The console's current value, if one path delivers older messages than another. */
import { Namespace, Neuron, openGanglion } from "plexo";
import { jsonCodec } from "plexo/json";
import { PairGanglion } from "plexo/pair";
import { expect, onTestFinished, test } from "vitest";
import { startConsole } from "../../support/console/running-console.ts";
import { freePort } from "../../support/free-port.ts";
import { openPlexus } from "../../support/joined.ts";
import { Relay } from "../../support/relay.ts";

const Level = new Neuron("Level", new Namespace("dev.cellar"), jsonCodec(), { keep: true });
const topic = Level.name;
const host = "127.0.0.1";

test("the backlog of a slow path does not replace a newer value", async () => {
  const [slowPort, quickPort] = [await freePort(), await freePort()];
  const vias = [slowPort, quickPort].flatMap((port) => ["--via", `pair://${host}:${port}?bind`]);
  const server = await startConsole(vias);
  const current = async () => (await server.call("values", { topic, limit: 1 }))?.entries[0]?.text;
  const listed = async () =>
    (await server.call("messages", { topic, limit: 20 })).messages.map((each) => each.content.json);
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host, port: slowPort };
  const slow = await openGanglion(`pair://${host}:${relay.address.port}`);
  const tank = openPlexus({ ganglia: [slow] });
  tank.on("incident", () => {});
  await tank.transmit(Level, 0);
  await expect.poll(current).toBe("0");

  const release = relay.hold();
  for (const level of [1, 2]) await tank.transmit(Level, level);
  // Once it has connected, the tank knows that both pairs lead to one program, and uses only the first.
  tank.infuse(new PairGanglion({ connect: { host, port: quickPort } }));
  await tank.transmit(Level, 3);
  await expect.poll(current).toBe("3");

  release();
  await expect.poll(listed).toContain("1");
  expect(await current()).toBe("3");
});
