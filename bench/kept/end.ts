/** A program that keeps values, or wants those of another one: `end.js RIVAL JOB`. */
import process from "node:process";
import { report, reportDone, toldToBegin } from "../wire/reporting.ts";
import { rivalAndJob } from "../wire/rival-and-job.ts";
import type { KeptJob } from "./job.ts";
import { readingsOf } from "./reading.ts";
import type { KeptRival, Newcomer } from "./rival.ts";

const { rival, job } = await rivalAndJob<KeptRival, KeptJob>({
  "plexo, pair": async () => overLink((await import("./links.ts")).pairLink()),
  "plexo, pub/sub": async () => overLink((await import("./links.ts")).pubSubLink()),
  "plexo, multicast": async () => overLink((await import("./links.ts")).multicastLink()),
  "plexo, NATS": async () => overLink((await import("./links.ts")).natsLink()),
  MQTT: async () => (await import("./mqtt.ts")).mqtt,
  "NATS bucket": async () => (await import("./nats-bucket.ts")).natsBucket,
});
const { role, values, isConnected } = job;
if (role === "keeper") await keep();
else if (role === "newcomer") await joinLate();
else await watch();

async function overLink(link: ReturnType<typeof import("./links.ts").pairLink>) {
  return (await import("./plexo.ts")).plexoOver(await link);
}

async function keep(): Promise<void> {
  const keeper = await rival.keep(job, readingsOf(values));
  report({ kind: "listening", port: keeper.port });
  void toldToBegin.then(() => process.kill(process.pid, "SIGSTOP"));
  await reportDone(0);
  await keeper.close();
}

async function joinLate(): Promise<void> {
  let start = process.hrtime.bigint();
  const newcomer = rival.join(job);
  if (isConnected) {
    await newcomer.connected();
    start = process.hrtime.bigint();
  }
  await allValues(newcomer);
  await reportDone(Number(process.hrtime.bigint() - start));
  await newcomer.close();
}

async function watch(): Promise<void> {
  const newcomer = rival.join(job);
  await new Promise<void>((resolve) => {
    const stale = resolve;
    void allValues(newcomer, stale).then(() => report({ kind: "subscribed" }));
  });
  await reportDone(0);
  await newcomer.close();
}

function allValues(newcomer: Newcomer, stale?: () => void): Promise<void> {
  return new Promise((resolve) => {
    let count = 0;
    newcomer.follow((event) => {
      if (event === "stale") return stale?.();
      count += 1;
      if (count === values) resolve();
    });
  });
}
