import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { coalesceWrites } from "./coalesce-writes.ts";

test("small writes are joined, and all bytes keep their order", async () => {
  const written = [];
  const socket = { write: (chunk) => written.push(chunk) };
  coalesceWrites(socket);
  const small = Array.from({ length: 30_000 }, (_, index) => (index % 2 ? "€" : Buffer.of(index)));
  const chunks = ["", ...small, Buffer.alloc(100_000, 1), "€".repeat(8_000), "end"];
  for (const chunk of chunks) socket.write(chunk);
  await setImmediate();
  expect(written.length).toBeLessThan(6);
  const expected = Buffer.concat(chunks.map((chunk) => Buffer.from(chunk)));
  expect(Buffer.concat(written).equals(expected)).toBe(true);
});
