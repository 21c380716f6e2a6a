import { expect, onTestFinished, test, vi } from "vitest";
import { pretendInterfaces } from "../../test/support/host-interfaces.ts";
import { scopeOf } from "./host-interfaces.ts";
import { InterfaceFilter } from "./interface-filter.ts";

const via = { name: "eth0", address: "10.0.0.1", family: "IPv4", internal: false } as const;

test("an address with a label belongs to its interface", () => {
  pretendInterfaces({ eth0: "10.0.0.1/24", "eth0:1": "192.168.7.1/24", eth1: "10.0.1.1/24" });
  for (const each of [via, { ...via, name: "eth0:1", address: "192.168.7.1" }]) {
    const networks = new InterfaceFilter(each);
    expect(networks.isElsewhere("10.0.0.9")).toBe(false);
    expect(networks.isElsewhere("192.168.7.9")).toBe(false);
    expect(networks.isElsewhere("10.0.1.9")).toBe(true);
  }
});

test("on loopback, a sender behind a router is ignored", () => {
  pretendInterfaces({ lo: "127.0.0.1/8", eth0: "10.0.0.1/24" });
  const loopback = { name: "lo", address: "127.0.0.1", family: "IPv4", internal: true } as const;
  expect(new InterfaceFilter(loopback).isElsewhere("192.168.9.9")).toBe(true);
  expect(new InterfaceFilter(loopback).isElsewhere("127.0.0.1")).toBe(false);
  expect(new InterfaceFilter(via).isElsewhere("192.168.9.9")).toBe(false);
});

test("an interface that comes later is known soon", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  pretendInterfaces({ eth0: "10.0.0.1/24" });
  const networks = new InterfaceFilter(via);
  expect(networks.isElsewhere("10.0.1.9")).toBe(false);
  pretendInterfaces({ eth0: "10.0.0.1/24", eth1: "10.0.1.1/24" });
  vi.advanceTimersByTime(2_000);
  expect(networks.isElsewhere("10.0.1.9")).toBe(true);
});

test("senders on the interface's own network cause few listings of the interfaces", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  pretendInterfaces({ eth0: "10.0.0.1/16", eth1: "10.0.1.1/24" });
  const networks = new InterfaceFilter(via);
  expect(networks.isElsewhere("10.0.1.9")).toBe(false);
  pretendInterfaces({ eth0: "10.0.0.1/24", eth1: "10.0.1.1/24" });
  vi.advanceTimersByTime(29_000);
  expect(networks.isElsewhere("10.0.1.9")).toBe(false);
  vi.advanceTimersByTime(1_000);
  expect(networks.isElsewhere("10.0.1.9")).toBe(true);
});

test("on Windows, an IPv6 address names its interface by number", () => {
  const address = { netmask: "", mac: "", internal: false, cidr: null } as const;
  const addresses = [
    { ...address, address: "10.0.0.1", family: "IPv4" },
    { ...address, address: "2001:db8::1", family: "IPv6", scopeid: 0 },
    { ...address, address: "fe80::1", family: "IPv6", scopeid: 12 },
  ] as const;
  expect(scopeOf("Ethernet 2", addresses, "win32")).toBe("12");
  expect(scopeOf("eth0", addresses, "linux")).toBe("eth0");
});
