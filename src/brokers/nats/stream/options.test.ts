import { describe, expect, test } from "vitest";
import { UsageError } from "../../../util/errors.ts";
import { completeStreamOptions } from "./options.ts";

describe("where a consumer begins", () => {
  test.each([
    ["new", { deliver_policy: "new" }],
    ["all", { deliver_policy: "all" }],
    ["last", { deliver_policy: "last_per_subject" }],
    ["4711", { deliver_policy: "by_start_sequence", opt_start_seq: 4_711 }],
    [
      "2026-12-18T19:00:00+01:00",
      { deliver_policy: "by_start_time", opt_start_time: "2026-12-18T18:00:00.000Z" },
    ],
    ["2026-12-18", { deliver_policy: "by_start_time", opt_start_time: "2026-12-18T00:00:00.000Z" }],
  ])("from %s", (from, start) => {
    expect(completeStreamOptions({ name: "S", from }).start).toEqual(start);
  });

  test.each(["", "0", "-1", "yesterday", "2026-13-45", "1.5", "ALL"])("%j is refused", (from) => {
    expect(() => completeStreamOptions({ name: "S", from })).toThrow(UsageError);
    expect(() => completeStreamOptions({ name: "S", from })).toThrow(/give new, all, last, a time/);
  });
});

test.each([
  { name: "a.b" },
  { name: "" },
  { name: "a/b" },
  { name: "S", service: "a b" },
  { name: "S", attemptsMax: 0 },
  { name: "S", retryDelaysMs: [-1] },
  { name: "S", retryDelaysMs: [1, Number.POSITIVE_INFINITY] },
  { name: "S", ackWaitMs: Number.POSITIVE_INFINITY },
  { name: "S", inFlightMax: 0.5 },
  { name: "S", inFlightMax: Number.POSITIVE_INFINITY },
  { name: "S", replicas: Number.POSITIVE_INFINITY },
  { name: "S", order: "none" as "loose" },
  { name: "S", keeps: "workqueue" as "limits" },
  { name: "S", whenFull: "error" as "block" },
])("%j is refused", (options) => {
  expect(() => completeStreamOptions(options)).toThrow(UsageError);
});
