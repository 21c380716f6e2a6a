/** Site: hosts, which are network namespaces, and the members of a mesh that one test runs on them. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { expect, type TestContext } from "vitest";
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
    super(name, host.command(["env", "-u", "PLEXO_KEY", ...node]));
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
  #roundCount = 0;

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
    const ports = this.lan.hosts.map((_, index) => `port0.${index + 1}`);
    const program = ["test/release/mesh/access-point.py", `${delayMs}`, `${loss}`, ...ports];
    const [file, ...args] = this.lan.switch.command(["python3", ...program]);
    const child = spawn(file, args, { stdio: ["pipe", "pipe", "inherit"] });
    const closed = once(child, "close");
    this.#stops.push(() => child.kill() && closed);
    await Promise.race([once(child.stdout, "data"), closed]);
    expect(child.exitCode, "the exit code of the access point, which needs python3").toBeNull();
  }

  /** Starts a member without waiting for it. */
  launch(hostName: string, url = "mesh://", name = hostName): Member {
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

  /** Resolves when a new message of each member has reached all others, and all reply. Prints the times. */
  async meet(members: readonly Member[], what: string): Promise<void> {
    const [round, startedMs] = [++this.#roundCount, Date.now()];
    const heardBy = async (member: Member): Promise<string[]> => {
      await member.call("hello", { round });
      return Object.keys(await member.call("arrived", { round })).sort();
    };
    await expect
      .poll(() => Promise.all(members.map(heardBy)), { timeout: 45_000 })
      .toEqual(members.map((member) => othersOf(member, members).sort()));
    const messagesMs = Date.now() - startedMs;
    const names = members.map(({ name }) => name).sort();
    for (const member of members) await expect.poll(() => member.call("askAll")).toEqual(names);
    this.print(
      `${what}: messages after ${messagesMs} ms, all replies after ${Date.now() - startedMs} ms`,
    );
  }

  /** Messages arrive once and in order, state is complete, and all reply: from each member to each. */
  async expectWorking(members: readonly Member[], count = 200): Promise<void> {
    const round = ++this.#roundCount;
    const all = <Result>(command: Command, options = {}): Promise<Result[]> =>
      Promise.all(members.map((member) => member.call<Result>(command, { round, ...options })));
    await all("send", { count, receivers: members.length - 1 });
    await all("keep");
    const indexes = Array.from({ length: count }, (_, index) => index);
    const messages = members.map((member) =>
      Object.fromEntries(othersOf(member, members).map((name) => [name, indexes])),
    );
    await expect.poll(() => all("arrived"), { timeout: 30_000 }).toEqual(messages);
    const names = members.map(({ name }) => name).sort();
    const rounds = Object.fromEntries(names.map((name) => [name, round]));
    for (const member of members) {
      await expect
        .poll(() => member.call("state"), { timeout: 45_000, message: `state in ${member.name}` })
        .toMatchObject({ isComplete: true, rounds });
      expect(await member.call("askAll"), `replies to ${member.name}`).toEqual(names);
    }
    expect(await all("arrived"), "no late duplicates").toEqual(messages);
  }

  /** Like `expectWorking`. Also, the last member had all values and replies at its start, and nothing went wrong. */
  async expectJoined(members: readonly Member[]): Promise<void> {
    const first = await members.at(-1)?.call<Snapshot>("firstState");
    expect({ ...first, rounds: Object.keys(first?.rounds ?? {}).sort() }).toEqual({
      isComplete: true,
      rounds: members.map(({ name }) => name).sort(),
    });
    expect(await members.at(-1)?.call("firstReplies")).toEqual(
      members.map(({ name }) => name).sort(),
    );
    await this.expectWorking(members);
    expect(problemsOf(members)).toEqual([]);
  }
}

/** All incidents except the warning about a missing key. */
export function problemsOf(members: readonly Member[]): string[] {
  return members.flatMap(({ incidents }) =>
    incidents.filter((each) => !each.startsWith("unprotected")),
  );
}

function othersOf(member: Member, members: readonly Member[]): string[] {
  return members.filter((each) => each !== member).map(({ name }) => name);
}
