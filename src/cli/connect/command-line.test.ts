import { expect, test } from "vitest";
import { commandVia } from "./command-line.ts";

test.each([
  ["ls", "npx plexo ls --via mesh://a"],
  ["echo dev.> -n 1", 'npx plexo echo "dev.>" -n 1 --via mesh://a'],
  ["ls --via multicast://?interface=eth0 --json", "npx plexo ls --via mesh://a --json"],
  ["ls --via=mesh://b", "npx plexo ls --via mesh://a"],
  ["answer a.B.json -- cat", 'npx plexo answer a.B.json --via mesh://a "--" cat'],
  ["ls --via mesh:// --via nats://user:word@host", "--via mesh://a"],
  [`send a.B.json ${"1".repeat(300)}`, "--via mesh://a"],
])("plexo %s is pointed to a mesh", (line, expected) => {
  expect(commandVia("mesh://a", line.split(" "))).toBe(expected);
});
