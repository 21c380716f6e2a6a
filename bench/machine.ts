import { cpus, release, totalmem, type } from "node:os";
import process from "node:process";

const [cpu] = cpus();
const processors = `${cpus().length} × ${cpu?.model ?? "unknown"}`;

/** A description of this machine, for the reports. */
export const machine: string = `${processors}, ${Math.round(totalmem() / 2 ** 30)} GiB, ${type()} ${release()}, Node ${process.version}`;

/** Names this machine below a table, unless its text already does. */
export function withMachine(table: string): string {
  return table.includes(processors) ? table : `${table}\n\nMeasured on ${processors}.`;
}
