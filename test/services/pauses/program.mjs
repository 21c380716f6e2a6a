// A publisher or subscriber that runs the steps which its parent sends, without a tick between them.
import { existsSync, writeFileSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Neuron, openGanglion, Plexus, stringCodec } from "plexo";

const Note = new Neuron("Note", "dev.pauses", stringCodec);
const Status = new Neuron("Status", "dev.pauses", stringCodec, { keep: true });
const got = [];
let ganglion;
let plexus;

const steps = {
  async open(url, options) {
    ganglion = await openGanglion(url, options);
    plexus = new Plexus({ ganglia: [ganglion] });
    plexus.on("incident", () => {});
  },
  async subscribe() {
    for (const type of [Note, Status])
      await plexus.react(type, (text) => void got.push(text)).ready;
  },
  /** Blocks until the parent creates `${path}.end`. */
  block(path) {
    writeFileSync(path, "");
    while (!existsSync(`${path}.end`))
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  },
  stop(path) {
    writeFileSync(path, "");
    process.kill(process.pid, "SIGSTOP");
  },
  /** Until the broken connection has been noticed. */
  async noticeLoss() {
    while (!ganglion.stats().dropped.unconfirmed) await sleep(20);
  },
  ready: (receivers) => plexus.ready(Note, receivers ? { receivers } : {}),
  async transmit(...texts) {
    for (const text of texts) await plexus.transmit(Note, text);
  },
  keep: (text) => plexus.transmit(Status, text),
  flush: () => plexus.flush(),
  close: (lingerMs = 30_000) => plexus.close({ lingerMs }),
  got: () => got,
};

async function run(list) {
  let result;
  for (const [name, ...args] of list) result = await steps[name](...args);
  return result;
}

process.on("message", (list) => {
  run(list).then(
    (result) => process.send({ result }),
    (error) => process.send({ error: `${error.name}: ${error.message}` }),
  );
});
process.on("disconnect", () => process.exit());
