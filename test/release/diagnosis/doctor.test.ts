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
      ({ state, check }) => state !== "ok" && !["network", "buffer", "mesh", "key"].includes(check),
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

  test("prints the commands that open the ports of a mesh, and judges its key", async () => {
    await host.nft("add table inet f");
    await host.nft("add chain inet f input { type filter hook input priority 0; policy drop; }");
    await host.nft("add rule inet f input ct state established accept");
    await host.nft("add rule inet f input iifname lo accept");
    const notes = async (wanted: string, wrapper?: readonly string[]) =>
      (await examine([], wrapper)).all.filter(
        ({ check, state }) => check === wanted && state !== "ok",
      );
    const commands = (await notes("mesh")).flatMap((each) => each.commands ?? []);
    expect(commands).toEqual([
      "nft insert rule inet f input udp dport 5599 accept",
      "nft insert rule inet f input tcp dport 5600-5663 accept",
    ]);
    for (const each of commands) await host.nft(each.slice("nft ".length));
    expect(await notes("mesh")).toEqual([]);
    expect((await notes("key"))[0]?.text).toMatch(/^Without a key, mesh.* stay on this machine/);
    expect(await notes("key", ["env", "PLEXO_KEY=/no/such"])).toMatchObject([{ state: "wrong" }]);
  });

  test("checks the firewall on every interface that a mesh uses", async () => {
    await host.ip("route", "del", "default");
    await host.ip("link", "add", "w0", "type", "veth", "peer", "name", "w1");
    for (const [name, address] of Object.entries({ w0: "10.9.0.1/24", w1: "192.0.2.1/24" })) {
      await host.ip("address", "add", address, "dev", name);
      await host.ip("link", "set", name, "up");
    }
    await host.nft("add table inet f");
    await host.nft("add chain inet f input { type filter hook input priority 0; }");
    await host.nft("add rule inet f input iifname w0 udp dport 5599 drop");
    const texts = async (key: string) =>
      (await examine([], ["env", `PLEXO_KEY=${key}`])).all.map(({ text }) => text);
    const withoutKey = await texts("");
    expect(withoutKey).toContain("The firewall drops a mesh's incoming UDP to port 5599 on w0");
    expect(withoutKey).toContain("The firewall allows a mesh on eth0");
    expect(withoutKey).toContain("The firewall allows a mesh on lo");
    expect(withoutKey).not.toContain("The firewall allows a mesh on w1");
    expect(await texts("/no/such")).toContain("The firewall allows a mesh on w1");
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
    ["output", "wrong: Multicast does not work on eth0", "outgoing"],
    ["input", "wrong: Nothing that is sent to groups on eth0 comes back", "incoming"],
  ])(
    "finds a firewall that drops multicast at its %s, and the remedy helps",
    async (hook, loop, way) => {
      await host.nft("add table inet f");
      await host.nft(`add chain inet f c { type filter hook ${hook} priority 0; policy drop; }`);
      await host.nft("add rule inet f c ct state established,related accept");
      await host.nft("add rule inet f c ip protocol igmp accept");
      await host.nft("add rule inet f c tcp dport 5000-6000 accept");
      const { exitCode, findings, all } = await examine(["--interface", "eth0"]);
      expect(exitCode).toBe(1);
      expect(findings.toSorted()).toEqual(
        [loop, `wrong: The firewall drops ${way} UDP to port 5560 on eth0`].toSorted(),
      );
      const [remedy = ""] =
        all.find(({ check, state }) => check === "firewall" && state === "wrong")?.commands ?? [];
      await host.nft(remedy.replace(/^nft /, ""));
      expect(await examine(["--interface", "eth0"])).toMatchObject(healthy);
    },
  );

  test("claims nothing of a firewall whose rules depend on what it does not know", async () => {
    await host.nft("add table inet f");
    await host.nft("add chain inet f c { type filter hook input priority 0; policy drop; }");
    await host.nft("add rule inet f c iifname lo accept");
    await host.nft("add rule inet f c ct state established accept");
    await host.nft("add rule inet f c ip protocol igmp accept");
    await host.nft("add rule inet f c tcp dport 5000-6000 accept");
    await host.nft("add rule inet f c ip saddr 10.0.0.0/8 accept");
    expect(await examine()).toMatchObject({
      exitCode: 0,
      findings: ["unseen: Whether the firewall allows incoming UDP to port 5560 on eth0"],
    });
  });

  test("claims no more of a firewall that drops some packets", async () => {
    await host.nft("add table inet f");
    await host.nft("add chain inet f c { type filter hook input priority 0; }");
    await host.nft("add rule inet f c ip saddr 10.77.0.9 udp dport 5560 drop");
    expect(await examine()).toMatchObject({
      exitCode: 0,
      findings: ["unseen: Whether the firewall allows incoming UDP to port 5560 on eth0"],
    });
  });

  test("says that it cannot see the firewall if it may not", async () => {
    const wrapper = ["setpriv", "--bounding-set=-net_admin", "--inh-caps=-net_admin"];
    const { exitCode, findings } = await examine([], wrapper);
    expect(exitCode).toBe(0);
    expect(findings).toEqual(["unseen: Whether a firewall of this machine is in the way"]);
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
