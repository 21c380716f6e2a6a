/** `plexo serve` with a broker that starts later, and one that stops. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { level, namespace, ping, startBrewery, valve } from "../../support/console/brewery.ts";
import { openNetwork } from "../../support/console/network.ts";
import { startServe } from "../../support/console/running-serve.ts";
import { connectDevices, startHouse } from "./house.ts";

test("all other parts work without the broker, and health tells", async () => {
  const { broker } = await startHouse();
  await broker.stop();
  const [cellar, office] = [await openNetwork(), await openNetwork()];
  const served = await startServe([`${broker.url}?discover`, cellar.via, office.via]);
  const brewery = await startBrewery(await cellar.program("cellar"));
  const panel = await office.program("panel");
  const state = panel.state(level);
  const problems = async () =>
    (await served.json("/health")).parts.flatMap(({ problem }) => problem ?? []);
  const Note = new Neuron("Note", namespace, jsonCodec(), { keep: true });
  await panel.transmit(Note, 0);
  const worksWithout = async (problem: string) => {
    await expect.poll(problems).toEqual([expect.stringMatching(`^${problem}: .*ECONNREFUSED`)]);
    await brewery.seenBy(served);
    await expect.poll(() => state.entry()).toMatchObject({ value: 7, isStale: false });
    expect((await served.call("status", {})).troubles).toEqual([
      expect.stringContaining(`${broker.url}: ${problem}`),
    ]);
    expect(await served.json(`/state/${level.name}`)).toMatchObject({
      entries: [{ value: 7, isStale: false }],
    });
    expect(await served.json(`/ask/${ping.name}`, 1)).toBe(2);
    // Only the log and the console subscribe to this one.
    expect((await served.request(`/topics/${Note.name}`, 1)).status).toBe(202);
    const post = () => served.json(`/topics/${valve.name}`, { percent: 1 });
    // More than the queue for the broker holds.
    for (let count = 0; count < 1_100; count++)
      expect(await post()).toMatchObject({
        warnings: [expect.stringContaining(`${broker.url} is disconnected`)],
      });
    await panel.ready(valve);
    for (let count = 0; count < 1_100; count++) await panel.transmit(valve, { percent: 2 });
    await expect.poll(() => brewery.valves.length).toBe(2_200);
    brewery.valves.length = 0;
  };
  await worksWithout("waiting for the first connection");

  await broker.restart();
  await expect.poll(problems).toEqual([]);
  const { announce, send } = await connectDevices(broker);
  await announce("sensor/tank", { state_topic: "tank/celsius", unit_of_measurement: "°C" });
  const read = () =>
    send("tank/celsius", "11.5").then(() => served.json("/state/plexo.devices.Reading.json"));
  await expect.poll(read).toMatchObject({ entries: [{ value: { value: 11.5 }, isStale: false }] });
  await expect
    .poll(() => served.call("values", { topic: "plexo.devices.Reading.json", limit: 1 }))
    .toMatchObject({ entries: [{ unit: "°C" }] });

  await broker.stop();
  await worksWithout("disconnected; reconnecting");
  expect(await served.json("/state/plexo.devices.Reading.json")).toMatchObject({
    entries: [{ isStale: true }],
  });
  expect(await served.stop()).toBe(0);
  expect(String(served.command.stderr)).not.toContain("subscription failed");
});

test("the topics of devices stay on the broker, and --topic admits a plain client", async () => {
  const { broker, send } = await startHouse();
  const { via, program } = await openNetwork();
  await send("koji/status", "online", true);
  const plain = await startServe([broker.url, via]);
  await startBrewery(await program("cellar"));
  await expect
    .poll(() => send("dev/other/Note/json", "1").then(() => String(plain.command.stderr)))
    .toContain('--topic "dev.other.Note.json"');
  expect(JSON.stringify(await plain.call("tree", { search: "" }))).not.toMatch(/koji|Note/);
  await plain.stop();

  const named = await startServe([broker.url, via, "--topic", "dev.>"]);
  const listed = () => named.call("messages", { topic: "dev.other.Note.json", limit: 1 });
  await expect
    .poll(() => send("dev/other/Note/json", "2").then(listed))
    .toMatchObject({ messages: [{ content: { json: "2" } }] });
});
