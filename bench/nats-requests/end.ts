/** A requester or a responder in a `Team`: `end.js JOB`. */
import process from "node:process";
import { createInterface } from "node:readline";
import type { Job, Load } from "./job.ts";
import { type Requester, rivals } from "./rivals.ts";

// "as", twice: the benchmark passes a job and loads.
const { library, role, url } = JSON.parse(process.argv[2] ?? "") as Job;
const requester = role === "requester" ? await rivals[library].requester(url) : undefined;
if (role === "responder") await rivals[library].responder(url);
console.log("ready");
for await (const line of createInterface(process.stdin)) {
  if (requester !== undefined) await run(requester, JSON.parse(line) as Load);
  console.log("done");
}
process.exit(0);

async function run({ ask, stream }: Requester, load: Load): Promise<void> {
  const { count, bytes, concurrency, partCount } = load;
  const note = "x".repeat(bytes - '{"tank":"A","bottles":1,"note":""}'.length);
  const stock = { tank: "A", bottles: partCount ?? 1, note };
  const askInSequence = async (): Promise<void> => {
    for (let done = 0; done < count / concurrency; done += stock.bottles) {
      const received = partCount === undefined ? (await ask(stock)).bottles : await stream(stock);
      if (received !== stock.bottles) throw new Error(`got ${received} of ${stock.bottles}`);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, askInSequence));
}
