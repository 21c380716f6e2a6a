/** Each kind of program that refuses a stored setting is named, until the value is repaired or the program ends. */
import { resolve } from "node:path";
import { Neuron, openGanglion, Plexus } from "plexo";
import { expect, onTestFinished, test } from "vitest";
import { RunningCommand } from "../../support/cli/command.ts";
import { startServe } from "../../support/console/running-serve.ts";
import {
  follow,
  InFahrenheit,
  Original,
  startSite,
  topic,
  WithBatch,
} from "../../support/console/setting-site.ts";

test("only the card's form changes a unit, and other keys keep theirs", async () => {
  const { served, rows, warnings, post } = await startSite();
  const { state } = await follow(served, "thermostat", InFahrenheit);
  await expect.poll(warnings).toEqual([expect.stringMatching(/^thermostat .*°C.*°F/)]);
  expect(await post({ tank: "A", target: 7 })).toMatchObject({
    warnings: ["thermostat will expect target in another unit"],
  });
  expect((await served.call("type", { topic }))?.formSchema).toContain("°C");

  const [a, b] = await rows();
  const save = (tank: string, target: number, schema = "") =>
    served.call("send", { topic, json: JSON.stringify({ tank, target }), schema });
  await save("A", 50, a.repair?.schema);
  await expect.poll(() => state.entry("A")?.value).toMatchObject({ target: 50 });
  await expect.poll(warnings).toEqual([]);
  await save("B", 9, b.durableSchema);
  const texts = async () => (await rows()).map(({ text, unit }) => `${Number(text)} ${unit}`);
  await expect.poll(texts).toEqual(["50 °F", "9 °C"]);
});

test("a client of another server is named, also by the command, until it ends", async () => {
  const { url, served, warnings, post, why } = await startSite();
  const other = await startServe([url, "--name", "relay"]);
  const { client } = await follow(other, "thermostat", WithBatch);
  const missing = expect.stringMatching(/^thermostat .*batch/);
  await expect.poll(warnings).toEqual([missing]);
  expect(await post({ tank: "A", target: 7 })).toMatchObject({ warnings: [missing] });
  expect((await served.call("type", { topic }))?.formSchema).toContain("batch");
  const command = new RunningCommand([resolve("dist/cli/main.js"), "why", topic, "--via", url], {});
  expect(await command.exitCode).toBe(1);
  expect(command.stdout.lines.map((line) => JSON.parse(line).text)).toEqual([
    `thermostat refuses the stored value of ${topic} for "A"`,
  ]);
  await client.close();
  await expect.poll(warnings).toEqual([]);
  expect((await why()).join()).not.toContain("thermostat");
});

test.each([
  ["a new field", WithBatch, /batch/, { target: 6, batch: "ale" }],
  ["another unit", InFahrenheit, /°C.*°F/, { target: 50 }],
])("a plexus with %s is named until the value is repaired", async (_, neuron, reason, fields) => {
  const { url, served, rows, warnings, why } = await startSite();
  const plexus = new Plexus({ name: "thermostat", ganglia: [await openGanglion(url)] });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close());
  const state = plexus.state(neuron);
  const named = expect.stringMatching(`^thermostat .*${reason.source}`);
  await expect.poll(warnings).toEqual([named, named]);
  await expect
    .poll(why)
    .toEqual([expect.stringMatching(/^wrong: thermostat refuses .* for "A", "B"$/)]);

  for (const { key: tank, repair } of await rows()) {
    const json = JSON.stringify({ tank, ...fields });
    await served.call("send", { topic, json, schema: repair?.schema ?? "" });
  }
  await expect.poll(() => state.entry("A")?.value).toMatchObject(fields);
  await expect.poll(warnings).toEqual([]);
  // The earlier refusal remains a note for a minute.
  const subjects = async () => [
    ...new Set((await why()).map((line) => line.split(" ", 2).join(" "))),
  ];
  await expect
    .poll(subjects)
    .toSatisfy(
      (all: string[]) =>
        all.length > 0 && all.every((each) => /^(?:ok|note): thermostat$/.test(each)),
    );
});

test("a private server is named only for the types that its client follows", async () => {
  const { url, served, why } = await startSite();
  await follow(await startServe([url, "--name", "thermostat"]), "thermostat", Original);
  const probe = await startServe([url, "--name", "probe"]);
  const Limit = new Neuron("Limit", "dev.brewery", Original.codec, { keep: "tank" });
  const { state } = await follow(probe, "probe", Limit);
  const { client } = await follow(served, "office", Limit);
  await client.transmit(Limit, { tank: "A", target: 20 });
  await expect.poll(() => state.entry("A")?.value).toMatchObject({ target: 20 });
  const limitFindings = async () => JSON.stringify(await served.call("why", { topic: Limit.name }));
  await expect.poll(limitFindings).toMatch(/"probe (?:gets|follows) /);
  await expect.poll(why).toEqual([expect.stringMatching(/^(?:ok|note): thermostat /)]);
});
