/**
 * Many tests provoke incidents that no listener receives, and plexo reports those as process warnings.
 * They go to the console here, so that the reporter shows them only beside a test that failed.
 */
import process from "node:process";

function show(warning: Error): void {
  if (warning.name === "PlexoIncident") console.warn(`${warning.name}: ${warning.message}`);
  else process.stderr.write(`${warning.stack}\n`);
}

// Removes Node's own listener, and that of the previous test file in this worker.
process.removeAllListeners("warning").on("warning", show);
