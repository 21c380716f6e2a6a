import { Buffer } from "node:buffer";
import { describe, expect, test } from "vitest";
import { messageAsJson } from "./event-lines.ts";

const arrival = new Date(Date.UTC(2031, 4, 6, 7, 8, 9, 10));

const lineOf = (payload, fields) =>
  messageAsJson({ kind: "message", timeMs: arrival.getTime(), payload, ...fields });

describe("messageAsJson", () => {
  test("time, topic, id and value stand in this order", () => {
    const id = { sender: "0000000009f86d08", sequence: 12 };
    const bytes = Buffer.from('{"celsius": 11.40}');
    expect(lineOf(bytes, { topic: "dev.T.json", ...id })).toBe(
      '{"time":"2031-05-06T07:08:09.010Z","topic":"dev.T.json",' +
        '"id":"0000000009f86d08-12","value":{"celsius": 11.40}}',
    );
  });

  test("without an id there is no member of that name", () => {
    expect(lineOf(Buffer.from("a"), { topic: "dev.T.bytes" })).toBe(
      '{"time":"2031-05-06T07:08:09.010Z","topic":"dev.T.bytes","hex":"61"}',
    );
  });

  test("a topic may be anything its sender wrote", () => {
    const topic = '"\n\u009b.json';
    const line = lineOf(Buffer.from("1"), { topic });
    expect(JSON.parse(line)).toEqual({ time: arrival.toISOString(), topic, value: 1 });
    expect(line).not.toMatch(/[\n\u009b]/);
  });
});
