/**
 * A worker. Its argument is a `Build` and the options of its transport.
 * Each handler publishes a result that says who has run the job.
 */
import { existsSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Namespace, Neuron, PermanentError, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { NatsGanglion } from "plexo/nats";
import * as z from "zod";

const { build, options, outagePath } = JSON.parse(process.argv[2] ?? "");
const { name: worker, subscriptions, methods = ["card", "bank"], concurrency = 20 } = build;
const Job = z.object({ id: z.number(), durationMs: z.number(), method: z.enum(methods) });
const Result = new Neuron("Result", new Namespace("ledger"), jsonCodec());
const typeOf = (name) => new Neuron(name, new Namespace("shop"), jsonCodec(Job));
const adopted = build.adopts === undefined ? [] : [typeOf(build.adopts.type)];
const nats = new NatsGanglion({ ...options, segment: "nats", ignored: adopted });
const others = adopted.map((type) => {
  const stream = { ...options.stream, service: build.adopts.service };
  return new NatsGanglion({ ...options, stream, segment: "nats", relevant: [type] });
});
const plexus = new Plexus({ ganglia: [nats, ...others] });

plexus.on("incident", ({ kind, message }) => {
  if (kind !== "reactant-failed") process.send({ incident: `${kind}: ${message}` });
});
process.once("disconnect", () => process.exit(1));
process.once(
  "SIGTERM",
  () => void plexus.close({ lingerMs: build.lingerMs ?? 30_000 }).finally(() => process.exit()),
);
process.on("message", () => void nats.retryDeadLetters());

for (const subscription of subscriptions) await subscribe(subscription).ready;
process.send({ isUp: true });

function subscribe(handler) {
  const run = async ({ id, method, durationMs }, { delivery: { attempt } }) => {
    if (method === build.declines) throw new PermanentError("declined");
    if (method === "bank" && existsSync(outagePath)) throw new Error("the bank is down");
    if (id <= build.skipsUpTo) return;
    await plexus.transmit(Result, { id, worker, handler, attempt });
    // After the result, so that an interrupted run is counted too.
    if (durationMs > 0) await sleep(durationMs);
  };
  if (handler.endsWith(">")) {
    const runRaw = (bytes, impulse) => run(JSON.parse(new TextDecoder().decode(bytes)), impulse);
    return plexus.reactRaw(handler, runRaw, { concurrency });
  }
  return plexus.react(typeOf(handler), run, { concurrency });
}
