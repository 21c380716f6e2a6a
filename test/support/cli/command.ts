/** The command as users run it: built from the current sources, in its own process. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import type { Readable } from "node:stream";
import { BuiltPackage } from "../built-package.ts";
import { withoutOtherMeshes } from "./other-meshes.ts";

export interface StartOptions {
  /** A file for the standard output. Default: `RunningCommand.stdout` collects it. */
  readonly stdout?: string;
  /** A module that Node loads before the command. */
  readonly import?: string;
  /** The largest file that it may write, in blocks. */
  readonly fileBlocksMax?: number;
  readonly cwd?: string;
  /** Added to the environment. */
  readonly env?: Readonly<Record<string, string>>;
}

export class BuiltCommand {
  readonly #package = new BuiltPackage();
  readonly #running = new Set<RunningCommand>();

  /** The file of the command. */
  get main(): string {
    return this.#package.file("cli/main.js");
  }

  start(args: readonly string[], options: StartOptions = {}): RunningCommand {
    const command = new RunningCommand([this.main, ...args], options);
    this.#running.add(command);
    return command;
  }

  /** Ends all running commands, and removes the build. */
  remove(): void {
    for (const command of this.#running) command.child.kill("SIGKILL");
    this.#package.remove();
  }
}

export class RunningCommand {
  readonly child: ChildProcessWithoutNullStreams;
  readonly stdout: Text;
  readonly stderr: Text;
  /** The exit code; undefined if a signal ended the process. */
  readonly exitCode: Promise<number | undefined>;

  constructor(args: readonly string[], options: StartOptions) {
    const nodeOptions = options.import === undefined ? [] : ["--import", options.import];
    const node = [process.execPath, ...nodeOptions, ...args];
    const { stdout, fileBlocksMax } = options;
    const redirected = ["sh", "-c", 'exec "$@" > "$0"', stdout ?? "", ...node];
    const limited = ["sh", "-c", 'ulimit -f "$0"; exec "$@"', String(fileBlocksMax), ...node];
    const [file = "", ...rest] =
      fileBlocksMax !== undefined ? limited : stdout !== undefined ? redirected : node;
    this.child = spawn(file, rest, { cwd: options.cwd, env: { ...process.env, ...options.env } });
    this.stdout = new Text(this.child.stdout);
    this.stderr = new Text(this.child.stderr, withoutOtherMeshes);
    this.exitCode = once(this.child, "close").then(([code]) =>
      typeof code === "number" ? code : undefined,
    );
  }
}

/** Collects the text of a stream. */
class Text {
  #text = "";
  #look = (): void => {};
  readonly #filter: (text: string) => string;

  constructor(stream: Readable, filter = (text: string): string => text) {
    this.#filter = filter;
    stream.setEncoding("utf8").on("data", (text: string) => {
      this.#text += text;
      this.#look();
    });
  }

  get lines(): string[] {
    return String(this).split("\n").slice(0, -1);
  }

  toString(): string {
    return this.#filter(this.#text);
  }

  /** Resolves when there are `count` lines. */
  async hasLines(count: number): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#look = () => {
        if (this.lines.length >= count) resolve();
      };
      this.#look();
    });
  }
}
