/** Preloaded into a Node process, whose machine then seems to have booted when the process started. */
import os from "node:os";
import process from "node:process";

os.uptime = () => process.uptime();
