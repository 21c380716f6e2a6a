/** Site: hosts, which are network namespaces, and the members of a mesh that one test runs on them. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import type { TestContext } from "vitest";
import { type Host, Lan, type LanOptions } from "../../services/interop/epgm/lan.ts";
import { setUpNamespaces } from "../../services/interop/epgm/namespaces.ts";
import { LineProgram } from "../../services/interop/line-program.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { run } from "../../support/set-up/process.ts";
import type { Command } from "./member.ts";

type Line =
  | { readonly event: "incident"; readonly kind: string; readonly message: string }
  | { readonly event: "result"; readonly value?: unknown };

export interface Snapshot {
  readonly isComplete: boolean;
  /** The kept value of each member. */
  readonly rounds: Readonly<Record<string, number | "stale">>;
}

export class Member extends LineProgram<Line> {
  readonly name: string;
  /** Each as "kind: message". */
  readonly incidents: string[] = [];
  readonly #results: unknown[] = [];
  #callCount = 0;

  constructor(name: string, host: Host, url: string) {
    const node = [process.execPath, "build/test/release/mesh/member.js", name, url];
    super(name, host.command(["env", "-u", "PLEXO_KEY", ...node]), 180_000);
    this.name = name;
  }

  /** Commands run one after the other. One that fails ends the process. */
  async call<Result>(command: Command, options: object = {}): Promise<Result> {
    const number = this.#callCount++;
    this.tell({ command, ...options });
    await this.until(`to finish ${command}`, () => this.#results.length > number);
    return this.#results[number] as Result;
  }

  /** Resolves with the first incident that matches. */
  async reports(pattern: RegExp): Promise<string | undefined> {
    const find = (): string | undefined => this.incidents.find((each) => pattern.test(each));
    await this.until(`to report ${pattern}`, () => find() !== undefined);
    return find();
  }

  protected override take(line: Line): void {
    if (line.event === "result") this.#results.push(line.value);
    else this.incidents.push(`${line.kind}: ${line.message}`);
  }

  protected override facts(): readonly string[] {
    return this.incidents;
  }
}

export class Site {
  readonly lan: Lan;
  readonly #title: string;
  readonly #stops: (() => unknown)[] = [];

  static async open(context: TestContext, options: LanOptions): Promise<Site> {
    await setUpNamespaces().catch((error: unknown) => {
      if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
      context.skip(error.message);
    });
    const site = new Site(await Lan.open(options), context.task.name);
    context.onTestFinished(async () => {
      await Promise.all(site.#stops.map(async (stop) => stop()));
      await site.lan[Symbol.asyncDispose]();
    });
    return site;
  }

  private constructor(lan: Lan, title: string) {
    this.lan = lan;
    this.#title = title;
  }

  /** Prints a figure that depends on the machine, and so is not judged. */
  print(text: string): void {
    process.stdout.write(`${this.#title}: ${text}\n`);
  }

  /** Runs shell commands on a host. */
  sh(hostName: string, script: string): Promise<string> {
    const [file, ...args] = this.lan.host(hostName).command(["sh", "-ec", script]);
    return run(file, args);
  }

  /** Returns the path of a new key file. */
  makeKey(): string {
    const folder = mkdtempSync(join(tmpdir(), "plexo-"));
    this.#stops.push(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, "key"), randomBytes(32).toString("hex"), { mode: 0o600 });
    return join(folder, "key");
  }

  /** Makes the switch drop the broadcasts and multicasts that also match an expression of nft. */
  async dropGroupFrames(match = ""): Promise<void> {
    const rule = `ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00 ${match} drop`;
    const chain = `chain c { type filter hook forward priority 0; ${rule}; }`;
    await this.lan.switch.nft(`table bridge air { ${chain}; }`);
  }

  /** Makes the switch delay and lose broadcasts and multicasts, including ARP, like an access point. */
  async makeWireless(delayMs: number, loss: number): Promise<void> {
    await this.dropGroupFrames();
    await this.#repeatFrames("access-point.py", delayMs, loss);
  }

  /** Makes the switch delay and lose all frames, in each direction. */
  async makePoor(delayMs: number, loss: number): Promise<void> {
    const chain = "chain c { type filter hook forward priority 0; drop; }";
    await this.lan.switch.nft(`table bridge air { ${chain}; }`);
    await this.#repeatFrames("poor-link.py", delayMs, loss);
  }

  async #repeatFrames(script: string, delayMs: number, loss: number): Promise<void> {
    const ports = this.lan.hosts.map((_, index) => `port0.${index + 1}`);
    const program = [`test/release/mesh/${script}`, `${delayMs}`, `${loss}`, ...ports];
    const [file, ...args] = this.lan.switch.command(["python3", ...program]);
    const child = spawn(file, args, { stdio: ["pipe", "pipe", "inherit"] });
    const closed = once(child, "close");
    this.#stops.push(() => child.kill() && closed);
    await Promise.race([once(child.stdout, "data"), closed]);
    if (child.exitCode !== null) throw new Error("the access point has ended; it needs python3");
  }

  /** Starts a member without waiting for it. */
  launch(hostName: string, url = "mesh://?open", name = hostName): Member {
    const member = new Member(name, this.lan.host(hostName), url);
    this.#stops.push(() => member[Symbol.asyncDispose]());
    return member;
  }

  /** Resolves when the new member's discovery has ended. */
  async start(hostName: string, url?: string, name?: string): Promise<Member> {
    const member = this.launch(hostName, url, name);
    for (const command of ["firstState", "firstReplies"] as const) await member.call(command);
    return member;
  }
}
