import { expect, test } from "vitest";
import type { NetworkNode } from "../network.ts";
import { transportsBetween } from "./paths.ts";

function nodeOn(transport: string): NetworkNode {
  const facts = { name: "", host: "", version: "", runtime: "", typeCount: 0 };
  return { ...facts, id: transport, transports: [transport], links: [{}] };
}

test.each([
  ["mqtt://hall:1883", "mqtt://hall:1883?client=a", true],
  ["mqtt://hall:1883", "mqtt://cellar:1883", false],
  ["mqtt://hall:1883", "nats://hall:1883", false],
  ["multicast://239.255.0.0/16:5560?interface=lo", "multicast://239.255.0.0/16:5560", true],
  ["multicast://239.255.0.0/16:5560", "multicast://239.255.0.0/16:5561", false],
  ["nats://hall:4222", "nats://cellar:4222", true],
  ["uplink", "mqtt://hall:1883", true],
])("whether %s and %s are one network: %s", (one, other, isSame) => {
  expect(transportsBetween(nodeOn(one), nodeOn(other))).toEqual(isSame ? [one] : []);
});
