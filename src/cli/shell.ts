/** The parts of the process that a command uses, as an interface that tests can replace. */
import type { Readable, Writable } from "node:stream";
import { onOneLine } from "../util/text/one-line.ts";

export interface Shell {
  /** The arguments of `plexo`, for hints that repeat the command. */
  readonly args?: readonly string[];
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Writable & {
    readonly isTTY?: boolean;
    /** The size of the terminal. */
    readonly columns?: number;
    readonly rows?: number;
  };
  readonly stderr: Writable & { readonly isTTY?: boolean };
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Aborts when the user or the system wants the command to end; the reason is an `Interruption`. */
  readonly interruption: AbortSignal;
}

/** The exit codes of commands. */
export const exitCodes = { done: 0, failed: 1, usage: 2 } as const;

/** The error for a command that a signal has interrupted. */
export class Interruption extends Error {
  /** As in shells: 128 plus the signal's number. */
  readonly exitCode: number;

  constructor(signalNumber: number) {
    super(`interrupted by signal ${signalNumber}`);
    this.exitCode = 128 + signalNumber;
  }
}

/** Prints one line to standard error. */
export function report(shell: Shell, message: string): void {
  shell.stderr.write(`plexo: ${onOneLine(message)}\n`);
}

/** Resolves when the signal aborts. */
export async function interrupted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  await new Promise<void>((resolve) => {
    signal.addEventListener("abort", () => resolve(), { once: true });
  });
}
