import { describe, expect, test } from "vitest";
import { stringCodec } from "../codec/string.ts";
import { Namespace } from "../core/namespace.ts";
import { Neuron } from "../core/neuron.ts";
import { Counters, totalOf } from "../core/stats.ts";
import { Plexus } from "../plexus/plexus.ts";
import { openMetrics } from "./metrics.ts";

const pub = new Namespace("dev.pub");

/** A plexus in which one message of each type was sent, in this order. */
async function busyPlexus(...names) {
  const plexus = new Plexus();
  for (const name of names) {
    const neuron = new Neuron(name, pub, stringCodec);
    plexus.react(neuron, () => {});
    await plexus.transmit(neuron, "a pils");
  }
  return plexus;
}

/** What the topics with these counters say. */
function metricsOf(topics, options) {
  const counts = Object.entries(topics).map(([topic, counters]) => [topic, counters.snapshot()]);
  const stats = totalOf(Object.fromEntries(counts), new Counters().snapshot());
  return openMetrics({ stats: () => stats }, options).split("\n");
}

function droppedOnce(reason) {
  const counters = new Counters();
  counters.countDropped(reason, 1);
  return counters;
}

describe("OpenMetrics 1.0", () => {
  test("Text format: each family is described before its samples, and EOF ends the text", async () => {
    await using plexus = await busyPlexus("Order");
    const text = openMetrics(plexus);
    expect(text).toContain(`
# TYPE plexo_reactant_calls counter
# HELP plexo_reactant_calls Calls of reactants
plexo_reactant_calls_total 1
# TYPE `);
    expect(text).toContain(`
# TYPE plexo_topic_sent_bytes counter
# UNIT plexo_topic_sent_bytes bytes
# HELP plexo_topic_sent_bytes Payloads accepted for sending to other processes
plexo_topic_sent_bytes_total{topic="dev.pub.Order.string_UTF-8"} 0
# TYPE `);
    expect(text).toContain(`
# TYPE plexo_queued_messages gauge
# HELP plexo_queued_messages Messages waiting in queues now
plexo_queued_messages 0
# TYPE `);
    expect(text.indexOf("# EOF\n")).toBe(text.length - "# EOF\n".length);
  });

  test("Escaping: what a topic has in it stays text", () => {
    const lines = metricsOf({ 'a"} 1\n\\n': new Counters() });
    expect(lines).toContain(String.raw`plexo_topic_reactant_calls_total{topic="a\"} 1\n\\n"} 0`);
  });
});

test("every reason for a drop has a total from the start, and a topic has those that occurred", () => {
  const lines = metricsOf({ one: droppedOnce("queue-full"), other: droppedOnce("late") });
  const dropped = lines.filter((line) => /^plexo_(topic_)?dropped/.test(line));
  expect(dropped).toContain('plexo_dropped_messages_total{reason="queue-full"} 1');
  expect(dropped).toContain('plexo_dropped_messages_total{reason="lost"} 0');
  expect(dropped.filter((line) => line.includes("topic="))).toEqual([
    'plexo_topic_dropped_messages_total{topic="one",reason="queue-full"} 1',
    'plexo_topic_dropped_messages_total{topic="other",reason="late"} 1',
  ]);
});

describe("of many topics", () => {
  test("only the first have metrics of their own, and the text says so", async () => {
    await using plexus = await busyPlexus("Order", "Bill", "Answer");
    const lines = openMetrics(plexus, { listedTopicsMax: 2 }).split("\n");
    expect(lines.filter((line) => line.startsWith("plexo_topic_reactant_calls"))).toEqual([
      'plexo_topic_reactant_calls_total{topic="dev.pub.Order.string_UTF-8"} 1',
      'plexo_topic_reactant_calls_total{topic="dev.pub.Bill.string_UTF-8"} 1',
    ]);
    expect(lines).toContain("plexo_reactant_calls_total 3");
    expect(lines).toContain("plexo_topics 3");
    expect(lines.join("\n")).toContain("only the first have metrics of their own");
  });

  test("100 are listed by default, and none if you want none", () => {
    const topics = Object.fromEntries(
      Array.from({ length: 101 }, (_, index) => [`topic-${index}`, new Counters()]),
    );
    const listed = (options) => {
      const lines = metricsOf(topics, options);
      return lines.filter((line) => line.startsWith("plexo_topic_late_messages_total")).length;
    };
    expect(listed()).toBe(100);
    expect(listed({ listedTopicsMax: 0 })).toBe(0);
    expect(listed({ listedTopicsMax: Number.POSITIVE_INFINITY })).toBe(101);
  });
});

test("wrong arguments are refused", () => {
  expect(() => openMetrics(undefined)).toThrow(
    "the plexus given to openMetrics is undefined; give a plexus or another ganglion",
  );
  const plexus = new Plexus();
  expect(() => openMetrics(plexus, { topicsMax: 3 })).toThrow("has no option topicsMax");
  expect(() => openMetrics(plexus, { listedTopicsMax: -1 })).toThrow("listedTopicsMax is -1");
});
