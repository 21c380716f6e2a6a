/** Runs `plexo why` on a simulated host. */
import { beforeEach, vi } from "vitest";
import * as firewall from "../../../src/cli/commands/doctor/firewall/check.ts";
import { useSimulatedHost } from "../simulated/host.ts";

/** The rules of the real firewall do not apply to a simulated host. */
export function useHostWithoutFirewall(): void {
  useSimulatedHost();
  beforeEach(() => void vi.spyOn(firewall, "examineFirewall").mockResolvedValue([]));
}
