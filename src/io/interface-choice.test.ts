import { expect, test } from "vitest";
import { pretendInterfaces } from "../../test/support/host-interfaces.ts";
import { InterfaceChoice, type PeerReach, reachOf } from "./interface-choice.ts";
import type { MulticastInterface } from "./multicast-interface.ts";

function via(name: string): MulticastInterface {
  return { name, address: "192.0.2.1", family: "IPv4", internal: name === "lo" };
}

/** @param up The available interfaces. The first has the route. */
function poll(
  choice: InterfaceChoice,
  name: string,
  peers: PeerReach,
  up: readonly string[] = ["eth0", "wlan0"],
): string {
  const current = via(name);
  const available = up.map(via);
  choice.observe(current, peers);
  const decision = choice.decide({ nowMs: 0, current, peers, available, preferred: available[0] });
  return decision === undefined ? "stay" : `${decision.action} ${decision.other.name}`;
}

test.each([
  ["remote", "none", "move eth0"],
  ["remote", "local", "move eth0"],
  ["remote", "remote", "report eth0"],
  ["local", "none", "move eth0"],
  ["local", "local", "move eth0"],
  ["local", "remote", "stay"],
  ["none", "none", "move eth0"],
  ["none", "local", "report eth0"],
  ["none", "remote", "stay"],
] as const)(
  "with peers %s before an outage and %s on the substitute: %s",
  (before, now, result) => {
    const choice = new InterfaceChoice([]);
    expect(poll(choice, "eth0", before)).toBe("stay");
    expect(poll(choice, "wlan0", now, ["wlan0"])).toBe("stay");
    expect(poll(choice, "wlan0", now)).toBe(result);
  },
);

test("a node returns to its peers without the route, and stays while they restart", () => {
  const choice = new InterfaceChoice([]);
  poll(choice, "eth0", "remote");
  expect(poll(choice, "wlan0", "none", ["wlan0", "eth0"])).toBe("move eth0");
  expect(poll(choice, "eth0", "none", ["wlan0", "eth0"])).toBe("report wlan0");
});

test("a VPN that takes the route is reported once, and moves no node", () => {
  const choice = new InterfaceChoice([]);
  const results = (["none", "none", "remote", "none"] as const).map((peers) =>
    poll(choice, "eth0", peers, ["tun0", "eth0"]),
  );
  expect(results).toEqual(["report tun0", "stay", "stay", "stay"]);
});

test("a node that started during an outage moves when it is alone, and does not move back", () => {
  const choice = new InterfaceChoice(["eth0"]);
  expect(poll(choice, "wlan0", "local")).toBe("report eth0");
  expect(poll(choice, "wlan0", "none")).toBe("move eth0");
  expect(poll(choice, "eth0", "none")).toBe("stay");
});

test.each([
  [-10_000, "stay"],
  [-1_000, "move eth0"],
  [6_000, "move eth0"],
  [60_000, "stay"],
])("a local peer falls silent %i ms after the link came up: %s", (silenceMs, result) => {
  const choice = new InterfaceChoice(["eth0"]);
  poll(choice, "wlan0", "local");
  choice.localPeerFellSilent(silenceMs);
  expect(poll(choice, "wlan0", "local")).toBe(result);
});

test.each([
  [[], "none"],
  [["192.0.2.1"], "local"],
  [["192.0.2.1", "192.0.2.9"], "remote"],
  [["198.51.100.9"], "none"],
])("only peers on the interface's own network count: %j is %s", (hosts, reach) => {
  pretendInterfaces({ wlan0: "192.0.2.1/24", eth0: "198.51.100.1/24" });
  expect(reachOf(hosts, via("wlan0"), [])).toBe(reach);
});

test("peers on loopback do not draw a node back", () => {
  const choice = new InterfaceChoice([]);
  poll(choice, "lo", "local", ["lo"]);
  expect(poll(choice, "eth0", "none", ["eth0", "lo"])).toBe("stay");
});
