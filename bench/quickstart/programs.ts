/** The publisher and the subscribers of one library. They run for all rounds, so their code stays compiled. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { fileURLToPath } from "node:url";
import type { Command } from "../wire/end-process.ts";
import type { Job, Load } from "./job.ts";

const program = fileURLToPath(new URL("./end.js", import.meta.url));
const replyMsMax = 60_000;

export class Programs implements Disposable {
  readonly #children: ChildProcess[] = [];

  /**
   * Resolves when the program is ready. Start the publisher last.
   * @param node The command that runs Node, perhaps in a network namespace.
   */
  async start(job: Job, [file, ...args]: Command = [process.execPath]): Promise<void> {
    const child = spawn(file, [...args, program, JSON.stringify(job)], {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    });
    this.#children.push(child);
    await replyOf(child);
  }

  /** Resolves when all messages have arrived, to the total CPU time of each program in microseconds. */
  run(load: Load): Promise<number[]> {
    for (const child of this.#children) child.send(load);
    return Promise.all(this.#children.map(replyOf));
  }

  [Symbol.dispose](): void {
    for (const child of this.#children) child.kill();
  }
}

async function replyOf(child: ChildProcess): Promise<number> {
  const reply: unknown[] = await once(child, "message", {
    signal: AbortSignal.timeout(replyMsMax),
  });
  return Number(reply[0]);
}
