/** Failures where the call stack is almost full, in a process that has compiled little so far. */
import { execFile } from "node:child_process";
import process from "node:process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const failingTransmit = `
  import { Namespace, Neuron, Plexus } from "plexo";
  import { CustomGanglion } from "plexo/custom";
  import { jsonCodec } from "plexo/json";
  const plexus = new Plexus({ ganglia: [new CustomGanglion({ send() {} })] });
  plexus.on("incident", () => {});
  const Count = new Neuron("Count", new Namespace("dev.deep"), jsonCodec());
  await plexus.adapt(Count);
  // Fills the stack, then transmits at each depth on the way back.
  let left = 3_000;
  const descend = () => {
    try { descend(); } catch {}
    if (left-- > 0) plexus.transmit(Count, 1n);
  };
  descend();
  await new Promise((resolve) => setImmediate(resolve));
  console.log(await plexus.transmit(Count, 1n).catch(({ name }) => name));`;

const longChain = `
  import { Namespace, Neuron, Plexus } from "plexo";
  import { jsonCodec } from "plexo/json";
  const plexus = new Plexus();
  const names = new Set();
  plexus.on("incident", ({ cause }) => names.add(cause.name));
  const deep = new Namespace("dev.deep");
  const chain = Array.from({ length: 8_000 }, (_, at) => new Neuron("S" + at, deep, jsonCodec()));
  chain.forEach((neuron, at) => plexus.react(neuron, () => void plexus.transmit(chain[at + 1], 1)));
  // The arguments move the place where the stack ends.
  for (let count = 0; count < 120; count += 3) {
    await (() => plexus.transmit(chain[0], 1))(...Array(count));
    await new Promise((resolve) => setImmediate(resolve));
  }
  console.log(...names);`;

test.each([
  ["a transmit that fails", failingTransmit, "CodecError\n"],
  ["a chain of reactants", longChain, "RangeError\n"],
])("%s on a full stack does not end the process", async (_, script, stdout) => {
  const args = ["--input-type=module", "-e", script];
  expect(await promisify(execFile)(process.execPath, args)).toEqual({ stdout, stderr: "" });
});
