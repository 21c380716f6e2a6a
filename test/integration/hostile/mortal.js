/**
 * A process for tests that kill it: one end of a pair, of pub/sub, or of a bare connection. Its
 * arguments:
 *
 * - `receive pair PORT`: a pair that listens at the port, and prints each text it receives on a line,
 *   without trailing spaces
 * - `receive pubsub PORT`: the same for a subscriber to the publisher at this port
 * - `send pair PORT BYTES`: a pair that connects, and endlessly sends numbered texts of this length
 * - `send pubsub PORT BYTES`: the same for a publisher at this port, once somebody has subscribed
 * - `say PORT HEX`: a bare socket that connects, sends these bytes, and nothing more
 *
 * The first line of output shows that it has started; if it listens, the line is the port. `PLEXO` is
 * the folder of the built package.
 */
import { writeSync } from "node:fs";
import { createRequire } from "node:module";
import { connect } from "node:net";
import { join } from "node:path";
import process from "node:process";

const [, , act, ...args] = process.argv;

/** @param {string} line Written synchronously, so that it is not lost when the process is killed. */
function tell(line) {
  writeSync(1, `${line}\n`);
}

/**
 * `import` would open many modules at once, and could exceed a test's limit of open files.
 * @param {string} file
 * @returns {Promise<unknown>}
 */
function load(file) {
  return Promise.resolve(createRequire(import.meta.url)(join(process.env["PLEXO"] ?? "", file)));
}

/** @param {string | undefined} port */
function placeAt(port) {
  return { host: "127.0.0.1", port: Number(port) };
}

async function loadPair() {
  return /** @type {typeof import("../../../src/ganglion/pair/index.ts")} */ (
    await load("ganglion/pair.js")
  );
}

async function loadPubSub() {
  return /** @type {typeof import("../../../src/ganglion/pubsub/index.ts")} */ (
    await load("ganglion/pubsub.js")
  );
}

async function textNeuron() {
  const { Namespace, Neuron, stringCodec } = /** @type {typeof import("../../../src/index.ts")} */ (
    await load("index.js")
  );
  return new Neuron("Text", new Namespace("dev.plexo.test"), stringCodec);
}

const heartbeat = { intervalMs: 10, timeoutMs: 10_000 };

/** @param {string | undefined} kind @param {string | undefined} port */
async function receive(kind, port) {
  const Text = await textNeuron();
  const place = placeAt(port);
  if (kind === "pair") {
    const { PairGanglion } = await loadPair();
    const pair = new PairGanglion({ bind: place, heartbeat });
    pair.on("incident", () => {});
    // Reacts before anybody can connect.
    pair.react(Text, (text) => tell(text.trimEnd()));
    await pair.opened;
    tell(String(pair.address.port));
  } else {
    const { PubSubGanglion } = await loadPubSub();
    const subscriber = new PubSubGanglion({ peers: [place], heartbeat });
    // Nothing can arrive before `react`, so this is the first line.
    tell("begun");
    subscriber.react(Text, (text) => tell(text.trimEnd()));
  }
}

/** @param {string | undefined} kind @param {string | undefined} port @param {number} byteCount */
async function send(kind, port, byteCount) {
  const Text = await textNeuron();
  const ganglion = await (kind === "pair" ? connectedPair(port) : publisherAt(port));
  await ganglion.ready(Text);
  if (kind === "pair") tell("begun");
  for (let count = 0; ; count++) {
    await ganglion.transmit(Text, String(count).padEnd(byteCount));
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** @param {string | undefined} port */
async function connectedPair(port) {
  const { PairGanglion } = await loadPair();
  return new PairGanglion({ connect: placeAt(port) });
}

/** @param {string | undefined} port */
async function publisherAt(port) {
  const { PubSubGanglion } = await loadPubSub();
  const publisher = new PubSubGanglion({ bind: placeAt(port), queue: { policy: "block" } });
  await publisher.opened;
  tell(String(publisher.address?.port));
  return publisher;
}

/** @param {string | undefined} port @param {string | undefined} hex */
function say(port, hex = "") {
  const socket = connect(placeAt(port));
  socket.write(Buffer.from(hex, "hex"), () => tell("begun"));
}

if (act === "receive") await receive(args[0], args[1]);
else if (act === "send") await send(args[0], args[1], Number(args[2]));
else say(args[0], args[1]);
