/**
 * The programs of one library. They run for all rounds, so their code stays compiled. Each reads a load as
 * a line of JSON, and prints a line when it is ready and after each load.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { endWithUs } from "../../test/support/end-with-us.ts";
import { threadTimesUsOf } from "../quickstart/cpu-time.ts";
import type { Command } from "../wire/end-process.ts";

interface Member {
  readonly child: ChildProcessByStdio<Writable, Readable, null>;
  readonly lines: AsyncIterator<string>;
}

export class Team implements Disposable {
  readonly #members: Member[] = [];
  readonly #serverPid: number | undefined;

  constructor(serverPid: number | undefined) {
    this.#serverPid = serverPid;
  }

  /** Resolves when the program is ready. */
  async start([file, ...args]: Command, job: object): Promise<void> {
    const child = spawn(file, [...args, JSON.stringify(job)], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    endWithUs(child);
    const member = { child, lines: createInterface(child.stdout)[Symbol.asyncIterator]() };
    this.#members.push(member);
    await replyOf(member);
  }

  /** Returns the CPU time of the programs and their server, in microseconds for each of `count`. */
  async run(load: { readonly count: number }): Promise<number> {
    const beforeUs = this.#cpuUs();
    for (const { child } of this.#members) child.stdin.write(`${JSON.stringify(load)}\n`);
    await Promise.all(this.#members.map(replyOf));
    return (this.#cpuUs() - beforeUs) / load.count;
  }

  [Symbol.dispose](): void {
    for (const { child } of this.#members) child.kill();
  }

  #cpuUs(): number {
    return [this.#serverPid, ...this.#members.map(({ child }) => child.pid)]
      .flatMap((pid) => (pid === undefined ? [] : threadTimesUsOf(pid)))
      .reduce((sum, each) => sum + each);
  }
}

async function replyOf({ child, lines }: Member): Promise<void> {
  if ((await lines.next()).done) throw new Error(`${child.spawnargs.join(" ")} has ended`);
}
