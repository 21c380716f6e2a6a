/** Starts programs, and checks what `plexo why` reports before and after a test plants a failure. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "vitest";
import { findingsOf, topic } from "./network.ts";
import { detailsOf, type Scene } from "./scene.ts";

export const patience = { timeout: 80_000 };

/**
 * A run that reports "ok" watches for at least a second. So the last message before a failure can
 * arrive during one run, and still be recent at the start of the next.
 */
const lateOkCountMax = 2;

export async function expectOk({ expect }: TestContext, urls: readonly string[]): Promise<void> {
  await expect
    .poll(() => findingsOf(topic, ...urls), patience)
    .toContainEqual(expect.objectContaining({ cause: "arrives", state: "ok" }));
}

/** Runs `why` until a finding matches `wanted`, and none is "ok". */
export async function expectFailure(
  { expect }: TestContext,
  urls: readonly string[],
  wanted: RegExp,
): Promise<void> {
  let okCount = 0;
  const lines = async (): Promise<string[]> => {
    const findings = await findingsOf(topic, ...urls);
    if (!findings.some(({ state }) => state === "ok")) return detailsOf(findings);
    okCount += 1;
    return ["ok"];
  };
  await expect.poll(lines, patience).toContainEqual(expect.stringMatching(wanted));
  expect(okCount).toBeLessThanOrEqual(lateOkCountMax);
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
