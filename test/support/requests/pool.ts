/** Pool: responders in processes of their own, which record each execution in a file. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { Namespace, Neuron, NoAnswerError, openGanglion, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished } from "vitest";
import { openPlexus } from "../joined.ts";

export interface PoolUrls {
  readonly requester: string;
  readonly workers: readonly string[];
}

/** Set `PLEXO_POOL_SECONDS=60` for a longer run. */
const durationMs = 1_000 * Number(process.env["PLEXO_POOL_SECONDS"] ?? 5);
const requestsPerMs = 0.5;
/** Fits the queue of one worker, so that a slow machine lowers the rate and causes no `busy`. */
const pendingMax = 1_000;
/** The id of the requests before the load, which are not counted. */
const probeId = -1;

const script = `
  import { appendFileSync } from "node:fs";
  import { setTimeout } from "node:timers/promises";
  import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
  import { jsonCodec } from "plexo/json";
  const [url, file] = process.argv.slice(1);
  const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
  plexus.on("incident", () => {});
  process.once("SIGTERM", () => plexus.close({ lingerMs: 20_000 }));
  const neuron = (name) => new Neuron(name, new Namespace("dev.pool"), jsonCodec());
  await plexus.answer(new Question(neuron("Job"), neuron("Done")), async (id) => {
    appendFileSync(file, id + "\\n");
    await setTimeout(40 * Math.random());
    return id;
  }).ready;
  console.log("ready");`;

const neuron = (name: string) => new Neuron(name, new Namespace("dev.pool"), jsonCodec<number>());
const Work = new Question(neuron("Job"), neuron("Done"));

/** Restarts the workers in rotation under load, and compares the outcomes with the side effects. */
export async function rotate(urls: PoolUrls, signal: "SIGTERM" | "SIGKILL") {
  const folder = mkdtempSync(join(tmpdir(), "plexo-pool-"));
  const file = join(folder, "executions");
  writeFileSync(file, "");
  const children: ChildProcess[] = [];
  onTestFinished(() => {
    for (const child of children) child.kill("SIGKILL");
    rmSync(folder, { recursive: true });
  });
  const start = async (index: number): Promise<void> => {
    const args = ["--input-type=module", "-e", script, urls.workers[index] ?? "", file];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
    children[index] = child;
    await once(child.stdout, "data");
  };
  await Promise.all(urls.workers.map((_, index) => start(index)));
  const plexus = openPlexus({ ganglia: [await openGanglion(urls.requester)] });
  plexus.on("incident", () => {});

  // Without a known responder, a pause of this process could end the first requests with `nobody`.
  await expect.poll(() => plexus.ask(Work, probeId)).toBe(probeId);

  const outcomes: Promise<string>[] = [];
  let pendingCount = 0;
  const request = async (id: number): Promise<string> => {
    pendingCount += 1;
    try {
      return (await plexus.ask(Work, id, { timeoutMs: 60_000 })) === id ? "ok" : "wrong reply";
    } catch (error) {
      return error instanceof NoAnswerError ? error.reason : String(error);
    } finally {
      pendingCount -= 1;
    }
  };
  const startedMs = performance.now();
  const load = setInterval(() => {
    const dueCount = (performance.now() - startedMs) * requestsPerMs;
    const count = Math.min(dueCount - outcomes.length, pendingMax - pendingCount);
    for (let index = 0; index < count; index += 1) outcomes.push(request(outcomes.length));
  }, 5);
  onTestFinished(() => clearInterval(load));
  let restartCount = 0;
  while (performance.now() < startedMs + durationMs || restartCount < children.length) {
    await setTimeout(700);
    const index = restartCount++ % children.length;
    const child = children[index] as ChildProcess;
    child.kill(signal);
    await once(child, "close");
    await start(index);
  }
  clearInterval(load);

  const ended = await Promise.all(outcomes);
  const lines = readFileSync(file, "utf8").split("\n").slice(0, -1);
  const executions = lines.map(Number).filter((id) => id !== probeId);
  const executed = new Set(executions);
  const failures: Record<string, number> = {};
  for (const each of ended) if (each !== "ok") failures[each] = (failures[each] ?? 0) + 1;
  return {
    requestCount: ended.length,
    restartCount,
    failures,
    twiceCount: executions.length - executed.size,
    /** Requests whose outcome contradicts their side effect. */
    misreportedCount: ended.filter((outcome, id) =>
      executed.has(id) ? ["nobody", "busy", "unheard"].includes(outcome) : outcome === "ok",
    ).length,
  };
}
