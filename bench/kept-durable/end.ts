/** A program that writes or restores durable values: `end.js RIVAL JOB`. */
import process from "node:process";
import { readingsOf } from "../kept/reading.ts";
import { reportDone } from "../wire/reporting.ts";
import { rivalAndJob } from "../wire/rival-and-job.ts";
import { type DurableJob, type DurableRival, inFlight, rivals } from "./rivals.ts";

const { rival, job } = await rivalAndJob<DurableRival, DurableJob>(rivals);
await (job.role === "writer" ? write() : restore());

async function write(): Promise<void> {
  const { put, close } = await rival.write(job);
  const readings = readingsOf(job.updates).values();
  const start = process.hrtime.bigint();
  const lanes = Array.from({ length: inFlight }, async () => {
    for (const reading of readings) await put(reading);
  });
  await Promise.all(lanes);
  await reportDone(Number(process.hrtime.bigint() - start));
  await close();
}

async function restore(): Promise<void> {
  const start = process.hrtime.bigint();
  const client = await (job.role === "opener" ? rival.write(job) : rival.read(job));
  await reportDone(Number(process.hrtime.bigint() - start));
  await client.close();
}
