/** A running program that refuses a stored setting is named by writes, on the card, and by `why`. */
import { Neuron, Plexus } from "plexo";
import { encryptedCodec } from "plexo/encrypted";
import { jsonCodec } from "plexo/json";
import { Network } from "plexo/network";
import { expect, test } from "vitest";
import {
  follow,
  startSite,
  topic,
  WithAnyTarget,
  WithBatch,
  WithFallback,
  WithProfile,
} from "../../support/console/setting-site.ts";

test("a client with a new required field is named, and its field repairs the value", async () => {
  const { served, warnings, post, why } = await startSite();
  const { state } = await follow(served, "thermostat", WithBatch);
  const missing = expect.stringMatching(/^thermostat .*batch/);
  await expect.poll(warnings).toEqual([missing]);
  expect(await why()).toEqual([`wrong: thermostat refuses the stored value of ${topic} for "A"`]);
  expect(await post({ tank: "A", target: 7 })).toMatchObject({ kept: true, warnings: [missing] });
  expect(await post({ tank: "B", target: 7 })).toMatchObject({ kept: true, warnings: [] });
  expect((await served.call("type", { topic }))?.formSchema).toContain("batch");

  expect(await post({ tank: "A", target: 6, batch: "ale" })).toMatchObject({ warnings: [] });
  await expect.poll(() => state.entry("A")?.value).toMatchObject({ target: 6 });
  await expect.poll(warnings).toEqual([]);
  expect(await why()).toEqual([expect.stringMatching(/^(?:ok|note): thermostat (?:gets|follows)/)]);
});

test("a field with a fallback is no refusal, and only a setting's followed keys are listed", async () => {
  const { url, served, warnings, post } = await startSite();
  const secret = encryptedCodec(jsonCodec(), [{ id: 1, key: new Uint8Array(32).fill(1) }]);
  const [Pin, Cart] = [secret, jsonCodec()].map(
    (codec) => new Neuron("Private", "dev.shop", codec, { keep: "user" }),
  );
  const { client, state } = await follow(served, "panel", WithFallback);
  for (const each of [Pin, Cart]) await client.state(each, { keys: ["alice"] }).ready;
  await using viewer = await Plexus.open(url);
  const network = new Network(viewer);
  const described = ({ name }) => JSON.stringify([...network.samplesOf(name).values()]);
  await expect.poll(() => described(Cart)).toContain('"name":"panel"');
  expect(described(Cart) + described(Pin)).not.toContain("alice");
  expect(described(Pin)).not.toContain("panel");

  expect(state.entry("A")?.value).toMatchObject({ mode: "auto" });
  expect(await post({ tank: "A", target: 7 })).toMatchObject({ warnings: [] });
  expect(await warnings()).toEqual([]);
});

test("a follower admits a value that the store's schema refuses only while it needs a repair", async () => {
  const { served, warnings, post, why } = await startSite();
  const display = await follow(served, "display", WithAnyTarget);
  await expect.poll(why).toEqual([expect.stringContaining("display")]);
  expect(await post({ tank: "A", target: [12, 4] })).toMatchObject({ status: 422 });
  expect(display.state.entry("A")?.value).toMatchObject({ target: 12 });
  await display.client.close();

  const { state } = await follow(served, "thermostat", WithProfile);
  await expect.poll(warnings).toHaveLength(1);
  expect(await post({ tank: "A", target: [12, 4] })).toMatchObject({ kept: true });
  await expect.poll(() => state.entry("A")?.value).toMatchObject({ target: [12, 4] });
});
