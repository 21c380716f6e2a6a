/** Runs the calls of the test: one line of JSON for each call, and one for its result. */
import process from "node:process";
import { createInterface } from "node:readline";

/** @param {Record<string, (...args: never[]) => unknown>} methods */
export function serveCalls(methods) {
  async function run({ id, method, args }) {
    try {
      console.log(JSON.stringify({ id, result: await methods[method](...args) }));
    } catch (error) {
      console.log(JSON.stringify({ id, error: String(error) }));
    }
  }
  createInterface(process.stdin)
    .on("line", (line) => void run(JSON.parse(line)))
    .on("close", () => process.exit());
}
