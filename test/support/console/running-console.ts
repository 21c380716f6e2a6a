/** Starts the built `plexo console` in a process of its own, which ends with the test. */
import { resolve } from "node:path";
import { expect, onTestFinished } from "vitest";
import type { Api, Input, Output, Result } from "../../../src/server/console/api.ts";
import { RunningCommand, type StartOptions } from "../cli/command.ts";
import { endWithUs } from "../end-with-us.ts";

export interface RunningConsole {
  /** As printed, with the token. */
  readonly url: string;
  readonly origin: string;
  readonly token: string;
  readonly command: RunningCommand;
  /** Calls the API as the page does. Rejects with the error of the call. */
  readonly call: <Name extends keyof Api>(name: Name, input: Input<Name>) => Promise<Output<Name>>;
  /** Presses Ctrl-C. @returns The exit code. */
  stop(): Promise<number | undefined>;
}

export interface ConsoleOptions extends StartOptions {
  /** The file of the command. Default: the one in dist. */
  readonly main?: string;
  /** The arguments before those of the test. Default: any free port, and no browser. */
  readonly defaults?: readonly string[];
}

export function spawnConsole(
  args: readonly string[],
  options: ConsoleOptions = {},
): RunningCommand {
  const { main = resolve("dist/cli/main.js"), defaults = ["--port", "0", "--no-open"] } = options;
  const command = new RunningCommand([main, "console", ...defaults, ...args], options);
  endWithUs(command.child);
  onTestFinished(async () => {
    command.child.kill("SIGKILL");
    await command.exitCode;
  });
  return command;
}

/** @param args They must have a recording, or a `--via` that stays on loopback. */
export async function startConsole(
  args: readonly string[],
  options: ConsoleOptions = {},
): Promise<RunningConsole> {
  const command = spawnConsole(args, options);
  await Promise.race([command.stdout.hasLines(1), command.exitCode]);
  const [url] = command.stdout.lines;
  if (url === undefined) throw new Error(`the console has ended: ${String(command.stderr)}`);
  return consoleAt(url, command);
}

export function consoleAt(url: string, command: RunningCommand): RunningConsole {
  const { origin, hash } = new URL(url);
  const token = new URLSearchParams(hash.slice(1)).get("token") ?? "";
  return {
    url,
    origin,
    token,
    command,
    async call(name, input) {
      const response = await fetch(`${origin}/api`, {
        method: "POST",
        headers: { authorization: `Bearer ${token}` },
        body: JSON.stringify([{ name, input }]),
      });
      expect(response.status).toBe(200);
      const [result] = (await response.json()) as [Result<Output<typeof name>>];
      if ("error" in result) throw new Error(result.error);
      return result.output;
    },
    async stop() {
      command.child.kill("SIGINT");
      return await command.exitCode;
    },
  };
}
