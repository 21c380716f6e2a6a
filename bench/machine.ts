import { cpus, release, totalmem, type } from "node:os";
import process from "node:process";

const [cpu] = cpus();
const processors = `${cpus().length} × ${cpu?.model ?? "unknown"}`;

/** A description of this machine, for the reports. */
export const machine: string = `${processors}, ${Math.round(totalmem() / 2 ** 30)} GiB, ${type()} ${release()}, Node ${process.version}`;
