import { expect, test } from "vitest";
import { commandVia } from "./command-line.ts";

test.each([
  ["ls", "npx plexo ls --via mesh://"],
  ["echo dev.> -n 1", 'npx plexo echo "dev.>" -n 1 --via mesh://'],
  ["ls --via multicast://?interface=eth0 --json", "npx plexo ls --via mesh:// --json"],
  ["ls --via=multicast://", "npx plexo ls --via mesh://"],
  ["answer a.B.json -- cat", 'npx plexo answer a.B.json --via mesh:// "--" cat'],
  ["serve multicast:// nats://host", "npx plexo serve mesh:// nats://host"],
  ["serve multicast:// nats://user:word@host", "mesh://"],
  [`send a.B.json ${"1".repeat(300)}`, "--via mesh://"],
])("plexo %s is pointed to a mesh", (line, expected) => {
  const invocation = { args: line.split(" "), hasUrlArguments: line.startsWith("serve") };
  expect(commandVia("mesh://", invocation)).toBe(expected);
});
