/** A running program that refuses a stored setting is named by writes, on the card, and by `why`. */
import { expect, test } from "vitest";
import { follow, startSite, topic, WithBatch } from "../../support/console/setting-site.ts";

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
  await expect.poll(() => state.get("A")).toMatchObject({ target: 6 });
  await expect.poll(warnings).toEqual([]);
  expect(await why()).toEqual([expect.stringMatching(/^(?:ok|note): thermostat (?:gets|follows)/)]);
});
