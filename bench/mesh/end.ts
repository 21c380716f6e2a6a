/** One end of a stream of messages: `end.js RIVAL JOB`. See `StreamJob`. */
import process from "node:process";
import { createInterface } from "node:readline";
import { report } from "../wire/reporting.ts";
import { rivalAndJob } from "../wire/rival-and-job.ts";
import type { StreamJob, StreamRival } from "./job.ts";

const { rival, job } = await rivalAndJob<StreamRival, StreamJob>({
  plexo: async () => (await import("./plexo.ts")).plexoStream,
  net: async () => (await import("./bare.ts")).bareStream({ isSecure: false, joins: true }),
  tls: async () => (await import("./bare.ts")).bareStream({ isSecure: true, joins: true }),
  unjoined: async () => (await import("./bare.ts")).bareStream({ isSecure: false, joins: false }),
});

let sendBatch: (() => Promise<void>) | undefined;
if (job.role === "publisher") {
  // Not zeros, whose pages the system would share.
  sendBatch = await rival.publisher(job, new Uint8Array(job.payloadBytes).fill(7));
} else {
  let count = 0;
  await rival.subscriber(job, (byteCount) => {
    if (byteCount !== job.payloadBytes) throw new Error(`a message has ${byteCount} bytes`);
    if (++count % job.messages === 0) report({ kind: "subscribed" });
  });
}
let lineCount = 0;
createInterface({ input: process.stdin }).on("line", () => {
  const { user, system } = process.cpuUsage();
  report({ kind: "done", elapsedNs: (user + system) * 1_000 });
  if (lineCount++ % 2 === 0) void sendBatch?.();
});
report({ kind: "listening", port: job.port });
