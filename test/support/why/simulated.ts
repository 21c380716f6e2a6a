/** Runs `plexo why` on a simulated host. */
import { beforeEach, expect, vi } from "vitest";
import * as firewall from "../../../src/cli/commands/doctor/firewall/check.ts";
import { sleep, useSimulatedHost } from "../simulated/host.ts";
import { findingsOf, topic } from "./network.ts";
import { detailsOf } from "./scene.ts";

/** `why` takes a message that arrived just before its start for an arrival. This is well beyond that. */
const justNowMs = 2_000;

/** The rules of the real firewall do not apply to a simulated host. */
export function useHostWithoutFirewall(): void {
  useSimulatedHost();
  beforeEach(() => void vi.spyOn(firewall, "examineFirewall").mockResolvedValue([]));
}

/** Runs `why` until a finding matches `wanted`. No run until then may report "ok". */
export async function expectFailureWithoutOk(
  urls: readonly string[],
  wanted: RegExp,
): Promise<void> {
  await sleep(justNowMs);
  const states = new Set<string>();
  const lines = async (): Promise<string[]> => {
    const findings = await findingsOf(topic, ...urls);
    for (const { state } of findings) states.add(state);
    return detailsOf(findings);
  };
  await expect.poll(lines, { timeout: 80_000 }).toContainEqual(expect.stringMatching(wanted));
  expect([...states]).not.toContain("ok");
}
