/** Site: a host with a firewall and a second host, both network namespaces, and real packets between them. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import type { Finding } from "../../../src/cli/commands/doctor/finding.ts";
import { type Host, Lan } from "../../services/interop/epgm/lan.ts";
import { run } from "../../support/set-up/process.ts";

/** Where each probe goes. Without a group, it goes to the host. */
const probes = {
  control: { udp: 5560, group: "239.255.0.1" },
  type: { udp: 5560, group: "239.255.77.7" },
  unicast: { udp: 5560 },
  beacon: { udp: 5599 },
  firstMeshPort: { tcp: 5600 },
  lastMeshPort: { tcp: 5663 },
  tcp: { tcp: 5570 },
  otherPort: { tcp: 5664 },
} as const;

export type Probe = keyof typeof probes;

/** Prints the probes that reach it, and sends those that it reads. A connection must carry data both ways. */
const prober = `
const [own, other] = process.argv.slice(1);
const probes = ${JSON.stringify(probes)};
const print = (text) => console.log(String(text));
const greet = (socket) => socket.on("error", () => {}).on("data", print).write("hello");
const bind = (port) => dgram.createSocket("udp4").on("message", print).bind(port);
const [multicast, beacons] = [bind(5560), bind(5599)];
const sender = dgram.createSocket("udp4").bind(0, own);
const servers = Object.values(probes).flatMap(({ tcp }) => (tcp ? net.createServer(greet).listen(tcp) : []));
Promise.all([multicast, beacons, sender, ...servers].map((each) => events.once(each, "listening"))).then(() => {
  for (const { group } of Object.values(probes)) if (group) multicast.addMembership(group, own);
  sender.setMulticastLoopback(false);
  console.log("ready");
});
readline.createInterface(process.stdin).on("close", () => process.exit()).on("line", (line) => {
  const { udp, tcp, group = other } = probes[line.split(" ")[0]];
  if (udp) return sender.send(line, udp, group, () => {});
  const socket = net.connect(tcp, other).on("error", () => {}).on("data", () => socket.end(line));
});`;

export class Site implements AsyncDisposable {
  readonly host: Host;
  readonly peer: Host;
  /** For private copies of configuration. */
  readonly folder: string = mkdtempSync(join(tmpdir(), "plexo-"));
  /** Shell commands that precede each script. Mounts last only for that script. */
  prelude = "";
  readonly #lan: Lan;
  readonly #main: string;
  readonly #children: ChildProcess[] = [];
  readonly #arrived = new Set<string>();
  #probers: Promise<ChildProcess[]> | undefined;
  #probeCount = 0;

  /** @param main The file of the command. */
  static async open(main: string): Promise<Site> {
    const site = new Site(await Lan.open({ near: ["host", "peer"] }), main);
    await site.host.ip("route", "add", "default", "dev", "eth0");
    return site;
  }

  private constructor(lan: Lan, main: string) {
    this.#lan = lan;
    this.#main = main;
    this.host = lan.host("host");
    this.peer = lan.host("peer");
  }

  sh(script: string, host: Host = this.host): Promise<string> {
    const [file, ...args] = host.command(["sh", "-ec", `${this.prelude}\n${script}`]);
    return run(file, args);
  }

  /** Starts a program that runs until the site is disposed of. */
  start(command: readonly [string, ...string[]], host: Host = this.host): ChildProcess {
    const [file, ...args] = host.command(command);
    const child = spawn(file, args, { stdio: ["pipe", "pipe", "ignore"] });
    this.#children.push(child);
    return child;
  }

  /** What `plexo doctor` reports about the firewall. */
  async doctor(): Promise<readonly Finding[]> {
    // First, because the probers cannot bind their ports while doctor tries them.
    await this.#probers;
    const doctor = `"${process.execPath}" "${this.#main}" doctor --json --port 5570`;
    const lines = await this.sh(`${doctor} || [ $? = 1 ]`);
    return lines
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as Finding)
      .filter(({ check }) => check === "firewall");
  }

  /** Joins the groups and listens on both hosts. */
  listen(): Promise<ChildProcess[]> {
    const pairs = [
      [this.host, this.peer],
      [this.peer, this.host],
    ] as const;
    this.#probers ??= Promise.all(
      pairs.map(async ([own, other]) => {
        const child = this.start([process.execPath, "-e", prober, own.address, other.address], own);
        const lines = createInterface(child.stdout as NodeJS.ReadableStream);
        await once(lines, "line");
        lines.on("line", (line) => this.#arrived.add(line));
        return child;
      }),
    );
    return this.#probers;
  }

  /** Fails unless the probe from the peer arrives, or does not. Delays cannot fail a test: only an arrival is awaited. */
  async expectArrival(probe: Probe, arrives: boolean): Promise<void> {
    const sender = (await this.listen())[1];
    const line = `${probe} ${this.#probeCount++}`;
    const send = (): boolean => {
      sender?.stdin?.write(`${line}\n`);
      return this.#arrived.has(line);
    };
    const message = `${probe} should ${arrives ? "" : "not "}arrive`;
    if (arrives) {
      const deadlineMs = Date.now() + 30_000;
      while (!send() && Date.now() < deadlineMs) await sleep(30);
    } else {
      send();
      await sleep(300);
    }
    assert.equal(this.#arrived.has(line), arrives, message);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#children) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      child.kill("SIGKILL");
      await once(child, "exit");
    }
    await this.#lan[Symbol.asyncDispose]();
    rmSync(this.folder, { recursive: true });
  }
}
