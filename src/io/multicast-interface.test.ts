import dgram from "node:dgram";
import { syncBuiltinESMExports } from "node:module";
import os, { type NetworkInterfaceInfo } from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { findMulticastInterface, lanBesideVirtual } from "./multicast-interface.ts";

const group = "239.255.0.1";

const macAddresses: Readonly<Record<string, string>> = {
  "Wi-Fi": "a4:c3:f0:00:00:01",
  Ethernet: "3c:52:82:00:00:01",
  // The adapter of a guest of Hyper-V, which leads to the LAN.
  "Ethernet 2": "00:15:5d:00:00:02",
  // VirtualBox.
  "Ethernet 3": "0a:00:27:00:00:0b",
  "VMware Network Adapter VMnet8": "00:50:56:c0:00:08",
  "vEthernet (WSL)": "00:15:5d:00:00:03",
  "vEthernet (Default Switch)": "00:15:5d:00:00:04",
  // An external switch has the address of its physical adapter.
  "vEthernet (LAN)": "3c:52:82:00:00:02",
  WireGuard: "00:00:00:00:00:00",
};

/** The interface that a host chooses and the one that it recommends, given those of its two routes. */
async function choose(platform: string, groupRoute: string, defaultRoute: string) {
  const all: Record<string, NetworkInterfaceInfo[]> = {};
  for (const [index, [name, mac]] of Object.entries(macAddresses).entries()) {
    const address = `10.0.${index}.1`;
    all[name] = [{ address, cidr: null, netmask: "", mac, family: "IPv4", internal: false }];
  }
  const createSocket = (): object => {
    let address: string | undefined;
    return {
      connect(_port: number, host: string, done: (error?: Error) => void): void {
        address = all[host === group ? groupRoute : defaultRoute]?.[0]?.address;
        done(address === undefined ? new Error("ENETUNREACH") : undefined);
      },
      address: () => ({ address }),
      once(): void {},
      close(): void {},
    };
  };
  const spies = [
    vi.spyOn(process, "platform", "get").mockReturnValue(platform as NodeJS.Platform),
    vi.spyOn(os, "networkInterfaces").mockReturnValue(all),
    vi.spyOn(dgram, "createSocket").mockImplementation(() => createSocket() as dgram.Socket),
  ];
  syncBuiltinESMExports();
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  });
  const chosen = await findMulticastInterface(undefined, group);
  return [chosen.name, (await lanBesideVirtual(chosen))?.name];
}

test.each([
  "vEthernet (WSL)",
  "vEthernet (Default Switch)",
  "Ethernet 3",
  "VMware Network Adapter VMnet8",
])("Windows keeps the virtual adapter %s, and recommends the default route", async (adapter) => {
  expect(await choose("win32", adapter, "Wi-Fi")).toEqual([adapter, "Wi-Fi"]);
});

test.each([
  ["linux", "vEthernet (WSL)", "Wi-Fi"],
  ["darwin", "vEthernet (WSL)", "Wi-Fi"],
  ["win32", "vEthernet (WSL)", "none"],
  ["win32", "vEthernet (WSL)", "vEthernet (WSL)"],
  ["win32", "vEthernet (WSL)", "WireGuard"],
  ["win32", "Wi-Fi", "WireGuard"],
  ["win32", "Ethernet", "Wi-Fi"],
  ["win32", "Ethernet 2", "Wi-Fi"],
  ["win32", "vEthernet (LAN)", "Wi-Fi"],
])("%s recommends nothing beside %s if the default route is %s", async (platform, used, other) => {
  expect(await choose(platform, used, other)).toEqual([used, undefined]);
});
