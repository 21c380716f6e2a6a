/**
 * A server or a reader: `end.js JOB`. The reader repeats its scene as often as its parent says. When it
 * is ready, and after each message, a process replies with its total CPU time in microseconds.
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import process from "node:process";
import type { Job } from "./job.ts";
import { type Reading, readers, servers } from "./rivals.ts";

// "as": the benchmark passes a job.
const job = JSON.parse(process.argv[2] ?? "") as Job;
const { library, scene, keyCount, port, triggerPort } = job;

process.on("disconnect", () => process.exit(0));
const play = job.role === "server" ? await serve() : await read();
process.on("message", (count: number) => void repeat(count));
await repeat(0);

async function repeat(count: number): Promise<void> {
  for (let index = 0; index < count; index++) await play?.();
  const { user, system } = process.cpuUsage();
  process.send?.(user + system);
}

/** The first `keyCount` readings fill the state. The step is a prime, so the keys come in no order. */
function readingOf(number: number): Reading {
  const isWatched = scene === "key" && number >= keyCount;
  return { tank: `tank${isWatched ? 0 : (number * 7_919) % keyCount}`, celsius: number + 0.5 };
}

async function serve(): Promise<undefined> {
  const send = await servers[library](port);
  let number = 0;
  while (number < keyCount) await send(readingOf(number++));
  const triggers = createServer((socket) => {
    socket.on("data", () => void send(readingOf(number++))).on("error", () => {});
  });
  await once(triggers.listen(triggerPort, "127.0.0.1"), "listening");
  return undefined;
}

/** @returns A function that plays the scene once. */
async function read(): Promise<() => Promise<void>> {
  const open = readers[library];
  if (scene === "snapshot" || scene === "http") {
    return async () => {
      const { size, close } = await open(port, scene, () => {});
      if (size !== keyCount) throw new Error(`${library} has ${size} of ${keyCount} keys`);
      await close?.();
    };
  }
  let number = keyCount;
  let awaited: { readonly reading: Reading; readonly resolve: () => void } | undefined;
  await open(port, scene, (get) => {
    if (awaited && get(awaited.reading.tank)?.celsius === awaited.reading.celsius)
      awaited.resolve();
  });
  const trigger = connect({ port: triggerPort, host: "127.0.0.1", noDelay: true });
  trigger.on("error", () => {});
  return () =>
    new Promise((resolve) => {
      awaited = { reading: readingOf(number++), resolve };
      trigger.write(".");
    });
}
