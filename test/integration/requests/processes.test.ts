// @module-tag long
/** Questions to real programs, one of which is killed every second. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { Namespace, Neuron, NoAnswerError, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { PubSubGanglion } from "plexo/pubsub";
import { afterEach, expect, test } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { openPlexus } from "../../support/joined.ts";

const answererCount = 4;
const openMax = 1_000;
const killCount = 5;

const script = `
  import { Namespace, Neuron, Plexus, Question } from "plexo";
  import { jsonCodec } from "plexo/json";
  import { PubSubGanglion } from "plexo/pubsub";
  const [port, asker] = process.argv.slice(1).map(Number);
  const host = "127.0.0.1";
  const ganglion = new PubSubGanglion({ bind: { host, port }, peers: [{ host, port: asker }] });
  const plexus = new Plexus({ ganglia: [ganglion] });
  plexus.on("incident", () => {});
  const neuron = (name) => new Neuron(name, new Namespace("dev.sim"), jsonCodec());
  const Count = new Question(neuron("Stock"), neuron("Level"));
  const options = { concurrency: 1_000 };
  await plexus.answer(Count, async (number) => {
    await new Promise((resolve) => setTimeout(resolve, 100 * Math.random()));
    return number;
  }, options).ready;
  console.log("ready");`;

const running = new Map<number, ChildProcess>();

async function start(port: number, asker: number): Promise<void> {
  const child = spawn(
    process.execPath,
    ["--input-type=module", "-e", script, String(port), String(asker)],
    { stdio: ["ignore", "pipe", "inherit"] },
  );
  running.set(port, child);
  await once(child.stdout, "data");
}

async function kill(port: number): Promise<void> {
  const child = running.get(port);
  running.delete(port);
  if (child === undefined) return;
  const closed = once(child, "close");
  child.kill("SIGKILL");
  await closed;
}

afterEach(async () => {
  for (const port of [...running.keys()]) await kill(port);
});

test("each of a thousand open questions ends once, whoever is killed meanwhile", async () => {
  const asker = await freePort();
  const ports = await Promise.all(Array.from({ length: answererCount }, freePort));
  const peers = ports.map((port) => ({ host: "127.0.0.1", port }));
  const ganglion = new PubSubGanglion({ bind: { host: "127.0.0.1", port: asker }, peers });
  const plexus = openPlexus({ ganglia: [ganglion] });
  plexus.on("incident", () => {});
  await Promise.all(ports.map((port) => start(port, asker)));
  const neuron = (name: string): Neuron<number> =>
    new Neuron(name, new Namespace("dev.sim"), jsonCodec<number>());
  const Count = new Question(neuron("Stock"), neuron("Level"));
  await expect.poll(() => plexus.ask(Count, 0).catch(() => undefined)).toBe(0);

  const outcomes = { answered: 0, gone: 0, "timed-out": 0, nobody: 0, busy: 0, unheard: 0 };
  const over = new AbortController();
  let number = 0;
  const askOn = async (): Promise<void> => {
    while (!over.signal.aborted) {
      const own = ++number;
      try {
        expect(await plexus.ask(Count, own, { timeoutMs: 60_000 })).toBe(own);
        outcomes.answered += 1;
      } catch (cause) {
        if (!(cause instanceof NoAnswerError)) throw cause;
        outcomes[cause.reason] += 1;
      }
    }
  };
  const asking = Promise.all(Array.from({ length: openMax }, askOn));
  for (let count = 0; count < killCount; count++) {
    const port = ports[count % answererCount] ?? 0;
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    await kill(port);
    await start(port, asker);
  }
  over.abort();
  await asking;
  const { answered, ...others } = outcomes;
  expect(answered).toBeGreaterThan(openMax);
  expect(Object.values(others).reduce((sum, count) => sum + count)).toBe(number - answered);
  // A killed responder counts as gone after about four seconds, well before the timeout.
  expect(others.gone).toBeGreaterThan(0);
  expect(others["timed-out"]).toBeLessThan(others.gone);
}, 240_000);
