/** Takes one server through the join of its devices, their steady traffic, a pause and a restart. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "../../test/support/free-port.ts";
import { EndProcess } from "../websocket/end-process.ts";
import { token } from "../websocket/rivals.ts";
import type { ServerName } from "./jobs.ts";
import type { Addresses } from "./rival.ts";
import { type FirstRequests, limitSeconds, type Row } from "./table.ts";

/** @param seconds How long the steady traffic is measured, after a warm-up of half that time. The pause is as long. */
export async function measure(name: ServerName, count: number, seconds: number): Promise<Row> {
  const port = await freePort();
  const addresses = { port, networkUrl: `mesh://devices-${port}?interface=127.0.0.1` };
  using folder = temporaryFolder();
  using devices = new EndProcess();
  using readers = new EndProcess();
  using server = await startServer(name, addresses, folder.path);
  await readers.call("startReaders", name, addresses);

  await devices.call("startReplacingDevices", name, addresses);
  const emptyBytes = await server.call("memory");
  const emptyMs = await server.call("cpuMs");
  const [joinSeconds] = await Promise.all([
    readers.call("untilFresh", count, limitSeconds),
    devices.call("startDevices", name, addresses, count),
  ]);
  const joinMs = ((await server.call("cpuMs")) - emptyMs) / count;

  const firstOutcomes = await readers.call("askDevices", count, seconds / 2);
  const readersBeforeMs = await readers.call("cpuMs");
  const [steadyMs, devicesMs, outcomes] = await Promise.all([
    server.call("idle", seconds),
    devices.call("idle", seconds),
    readers.call("askDevices", count, seconds),
  ]);
  const readersMs = ((await readers.call("cpuMs")) - readersBeforeMs) / seconds;
  const staleCount = await readers.call("staleCount");
  const kilobytes = ((await server.call("memory")) - emptyBytes) / count / 1_000;

  const firstRequests = await askAsNewProgram(name, addresses, count);

  await server.pause(seconds);
  const pauseSeconds = await readers.call("untilSettled", count, limitSeconds);

  await server.kill();
  await readers.call("forgetReadings");
  const restarted = readers.call("untilFresh", count, limitSeconds);
  using successor = await startServer(name, addresses, folder.path);
  const restartSeconds = await restarted;
  await successor.kill();
  return {
    name,
    count,
    joinSeconds,
    joinMs,
    steadyMs,
    devicesMs,
    readersMs,
    kilobytes,
    staleCount,
    outcomes: [...firstOutcomes, ...outcomes],
    firstRequests,
    pauseSeconds,
    restartSeconds,
  };
}

async function askAsNewProgram(
  name: ServerName,
  addresses: Addresses,
  count: number,
): Promise<FirstRequests> {
  using program = new EndProcess();
  return await program.call("askAsNewProgram", name, addresses, count);
}

export function temporaryFolder(): Disposable & { readonly path: string } {
  const path = mkdtempSync(join(tmpdir(), "plexo-bench-"));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, maxRetries: 5 }) };
}

export async function startServer(
  name: ServerName,
  addresses: Addresses,
  folder: string,
): Promise<EndProcess> {
  if (name !== "plexo serve --log") {
    const server = new EndProcess();
    await server.call("serveDevices", name, addresses);
    return server;
  }
  const tokenFile = join(folder, "token");
  writeFileSync(tokenFile, token, { mode: 0o600 });
  const access = ["--port", `${addresses.port}`, "--token-file", tokenFile];
  const files = ["--store", join(folder, "store"), "--log", join(folder, "log.mcap")];
  const command = ["serve", addresses.networkUrl, ...access, ...files, "--max-size", "1GB"];
  const server = new EndProcess(command, ["--max-old-space-size=256"]);
  await server.firstLine();
  return server;
}
