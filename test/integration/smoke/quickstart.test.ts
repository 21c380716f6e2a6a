/** The README's publisher and subscriber, run from their sources: they need no compiler. */
import { execFile, spawn } from "node:child_process";
import process from "node:process";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../support/free-port.ts";

test.for([
  ["a mesh", "mesh://test-"],
  ["multicast", "multicast://239.255.0.0/16:"],
])("over %s, the subscriber prints what is sent, and the publisher exits", async ([, start]) => {
  const url = `${start}${await freePort()}?interface=127.0.0.1`;
  const publisher = promisify(execFile)(process.execPath, [
    "examples/quickstart/publisher.mjs",
    url,
  ]);
  const subscriber = spawn(process.execPath, ["examples/quickstart/subscriber.mjs", url], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => {
    publisher.child.kill("SIGKILL");
    subscriber.kill("SIGKILL");
  });

  const lines = createInterface({ input: subscriber.stdout })[Symbol.asyncIterator]();
  const [first] = await Promise.all([lines.next(), publisher]);
  expect(first.value).toBe("tank A has 11.4 °C");
});
