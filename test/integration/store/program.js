/**
 * A program with durable values, which runs the commands of its parent process or thread. Its
 * arguments are the built `plexo`, `plexo/json` and `plexo/store`, and the store's directory.
 */
import { openSync, writeSync } from "node:fs";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { parentPort } from "node:worker_threads";

const load = (/** @type {number} */ index) => import(pathToFileURL(process.argv[index] ?? "").href);
const { Namespace, Neuron, Plexus } = /** @type {typeof import("plexo")} */ (await load(2));
const { jsonCodec } = /** @type {typeof import("plexo/json")} */ (await load(3));
const { fileStore } = /** @type {typeof import("plexo/store")} */ (await load(4));
const directory = process.argv[5] ?? "";

/** @type {import("plexo").Neuron<{ key: string, text: string }>} */
const Setting = new Neuron("Setting", new Namespace("dev.test"), jsonCodec(), {
  keep: ({ key }) => key,
  durable: true,
});
/** @type {import("plexo").Plexus} */
let plexus;

const commands = {
  open(atMs = 0) {
    // Waits actively, because no timer is as precise.
    while (Date.now() < atMs);
    plexus = new Plexus({ store: fileStore(directory) });
    plexus.on("incident", () => {});
  },
  put: (/** @type {string} */ key, /** @type {string} */ text) =>
    plexus.transmit(Setting, { key, text }),
  withdraw(/** @type {string} */ key) {
    plexus.withdraw(Setting, key);
    return plexus.flush();
  },
  async read() {
    const state = plexus.state(Setting);
    await state.ready;
    state.close();
    return Object.fromEntries([...state.entries()].map(({ key, value }) => [key, value.text]));
  },
  close: () => plexus.close(),
  /**
   * Changes keys for ever, and resolves after the first confirmation. The journal gets a line before
   * and after each change.
   */
  churn(/** @type {string} */ journalPath, /** @type {number} */ run) {
    const journal = openSync(journalPath, "a");
    return new Promise((resolve) => {
      const runLane = async (/** @type {number} */ lane) => {
        for (let step = 0; ; step++) {
          const key = `${lane}.${Math.floor(Math.random() ** 3 * 20)}`;
          const version = Math.random() < 0.3 ? "withdrawn" : `${run}.${step}`;
          writeSync(journal, `begun ${key} ${version}\n`);
          if (version === "withdrawn") await commands.withdraw(key);
          else await commands.put(key, version.padEnd(Math.random() ** 4 * 20_000));
          writeSync(journal, `confirmed ${key} ${version}\n`);
          resolve(undefined);
          if (lane % 2 === 0) await new Promise(setImmediate);
        }
      };
      for (let lane = 0; lane < 16; lane++) void runLane(lane);
    });
  },
};

const reply = (/** @type {object} */ message) =>
  parentPort ? parentPort.postMessage(message) : process.send?.(message);

/** @param {[keyof typeof commands, ...unknown[]]} message */
async function execute([name, ...args]) {
  try {
    const command = /** @type {(...args: unknown[]) => unknown} */ (commands[name]);
    reply({ result: await command(...args) });
  } catch (error) {
    reply({ error: String(error) });
  }
}

(parentPort ?? process).on("message", (/** @type {Parameters<typeof execute>[0]} */ message) => {
  void execute(message);
});
reply({ result: process.pid });
