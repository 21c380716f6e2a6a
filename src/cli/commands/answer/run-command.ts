/**
 * Runs the command of `plexo answer` for one request. The request goes to its standard input, never
 * into its arguments.
 */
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
import { decodeFileText } from "../../../util/text/file-text.ts";
import { batchLineOf, findBatchFile } from "./batch-file.ts";

export interface RunOptions {
  readonly input: string;
  /** Kills the command. */
  readonly signal: AbortSignal;
  /** Receives the command's standard error. */
  readonly stderr: Writable;
}

/** The longest accepted reply. */
const outputBytesMax = 64 * 1024 * 1024;

/**
 * Resolves with the command's standard output.
 * @throws {Error} if the command fails. It is no `AnswerError`, so the requester does not read it.
 */
export async function runCommand(
  [file = "", ...args]: readonly string[],
  { input, signal, stderr }: RunOptions,
): Promise<string> {
  const child = await start(file, args);
  const chunks: Buffer[] = [];
  let byteCount = 0;
  const overflow = new AbortController();
  child.stdout.on("data", (chunk: Buffer) => {
    byteCount += chunk.length;
    if (byteCount <= outputBytesMax) chunks.push(chunk);
    else {
      overflow.abort();
      child.stdout.destroy();
    }
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => stderr.write(text));
  // A command may end without reading the request.
  child.stdin.on("error", () => {});
  child.stdin.end(input);
  const end = await waitForExit(child, [signal, overflow.signal]);
  if (byteCount > outputBytesMax) {
    throw new Error(`${file} has printed more than ${outputBytesMax} bytes`);
  }
  if (end === 0) return decodeFileText(Buffer.concat(chunks), `the output of ${file}`);
  throw new Error(`${file} ended with ${end}`);
}

/** @throws {Error} if the command cannot be started. Node throws some such errors, and emits others. */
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
    throw new Error(`the command cannot be started: ${why}`, { cause });
  }
}

/** Passes the line in a variable, because cmd expands only once: a `%` in an argument stays text. */
function spawnBatchFile(path: string, args: readonly string[]): ChildProcessWithoutNullStreams {
  return spawn(systemProgram("cmd.exe"), ["/d", "/v:off", "/s", "/c", '"%PLEXO_BATCH_LINE%"'], {
    env: { ...process.env, PLEXO_BATCH_LINE: batchLineOf(path, args) },
    windowsVerbatimArguments: true,
  });
}

/**
 * Resolves with the exit code, or the signal that ended the child. Kills the child when one of
 * `signals` aborts.
 */
async function waitForExit(
  child: ChildProcess,
  signals: readonly AbortSignal[],
): Promise<number | string> {
  let abort = (): void => {};
  try {
    return await new Promise((resolve) => {
      abort = () => {
        kill(child);
        // The output is no longer needed, so do not wait for it.
        resolve("SIGTERM");
      };
      // After the start, an error only means that the child could not be killed.
      child.on("error", () => {});
      child.once("close", (code, signalName) => resolve(code ?? signalName ?? "no exit code"));
      for (const signal of signals) signal.addEventListener("abort", abort);
      if (signals.some(({ aborted }) => aborted)) abort();
    });
  } finally {
    for (const signal of signals) signal.removeEventListener("abort", abort);
  }
}

/**
 * On Windows this kills the whole process tree, because the child of a batch file does the work.
 */
function kill(child: ChildProcess): void {
  // The id of a process that has exited may belong to another one.
  if (process.platform !== "win32" || child.exitCode !== null) child.kill();
  else {
    const args = ["/pid", String(child.pid), "/t", "/f"];
    execFile(systemProgram("taskkill.exe"), args, () => child.kill());
  }
}

/** Returns the full path, because Windows would search the current folder first. */
function systemProgram(name: string): string {
  return join(process.env["SystemRoot"] ?? "C:\\Windows", "System32", name);
}
