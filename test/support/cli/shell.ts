/** A shell for tests, with streams to write and read, and a method for Ctrl-C. */
import type { Buffer } from "node:buffer";
import { constants } from "node:os";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { run } from "../../../src/cli/program.ts";
import { Interruption, type Shell } from "../../../src/cli/shell.ts";
import { withoutOtherMeshes } from "./other-meshes.ts";

export interface Outcome {
  readonly exitCode: number;
  readonly stdout: string;
  /** Without the line of an echo that waits: whether it comes depends on how busy the machine is. */
  readonly stderr: string;
}

/** What a command has printed for programs: a JSON object a line. */
export function linesOf(stdout: string): Record<string, unknown>[] {
  return stdout
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Record<string, unknown>);
}

/** The commands that `plexo help` lists, in its order. */
export function commandNamesIn(help: string): string[] {
  return help.match(/(?<=^ {2})[a-z]+(?= [[<])/gm) ?? [];
}

/** Removes the hints of a command that has waited for seconds. They depend on how busy the machine is. */
export function withoutWaitingHints(stderr: string): string {
  return stderr.replace(
    /^plexo: (?:no message yet|nobody reacts to \S+ so far|.* kept values(?=; add --kept)); .*\n/gm,
    "",
  );
}

export class TestShell implements Shell {
  args: readonly string[] = [];
  readonly stdin: PassThrough & { isTTY?: boolean } = new PassThrough();
  readonly stdout: PassThrough & { isTTY?: boolean; columns?: number; rows?: number } =
    new PassThrough();
  readonly stderr: PassThrough = new PassThrough();
  readonly env: Record<string, string> = {};
  readonly #interruption = new AbortController();
  readonly interruption: AbortSignal = this.#interruption.signal;

  /** Runs a command until it ends. */
  async run(...args: readonly string[]): Promise<Outcome> {
    this.args = args;
    const printed = Promise.all([text(this.stdout), text(this.stderr)]);
    const exitCode = await run(args, this);
    this.stdout.end();
    this.stderr.end();
    const [stdout, stderr] = await printed;
    return { exitCode, stdout, stderr: withoutOtherMeshes(withoutWaitingHints(stderr)) };
  }

  /** Resolves when what it has printed from now on matches. */
  async printed(pattern: RegExp): Promise<void> {
    let output = "";
    await new Promise<void>((resolve) => {
      this.stdout.on("data", (chunk: Buffer) => {
        output += chunk.toString();
        if (pattern.test(output)) resolve();
      });
    });
  }

  interrupt(): void {
    this.#interruption.abort(new Interruption(constants.signals.SIGINT));
  }
}
