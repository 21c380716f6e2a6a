/** A pub/sub peer whose name leads to the program itself. */
import { PubSubGanglion } from "plexo/pubsub";
import { expect, onTestFinished, test, vi } from "vitest";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus } from "../../../test/support/wired.ts";
import { systemResolver } from "../../io/host-resolver.ts";

useSimulatedHost();

test.for([
  ["is reported", "192.0.2.77", [expect.stringMatching(/192\.0\.2\.77.*mesh:\/\/\?peers=pods/)]],
  ["is no problem", "127.0.1.1", []],
] as const)("it %s if the name also has the address %s", async ([, other, expected]) => {
  const lookUp = vi
    .spyOn(systemResolver, "addressesOf")
    .mockImplementation(async (host) => (host === "pods" ? ["127.0.0.1", other] : [host]));
  onTestFinished(() => lookUp.mockRestore());
  const options = {
    bind: { host: "127.0.0.1", port: 7000 },
    peers: [{ host: "pods", port: 7000 }],
  };
  const plexus = quietPlexus({ ganglia: [new PubSubGanglion(options)] });
  const messages: string[] = [];
  plexus.on("incident", ({ message }) => void messages.push(message));
  await sleep(10_000);
  expect(messages).toEqual(expected);
});
