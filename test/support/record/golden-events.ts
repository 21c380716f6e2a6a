/** The events of test/golden/recording-1.mcap. Like that file, they must never change. */
import type { MessageEvent, MonitorEvent } from "../../../src/inspect/monitor/events.ts";

const startMs = Date.UTC(2026, 2, 1, 12);
const topic = "dev.brewery.Reading.json";
const sender = "00112233445566aa";
const program = { kind: "program", id: sender, name: "Gärkeller", host: "cellar" } as const;
const status = { kind: "status", topic, sender } as const;
const text =
  '{"type":"object","properties":{"tank":{"type":"string"},"celsius":{"type":["number","null"],"unit":"°C"}}}';

function message(offsetMs: number, payload: string, fields: Partial<MessageEvent>): MessageEvent {
  return {
    kind: "message",
    timeMs: startMs + offsetMs,
    topic,
    payload: new TextEncoder().encode(payload),
    sender,
    sequence: undefined,
    key: undefined,
    sentAtMs: undefined,
    role: "message",
    ...fields,
  };
}

export const goldenEvents: readonly MonitorEvent[] = [
  { ...program, timeMs: startMs, status: "running" },
  message(1, '{"tank":"A","celsius":11}', { key: "A", sequence: 6, role: "snapshot" }),
  {
    kind: "type",
    timeMs: startMs + 2,
    topic,
    sender,
    schema: { notation: "json-schema", text },
    kept: { hasKeys: true, keyField: "tank", isDurable: false, keyCount: 1 },
    answerTopic: undefined,
  },
  message(20.25, '{"tank":"B","celsius":null}', {
    key: "B",
    sequence: 7,
    sentAtMs: startMs + 19.5,
  }),
  message(30, "open", {
    topic: "dev.brewery.Valve.string_UTF-8",
    sequence: 2 ** 40,
    role: "request",
  }),
  message(31, "", { topic: "dev.brewery.Done.bytes", sequence: 0, role: "reply" }),
  message(40, "21.5", { topic: "dev.brewery.Outside.json", sender: undefined }),
  { kind: "loss", timeMs: startMs + 50, topic, count: 3, reason: "gap" },
  { ...status, timeMs: startMs + 60, key: "A", status: "withdrawn", sinceMs: undefined },
  { ...status, timeMs: startMs + 4_000, key: "B", status: "silent", sinceMs: startMs + 1_000 },
  { ...program, timeMs: startMs + 4_000, status: "silent" },
];

/** The same events as a reader reports them: the described sender's messages have its schema. */
export const goldenEventsAsRead: readonly MonitorEvent[] = goldenEvents.map((event) =>
  event.kind === "message" && event.topic === topic
    ? { ...event, schema: { notation: "json-schema", text } }
    : event,
);
