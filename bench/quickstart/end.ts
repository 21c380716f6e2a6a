/**
 * A publisher or a subscriber: `end.js JOB`. It gets each load from its parent. When it is ready, and
 * after each load, it replies with its total CPU time in microseconds.
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import type { Job, Load } from "./job.ts";
import { rivals, type Send } from "./rivals.ts";

const tanks = Array.from({ length: 1_000 }, (_, index) => `tank${index}`);
// "as": the benchmark passes a job.
const { library, role, url, subscriberCount } = JSON.parse(process.argv[2] ?? "") as Job;
let sentCount = 0;
let arrivedCount = 0;
let expectedCount = 0;

process.on("disconnect", () => process.exit(0));
if (role === "publisher") {
  const send = await rivals[library].publisher(url, subscriberCount);
  process.on("message", (load: Load) => void publish(send, load).then(reply));
} else {
  await rivals[library].subscriber(url, ({ celsius }) => {
    // Each reading has its number, because a state with a backlog reports only the last change of a key.
    if (celsius < arrivedCount) return;
    arrivedCount = Math.floor(celsius);
    if (arrivedCount === expectedCount) reply();
  });
  process.on("message", (load: Load) => {
    expectedCount += load.burstCount * load.burstLength;
    if (arrivedCount === expectedCount) reply();
  });
}
reply();

async function publish(send: Send, { burstCount, burstLength, pauseMs }: Load): Promise<void> {
  for (let burst = 0; burst < burstCount; burst++) {
    let sent: unknown;
    for (let index = 0; index < burstLength; index++) {
      sentCount += 1;
      sent = send({ tank: tanks[sentCount % tanks.length] ?? "", celsius: sentCount + 0.5 });
    }
    await sent;
    await sleep(pauseMs);
  }
}

function reply(): void {
  const { user, system } = process.cpuUsage();
  process.send?.(user + system);
}
