/** Mosquitto: a broker on a port of 127.0.0.1, until it is disposed of. */
import { type ChildProcess, spawn } from "node:child_process";
import { pbkdf2Sync, randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { endWithUs } from "./end-with-us.ts";
import { freePort } from "./free-port.ts";
import type { Traffic } from "./nats-server.ts";
import type { MosquittoProgram } from "./set-up/mosquitto.ts";

export interface MosquittoOptions {
  /** Further lines of mosquitto.conf. */
  readonly configuration?: string | undefined;
  /** Passwords by user. Without them, the broker admits anonymous clients. */
  readonly users?: Readonly<Record<string, string>> | undefined;
  /** The contents of an ACL file. */
  readonly acl?: string | undefined;
  /** Enables `trafficOf`. The broker then logs every packet, because it updates `$SYS` only once a second. */
  readonly countsTraffic?: boolean | undefined;
}

export class Mosquitto implements AsyncDisposable {
  readonly port: number;
  readonly #program: MosquittoProgram;
  readonly #options: MosquittoOptions;
  readonly #folder: string = mkdtempSync(join(tmpdir(), "plexo-mosquitto-"));
  readonly #logFile: string = join(this.#folder, "log");
  #child: ChildProcess | undefined;

  private constructor(program: MosquittoProgram, options: MosquittoOptions, port: number) {
    this.port = port;
    this.#program = program;
    this.#options = options;
  }

  /** Needs the option `countsTraffic`. */
  get log(): string {
    return readFileSync(this.#logFile, "utf8");
  }

  /** Resolves when the broker accepts connections. */
  static async start(
    program: MosquittoProgram,
    options: MosquittoOptions = {},
  ): Promise<Mosquitto> {
    const broker = new Mosquitto(program, options, await freePort());
    try {
      await broker.restart();
      return broker;
    } catch (cause) {
      await broker[Symbol.asyncDispose]();
      throw cause;
    }
  }

  get url(): `mqtt://${string}` {
    return `mqtt://127.0.0.1:${this.port}`;
  }

  /** Stops the broker if it runs, and starts it on the same port. */
  async restart(): Promise<void> {
    await this.stop();
    const { file, env } = this.#program;
    const child = spawn(file, ["-c", this.#configure()], {
      env,
      stdio: ["ignore", "ignore", "pipe"],
    });
    this.#child = child;
    endWithUs(child);
    const log: string[] = [];
    for await (const line of createInterface({ input: child.stderr })) {
      log.push(line);
      if (line.endsWith("running")) break;
    }
    // If nobody read the log, the broker would block at some point.
    child.stderr.resume();
    if (log.at(-1)?.endsWith("running") === true) return;
    throw new Error(`mosquitto ended before it accepted connections:\n${log.join("\n")}`);
  }

  /** Kills the broker: mosquitto 2.0 misses a SIGTERM that arrives right after its start. */
  async stop(): Promise<void> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, "exit");
    child.kill("SIGKILL");
    await ended;
  }

  /** Freezes the broker, whose connections stay open. */
  pause(): void {
    this.#child?.kill("SIGSTOP");
  }

  resume(): void {
    this.#child?.kill("SIGCONT");
  }

  /** What the broker delivers while a function runs. The bytes are those of the payloads, without properties. */
  async trafficOf(act: () => Promise<unknown>): Promise<Traffic> {
    if (!this.#options.countsTraffic) throw new Error("trafficOf needs the option countsTraffic");
    const offset = statSync(this.#logFile).size;
    await act();
    const log = readFileSync(this.#logFile).toString("utf8", offset);
    const deliveries = [...log.matchAll(/Sending PUBLISH to .*\((\d+) bytes\)\)$/gm)];
    const byteCount = deliveries.reduce((sum, [, length]) => sum + Number(length), 0);
    return { count: deliveries.length, byteCount };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** @returns The path of the configuration file. */
  #configure(): string {
    const { configuration = "", users, acl, countsTraffic } = this.#options;
    const write = (name: string, lines: readonly string[]): string => {
      const path = join(this.#folder, name);
      writeFileSync(path, `${lines.join("\n")}\n`, { mode: 0o600 });
      return path;
    };
    const logins =
      users && Object.entries(users).map(([user, password]) => `${user}:${hashOf(password)}`);
    return write("mosquitto.conf", [
      // Started by root, mosquitto would change to a user who cannot read the folder.
      `user ${userInfo().username}`,
      `listener ${this.port} 127.0.0.1`,
      `allow_anonymous ${logins === undefined}`,
      "set_tcp_nodelay true",
      ...(logins === undefined ? [] : [`password_file ${write("passwords", logins)}`]),
      ...(acl === undefined ? [] : [`acl_file ${write("acl", [acl])}`]),
      ...(countsTraffic
        ? ["log_type all", "log_dest stderr", `log_dest file ${this.#logFile}`]
        : []),
      configuration,
    ]);
  }
}

/** A password in the format of `mosquitto_passwd`. */
function hashOf(password: string): string {
  const salt = randomBytes(12);
  const hash = pbkdf2Sync(password, salt, 101, 64, "sha512");
  return `$7$101$${salt.toString("base64")}$${hash.toString("base64")}`;
}
