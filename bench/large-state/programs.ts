/** The server and the reader of one library. They run for all rounds, so their code stays compiled. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { freePort } from "../../test/support/free-port.ts";
import type { Job, Setting } from "./job.ts";

const program = new URL("./end.js", import.meta.url);
const replyMsMax = 60_000;

export class Programs implements Disposable {
  /** The reader, then the server. */
  readonly #children: ChildProcess[] = [];

  async start(setting: Setting): Promise<void> {
    const ports = { port: await freePort(), triggerPort: await freePort() };
    for (const role of ["server", "reader"] as const) {
      const job: Job = { ...setting, ...ports, role };
      const child = fork(program, [JSON.stringify(job)]);
      this.#children.unshift(child);
      await replyOf(child);
    }
  }

  /** Repeats the scene, and returns the microseconds of CPU time for one repetition. */
  async measure(count: number): Promise<number> {
    const beforeUs = await this.#cpuUsAfter(0);
    return ((await this.#cpuUsAfter(count)) - beforeUs) / count;
  }

  async #cpuUsAfter(count: number): Promise<number> {
    let totalUs = 0;
    for (const child of this.#children) {
      child.send(count);
      totalUs += await replyOf(child);
    }
    return totalUs;
  }

  [Symbol.dispose](): void {
    for (const child of this.#children) if (child.connected) child.disconnect();
  }
}

async function replyOf(child: ChildProcess): Promise<number> {
  const reply: unknown[] = await once(child, "message", {
    signal: AbortSignal.timeout(replyMsMax),
  });
  return Number(reply[0]);
}
