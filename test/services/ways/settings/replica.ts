/** One server process, which keeps its port and its folder through restarts. */
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { vi } from "vitest";
import { RunningCommand } from "../../../support/cli/command.ts";
import { endWithUs } from "../../../support/end-with-us.ts";

export interface Configuration {
  readonly server: "plexo serve" | "own server";
  readonly storage: "file" | "bucket" | "file and bucket";
  readonly hasTypes: boolean;
}

export const programs = resolve("test/services/ways/settings/programs");
const command = resolve("dist/cli/main.js");

export const token = "0123456789abcdef0123456789abcdef";

export class Replica {
  readonly origin: string;
  readonly socketUrl: string;
  readonly #configuration: Configuration;
  readonly #folder: string;
  readonly #args: string[];
  #command: RunningCommand | undefined;

  constructor(configuration: Configuration, url: string, port: number, folder: string) {
    this.origin = `http://127.0.0.1:${port}`;
    this.socketUrl = `ws://127.0.0.1:${port}`;
    this.#configuration = configuration;
    this.#folder = folder;
    writeFileSync(join(folder, "token"), token, { mode: 0o600 });
    this.#args = [url, "--port", `${port}`, "--token-file", "token"];
    if (configuration.storage !== "bucket") this.#args.push("--store", "store");
  }

  get log(): string {
    return String(this.#command?.stderr);
  }

  async start(): Promise<void> {
    const { server, hasTypes } = this.#configuration;
    const program = server === "plexo serve" ? [command, "serve"] : [join(programs, "server.js")];
    const types = hasTypes ? ["--types", join(programs, "types.js")] : [];
    this.#command = new RunningCommand([...program, ...this.#args, ...types], {
      cwd: this.#folder,
    });
    endWithUs(this.#command.child);
    await vi.waitFor(() => this.request("GET", "/health"), 60_000);
  }

  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.#command?.child.kill(signal);
    await this.#command?.exitCode;
  }

  /** Rejects unless the status is a success. */
  async request(method: string, path: string, body?: object): Promise<string> {
    const response = await fetch(this.origin + path, {
      method,
      // On a busy machine, the server may close an idle connection just as it is reused.
      headers: { authorization: `Bearer ${token}`, connection: "close" },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text;
  }
}
