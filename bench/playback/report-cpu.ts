/** For `node --import`: writes the CPU time in milliseconds to descriptor 3 when the process exits. */
import { writeSync } from "node:fs";
import process from "node:process";

process.on("exit", () => {
  const { user, system } = process.cpuUsage();
  writeSync(3, String((user + system) / 1_000));
});
