/** Runs before each test file. Files share a worker, so this gives each the state of a new process. */
import process from "node:process";
import fc from "fast-check";
import { vi } from "vitest";
import { durableNeuronListeners, durableNeurons } from "../../../src/core/neuron.ts";
import { cancelAllTimers } from "../../../src/io/due-timers.ts";
import { resetThrottling } from "../../../src/io/throttling.ts";
import { resetWarnings } from "../../../src/io/unhandled-incidents.ts";

vi.useRealTimers();
vi.unstubAllGlobals();
vi.unstubAllEnvs();
cancelAllTimers();
resetThrottling();
resetWarnings();
durableNeurons.clear();
durableNeuronListeners.clear();

// Properties are tried with the same values in every run, unless TEST_SEED asks for others.
fc.configureGlobal({ seed: Number(process.env["TEST_SEED"] ?? 1) });

// Many tests provoke incidents that no listener receives, and plexo reports those as process warnings.
// They go to the console, so that the reporter shows them only beside a test that failed. This removes
// Node's own listener, and that of the previous file.
process.removeAllListeners("warning").on("warning", (warning) => {
  if (warning.name === "PlexoIncident") console.warn(`${warning.name}: ${warning.message}`);
  else process.stderr.write(`${warning.stack}\n`);
});
