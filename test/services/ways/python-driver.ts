/** Drives program.py, with one line of JSON for each call and result. Its handlers call back here. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, symlinkSync } from "node:fs";
import { delimiter } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { BuiltPackage } from "../../support/built-package.ts";
import { pythonClientEnv, setUpPythonFormats } from "../../support/set-up/python-client.ts";
import type { Driver, DriverOptions } from "./driver.ts";
import { Cool, format, type Reading } from "./types.ts";

interface Line {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: { readonly message: string };
  /** Present if Python calls a handler. */
  readonly call?: { readonly handler: number; readonly reading: Reading };
}

let python: string;
let commandFolder: string;

/** Provides Python, and the command for its private servers. @returns The teardown. */
export async function setUpPython(): Promise<() => void> {
  ({ python } = await setUpPythonFormats());
  const built = new BuiltPackage();
  commandFolder = built.file("cli");
  chmodSync(built.file("cli/main.js"), 0o755);
  symlinkSync("main.js", built.file("cli/plexo"));
  return () => built.remove();
}

export async function startPython({
  url,
  token,
  sleeps,
  defer,
}: Omit<DriverOptions, "newStore">): Promise<Driver> {
  const child = spawn(python, ["-B", "test/services/ways/program.py"], {
    env: {
      ...process.env,
      ...pythonClientEnv,
      WAYS_FORMAT: format,
      PATH: `${commandFolder}${delimiter}${process.env["PATH"]}`,
    },
  });
  const closed = once(child, "close");
  defer(() => child.kill("SIGKILL") && closed);
  // A call to a program that has ended fails below, with its log.
  child.stdin.on("error", () => {});
  const send = (line: object): void => void child.stdin.write(`${JSON.stringify(line)}\n`);

  const reports: string[] = [];
  const handlers: ((reading: Reading) => unknown)[] = [];
  const resolvers: ((line: Line) => void)[] = [];

  async function receive(line: Line): Promise<void> {
    const { id, call } = line;
    if (call === undefined) return resolvers[id]?.(line);
    try {
      send({ id, result: await handlers[call.handler]?.(call.reading) });
    } catch (error) {
      send({ id, error: String(error) });
    }
  }
  createInterface(child.stdout).on("line", (text) => void receive(JSON.parse(text) as Line));
  createInterface(child.stderr).on("line", (text) => void reports.push(text));

  async function run<Result>(method: string, ...args: unknown[]): Promise<Result> {
    const { result, error } = await new Promise<Line>((resolve, reject) => {
      send({ id: resolvers.push(resolve) - 1, method, args });
      closed.then(() => reject(new Error(`Python has ended: ${reports.join("\n")}`)), reject);
    });
    if (error !== undefined) throw Object.assign(new Error(error.message), error);
    return result as Result;
  }

  await run("connect", url, token, sleeps);
  return {
    reports,
    transmit: (type, ...readings) => run("transmit", type.name, readings),
    withdraw: (type, key) => run("withdraw", type.name, key),
    flush: () => run("flush"),
    react: (type, handler) => run("react", type.name, handlers.push(handler) - 1),
    state: () => run("state"),
    ask: (reading, timeoutMs, question = Cool) =>
      run("ask", question.asked.name, reading, timeoutMs),
    answer: (handler) => run("answer", handlers.push(handler) - 1),
    close: () => run("close"),
  };
}
