import { expect, test } from "vitest";
import { sentAtFrom, sentAtText } from "./sent-at-header.ts";

const sentAtMs = 1_700_000_000_123;

test("a time of sending is written as RFC 3339 has it, and read again", () => {
  expect(sentAtText(sentAtMs)).toBe("2023-11-14T22:13:20.123Z");
  for (const each of [0, sentAtMs, 8.64e15]) expect(sentAtFrom(sentAtText(each))).toBe(each);
});

// As `datetime.isoformat` of Python 3.11 and `time.RFC3339Nano` of Go 1.26 write it, and without a fraction.
test.each([
  ["2023-11-14T22:13:20.123456+00:00", sentAtMs],
  ["2023-11-14T23:13:20.123456789+01:00", sentAtMs],
  ["2023-11-14T22:13:20Z", 1_700_000_000_000],
])("%s, from another program, is read", (text, expected) => {
  expect(sentAtFrom(text)).toBe(expected);
});

test.each([
  "",
  "yesterday",
  "1700000000123",
  "2023-11-14",
  "2023-11-14T22:13:20",
  "2023-13-14T22:13:20Z",
  "1969-12-31T23:59:59Z",
])("'%s' is no time of sending", (text) => {
  expect(sentAtFrom(text)).toBeUndefined();
});
