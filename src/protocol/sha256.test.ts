import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { sha256 } from "./sha256.ts";

test("equals Node's hash for every length around the ends of blocks", () => {
  for (const length of [...Array(200).keys(), 70_000]) {
    const bytes = Uint8Array.from({ length }, (_, index) => index * 31 + length);
    const hex = Array.from(sha256(bytes), (word) => (word >>> 0).toString(16).padStart(8, "0"));
    expect(hex.join("")).toBe(createHash("sha256").update(bytes).digest("hex"));
  }
});
