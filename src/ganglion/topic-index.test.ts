import { describe, expect, test, vi } from "vitest";
import { DuplicateWindowPool } from "../core/impulse-id.ts";
import { Synapse } from "../core/synapse.ts";
import { Chunk } from "../protocol/chunk.ts";
import { Span } from "../protocol/span.ts";
import { topicHashOf } from "../protocol/topic-hash-table.ts";
import { TopicIndex } from "./topic-index.ts";
import { WireSynapse } from "./transport.ts";

const owner = { name: "test", repeatWindows: new DuplicateWindowPool(), report: (): void => {} };
const utf8 = new TextEncoder();

function makeIndex(...topics: string[]): {
  readonly index: TopicIndex<WireSynapse>;
  readonly lookUp: ReturnType<typeof vi.fn>;
} {
  const known = new Map(topics.map((topic) => [topic, new WireSynapse(topic, undefined, owner)]));
  const lookUp = vi.fn((topic: string) => known.get(topic));
  return { index: new TopicIndex(lookUp), lookUp };
}

/** Finds a topic that stands somewhere in a larger buffer. */
function find(index: TopicIndex<WireSynapse>, topic: string): Synapse | undefined {
  return index.find(placed(topic));
}

function placed(topic: string): Span {
  const bytes = utf8.encode(`<${topic}>`);
  const span = new Span();
  span.move(new Chunk(bytes), 1, bytes.length - 1);
  return span;
}

/** More topics than find a place in the table of numbers, as they all begin to look at the same one. */
function crowdedTopics(): readonly string[] {
  const slotOf = (topic: string): number => topicHashOf(placed(topic)) & 0xff;
  const topics = Array.from({ length: 20_000 }, (_, index) => `dev.Beer${index}.json`);
  return topics.filter((topic) => slotOf(topic) === 7).slice(0, 40);
}

describe("TopicIndex", () => {
  test("finds the synapse of a topic, and nothing for a topic that is unknown", () => {
    const { index } = makeIndex("dev.Ale.json", "dev.Öl.json");
    expect(find(index, "dev.Ale.json")?.topic).toBe("dev.Ale.json");
    expect(find(index, "dev.Öl.json")?.topic).toBe("dev.Öl.json");
    expect(find(index, "dev.Wine.json")).toBeUndefined();
    expect(find(index, "")).toBeUndefined();
  });

  test("does not decode a known topic again", () => {
    const { index, lookUp } = makeIndex("dev.Ale.json", "dev.Öl.json");
    for (let times = 0; times < 3; times++) find(index, "dev.Ale.json");
    expect(lookUp).toHaveBeenCalledTimes(1);
    for (let times = 0; times < 3; times++) {
      expect(find(index, "dev.Öl.json")?.topic).toBe("dev.Öl.json");
      expect(find(index, "dev.Ale.json")?.topic).toBe("dev.Ale.json");
    }
    expect(lookUp).toHaveBeenCalledTimes(2);
  });

  test("finds topics without a number by their text", () => {
    const topics = crowdedTopics();
    const { index, lookUp } = makeIndex(...topics);
    for (let times = 0; times < 3; times++) {
      for (const topic of topics) expect(find(index, topic)?.topic).toBe(topic);
    }
    expect(topics).toHaveLength(40);
    expect(lookUp).toHaveBeenCalledTimes(3 * 40 - 2 * 32);
  });

  test("does not confuse a topic with its beginning, its end or a neighbour", () => {
    const { index } = makeIndex("dev.Ale.json");
    find(index, "dev.Ale.json");
    for (const topic of [
      "dev.Ale.jso",
      "ev.Ale.json",
      "dev.Ale.jsom",
      "Dev.Ale.json",
      "dev.Ale.jsonx",
    ]) {
      expect(find(index, topic)).toBeUndefined();
    }
  });
});
