/** Broker: mosquitto on a port of 127.0.0.1, until it is disposed of. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { endWithUs } from "../../test/support/end-with-us.ts";
import { freePort } from "../../test/support/free-port.ts";
import type { MosquittoProgram } from "../../test/support/set-up/mosquitto.ts";

export class Broker implements AsyncDisposable {
  readonly port: number;
  readonly #folder: string = mkdtempSync(join(tmpdir(), "plexo-mosquitto-"));
  readonly #child: ChildProcess;

  private constructor(
    { file, env }: MosquittoProgram,
    port: number,
    dataFolder: string | undefined,
  ) {
    this.port = port;
    const configuration = join(this.#folder, "mosquitto.conf");
    const lines = [
      `listener ${this.port} 127.0.0.1`,
      "allow_anonymous true",
      "set_tcp_nodelay true",
      // No limit.
      "max_queued_messages 0",
    ];
    if (dataFolder !== undefined) {
      // Started by root, mosquitto would change to a user who cannot write the folder.
      const user = `user ${userInfo().username}`;
      lines.push("persistence true", `persistence_location ${dataFolder}/`, user);
    }
    writeFileSync(configuration, lines.join("\n"));
    this.#child = spawn(file, ["-c", configuration], { env, stdio: ["ignore", "ignore", "pipe"] });
    endWithUs(this.#child);
  }

  /**
   * Resolves when the broker accepts connections.
   * @param dataFolder Enables persistence: the broker loads its messages from there, and saves them
   *   when it is disposed of.
   */
  static async start(program: MosquittoProgram, dataFolder?: string): Promise<Broker> {
    const broker = new Broker(program, await freePort(), dataFolder);
    const log: string[] = [];
    const { stderr } = broker.#child;
    for await (const line of stderr === null ? [] : createInterface({ input: stderr })) {
      log.push(line);
      if (!line.endsWith("running")) continue;
      // If nobody read the log, the broker would block at some point.
      stderr?.resume();
      return broker;
    }
    await broker[Symbol.asyncDispose]();
    throw new Error(`mosquitto ended before it took connections:\n${log.join("\n")}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const child = this.#child;
    if (child.exitCode === null && child.signalCode === null) {
      const ended = once(child, "exit");
      child.kill();
      await ended;
    }
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
