import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { MemoryGanglion, memoryPair } from "../../test/support/memory-ganglion.ts";
import { textNeuron } from "../../test/support/neurons.ts";
import { incidentsOf } from "../../test/support/notebook.ts";
import type { TopicPattern } from "../core/topic.ts";
import { Plexus } from "../plexus/plexus.ts";

class Informed extends MemoryGanglion {
  wanted: TopicPattern[] = [];
  protected override wantedByPeers(): TopicPattern[] {
    return this.wanted;
  }
}

const text = textNeuron();

beforeEach(() => {
  vi.useFakeTimers();
});

afterEach(() => {
  vi.useRealTimers();
});

test.each([
  [[], "nobody reacts to dev.brewery.Text.text so far"],
  [["dev.>", "org.Other.json"], "nobody reacts to dev.brewery.Text.text so far"],
  [
    ["dev.>", "dev.brewery.Text.json"],
    "nobody reacts to dev.brewery.Text.text so far, but a subscriber reacts to dev.brewery.Text.json, with another codec",
  ],
  [
    ["dev.brewrey.Text.text"],
    "nobody reacts to dev.brewery.Text.text so far, but a subscriber reacts to dev.brewrey.Text.text",
  ],
])("who waits for a receiver is told once what others react to: %j", async (wanted, message) => {
  const ganglion = new Informed("wire");
  ganglion.wanted = wanted;
  await using plexus = new Plexus({ ganglia: [ganglion], lingerMs: 0 });
  const incidents = incidentsOf(plexus);
  const controller = new AbortController();
  const ready = plexus.ready(text, { signal: controller.signal });
  ready.catch(() => {});
  await vi.advanceTimersByTimeAsync(2_000);
  expect(incidents).toEqual([]);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(incidents).toEqual([
    {
      kind: "nobody-listens",
      topic: text.name,
      ganglion: "plexus",
      message: `${message}; npx plexo why looks for the reason`,
    },
  ]);
  controller.abort();
  await expect(ready).rejects.toThrow("aborted");
});

test("who stops waiting in time is told nothing", async () => {
  await using plexus = new Plexus({ ganglia: [new Informed("wire")], lingerMs: 0 });
  const incidents = incidentsOf(plexus);
  const controller = new AbortController();
  const ready = plexus.ready(text, { signal: controller.signal });
  controller.abort();
  await expect(ready).rejects.toThrow("aborted");
  await vi.advanceTimersByTimeAsync(60_000);
  expect(incidents).toEqual([]);
});

test("a ganglion learns whether its messages reach anybody by another way", async () => {
  const [near, far] = memoryPair("another way");
  const blind = new MemoryGanglion("blind", { knowsReceivers: false });
  await using inner = new Plexus({ name: "inner" });
  await using outer = new Plexus({ ganglia: [inner] });
  expect(inner.isHeard(text.name)).toBe(false);
  const subscription = outer.react(text, () => {});
  expect(inner.isHeard(text.name)).toBe(true);
  subscription.unsubscribe();
  expect(inner.isHeard(text.name)).toBe(false);
  outer.infuse(near);
  expect(inner.isHeard(text.name)).toBe(true);
  far.cut();
  expect(inner.isHeard(text.name)).toBe(false);
  outer.infuse(blind);
  expect(inner.isHeard(text.name)).toBe(true);
});
