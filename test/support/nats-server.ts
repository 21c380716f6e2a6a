/** NatsServer: a nats-server for tests, with a free port of this host and its own folder. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { endWithUs } from "./end-with-us.ts";
import { freePort } from "./free-port.ts";

const announcement = "Listening for client connections";
const monitorAnnouncement = /Starting http monitor on 127\.0\.0\.1:(\d+)/;

export interface NatsServerOptions {
  /**
   * Additional lines of the configuration, such as `max_payload: 1024`. `FOLDER` stands for the path of
   * the server's folder.
   */
  readonly configuration?: string;
  /** Whether the server has JetStream, which stores its data in the folder. */
  readonly jetstream?: boolean;
  /** Files to create in the folder before the start, by name. */
  readonly files?: Readonly<Record<string, string>>;
}

/** The part of `/connz` that is used. */
interface Connections {
  readonly connections: readonly { readonly subscriptions_list?: readonly string[] }[];
}

/** What the server has delivered: messages, and the bytes of their payloads and headers. */
export interface Traffic {
  readonly count: number;
  readonly byteCount: number;
}

export class NatsServer implements AsyncDisposable {
  /** Not chosen by the system, which could give it to a client while the server is stopped. */
  readonly port: number;
  /** What the server has logged since it took connections. */
  log = "";
  readonly #file: string;
  readonly #folder: string;
  readonly #hasJetStream: boolean;
  #child: ChildProcess | undefined;
  #monitorPort = 0;

  private constructor(file: string, folder: string, hasJetStream: boolean, port: number) {
    this.port = port;
    this.#file = file;
    this.#folder = folder;
    this.#hasJetStream = hasJetStream;
  }

  /**
   * Resolves when the server accepts connections.
   * @param file The program.
   */
  static async start(file: string, options: NatsServerOptions = {}): Promise<NatsServer> {
    const port = await freePort();
    const folder = mkdtempSync(join(tmpdir(), "plexo-nats-"));
    const server = new NatsServer(file, folder, options.jetstream === true, port);
    for (const [name, text] of Object.entries(options.files ?? {})) {
      writeFileSync(join(folder, name), text, { mode: 0o600 });
    }
    server.configure(options.configuration ?? "");
    try {
      await server.restart();
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw error;
    }
    return server;
  }

  /** `HOST:PORT`. */
  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** The path of a file in the server's folder. */
  path(name: string): string {
    return join(this.#folder, name);
  }

  /** Replaces the option `configuration`. It takes effect at `reload` or `restart`. */
  configure(configuration: string): void {
    const store = this.#hasJetStream ? 'jetstream { store_dir: "FOLDER/store" }' : "";
    // By default, a client has two seconds to log in. A later block replaces the first one.
    const patient = `authorization {}\n${configuration}`.replaceAll(
      /\bauthorization:? *\{/g,
      "$& timeout: 60\n",
    );
    const text = [patient, 'http: "127.0.0.1:-1"', store].join("\n");
    writeFileSync(this.path("server.conf"), text.replaceAll("FOLDER", this.#folder));
  }

  /** Resolves when the running server has applied its configuration file again. */
  async reload(): Promise<void> {
    const child = this.#child;
    if (!child?.stderr) throw new Error("the server has not been started");
    const log = createInterface({ input: child.stderr });
    child.kill("SIGHUP");
    for await (const line of log) {
      if (line.includes("Failed to reload")) throw new Error(line);
      if (!line.includes("Reloaded server configuration")) continue;
      log.close();
      child.stderr.resume();
      return;
    }
    throw new Error(`${this.#file} ended before it had reloaded`);
  }

  /** Starts the server again after `stop`, with the same port and store. */
  async restart(): Promise<void> {
    const config = this.path("server.conf");
    const args = ["--addr", "127.0.0.1", "--port", `${this.port}`, "--config", config];
    const child = spawn(this.#file, args, { stdio: ["ignore", "ignore", "pipe"] });
    this.#child = child;
    endWithUs(child);
    const log: string[] = [];
    for await (const line of createInterface({ input: child.stderr })) {
      log.push(line);
      this.#monitorPort = Number(monitorAnnouncement.exec(line)?.[1] ?? this.#monitorPort);
      if (!line.includes(announcement)) continue;
      // If nobody read the log, the server would block at some point.
      child.stderr.on("data", (bytes: Buffer) => (this.log += bytes.toString())).resume();
      return;
    }
    throw new Error(`${this.#file} ended before it took connections:\n${log.join("\n")}`);
  }

  /**
   * Resolves when the server has ended.
   * @param signal SIGKILL: like a crash. SIGUSR2: "lame duck" mode, which disconnects clients
   *   gradually.
   */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, "exit");
    // A halted process would not react to another signal.
    if (signal !== "SIGKILL") this.go();
    child.kill(signal);
    await ended;
  }

  /** Suspends the process until `go`: it sends and reads nothing. */
  halt(): void {
    const child = this.#child;
    if (child?.pid === undefined) return;
    child.kill("SIGSTOP");
    // Its threads continue for a moment.
    while (!stateOf(child.pid).startsWith("T"));
  }

  go(): void {
    this.#child?.kill("SIGCONT");
  }

  /** The subjects that clients have subscribed to, by default except for replies and internal subjects. */
  async subjects(except: RegExp = /^(?:_INBOX|\$)/): Promise<readonly string[]> {
    const response = await fetch(`http://127.0.0.1:${this.#monitorPort}/connz?subs=1`);
    const { connections } = (await response.json()) as Connections;
    const subjects = connections.flatMap((each) => each.subscriptions_list ?? []);
    return subjects.filter((subject) => !except.test(subject)).sort();
  }

  /** What the server delivers while a function runs. */
  async trafficOf(act: () => Promise<unknown>): Promise<Traffic> {
    const read = async (): Promise<{ out_msgs: number; out_bytes: number }> => {
      const response = await fetch(`http://127.0.0.1:${this.#monitorPort}/varz`);
      return (await response.json()) as { out_msgs: number; out_bytes: number };
    };
    const before = await read();
    await act();
    const after = await read();
    return {
      count: after.out_msgs - before.out_msgs,
      byteCount: after.out_bytes - before.out_bytes,
    };
  }

  /** Ends the server, and removes its folder. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

function stateOf(pid: number): string {
  return execFileSync("ps", ["-o", "state=", "-p", `${pid}`], { encoding: "utf8" }).trim();
}
