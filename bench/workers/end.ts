/** A worker: `end.js RIVAL JOB`. It measures the time from the end of the warm-up. */
import process from "node:process";
import { reportDone } from "../wire/reporting.ts";
import { rivalAndJob } from "../wire/rival-and-job.ts";
import type { Job, WorkerRival } from "./job.ts";

const { rival, job } = await rivalAndJob<WorkerRival, Job>({
  "nats.js": async () => (await import("./nats.ts")).natsWorker,
  plexo: async () => (await import("./plexo.ts")).plexoWorker,
});
let doneCount = 0;
let startNs = 0n;
let finish = (_elapsedNs: number): void => {};
const finished = new Promise<number>((resolve) => (finish = resolve));
const worker = await rival(job, () => {
  doneCount += 1;
  if (doneCount === job.warmUp) startNs = process.hrtime.bigint();
  if (doneCount === job.warmUp + job.orders) finish(Number(process.hrtime.bigint() - startNs));
});
const elapsedNs = await finished;
await worker.close();
await reportDone(elapsedNs);
