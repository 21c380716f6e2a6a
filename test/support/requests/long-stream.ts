/** Streams a long reply to a slow reader, each in a process of its own, and measures their memory. */
import { spawn } from "node:child_process";
import process from "node:process";
import { createInterface } from "node:readline";
import { expect, onTestFinished } from "vitest";

/** Set `PLEXO_STREAM_MB=1000` for a longer run. */
const megabytes = Number(process.env["PLEXO_STREAM_MB"] ?? 100);
const partBytes = 50_000;
const partCount = (megabytes * 1e6) / partBytes;
/** Far less than the stream, and enough for the buffers of each transport. */
const heldBytesMax = 40e6;

const common = `
  import { setTimeout } from "node:timers/promises";
  import { bytesCodec, Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
  const url = process.argv[1];
  // By default, multicast keeps 64 MiB for repairs.
  const options = url.startsWith("multicast") ? { windowBytesMax: 8e6 } : {};
  const plexus = new Plexus({ ganglia: [await openGanglion(url, options)] });
  const neuron = (name) => new Neuron(name, new Namespace("dev.pool"), bytesCodec);
  const Export = new Question(neuron("Export"), neuron("Rows"));
  let heldBytes = 0;
  function sample(part) {
    if (part % 200 !== 0) return;
    gc();
    gc();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    heldBytes = Math.max(heldBytes, heapUsed + arrayBuffers);
  }`;
const responder = `${common}
  await plexus.answer(Export, async function* () {
    for (let part = 0; part < ${partCount}; part++) {
      sample(part);
      yield new Uint8Array(${partBytes}).fill(part % 251);
    }
    console.log(JSON.stringify({ heldBytes }));
  }).ready;
  console.log("{}");`;
const reader = `${common}
  let part = 0;
  for await (const { value, error } of plexus.askAll(Export, new Uint8Array(0), { timeoutMs: 6e5 })) {
    if (error) throw error;
    if (value.length !== ${partBytes} || value.at(-1) !== part % 251) throw new Error("wrong part");
    sample(part++);
    if (part % 4 === 0) await setTimeout(part === 100 ? 2_000 : 2);
  }
  console.log(JSON.stringify({ heldBytes, part }));
  await plexus.close();`;

/** Returns a function that reads the next line of the program. */
function start(script: string, url: string) {
  const args = ["--expose-gc", "--input-type=module", "-e", script, url];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return async () =>
    JSON.parse(String((await lines.next()).value)) as { heldBytes: number; part?: number };
}

export async function expectFlatMemory(responderUrl: string, readerUrl: string): Promise<void> {
  const fromResponder = start(responder, responderUrl);
  await fromResponder();
  const read = await start(reader, readerUrl)();
  const sent = await fromResponder();
  expect(read.part).toBe(partCount);
  expect(read.heldBytes).toBeLessThan(heldBytesMax);
  expect(sent.heldBytes).toBeLessThan(heldBytesMax);
}
