// @module-tag long
/**
 * `plexo doctor` on hosts of its own, which are network namespaces, each with one fault. Needs Linux and root.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import type { Finding } from "../../../src/cli/commands/doctor/finding.ts";
import { type Host, Lan } from "../../services/interop/epgm/lan.ts";
import { setUpNamespaces } from "../../services/interop/epgm/namespaces.ts";
import { BuiltCommand } from "../../support/cli/command.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { run } from "../../support/set-up/process.ts";

let command: BuiltCommand | undefined;
let missing: MissingPeer | undefined;
let lan: Lan;
let host: Host;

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
  lan = await Lan.open({ near: ["host"] });
  host = lan.host("host");
  await host.ip("route", "add", "default", "dev", "eth0");
  return () => lan[Symbol.asyncDispose]();
});

interface Outcome {
  readonly exitCode: number | null;
  /** What is not in order, the state first. */
  readonly findings: readonly string[];
  readonly all: readonly Finding[];
}

/** @param wrapper A command that runs the rest of its arguments. */
async function examine(args: readonly string[] = [], wrapper: readonly string[] = []) {
  const doctor = [process.execPath, command?.main ?? "", "doctor", "--json", ...args];
  const [file, ...rest] = host.command([
    wrapper[0] ?? doctor[0] ?? "",
    ...[...wrapper, ...doctor].slice(1),
  ]);
  const child = spawn(file, rest, { stdio: ["ignore", "pipe", "inherit"] });
  let text = "";
  child.stdout.setEncoding("utf8").on("data", (piece: string) => {
    text += piece;
  });
  const [exitCode] = (await once(child, "close")) as [number | null];
  const all = text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Finding);
  const findings = all
    .filter(
      ({ state, check }) =>
        state !== "ok" && !["network", "buffer", "mesh", "key", "firewall"].includes(check),
    )
    .map(({ state, text: what }) => `${state}: ${what}`);
  return { exitCode, findings, all } satisfies Outcome;
}

/** Runs a program on the host that prints a line when it is ready. */
async function occupy(script: string) {
  const [file, ...rest] = host.command([process.execPath, "-e", script]);
  const child = spawn(file, rest, { stdio: ["ignore", "pipe", "inherit"] });
  await once(child.stdout, "data");
  return {
    id: child.pid,
    async [Symbol.asyncDispose]() {
      const closed = once(child, "close");
      child.kill("SIGKILL");
      await closed;
    },
  };
}

const listens = (port: number): string =>
  `require("node:net").createServer().listen(${port}, "127.0.0.1", () => console.log("ready"))`;

const healthy = { exitCode: 0, findings: [] };

describe("plexo doctor", () => {
  test("finds nothing wrong on a host where plexo works, with a firewall that lets it pass", async () => {
    expect(await examine()).toMatchObject(healthy);
    await host.nft(`add table inet f`);
    await host.nft("add chain inet f input { type filter hook input priority 0; policy drop; }");
    await host.nft("add rule inet f input ct state vmap { established : accept, invalid : drop }");
    await host.nft("add rule inet f input iifname lo accept");
    await host.nft("add rule inet f input ip protocol igmp accept");
    await host.nft("add rule inet f input udp dport { 53, 5000-6000 } accept");
    await host.nft("add rule inet f input tcp dport { 5570, 5580 } counter accept");
    expect(await examine(["--interface", "eth0"])).toMatchObject(healthy);
  });

  test("judges the key of a mesh", async () => {
    const notes = async (wrapper?: readonly string[]) =>
      (await examine([], wrapper)).all.filter(({ check }) => check === "key");
    expect((await notes())[0]?.text).toMatch(/^Without a key, mesh.* stay on this machine/);
    expect(await notes(["env", "PLEXO_KEY=/no/such"])).toMatchObject([{ state: "wrong" }]);
  });

  test("finds that no route leads to the groups", async () => {
    await host.ip("route", "del", "default");
    const { exitCode, findings, all } = await examine();
    expect(exitCode).toBe(1);
    expect(findings).toEqual(["wrong: Multicast stays on this machine: it uses lo (127.0.0.1)"]);
    const remedy = all.find(({ state }) => state === "wrong")?.remedy ?? "";
    await host.ip(...(/ip (route add \S+ dev \S+);/.exec(remedy)?.[1]?.split(" ") ?? []));
    expect(await examine()).toMatchObject(healthy);
  });

  test("a program without a route warns once, also if its interface gets an address later", async () => {
    await host.ip("address", "flush", "eth0");
    const script = `
      import { execSync } from "node:child_process";
      import { openGanglion } from "${pathToFileURL(join(command?.main ?? "", "../../index.js")).href}";
      const warning = async (name, url) => {
        const ganglion = await openGanglion(url);
        return { told: new Promise((resolve) => ganglion.on("incident", ({ kind, message }) => {
          resolve(console.log(name, kind, message));
        })) };
      };
      const early = await warning("early", "multicast://?open");
      await warning("named", "multicast://?open&interface=lo");
      execSync("ip address add ${host.address}/24 dev eth0");
      const late = await warning("late", "multicast://?open");
      await Promise.all([early.told, late.told]);
      // A further check of the interfaces.
      setTimeout(() => process.exit(), 2_500);`;
    const [file, ...args] = host.command([process.execPath, "--input-type=module", "-e", script]);
    expect((await run(file, args)).trimEnd().split("\n").toSorted()).toEqual([
      expect.stringMatching(/^early loopback-only .*add \?interface=eth0 to the URL/),
      expect.stringMatching(/^late loopback-only .*add \?interface=eth0 to the URL/),
    ]);
  });

  test("finds that the interface is down", async () => {
    await host.ip("link", "set", "eth0", "down");
    const { exitCode, all } = await examine();
    expect(exitCode).toBe(1);
    expect(all.find(({ state }) => state === "wrong")?.evidence).toMatch(/have no address: .*eth0/);
  });

  test("finds that the interface has no IPv4 address", async () => {
    await host.ip("address", "del", `${host.address}/24`, "dev", "eth0");
    const { exitCode, all } = await examine();
    expect(exitCode).toBe(1);
    expect(all.find(({ state }) => state === "wrong")?.remedy).toMatch(
      /^give eth0 an IPv4 address/,
    );
  });

  test("finds that there is no loopback interface, and that there is none at all", async () => {
    await host.ip("link", "set", "lo", "down");
    expect(await examine()).toMatchObject({
      exitCode: 1,
      findings: ["wrong: Multicast does not work on 127.0.0.1"],
    });
    await host.ip("link", "set", "eth0", "down");
    expect(await examine()).toMatchObject({
      exitCode: 1,
      findings: ["wrong: No network interface is up, not even the loopback interface"],
    });
  });

  test.each([
    ["output", "wrong: Multicast does not work on eth0"],
    ["input", "wrong: Nothing that is sent to groups on eth0 comes back"],
  ])("finds a firewall that drops multicast at its %s", async (hook, finding) => {
    await host.nft("add table inet f");
    await host.nft(`add chain inet f c { type filter hook ${hook} priority 0; policy drop; }`);
    await host.nft("add rule inet f c ct state established,related accept");
    await host.nft("add rule inet f c ip protocol igmp accept");
    const { exitCode, findings, all } = await examine(["--interface", "eth0"]);
    expect({ exitCode, findings }).toEqual({ exitCode: 1, findings: [finding] });
    expect(all.find(({ state }) => state === "wrong")?.remedy).toMatch(/allow UDP .* port 5560/);
    await host.nft("add rule inet f c udp dport 5560 accept");
    expect(await examine(["--interface", "eth0"])).toMatchObject(healthy);
  });

  test("names who has a port that somebody wants, and only notes who has a usual one", async () => {
    await using holder = await occupy(listens(5580));
    expect(await examine()).toMatchObject({
      exitCode: 0,
      findings: [expect.stringMatching(/^note/)],
    });
    const { exitCode, all } = await examine(["--port", "5580", "--port", "5581"]);
    expect(exitCode).toBe(1);
    expect(all.filter(({ check }) => check === "port")).toMatchObject([
      { state: "wrong", evidence: `node (process ${holder.id}) at 127.0.0.1:5580` },
      { state: "ok", text: "TCP port 5581 is free" },
    ]);
  });

  test("names who has the port of multicast for itself", async () => {
    await using holder = await occupy(
      `require("node:dgram").createSocket("udp4").bind(7000, () => console.log("ready"))`,
    );
    const { exitCode, findings, all } = await examine(["--multicast-port", "7000"]);
    expect(exitCode).toBe(1);
    expect(findings).toEqual(["wrong: UDP port 7000 is taken: multicast cannot use it"]);
    expect(all.find(({ check }) => check === "port")?.evidence).toContain(
      `node (process ${holder.id}) at 0.0.0.0:7000; `,
    );
  });

  test.each([
    ["Date.now = () => 0", "wrong: The clock is wrong: it says 1970-01-01T00:00:00.000Z"],
    [
      "Object.defineProperty(process, 'versions', { value: { node: '20.18.1', tz: '2024b' } })",
      "wrong: Node 20.18.1 is not supported",
    ],
  ])("finds what %s has planted", async (script, finding) => {
    const planted = `NODE_OPTIONS=--import=data:text/javascript,${encodeURIComponent(script)}`;
    expect(await examine([], ["env", planted])).toMatchObject({ exitCode: 1, findings: [finding] });
  });

  test("finds that too few files may be open", async () => {
    // Node opens many modules at once, so the limit falls only when doctor begins, and asks for the time zones.
    const script = `
      import { execFileSync } from "node:child_process";
      const { tz } = process.versions;
      const get = () => (execFileSync("prlimit", ["--nofile=28", "--pid", String(process.pid)]), tz);
      Object.defineProperty(process.versions, "tz", { get, enumerable: false });`;
    const planted = `NODE_OPTIONS=--import=data:text/javascript,${encodeURIComponent(script)}`;
    const { exitCode, findings } = await examine([], ["env", planted]);
    expect(exitCode).toBe(1);
    expect(findings).toEqual(["wrong: Only 28 files may be open, too few for multicast"]);
  });
});
