/** Starts `end.ts`, and calls its jobs. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import type { Jobs } from "./end.ts";

export class EndProcess implements Disposable {
  readonly #child: ChildProcess;

  /** @param command Arguments of `plexo`. The process runs that command, and the jobs measure it. */
  constructor(command?: readonly string[], nodeOptions: readonly string[] = []) {
    const end = new URL("end.js", import.meta.url);
    this.#child = command
      ? fork("dist/cli/main.js", command, {
          execArgv: [...nodeOptions, "--expose-gc", "--import", end.href],
          stdio: ["ignore", "pipe", "inherit", "ipc"],
        })
      : fork(end, { execArgv: ["--expose-gc"] });
  }

  /** The first line that the command prints. */
  async firstLine(): Promise<string> {
    const input = this.#child.stdout;
    if (input !== null) for await (const line of createInterface({ input })) return line;
    throw new Error("the command has printed nothing");
  }

  /** Runs one job at a time. */
  call<Name extends keyof Jobs>(
    name: Name,
    ...args: Parameters<Jobs[Name]>
  ): Promise<Awaited<ReturnType<Jobs[Name]>>> {
    return new Promise((resolve, reject) => {
      const fail = () => reject(new Error(`the process ended during "${name}"`));
      this.#child.once("exit", fail).once("message", (result) => {
        this.#child.off("exit", fail);
        // "as": the process replies with the result of the job.
        resolve(result as Awaited<ReturnType<Jobs[Name]>>);
      });
      this.#child.send([name, ...args]);
    });
  }

  async pause(seconds: number): Promise<void> {
    this.#child.kill("SIGSTOP");
    await sleep(1_000 * seconds);
    this.#child.kill("SIGCONT");
  }

  /** Resolves when its ports are free. */
  async kill(): Promise<void> {
    if (this.#child.kill("SIGKILL")) await once(this.#child, "exit");
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}
