/** Starts programs, and checks what `plexo why` reports before and after a test plants a failure. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "vitest";
import { sleep } from "../simulated/clock.ts";
import { findingsOf, topic } from "./network.ts";
import { detailsOf, type Scene } from "./scene.ts";

export const patience = { timeout: 80_000 };

/** `why` takes a message that arrived just before its start for an arrival. This is well beyond that. */
const justNow = { stepCount: 40, stepMs: 50 };

export async function expectOk({ expect }: TestContext, urls: readonly string[]): Promise<void> {
  await expect
    .poll(() => findingsOf(topic, ...urls), patience)
    .toContainEqual(expect.objectContaining({ cause: "arrives", state: "ok" }));
}

/** Runs `why` until a finding matches `wanted`. No run until then may report "ok". */
export async function expectFailure(
  { expect }: Pick<TestContext, "expect">,
  urls: readonly string[],
  wanted: RegExp,
): Promise<void> {
  // In steps, so that a pause of this process, in which it reads no messages, counts as only one.
  for (let count = 0; count < justNow.stepCount; count++) await sleep(justNow.stepMs);
  const states = new Set<string>();
  const lines = async (): Promise<string[]> => {
    const findings = await findingsOf(topic, ...urls);
    for (const { state } of findings) states.add(state);
    return detailsOf(findings);
  };
  await expect.poll(lines, patience).toContainEqual(expect.stringMatching(wanted));
  expect([...states]).not.toContain("ok");
}

/** Starts `cellar`, which sends steadily, or `office`, which listens. */
export async function start(scene: Scene, name: string, ...ways: Parameters<Scene["open"]>[1]) {
  const program = await scene.open(name, ways);
  const Temperature = scene.neuron("Temperature");
  if (name === "cellar") scene.repeat(() => program.plexus.transmit(Temperature, 11));
  else program.plexus.react(Temperature, () => {});
  return program;
}

/** Writes a file that only this user can read, and returns its path for a URL. */
export function keyFile(scene: Scene, ...lines: readonly string[]): string {
  const folder = mkdtempSync(join(tmpdir(), "plexo-why-"));
  scene.atEnd(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "key"), lines.join("\n"), { mode: 0o600 });
  return encodeURIComponent(join(folder, "key"));
}
