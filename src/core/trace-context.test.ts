import { expect, test } from "vitest";
import { traceContextOf } from "./trace-context.ts";

// From the W3C's recommendation, "Examples of HTTP traceparent Headers".
const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

test("a trace context is used unchanged, with or without tracestate", () => {
  expect(traceContextOf(traceparent)).toEqual({ traceparent });
  const tracestate = "rojo=00f067aa0ba902b7,congo=t61rcWkgMzE";
  expect(traceContextOf(traceparent, tracestate)).toEqual({ traceparent, tracestate });
});

test("only later versions than 00 may have more fields", () => {
  const later = traceparent.replace("00-", "01-");
  for (const end of ["-extra", "-"]) {
    expect(traceContextOf(traceparent + end)).toBeUndefined();
    expect(traceContextOf(later + end)).toEqual({ traceparent: later + end });
  }
});

test("an invalid trace context is ignored, as W3C Trace Context demands", () => {
  const zeros = "0".repeat(32);
  const unfit = [
    undefined,
    "",
    traceparent.toUpperCase(),
    traceparent.slice(1),
    traceparent.replace("00-", "ff-"),
    `00-${zeros}-00f067aa0ba902b7-01`,
    "00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01",
    `${traceparent}\r\nNats-Msg-Id: 1`,
    `${traceparent.replace("00-", "01-")}-`.padEnd(1_025, "1"),
    [traceparent],
  ];
  for (const each of unfit) expect(traceContextOf(each)).toBeUndefined();
});

test("a tracestate that would start another header, is much too long or no text, is omitted", () => {
  for (const tracestate of ["", "a=1\r\nNats-Msg-Id: 1", "a=".padEnd(10_000, "1"), ["a=1"]]) {
    expect(traceContextOf(traceparent, tracestate)).toEqual({ traceparent });
  }
});
