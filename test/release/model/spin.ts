/** Runs Spin on the model: creates a verifier for one check, compiles it, and runs its search. */
import { mkdirSync, rmSync } from "node:fs";
import { relative, resolve } from "node:path";
import { run } from "../../support/set-up/process.ts";
import type { Check, Expected } from "./checks.ts";
import { type PanResult, readPanResult } from "./pan-result.ts";

const model = "test/release/model/address-agreement.pml";
/** To optimise a verifier takes longer than most searches that end at the first broken property. */
const optimisations: Readonly<Record<Expected, string>> = {
  holds: "-O2",
  needless: "-O1",
  reached: "-O0",
  refuted: "-O0",
};
/** Far longer than any run. If a run is longer, the search is reported as incomplete. */
const depthMax = 100_000;

export interface SpinResult extends PanResult {
  readonly seconds: number;
  /**
   * The command that shows the run that led to `violated`, as long as the folder of the check exists.
   */
  readonly replay: string;
}

/**
 * Searches all states of one check, in a separate folder.
 * @param memoryMbMax The search is cut short when it uses this much memory.
 * @throws {Error} (rejects) if Spin, the compiler or the verifier cannot be run.
 */
export async function searchAll(check: Check, memoryMbMax: number): Promise<SpinResult> {
  const folder = folderOf(check);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const path = relative(folder, model);
  const defines = check.defines.map((define) => `-D${define}`);
  await run("spin", ["-a", ...defines, path], { cwd: folder });
  // Checks only assertions (SAFETY). All variables are shared, so partial order reduction would have no
  // effect (NOREDUCE). States are stored as they are (NOCOMP): to shorten them saves 5 % of the memory, and costs a
  // tenth of the time. Spin's code has unused parts, so there are no warnings (-w).
  const flags = [
    optimisations[check.expected],
    "-w",
    "-DSAFETY",
    "-DNOREDUCE",
    "-DNOCOMP",
    `-DMEMLIM=${memoryMbMax}`,
  ];
  await run("gcc", [...flags, "-o", "pan", "pan.c"], { cwd: folder });
  const startedMs = performance.now();
  const text = await run(resolve(folder, "pan"), [`-m${depthMax}`, "-n"], { cwd: folder });
  const seconds = (performance.now() - startedMs) / 1000;
  const quoted = defines.map((define) => `'${define}'`).join(" ");
  const replay = `cd ${folder} && spin -k address-agreement.pml.trail -p ${quoted} ${path}`;
  return { ...readPanResult(text), seconds, replay };
}

/**
 * Removes the files of a search, some hundred kilobytes, which are useful only after an unexpected
 * result.
 */
export function tidyUp(check: Check): void {
  rmSync(folderOf(check), { recursive: true, force: true });
}

function folderOf({ name }: Check): string {
  return `.cache/model/${name.replaceAll(/\W+/g, "-")}`;
}
