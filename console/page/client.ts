/** Polls the server. Queries that are due share one request, and only one is in flight. */
import { batch, type Signal, signal } from "@preact/signals";
import { useLayoutEffect, useState } from "preact/hooks";
import type {
  Api,
  DownloadRequest,
  Input,
  Output,
  Queries,
  Result,
} from "../../src/server/console/api.ts";
import { setToken, token } from "./token.ts";

/** The interval for values that should look live. */
export const liveMs = 100;
const retryMs = 1000;
const timeoutMs = 10_000;
/** Well above the time for which the server lets a command wait. */
const commandTimeoutMs = 30_000;
/** A query this close to its time joins the request, which keeps the intervals in step. */
const earlyMs = 50;
const callsMax = 32;

/** `refused`: the token is missing, or is that of an earlier start. */
export const connection: Signal<"opening" | "open" | "lost" | "refused"> = signal("opening");
/** The error of a query that currently fails. */
export const queryError: Signal<string | undefined> = signal(undefined);

interface Watch {
  readonly name: keyof Queries;
  readonly input: () => unknown;
  readonly intervalMs: number | (() => number);
  readonly onOutput: (output: unknown) => void;
  dueMs: number;
  error?: string | undefined;
}

const watches = new Set<Watch>();
/** The commands that wait for their replies. */
const commands = new Set<AbortController>();
let timer: ReturnType<typeof setTimeout> | undefined;
let isPolling = false;
let notBeforeMs = 0;

/** Runs a query now and then at each interval, until the returned function is called. */
export function watch<Name extends keyof Queries>(
  name: Name,
  input: () => Input<Name>,
  intervalMs: Watch["intervalMs"],
  onOutput: (output: Output<Name>) => void,
): () => void {
  // The server answers each call with the output of its name.
  const entry = { name, input, intervalMs, onOutput: onOutput as Watch["onOutput"], dueMs: 0 };
  watches.add(entry);
  schedule();
  return () => void watches.delete(entry);
}

/** Runs the queries of this name without waiting for their interval. */
export function hurry(name: keyof Queries): void {
  for (const entry of watches) if (entry.name === name) entry.dueMs = 0;
  schedule();
}

/**
 * The latest output of a query; undefined before the first, and without an input. After the input
 * has changed, the old output stays until the new one arrives. An equal output renders nothing.
 */
export function useQuery<Name extends keyof Queries>(
  name: Name,
  input: Input<Name> | undefined,
  intervalMs: number,
): Output<Name> | undefined {
  const [output, setOutput] = useState<Output<Name> | undefined>(undefined);
  const [latest] = useState({ input, json: "", ask: () => {} });
  latest.input = input;
  const isEnabled = input !== undefined;
  const inputJson = JSON.stringify(input);

  useLayoutEffect(() => {
    if (!isEnabled) return undefined;
    const entry: Watch = {
      name,
      input: () => latest.input,
      intervalMs,
      dueMs: 0,
      onOutput(next) {
        const json = JSON.stringify(next);
        // The server answers each call with the output of its name.
        if (json !== latest.json) setOutput(next as Output<Name>);
        latest.json = json;
      },
    };
    watches.add(entry);
    // One entry serves all inputs. Otherwise a quick scrub would discard every response.
    latest.ask = () => {
      entry.dueMs = 0;
      schedule();
    };
    return () => void watches.delete(entry);
  }, [name, isEnabled, intervalMs]);
  useLayoutEffect(() => latest.ask(), [name, inputJson, intervalMs]);
  return isEnabled ? output : undefined;
}

/** The server's reply is missing, so the command may or may not have run. */
export class NoReplyError extends Error {}

/** The server's reply is an error. */
export class CommandError extends Error {
  readonly refusedFields: Output<"check">;

  constructor(message: string, refusedFields: Output<"check"> = []) {
    super(message);
    this.refusedFields = refusedFields;
  }
}

/** Runs a command, or a query once. Rejects with a `CommandError` or a `NoReplyError`. */
export async function command<Name extends keyof Api>(
  name: Name,
  input: Input<Name>,
): Promise<Output<Name>> {
  const abort = new AbortController();
  const deadline = setTimeout(() => abort.abort(), commandTimeoutMs);
  commands.add(abort);
  try {
    const response = await send("api", [{ name, input }], abort.signal);
    // A proxy reports its own lost connection with such a status.
    if (response.status >= 500) throw new Error(`the status is ${response.status}`);
    const [result] = await resultsOf(response, 1);
    if (result === undefined) throw new Error("the reply has no result");
    if ("error" in result) throw new CommandError(result.error, result.refusedFields);
    // The server answers each call with the output of its name.
    return result.output as Output<Name>;
  } catch (cause) {
    if (cause instanceof CommandError) throw cause;
    throw new NoReplyError("the console did not reply", { cause });
  } finally {
    clearTimeout(deadline);
    commands.delete(abort);
  }
}

/** Adopts a token only if the server accepts it. Resolves with the reason if it does not. */
export async function logIn(text: string): Promise<string | undefined> {
  try {
    const calls = [{ name: "status", input: {} }];
    const response = await send("api", calls, AbortSignal.timeout(timeoutMs), text);
    if (!response.ok) return `The console replied with the status ${response.status}.`;
  } catch (error) {
    return error instanceof RefusedError
      ? "This token is not valid."
      : "The console does not respond.";
  }
  setToken(text);
  // The token may be the one that was refused earlier.
  resumePolling();
  return undefined;
}

/** Rejects with the server's error. A link could not send the token, so the page fetches the file. */
export async function fetchDownload(
  request: DownloadRequest,
  abort: AbortSignal,
): Promise<{ name: string; content: Blob; notes: readonly string[] }> {
  const response = await send("download", request, abort);
  if (!response.ok) throw new Error(await response.text());
  const { headers } = response;
  const name = /filename="(.*)"/.exec(headers.get("content-disposition") ?? "")?.[1] ?? "plexo";
  // The server is ours, and follows api.ts.
  const notes = JSON.parse(decodeURIComponent(headers.get("plexo-notes") ?? "[]")) as string[];
  return { name, content: await response.blob(), notes };
}

export function startPolling(): void {
  document.addEventListener("visibilitychange", schedule);
  token.subscribe(resumePolling);
}

function resumePolling(): void {
  notBeforeMs = 0;
  if (token.peek() === undefined) connection.value = "refused";
  else if (connection.peek() === "refused") connection.value = "opening";
  schedule();
}

function schedule(): void {
  clearTimeout(timer);
  if (isPolling || document.hidden || connection.peek() === "refused") return;
  const dueMs = Math.max(notBeforeMs, Math.min(...[...watches].map((entry) => entry.dueMs)));
  if (dueMs !== Infinity) timer = setTimeout(() => void poll(), dueMs - performance.now());
}

async function poll(): Promise<void> {
  const startMs = performance.now();
  const due = [...watches]
    .filter((entry) => entry.dueMs <= startMs + earlyMs)
    .sort((left, right) => left.dueMs - right.dueMs)
    .slice(0, callsMax);
  if (due.length === 0) return schedule();
  for (const entry of due) {
    const intervalMs = typeof entry.intervalMs === "number" ? entry.intervalMs : entry.intervalMs();
    const stepMs = Math.min(liveMs, intervalMs);
    entry.dueMs = Math.round((startMs + intervalMs) / stepMs) * stepMs;
  }
  isPolling = true;
  const usedToken = token.peek();
  const calls = due.map(({ name, input }) => ({ name, input: input() }));
  const results = await post(calls).catch((error: unknown) => {
    for (const entry of due) entry.dueMs = 0;
    if (token.peek() !== usedToken) return;
    connection.value = error instanceof RefusedError ? "refused" : "lost";
    notBeforeMs = performance.now() + retryMs;
    // On a dead link, the browser would wait for minutes, and might still deliver the command then.
    if (!(error instanceof RefusedError)) for (const abort of commands) abort.abort();
  });
  isPolling = false;
  if (results !== undefined) {
    // No more than one response for each frame, and time left for a busy server's other work.
    notBeforeMs = startMs + Math.max(16, Math.min(1.5 * (performance.now() - startMs), retryMs));
    batch(() => deliver(due, results));
  }
  schedule();
}

function deliver(due: readonly Watch[], results: readonly Result[]): void {
  connection.value = "open";
  for (const [index, entry] of due.entries()) {
    const result = results[index];
    if (result === undefined || !watches.has(entry)) continue;
    entry.error = "error" in result ? result.error : undefined;
    if ("output" in result) entry.onOutput(result.output);
  }
  queryError.value = [...watches].find((entry) => entry.error !== undefined)?.error;
}

class RefusedError extends CommandError {}

async function send(
  path: string,
  body: unknown,
  abort: AbortSignal,
  bearer: string = token.peek() ?? "",
): Promise<Response> {
  const response = await fetch(path, {
    method: "POST",
    headers: { authorization: `Bearer ${bearer}`, "content-type": "application/json" },
    body: JSON.stringify(body),
    signal: abort,
  });
  if (response.status === 401) throw new RefusedError("The console refused this page's token.");
  return response;
}

async function post(calls: readonly unknown[]): Promise<readonly Result[]> {
  return await resultsOf(await send("api", calls, AbortSignal.timeout(timeoutMs)), calls.length);
}

async function resultsOf(response: Response, callCount: number): Promise<readonly Result[]> {
  if (!response.ok) {
    const error = `${response.status} ${await response.text()}`;
    return Array.from({ length: callCount }, () => ({ error }));
  }
  // The server is ours, and follows api.ts.
  return (await response.json()) as Result[];
}
