/** Starts the built `plexo serve` in a process of its own, which ends with the test. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { onTestFinished } from "vitest";
import { RunningCommand, type StartOptions } from "../cli/command.ts";
import { endWithUs } from "../end-with-us.ts";
import { consoleAt } from "./running-console.ts";

interface ServeOptions extends StartOptions {
  /** The command's file in another release. */
  readonly main?: string;
}

/** @returns The path of a name in a new folder. */
export function makeFolder(): (name: string) => string {
  const folder = mkdtempSync(join(tmpdir(), "plexo-serve-"));
  onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 5 }));
  return (name) => join(folder, name);
}

export function spawnServe(args: readonly string[], options: ServeOptions = {}): RunningCommand {
  const port = args.includes("--port") ? [] : ["--port", "0"];
  const command = new RunningCommand(
    [options.main ?? resolve("dist/cli/main.js"), "serve", ...port, ...args],
    options,
  );
  endWithUs(command.child);
  onTestFinished(async () => {
    command.child.kill("SIGKILL");
    await command.exitCode;
  });
  return command;
}

export async function startServe(args: readonly string[], options: ServeOptions = {}) {
  const command = spawnServe(args, options);
  await Promise.race([command.stdout.hasLines(1), command.exitCode]);
  const [printed] = command.stdout.lines;
  if (printed === undefined) throw new Error(`serve has ended: ${String(command.stderr)}`);
  const as = (token: string | undefined) => {
    const running = consoleAt(
      token === undefined ? printed : `${new URL(printed).origin}/#token=${token}`,
      command,
    );
    const request = (path: string, body?: unknown) =>
      fetch(running.origin + path, {
        headers: { authorization: `Bearer ${running.token}` },
        ...(body !== undefined && { method: "POST", body: JSON.stringify(body) }),
      });
    const json = async (path: string, body?: unknown) => (await request(path, body)).json();
    return { ...running, request, json, socketUrl: running.origin.replace("http", "ws") };
  };
  const tokenOf = (flag: string) =>
    args.includes(flag) ? readFileSync(args[args.indexOf(flag) + 1], "utf8").trim() : undefined;
  return { ...as(tokenOf("--token-file")), as, reader: as(tokenOf("--read-token-file") ?? "none") };
}
