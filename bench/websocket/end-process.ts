/** Starts `end.ts`, and calls its jobs. */
import { fork } from "node:child_process";
import type { Jobs } from "./end.ts";

export class EndProcess implements Disposable {
  readonly #child = fork(new URL("end.js", import.meta.url), { execArgv: ["--expose-gc"] });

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

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}
