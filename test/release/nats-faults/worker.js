/**
 * A program of a service, for tests that kill it. It takes counts from a stream, and reports each one
 * that it has processed. One count may make it crash.
 */
import process from "node:process";
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { NatsGanglion } from "plexo/nats";

const given = /** @type {import("./work.ts").WorkerOptions} */ (JSON.parse(process.argv[2] ?? ""));
const { poison, ...options } = given;
/** As `countNeuron` of the suites. @type {Neuron<number>} */
const Count = new Neuron("Count", new Namespace("dev.plexo.suite"), jsonCodec());
const ganglion = new NatsGanglion(options);
await ganglion.opened;
// Ends together with the program that has started it. Otherwise it would run for ever.
process.once("disconnect", () => process.exit());
ganglion.react(Count, (count) => {
  if (count === poison) process.kill(process.pid, "SIGKILL");
  return new Promise((resolve) => {
    process.send?.(count, () => resolve(undefined));
  });
});
