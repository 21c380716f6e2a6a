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

/** What is sent: a datagram to the first control group, to a type's group or to the host, or a TCP connection. */
export type Probe = "control" | "type" | "unicast" | "tcp";

/** Prints the probes that reach it, and sends those that it reads. A connection must carry data both ways. */
const prober = `
const [own, other] = process.argv.slice(1);
const targets = { control: "239.255.0.1", type: "239.255.77.7", unicast: other };
const udp = dgram.createSocket("udp4").on("message", (text) => console.log(String(text)));
const sender = dgram.createSocket("udp4");
const server = net.createServer((socket) => {
  socket.on("error", () => {}).on("data", (text) => console.log(String(text))).write("hello");
});
server.listen(5570, () => udp.bind(5560, () => sender.bind(0, own, () => {
  udp.addMembership(targets.control, own);
  udp.addMembership(targets.type, own);
  sender.setMulticastLoopback(false);
  console.log("ready");
})));
readline.createInterface(process.stdin).on("close", () => process.exit()).on("line", (line) => {
  const target = targets[line.split(" ")[0]];
  if (target) return sender.send(line, 5560, target, () => {});
  const socket = net.connect(5570, other).on("error", () => {}).on("data", () => socket.end(line));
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

  /** What `plexo doctor` reports about the firewall. @param wrapper Runs the rest of the line. */
  async doctor(wrapper = ""): Promise<readonly Finding[]> {
    // First, because the probers cannot bind their ports while doctor tries them.
    await this.#probers;
    const doctor = `"${process.execPath}" "${this.#main}" doctor --json --port 5570`;
    const lines = await this.sh(`${wrapper} ${doctor} || [ $? = 1 ]`);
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

  /** Fails unless the probe arrives, or does not. Delays cannot fail a test: only an arrival is awaited. */
  async expectArrival(probe: Probe, way: "in" | "out", arrives: boolean): Promise<void> {
    const sender = (await this.listen())[way === "in" ? 1 : 0];
    const line = `${probe} ${this.#probeCount++}`;
    const send = (): boolean => {
      sender?.stdin?.write(`${line}\n`);
      return this.#arrived.has(line);
    };
    const message = `${probe}, ${way}, should ${arrives ? "" : "not "}arrive`;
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
