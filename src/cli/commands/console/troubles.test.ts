import { EventEmitter } from "node:events";
import { expect, test } from "vitest";
import { TransportTroubles } from "./troubles.ts";

test.each([
  ["peer-silent", []],
  ["peers-silent", ["multicast://: silence"]],
])("the incident %s gives the troubles %j", (code, expected) => {
  const [plexus, ganglion] = [new EventEmitter(), "multicast://"];
  const troubles = new TransportTroubles(plexus);
  troubles.watch([{ name: ganglion }]);
  plexus.emit("incident", { kind: "connection-lost", code, ganglion, message: "silence" });
  expect(troubles.current).toEqual(expected);
});
