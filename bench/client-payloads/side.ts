/** The processes of one library. They run for all rounds, so their code stays compiled. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { freePort } from "../../test/support/free-port.ts";
import { threadTimesUsOf } from "../quickstart/cpu-time.ts";
import type { Order } from "./end.ts";
import { batchBytes, type Load } from "./scenes.ts";

const program = fileURLToPath(new URL("./end.js", import.meta.url));

export class Side implements Disposable {
  readonly #children: ChildProcess[] = [];
  readonly #serverPids: number[] = [];

  static async ofClient(library: "plexo" | "Socket.IO"): Promise<Side> {
    const [side, port] = [new Side(), await freePort()];
    for (const role of ["server", "client"]) await side.#start(`${library} ${role}`, `${port}`);
    return side;
  }

  /** @param command Python, and the arguments of its sender. */
  static async ofPython(serverPid: number, url: string, command: string[]): Promise<Side> {
    const [side, [python = "", ...args]] = [new Side(), command];
    side.#serverPids.push(serverPid);
    await side.#start(url.startsWith("nats") ? "nats.js subscriber" : "plexo subscriber", url);
    const sender = ["bench/python/image_sender.py", ...args];
    side.#children.push(spawn(python, sender, { stdio: ["pipe", "inherit", "inherit"] }));
    return side;
  }

  async #start(role: string, address: string): Promise<void> {
    const child = spawn(process.execPath, [program, role, address], {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    });
    this.#children.push(child);
    await once(child, "message");
  }

  /** Returns the microseconds of CPU time for each message. */
  async measure(load: Load): Promise<number> {
    const beforeUs = this.#cpuUs;
    const batchLength = Math.ceil(batchBytes / load.byteCount);
    for (let left = load.count; left > 0; left -= batchLength)
      await this.#run({ ...load, count: Math.min(left, batchLength) });
    return (this.#cpuUs - beforeUs) / load.count;
  }

  async #run(load: Load): Promise<void> {
    const [first, second] = this.#children;
    if (first === undefined || second === undefined) throw new Error("a program is missing");
    const [sender, receiver] = load.action === "down" ? [first, second] : [second, first];
    const last = load.action === "ask" ? sender : receiver;
    const done = once(last, "message", { signal: AbortSignal.timeout(60_000) });
    if (load.action !== "ask") receiver.send({ expects: load.count } satisfies Order);
    if (load.action === "python") sender.stdin?.write(`${load.count} ${load.byteCount}\n`);
    else sender.send({ load } satisfies Order);
    await done;
  }

  get #cpuUs(): number {
    const pids = [...this.#serverPids, ...this.#children.flatMap(({ pid }) => pid ?? [])];
    return pids.flatMap(threadTimesUsOf).reduce((sum, each) => sum + each);
  }

  [Symbol.dispose](): void {
    for (const child of this.#children) child.kill();
  }
}
