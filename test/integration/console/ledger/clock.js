/**
 * Loaded before a server, so that a test can pass time there. Each line on standard input is a command:
 * a number sets the wall clock ahead or back by that many milliseconds, and `renew` ends six hours.
 */
import { createInterface } from "node:readline";

const [realNow, realSetInterval] = [Date.now, setInterval];
let offsetMs = 0;
let renew;

Date.now = () => realNow() + offsetMs;
globalThis.setInterval = (callback, delayMs, ...rest) => {
  if (delayMs === 6 * 3_600_000) renew = callback;
  return realSetInterval(callback, delayMs, ...rest);
};
createInterface(process.stdin).on("line", (line) => {
  if (line === "renew") renew();
  else offsetMs += Number(line);
});
process.stdin.unref();
