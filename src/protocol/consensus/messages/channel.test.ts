import { expect, test } from "vitest";
import { reservedCount } from "../address-space.ts";
import { agreementChannels, channelOf } from "./channel.ts";

test("seven channels use the first reserved addresses, six of them the same as in pyplexo 1.0.0", () => {
  expect(agreementChannels.map(({ kind, offset, topic }) => [offset, kind, topic])).toEqual([
    [0, "heartbeat", "dev.plexo.PlexoHeartbeat.capnp"],
    [1, "preparation", "dev.plexo.PlexoPreparation.capnp"],
    [2, "promise", "dev.plexo.PlexoPromise.capnp"],
    [3, "rejection", "dev.plexo.PlexoRejection.capnp"],
    [4, "proposal", "dev.plexo.PlexoProposal.capnp"],
    [5, "approval", "dev.plexo.PlexoApproval.capnp"],
    [6, "assignment", "dev.plexo.PlexoAssignment.capnp"],
  ]);
  expect(agreementChannels.length).toBeLessThanOrEqual(reservedCount);
});

test("every kind of message has a channel", () => {
  for (const channel of agreementChannels) expect(channelOf(channel.kind)).toBe(channel);
});
