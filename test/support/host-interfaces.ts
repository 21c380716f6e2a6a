/** Lets the system list other interfaces than it has, until the end of the test. */
import { syncBuiltinESMExports } from "node:module";
import os, { type NetworkInterfaceInfo } from "node:os";
import { onTestFinished, vi } from "vitest";

/** @param addresses One address of each interface, with the length of its network's prefix, or "". */
export function pretendInterfaces(addresses: Readonly<Record<string, string>>): void {
  const all: Record<string, NetworkInterfaceInfo[]> = {};
  for (const [name, cidr] of Object.entries(addresses)) {
    const [address = ""] = cidr.split("/");
    const internal = name === "lo";
    all[name] =
      cidr === "" ? [] : [{ address, cidr, netmask: "", mac: "", family: "IPv4", internal }];
  }
  const list = vi.spyOn(os, "networkInterfaces").mockReturnValue(all);
  syncBuiltinESMExports();
  onTestFinished(() => {
    list.mockRestore();
    syncBuiltinESMExports();
  });
}
