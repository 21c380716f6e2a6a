/** Starts `plexo serve` for the brewery: its log fills gaps, and its store takes changed set-points. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";

const command = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));
const usualPort = 5590;

interface ServerOptions {
  readonly via: string;
  readonly port: string;
  readonly opensBrowser: boolean;
  /** Gets all files of the server. */
  readonly folder: string;
}

/** The server prints only the console's URL to its standard output. */
export function startServer({ via, port, opensBrowser, folder }: ServerOptions): ChildProcess {
  const log = ["--log", join(folder, "log.mcap"), "--max-size", "100MB"];
  const store = ["--store", join(folder, "serve")];
  const args = [command, "serve", via, "--port", port, "--quiet", ...log, ...store];
  const env = {
    ...process.env,
    PLEXO_DEMO_OPEN: opensBrowser ? "1" : "0",
    // Windows ends a child without letting it remove its temporary files.
    TEMP: folder,
  };
  const server = spawn(process.execPath, args, {
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  server.stdout.pipe(process.stdout);
  return server;
}

/** Returns the console's usual port if it is free; otherwise 0, which lets the system choose. */
export async function choosePort(): Promise<string> {
  const server = createServer();
  try {
    await once(server.listen(usualPort, "127.0.0.1"), "listening");
  } catch {
    return "0";
  }
  await once(server.close(), "close");
  return String(usualPort);
}
