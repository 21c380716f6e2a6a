/** Large installations behind a link of 100 Mbit/s, in a network namespace. Needs Linux and root. */
import process from "node:process";
import { beforeAll, expect, type TestContext, test } from "vitest";
import { Lan } from "../../services/interop/epgm/lan.ts";
import { setUpNamespaces } from "../../services/interop/epgm/namespaces.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";
import { run } from "../../support/set-up/process.ts";
import type { Installation, Outcome } from "./site.ts";

let missing: MissingPeer | undefined;

beforeAll(async () => {
  try {
    await setUpNamespaces();
    await setUpMosquitto();
  } catch (error) {
    if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
    missing = error;
  }
});

async function read(installation: Installation, context: TestContext): Promise<Outcome> {
  if (missing !== undefined) context.skip(missing.message);
  await using lan = await Lan.open({ near: ["cellar"] });
  const host = lan.host("cellar");
  const runThere = (...command: [string, ...string[]]) => {
    const [file, ...args] = host.command(command);
    return run(file, args);
  };
  await host.ip("link", "set", "lo", "mtu", "1500");
  await runThere(
    "tc",
    ..."qdisc add dev lo root tbf rate 100mbit burst 32kb latency 50ms".split(" "),
  );
  const site = "build/test/release/mqtt-bursts/site.js";
  return JSON.parse(await runThere(process.execPath, site, JSON.stringify(installation)));
}

const platforms = ["sensor", "binary_sensor", "switch", "number"];
const small = "max_queued_messages 20";

test.for<[string, Installation]>([
  // The installation of domoticz/domoticz#6754: about 50 devices with 22 entities each.
  ["1,104 entities", { count: 1_104, platforms, stateBytes: 0 }],
  ["1,500 entities", { count: 1_500, platforms, stateBytes: 500 }],
  ["1,500 contacts", { count: 1_500, platforms: ["binary_sensor"], stateBytes: 0 }],
  ["4,000 entities", { count: 4_000, platforms, stateBytes: 500 }],
  ["1,500 routed values", { count: 1_500, platforms: [], stateBytes: 500 }],
  [
    "long states with a short queue",
    { count: 60, platforms, stateBytes: 60_000, configuration: small },
  ],
])("%s all arrive, also after a reconnect", async ([, installation], context) => {
  const { count } = installation;
  const outcome = await read(installation, context);
  expect(outcome).toMatchObject({ readyCount: count, incidents: [], renewedCount: count });
});

const incident = expect.stringContaining("max_queued_messages");

test("8,500 contacts all arrive, or cause an incident, on each connection", async (context) => {
  const count = 8_500;
  const outcome = await read({ count, platforms: ["binary_sensor"], stateBytes: 0 }, context);
  const cuts = [outcome.readyCount, outcome.renewedCount].filter((each) => each < count);
  expect(outcome.readyCount).toBeGreaterThan(1_000);
  expect(outcome.isComplete).toBe(false);
  expect(outcome.incidents.slice(0, cuts.length)).toEqual(cuts.map(() => incident));
});

// As in eclipse-mosquitto/mosquitto#2887. A busy broker may be slow enough to drop none.
test("a route reads 100,000 retained messages, or an incident says that it has not", async (context) => {
  const count = 100_000;
  const { readCount, incidents } = await read({ count, platforms: [], stateBytes: 100 }, context);
  if (readCount !== count) expect(incidents[0]).toEqual(incident);
  expect(readCount).toBeGreaterThan(1_000);
});
