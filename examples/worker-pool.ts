/** Sends 500 orders a second to three workers, and restarts each worker meanwhile. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Plexus } from "plexo";
import { Fill } from "./orders.ts";

const url = process.argv[2] ?? "mesh://";
const program = fileURLToPath(new URL("worker.js", import.meta.url));
/** Windows has no signals: `kill` would end a worker at once. */
const isWindows = process.platform === "win32";
/** A line for each execution, as the workers print it. */
const executions: string[] = [];

/** Resolves when the worker is ready, with a function that stops it. */
async function startWorker(): Promise<() => Promise<void>> {
  const child = spawn(process.execPath, [program, url], {
    stdio: ["ignore", "pipe", "inherit", isWindows ? "ipc" : "ignore"],
  });
  const closed = once(child, "close");
  await new Promise<void>((resolve, reject) => {
    child.once("exit", () => reject(new Error("a worker has failed to start")));
    // "as": it is a pipe.
    createInterface(child.stdout as Readable).on("line", (line) => {
      if (line === "ready") resolve();
      else executions.push(line);
    });
  });
  return async () => {
    if (isWindows) child.send("stop");
    else child.kill("SIGTERM");
    await closed;
  };
}

const workers = await Promise.all([startWorker(), startWorker(), startWorker()]);
await using plexus = await Plexus.open(url);

// The requester needs no retry logic.
const orders: Promise<unknown>[] = [];
let failedCount = 0;
const load = setInterval(() => {
  for (let count = 0; count < 5; count++) {
    const order = plexus.ask(Fill, { id: orders.length });
    orders.push(order.catch(() => (failedCount += 1)));
  }
}, 10);

for (const [index, stop] of workers.entries()) {
  await setTimeout(1_000);
  await stop();
  workers[index] = await startWorker();
  console.log(`restarted worker ${index + 1}`);
}

clearInterval(load);
await Promise.all(orders);
await Promise.all(workers.map((stop) => stop()));
const filledCount = new Set(executions).size;
const twiceCount = executions.length - filledCount;
console.log(
  `${orders.length} orders, ${filledCount} filled, ${failedCount} failed, ${twiceCount} filled twice`,
);
