/** The quickstart's publisher has another schema than its subscriber, and exits after one message. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { openGanglion, Plexus } from "plexo";
import { describe, type TestContext, test } from "vitest";
import { endWithUs } from "../../support/end-with-us.ts";
import { type Endpoint, links } from "./links.ts";
import { publish, Subscriber } from "./programs.ts";
import { temperatureOf } from "./shared.ts";

const routes = ["directly", "through a bridge", "with 100 ms of delay"] as const;

function deliversWithoutReady(transport: string, route: string): boolean {
  // A publisher that listens has no subscriber yet.
  if (transport === "pubsub" || transport === "ws to a client") return false;
  // `close` waits only briefly for discovery.
  return transport !== "mesh" || route !== "with 100 ms of delay";
}

/** Resolves when the bridge forwards messages of the subscriber's own schema. */
async function startBridge(
  { expect, onTestFinished }: TestContext,
  urls: readonly string[],
  publisher: Endpoint,
  subscriber: Subscriber,
): Promise<void> {
  const args = ["dist/cli/main.js", "bridge", "--quiet", "--topic", "dev.brewery.>", ...urls];
  const bridge = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "inherit"] });
  const closed = once(bridge, "close");
  endWithUs(bridge);
  onTestFinished(async () => {
    bridge.kill("SIGKILL");
    await closed;
  });
  await using plexus = new Plexus({ ganglia: [await openGanglion(publisher.url)] });
  plexus.on("incident", () => {});
  const Temperature = temperatureOf("celsius");
  const probe = async () => {
    await plexus.transmit(Temperature, { tank: "probe", degrees: 0 });
    return subscriber.degreesOf("probe");
  };
  await expect.poll(probe, { interval: 100 }).toContain(0);
}

const cases = Object.keys(links).flatMap((transport) => routes.map((route) => [transport, route]));

describe.concurrent("a changed unit is refused, and a new optional field is not", () => {
  test.for(cases)("%s, %s", { timeout: 240_000 }, async ([transport, route], context) => {
    const { expect } = context;
    const first = await links[transport](context, route === "with 100 ms of delay" ? 100 : 0);
    const last = route === "through a bridge" ? await links[transport](context, 0) : first;
    await using subscriber = new Subscriber(last.subscriber);
    await subscriber.subscribed();
    if (last !== first) {
      const urls = [first.subscriber.url, last.publisher.url];
      await startBridge(context, urls, first.publisher, subscriber);
    }
    const outcome = () => [subscriber.degreesOf("A"), subscriber.schemaIncidents];
    // Only the schema itself names the unit, so this is not the refusal of a missing schema.
    const mismatchOf = (unit) => expect.stringMatching(`^schema-mismatch: .*"${unit}"`);
    const mismatches = [mismatchOf("°F")];

    await publish(first.publisher, "fahrenheit", 68);
    await subscriber.judged(1);
    expect(outcome()).toEqual([[], mismatches]);

    if (deliversWithoutReady(transport, route)) {
      await publish(first.publisher, "kelvin", 293, { awaitsReady: false });
      mismatches.push(mismatchOf("K"));
      await subscriber.judged(2);
      expect(outcome()).toEqual([[], mismatches]);
    }

    await publish(first.publisher, "extended", 11.4);
    await subscriber.judged(mismatches.length + 1);
    await subscriber.finish();
    expect(outcome()).toEqual([[11.4], mismatches]);
  });
});
