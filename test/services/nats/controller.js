/**
 * A controller for tests that kill it. It changes and withdraws durable set-points without pause,
 * and prints each change before it begins (`?`) and when it is confirmed (`!`).
 */
import process from "node:process";
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";

const [url = "", round = ""] = process.argv.slice(2);
/** @type {Neuron<{ tank: string, version: string }>} */
const SetPoint = new Neuron("SetPoint", new Namespace("dev.brewery"), jsonCodec(), {
  keep: ({ tank }) => tank,
  durable: true,
});
const ganglion = await openGanglion(url, { retryMinMs: 10, sendTimeoutMs: 100_000 });
const plexus = new Plexus({ ganglia: [ganglion] });
plexus.on("incident", () => {});
// Ends together with the program that has started it. Otherwise it would run for ever.
process.stdin.resume().once("end", () => process.exit());

/** Resolves when the line has left this process. @param {string} line */
const print = (line) => new Promise((resolve) => void process.stdout.write(`${line}\n`, resolve));

/** @param {number} lane Each lane has five tanks, so that the changes of a tank do not overlap. */
async function change(lane) {
  for (let count = 0; ; count++) {
    const tank = `tank ${lane}.${count % 5}`;
    const version = (count + lane) % 3 === 0 ? null : `${round}.${count}`;
    await print(`?${JSON.stringify([tank, version])}`);
    if (version === null) {
      plexus.withdraw(SetPoint, tank);
      await plexus.flush();
    } else await plexus.transmit(SetPoint, { tank, version });
    await print(`!${JSON.stringify([tank, version])}`);
  }
}

await Promise.all(Array.from({ length: 8 }, (_, lane) => change(lane)));
