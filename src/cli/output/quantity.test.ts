import { expect, test } from "vitest";
import { bytesText, countText, durationText } from "./quantity.ts";

test.each([
  [countText, 0, "0.0"],
  [countText, 0.1, "0.10"],
  [countText, 0.999, "1.0"],
  [countText, 99.96, "100"],
  [countText, 1_234_567.8, "1,234,568"],
  [bytesText, 12, "12.0 B"],
  [bytesText, 1_234, "1.2 kB"],
  [bytesText, 5e12, "5,000 GB"],
  [durationText, 0.05, "0.05 ms"],
  [durationText, 250, "250 ms"],
  [durationText, 90_000, "90.0 s"],
])("%o writes %d as %s", (textOf, amount, text) => {
  expect(textOf(amount)).toBe(text);
});
