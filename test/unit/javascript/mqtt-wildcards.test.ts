import { Plexus } from "plexo";
import { expect, test } from "vitest";

test.each([
  ["fleet/+/S", 1],
  ["fleet.#", 1],
  ["#", 1],
  ["fleet.*.S", 0],
  ["fleet.C#.json+zstd", 0],
])("reactRaw(%j) causes %i incidents about MQTT's wildcards", async (target, count) => {
  const plexus = new Plexus();
  const messages: string[] = [];
  plexus.on("incident", ({ message }) => void messages.push(message));
  plexus.reactRaw(target, () => {});
  await plexus.close();
  expect(messages).toEqual(Array(count).fill(expect.stringContaining("* and >")));
});
