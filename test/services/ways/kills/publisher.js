/** A plexus in its own process, so that a test can kill it. Its argument is a URL. */
import process from "node:process";
import { Plexus } from "plexo";
import { serveCalls } from "../settings/programs/calls.js";

const plexus = await Plexus.open(process.argv[2]);
/** @type {string[]} */
const drops = [];
plexus.on("incident", ({ kind, message }) => {
  if (kind === "dropped") drops.push(message);
});

serveCalls({
  transmit: (topic, reading, options) =>
    plexus.transmitRaw(topic, Buffer.from(JSON.stringify(reading)), options),
  flush: (timeoutMs) => plexus.flush({ signal: AbortSignal.timeout(timeoutMs) }),
  close: (lingerMs) => plexus.close({ lingerMs }).then(() => drops),
});
