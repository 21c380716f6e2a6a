/** Runs a command for a request. The request reaches it only as input, never in its arguments. */
import {
  type ChildProcess,
  type ChildProcessWithoutNullStreams,
  execFile,
  spawn,
} from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import process from "node:process";
import type { Writable } from "node:stream";
import { AnswerError } from "plexo";
import { batchLineOf, findBatchFile } from "./batch-file.ts";

export interface RunOptions {
  readonly input: string;
  /** Ends it. */
  readonly signal: AbortSignal;
  /** Gets what it says on its standard error. */
  readonly stderr: Writable;
}

/** Nobody expects a longer answer. */
const outputBytesMax = 64 * 1024 * 1024;
/** The asker gets this much of the end of its standard error. */
const errorLengthMax = 500;

/**
 * Resolves with its standard output. @throws {AnswerError} if it fails, with the end of its standard
 * error.
 */
export async function runCommand(
  [file = "", ...args]: readonly string[],
  { input, signal, stderr }: RunOptions,
): Promise<string> {
  const child = await start(file, args);
  const chunks: Buffer[] = [];
  let [byteCount, lastWords] = [0, ""];
  const overflow = new AbortController();
  child.stdout.on("data", (chunk: Buffer) => {
    byteCount += chunk.length;
    if (byteCount <= outputBytesMax) chunks.push(chunk);
    else {
      overflow.abort();
      child.stdout.destroy();
    }
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr.write(text);
    lastWords = (lastWords + text).slice(-errorLengthMax);
  });
  // A command may end without reading the request.
  child.stdin.on("error", () => {});
  child.stdin.end(input);
  const end = await endOf(child, [signal, overflow.signal]);
  if (byteCount > outputBytesMax) {
    throw new AnswerError(`${file} has printed more than ${outputBytesMax} bytes`);
  }
  if (end === 0) return Buffer.concat(chunks).toString();
  const words = lastWords.trim();
  throw new AnswerError(`${file} ended with ${end}${words === "" ? "" : `: ${words}`}`);
}

/** @throws {AnswerError} if it cannot be started. Node throws some of the causes, and emits others. */
async function start(
  file: string,
  args: readonly string[],
): Promise<ChildProcessWithoutNullStreams> {
  try {
    const batchFile = process.platform === "win32" ? findBatchFile(file, process.env) : undefined;
    const child = batchFile === undefined ? spawn(file, args) : spawnBatchFile(batchFile, args);
    await once(child, "spawn");
    return child;
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new AnswerError(`the command cannot be started: ${why}`, { cause });
  }
}

/** Passes the line in a variable, because cmd expands only once: a `%` in an argument stays text. */
function spawnBatchFile(path: string, args: readonly string[]): ChildProcessWithoutNullStreams {
  return spawn(systemProgram("cmd.exe"), ["/d", "/v:off", "/s", "/c", '"%PLEXO_BATCH_LINE%"'], {
    env: { ...process.env, PLEXO_BATCH_LINE: batchLineOf(path, args) },
    windowsVerbatimArguments: true,
  });
}

/** The exit code, or the signal that ended it. Kills it when one of `signals` aborts. */
async function endOf(
  child: ChildProcess,
  signals: readonly AbortSignal[],
): Promise<number | string> {
  let abort = (): void => {};
  try {
    return await new Promise((resolve) => {
      abort = () => {
        kill(child);
        // Nobody waits for its output any more.
        resolve("SIGTERM");
      };
      // After the start, an error only means that it could not be killed.
      child.on("error", () => {});
      child.once("close", (code, signalName) => resolve(code ?? signalName ?? "no exit code"));
      for (const signal of signals) signal.addEventListener("abort", abort);
      if (signals.some(({ aborted }) => aborted)) abort();
    });
  } finally {
    for (const signal of signals) signal.removeEventListener("abort", abort);
  }
}

/** On Windows it also kills what the command has started: the child of a batch file does the work. */
function kill(child: ChildProcess): void {
  // The id of a process that has exited may belong to another one.
  if (process.platform !== "win32" || child.exitCode !== null) child.kill();
  else {
    const args = ["/pid", String(child.pid), "/t", "/f"];
    execFile(systemProgram("taskkill.exe"), args, () => child.kill());
  }
}

/** By its whole path, because Windows would look in the current folder first. */
function systemProgram(name: string): string {
  return join(process.env["SystemRoot"] ?? "C:\\Windows", "System32", name);
}
