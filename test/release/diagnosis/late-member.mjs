/**
 * A camera, or a viewer that prints the age of each frame in ms. Both print their incidents.
 * Arguments: the name, the URL and, for a camera, its driver.
 */
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { bytesCodec, Neuron, openGanglion, Plexus } from "plexo";

const [name, url, driver] = process.argv.slice(2);
const Frame = new Neuron("Frame", "dev.rig", bytesCodec);
const plexus = new Plexus({ name, ganglia: [await openGanglion(url)] });
const print = (line) => console.log(JSON.stringify(line));
plexus.on("incident", ({ kind, topic, remote, message }) => {
  if (topic === Frame.name) print({ incident: { kind, remote, message } });
});

/** @param {number} byteCount */
function send(byteCount) {
  const frame = Buffer.alloc(byteCount);
  frame.writeDoubleBE(Date.now());
  return plexus.transmit(Frame, frame);
}

function grab() {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
}

/** @type {Record<string, () => unknown>} */
const drivers = {
  async blocking() {
    for (;;) {
      grab();
      await send(100_000);
      await setImmediate();
    }
  },
  async unawaited() {
    for (;;) {
      grab();
      void send(100_000);
      await setImmediate();
    }
  },
  worker() {
    const code = `for (;;) { (${grab.toString()})(); require("node:worker_threads").parentPort.postMessage(0); }`;
    new Worker(code, { eval: true }).on("message", () => void send(100_000));
  },
  /** 24 Mbit/s. */
  timer() {
    setInterval(() => void send(300_000), 100);
  },
};

if (driver === undefined) {
  plexus.react(Frame, (frame) => print({ ageMs: Date.now() - Buffer.from(frame).readDoubleBE() }));
} else {
  await plexus.ready(Frame);
  await drivers[driver]();
}
