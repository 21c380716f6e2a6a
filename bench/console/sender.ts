/** Starts `end.ts`, and calls its jobs. */
import { fork } from "node:child_process";
import type { Jobs } from "./end.ts";

export class Sender implements Disposable {
  readonly #child = fork(new URL("end.js", import.meta.url));

  /**
   * Publishes on a free port. By default it drops what a slow subscriber cannot take.
   * @returns Its host and port.
   */
  async publish(...policy: ["block"] | []): Promise<string> {
    return new URL(await this.call("open", "pubsub://127.0.0.1:0", ...policy)).host;
  }

  /** Runs one job at a time. */
  call<Name extends keyof Jobs>(
    name: Name,
    ...args: Parameters<Jobs[Name]>
  ): Promise<Awaited<ReturnType<Jobs[Name]>>> {
    return new Promise((resolve, reject) => {
      const fail = () => reject(new Error(`the sender ended during "${name}"`));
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
