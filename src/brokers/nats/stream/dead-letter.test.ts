import { headers } from "@nats-io/transport-node";
import { expect, test } from "vitest";
import { deadLetterHeaders } from "./dead-letter.ts";

const notes = {
  topic: "a",
  letterTopic: "foobar",
  cause: "no\r\nstöck",
  attempts: 5,
  id: "dead-letter.S.7.billing",
};

function written(bytesMax: number): string {
  const message = { headers: headers() };
  message.headers.set("traceparent", "00-1-2-01");
  for (const entry of ["a=1", "b=2"]) message.headers.append("Baggage", entry);
  message.headers.set("Plexo-Sent-At", "2023-11-14T22:13:20Z");
  const block = deadLetterHeaders(message, notes, bytesMax);
  expect(block.length).toBeLessThanOrEqual(Math.max(0, bytesMax));
  return new TextDecoder().decode(block);
}

test("a dead letter says why and how often it failed, and keeps the trace and the time", () => {
  expect(written(1_000)).toBe(
    "NATS/1.0\r\nNats-Msg-Id: dead-letter.S.7.billing\r\nPlexo-Attempts: 5\r\n" +
      "Plexo-Cause: no\\u000d\\u000astöck\r\nPlexo-Sent-At: 2023-11-14T22:13:20Z\r\n" +
      "traceparent: 00-1-2-01\r\nbaggage: a=1,b=2\r\nPlexo-Topic-Hash: bf9cf968\r\n\r\n",
  );
});

test("its headers take no more than there is room for, the most important first", () => {
  const all = written(1_000);
  const shorter = Array.from({ length: 140 }, (_, bytesMax) => written(bytesMax - 5));
  expect(shorter.every((text) => text === "" || /^NATS\/1\.0\r\n[^]+\r\n\r\n$/.test(text))).toBe(
    true,
  );
  expect(shorter.slice(0, 30).join("")).toBe("");
  expect(shorter.some((text) => /Plexo-Cause: no\\u000d\r\n/.test(text))).toBe(true);
  expect(all).toContain("traceparent");
});
