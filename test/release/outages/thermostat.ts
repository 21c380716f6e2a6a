/** The thermostat of docs/python.md on a simulated tank. Only its tank, server and token file differ. */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Installation, Program } from "../../services/outages/installation.ts";
import { pythonClientEnv, setUpPythonClient } from "../../support/set-up/python-client.ts";
import { printed } from "./readings.ts";

interface TankState {
  readonly celsius: number;
  readonly isCooling: boolean;
}

function snippetWith(text: string): string {
  const blocks = readFileSync("docs/python.md", "utf8").matchAll(/```\w+\n(.*?)```/gs);
  const snippet = Array.from(blocks, ([, code]) => code).find((code) => code.includes(text));
  if (snippet === undefined) throw new Error(`the page has no snippet with ${text}`);
  return snippet;
}

export function installThermostat({ folder, clientUrl }: Installation): void {
  const types = snippetWith("SetPoint = ")
    .replace("ws://127.0.0.1:5590", clientUrl)
    .replace("admin.token", "token");
  writeFileSync(join(folder, "brewery.py"), types);
  copyFileSync("test/release/outages/programs/hardware.py", join(folder, "hardware.py"));
}

export async function startThermostat(
  brewery: Installation,
  tank: string,
  celsius: number,
): Promise<Program> {
  const { python } = await setUpPythonClient();
  const file = join(brewery.folder, `thermostat-${tank}.py`);
  writeFileSync(file, snippetWith("from hardware").replaceAll('"A"', `"${tank}"`));
  const env = { ...pythonClientEnv, START_CELSIUS: `${celsius}` };
  return brewery.start("cellar", [python, "-Bu", file], env);
}

export const statesOf = (thermostat: Program): TankState[] => printed<TankState>(thermostat);

/** Waits until the cooler runs, and then stops at the first reading that has reached `celsius`. */
export async function expectCoolsTo(thermostat: Program, celsius: number): Promise<void> {
  const start = statesOf(thermostat).length;
  // The cooler takes half a degree for each reading.
  const stops = () =>
    statesOf(thermostat)
      .slice(start)
      .filter(({ isCooling }, at, all) => isCooling && all[at + 1]?.isCooling === false)
      .map((state) => Math.ceil(2 * state.celsius) / 2);
  await expect.poll(stops).toContain(celsius);
}

export async function expectWarmsTo(thermostat: Program, celsius: number): Promise<void> {
  await expect.poll(() => statesOf(thermostat).at(-1)?.celsius).toBeGreaterThanOrEqual(celsius);
}
