/** Checks what `plexo why` reports before and after a test plants a failure. */
import type { TestContext } from "vitest";
import { findingsOf, topic } from "./network.ts";
import { detailsOf } from "./scene.ts";

export const patience = { timeout: 80_000 };

export async function expectOk({ expect }: TestContext, urls: readonly string[]): Promise<void> {
  await expect
    .poll(() => findingsOf(topic, ...urls), patience)
    .toContainEqual(expect.objectContaining({ cause: "arrives", state: "ok" }));
}

/** Runs `why` until a finding matches `wanted`. No run until then may report "ok". */
export async function expectFailure(
  { expect }: TestContext,
  urls: readonly string[],
  wanted: RegExp,
): Promise<void> {
  const states = new Set<string>();
  const lines = async (): Promise<string[]> => {
    const findings = await findingsOf(topic, ...urls);
    for (const { state } of findings) states.add(state);
    return detailsOf(findings);
  };
  await expect.poll(lines, patience).toContainEqual(expect.stringMatching(wanted));
  expect([...states]).not.toContain("ok");
}
