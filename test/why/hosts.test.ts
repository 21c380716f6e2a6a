// @module-tag long
/**
 * What `plexo why` says of two programs on hosts of their own, which are network namespaces, with a fault in
 * the network between them. Needs Linux and root.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import type { Finding } from "../../src/network/why/finding.ts";
import { BuiltCommand } from "../cli/command.ts";
import { linesOf } from "../cli/shell.ts";
import { type Host, Lan } from "../interop/epgm/lan.ts";
import { setUpNamespaces } from "../interop/epgm/namespaces.ts";
import { MissingPeer, peersArePromised } from "../support/set-up/missing-peer.ts";

const topic = "dev.brewery.Temperature.json";
let command: BuiltCommand | undefined;
let missing: MissingPeer | undefined;
let lan: Lan;
let [cellar, office]: readonly Host[] = [];
let running: ChildProcess[] = [];

beforeAll(async () => {
  try {
    await setUpNamespaces();
    command = new BuiltCommand();
  } catch (error) {
    if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
    missing = error;
  }
});

afterAll(() => command?.remove());

beforeEach(async ({ skip }) => {
  if (missing !== undefined) skip(missing.message);
  lan = await Lan.open({ near: ["cellar", "office"] });
  [cellar, office] = ["cellar", "office"].map((name) => lan.host(name));
  for (const host of lan.hosts) await host.ip("route", "add", "default", "dev", "eth0");
  return async () => {
    for (const child of running.splice(0)) {
      const closed = once(child, "close");
      child.kill("SIGKILL");
      await closed;
    }
    await lan[Symbol.asyncDispose]();
  };
});

function start(host: Host | undefined, ...args: readonly string[]): ChildProcess {
  return startNode(host, command?.main ?? "", ...args);
}

function startNode(host: Host | undefined, ...args: readonly string[]): ChildProcess {
  if (host === undefined) throw new Error("there is no host");
  const [file, ...rest] = host.command([process.execPath, ...args]);
  const child = spawn(file, rest, { stdio: ["pipe", "pipe", "inherit"] });
  running.push(child);
  return child;
}

async function findingsAt(
  host: Host | undefined,
  ...via: readonly string[]
): Promise<readonly Finding[]> {
  const child = start(host, "why", topic, ...via);
  const printed = text(child.stdout as NonNullable<typeof child.stdout>);
  await once(child, "close");
  running = running.filter((each) => each !== child);
  return linesOf(await printed) as unknown as Finding[];
}

/** A program that goes on sending: each line is a message. */
function startSender(host: Host | undefined, ...via: readonly string[]): void {
  const child = start(host, "send", topic, "--wait", "0", "--quiet", ...via);
  // It is killed while it is written to.
  child.stdin?.on("error", () => {});
  const timer = setInterval(() => child.stdin?.write("11\n"), 100);
  child.once("close", () => clearInterval(timer));
}

test("without a fault both see who sends", async () => {
  startSender(cellar);
  for (const host of [cellar, office]) {
    await expect
      .poll(async () => (await findingsAt(host))[0]?.evidence)
      .toMatch(/^plexo send sends it/);
  }
});

test.each([
  ["input", "The firewall drops incoming UDP to port 5560 on eth0"],
  ["output", "Multicast does not work on eth0"],
])("a firewall that drops multicast at its %s is named", async (hook, name) => {
  startSender(cellar);
  await office?.nft("add table inet f");
  await office?.nft(`add chain inet f c { type filter hook ${hook} priority 0; policy drop; }`);
  await office?.nft("add rule inet f c iifname lo accept");
  const finding = (await findingsAt(office)).find(({ text: each }) => each === name);
  expect(finding).toMatchObject({
    cause: "machine",
    state: "wrong",
    remedy: expect.stringMatching(/5560,? (?:accept|in the firewall)/),
  });
});

test("a firewall that comes after messages have arrived is named", async () => {
  startSender(cellar);
  const listener = `
    import { openGanglion, Plexus } from "plexo";
    const plexus = new Plexus({ name: "office", ganglia: [await openGanglion("multicast://")] });
    plexus.on("incident", () => {});
    plexus.reactRaw("${topic}", () => {});`;
  startNode(office, "--input-type=module", "-e", listener);
  await expect.poll(() => findingsAt(office)).toMatchObject([{ state: "ok" }]);
  await office?.nft("add table inet f");
  await office?.nft("add chain inet f c { type filter hook input priority 0; }");
  await office?.nft("add rule inet f c iifname eth0 udp dport 5560 drop");
  const findings = await findingsAt(office);
  expect(findings.map(({ state }) => state)).not.toContain("ok");
  expect(findings).toContainEqual(expect.objectContaining({ cause: "machine", state: "wrong" }));
});

test("a firewall before a publisher is named on its host", async () => {
  const via = ["--via", "pubsub://*:5570"];
  startSender(cellar, ...via);
  await cellar?.nft("add table inet f");
  await cellar?.nft("add chain inet f c { type filter hook input priority 0; }");
  await cellar?.nft("add rule inet f c iifname eth0 tcp dport 5570 drop");
  await expect
    .poll(() => findingsAt(cellar, ...via))
    .toContainEqual(
      expect.objectContaining({
        cause: "machine",
        state: "wrong",
        text: "The firewall drops incoming TCP to port 5570 on eth0",
      }),
    );
});

test("an interface that is gone is named", async () => {
  startSender(cellar);
  await office?.ip("link", "set", "eth0", "down");
  const finding = (await findingsAt(office)).find(({ cause }) => cause === "machine");
  expect(finding?.text).toBe("Multicast stays on this machine: it uses lo (127.0.0.1)");
  expect(finding?.evidence).toMatch(/eth0/);
});
