/** Measures one transport and its peer in alternating rounds, and prints the figures: `end.js JOB`. */
import process from "node:process";
import { sideBySide } from "../side-by-side.ts";
import { type Job, type Kind, kinds, type Measurement } from "./job.ts";
import { mqttJs, natsJs, plexo, type Send } from "./rivals.ts";

/** One reading for each tank. The next burst begins when all have arrived. */
const tanks = Array.from({ length: 500 }, (_, index) => `tank${index}`);
// "as": the benchmark passes a job.
const job = JSON.parse(process.argv[2] ?? "") as Job;
let missingCount = 0;
let burstArrived = (): void => {};

const senders = new Map([[job.name, await plexo(job.urls, arrived)]]);
if (job.peer !== undefined) {
  const open = job.peer === "nats.js" ? natsJs : mqttJs;
  senders.set(job.peer, await open(job.urls[0], arrived));
}
const rivals = [...senders].flatMap(([library, send]) =>
  kinds.map((kind) => ({
    name: `${library}, ${kind}`,
    library,
    kind,
    run: () => measure(send, kind),
  })),
);
// One round is too short a warm-up for the compiler.
await sideBySide(rivals, 2);
const figures = await sideBySide(rivals, job.rounds);
const measurements = rivals.flatMap(({ name, library, kind }): Measurement[] => {
  const figure = figures.get(name);
  return figure === undefined ? [] : [{ ...figure, name: library, kind }];
});
process.stdout.write(JSON.stringify(measurements), () => process.exit(0));

function arrived(): void {
  if (--missingCount === 0) burstArrived();
}

/** Returns the microseconds of CPU time for each message. */
async function measure(send: Send, kind: Kind): Promise<number> {
  const before = process.cpuUsage();
  const endMs = performance.now() + job.runMs;
  let count = 0;
  do {
    await sendBurst(send, kind, count / 10_000);
    count += tanks.length;
  } while (performance.now() < endMs);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / count;
}

function sendBurst(send: Send, kind: Kind, celsius: number): Promise<void> {
  return new Promise((resolve) => {
    missingCount = tanks.length;
    burstArrived = resolve;
    for (const tank of tanks) send(kind, { tank, celsius });
  });
}
