/** Hosts: three network namespaces on one LAN, and the programs that one test runs on them. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import type { TestContext } from "vitest";
import { Site } from "../../release/mesh/site.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { pythonClientEnv, setUpPythonClient } from "../../support/set-up/python-client.ts";

type HostName = "home" | "neighbour" | "stranger";
type Environment = Readonly<Record<string, string>>;

export interface Program {
  readonly name: string;
  readonly ended: Promise<unknown>;
  stdout: string;
  stderr: string;
  writeLine(line: string): void;
  /** Lets it close its transports. */
  stop(): Promise<unknown>;
}

export const topic = "dev.lan.Hello.json";
const main = resolve("dist/cli/main.js");
const pathOf = (file: string): string => resolve("test/services/hosts", file);

export class Hosts {
  readonly site: Site;
  readonly #context: TestContext;
  /** The working directory of all programs. */
  readonly #folder = mkdtempSync(join(tmpdir(), "plexo-hosts-"));

  static async open(context: TestContext): Promise<Hosts> {
    const site = await Site.open(context, { near: ["home", "neighbour", "stranger"] });
    for (const host of site.lan.hosts) await host.ip("route", "add", "default", "dev", "eth0");
    return new Hosts(context, site);
  }

  private constructor(context: TestContext, site: Site) {
    this.#context = context;
    this.site = site;
    context.onTestFinished(() => rmSync(this.#folder, { recursive: true }));
    // Python starts its private server from there.
    mkdirSync(join(this.#folder, "node_modules/.bin"), { recursive: true });
    symlinkSync(main, join(this.#folder, "node_modules/.bin/plexo"));
  }

  /** @param args The arguments of greeter.js after the name. */
  greeter(host: HostName, name: string, args: readonly string[], env?: Environment): Program {
    return this.#start(host, name, [process.execPath, pathOf("greeter.js"), name, ...args], env);
  }

  async pythonGreeter(host: HostName, url: string, env?: Environment): Promise<Program> {
    const { python } = await setUpPythonClient();
    const command = [python, "-B", pathOf("greeter.py"), "python", url] as const;
    return this.#start(host, "python", command, { ...pythonClientEnv, ...env });
  }

  /** Starts `plexo`. The program is named after its command. */
  command(host: HostName, args: readonly [string, ...string[]], env?: Environment): Program {
    return this.#start(host, args[0], [process.execPath, main, ...args], env);
  }

  #start(
    host: HostName,
    name: string,
    command: readonly [string, ...string[]],
    env: Environment = {},
  ): Program {
    const [file, ...args] = this.site.lan.host(host).command(command);
    const child = spawn(file, args, { cwd: this.#folder, env: { PATH: process.env.PATH, ...env } });
    endWithUs(child);
    const ended = once(child, "close");
    const end = (signal: NodeJS.Signals): Promise<unknown> => {
      child.kill(signal);
      return ended;
    };
    this.#context.onTestFinished(async () => void (await end("SIGKILL")));
    // It is killed while it is written to.
    child.stdin.on("error", () => {});
    const program: Program = {
      name,
      ended,
      stdout: "",
      stderr: "",
      writeLine: (line) => child.stdin.write(`${line}\n`),
      stop: () => end("SIGTERM"),
    };
    for (const stream of ["stdout", "stderr"] as const) {
      child[stream].setEncoding("utf8").on("data", (text: string) => {
        program[stream] += text;
      });
    }
    this.#context.onTestFailed(() => this.site.print(`${name} on ${host}: ${program.stderr}`));
    return program;
  }
}
