/**
 * The ganglia that pass the suite, by transport. Each group has a test file of its own, so that
 * they are tested in parallel.
 */
import type { Ganglion } from "../../../../src/core/ganglion.ts";
import { InprocGanglion } from "../../../../src/ganglion/inproc.ts";
import type { GanglionOptions } from "../../../../src/ganglion/options.ts";
import { Plexus } from "../../../../src/plexus/plexus.ts";
import type { Capabilities, GanglionWorld } from "../../../../src/testing/ganglion-cases.ts";
import { turn } from "../../../../src/testing/until.ts";
import { BroadcastWorld } from "../../broadcast-world.ts";
import { freePort } from "../../free-port.ts";
import type { GanglionSubject } from "../../ganglion-suite.ts";
import { MemoryWorld } from "../../memory-world.ts";
import { MeshWorld } from "../../mesh-world.ts";
import { MulticastWorld } from "../../multicast-world.ts";
import { oneCurve } from "../../one-curve.ts";
import { PairWorld } from "../../pair-world.ts";
import { PubSubWorld } from "../../pubsub-world.ts";
import { WebSocketWorld } from "../../websocket-world.ts";

const inProcessCapabilities: Capabilities = {
  external: false,
  hearsItself: true,
  reliable: true,
  ordered: true,
  manyPeers: true,
  bringsAll: true,
  carriesIds: false,
  carriesMarks: true,
  carriesTalk: true,
  knowsReceivers: true,
  backPressure: true,
  oneStream: false,
  peersVanish: false,
};

export const pairCapabilities: Capabilities = {
  external: true,
  hearsItself: false,
  reliable: true,
  ordered: true,
  manyPeers: false,
  bringsAll: true,
  carriesIds: true,
  carriesMarks: true,
  carriesTalk: true,
  knowsReceivers: true,
  backPressure: true,
  oneStream: false,
  peersVanish: true,
};

const pubsubCapabilities: Capabilities = {
  ...pairCapabilities,
  manyPeers: true,
  bringsAll: false,
  backPressure: false,
};

const multicastCapabilities: Capabilities = {
  ...pubsubCapabilities,
  oneStream: false,
};

const memoryCapabilities: Capabilities = {
  ...pairCapabilities,
  carriesMarks: false,
  carriesTalk: false,
  oneStream: true,
};

const dropping = { sendQueue: { limit: 1_000, policy: "drop-newest" } } as const;

export const inProcessGanglia: readonly GanglionSubject[] = [
  {
    name: "InprocGanglion",
    capabilities: inProcessCapabilities,
    makeWorld: (capabilities) => worldOfOne(capabilities, (each) => new InprocGanglion(each)),
  },
  {
    name: "Plexus with nothing inside",
    capabilities: inProcessCapabilities,
    makeWorld: (capabilities) => worldOfOne(capabilities, (each) => new Plexus(each)),
  },
];

export const memoryGanglia: readonly GanglionSubject[] = [
  {
    name: "the in-memory pair of the tests",
    capabilities: memoryCapabilities,
    makeWorld: (capabilities) => new MemoryWorld(capabilities),
  },
  {
    name: "the in-memory pair without ids",
    capabilities: { ...memoryCapabilities, carriesIds: false, knowsReceivers: false },
    makeWorld: (capabilities) => new MemoryWorld(capabilities),
  },
  {
    name: "the in-memory pair with a queue that drops",
    capabilities: { ...memoryCapabilities, backPressure: false },
    makeWorld: (capabilities) => new MemoryWorld(capabilities, dropping),
  },
  {
    name: "an in-memory pair that loses messages",
    capabilities: { ...memoryCapabilities, reliable: false },
    makeWorld: (capabilities) => new MemoryWorld(capabilities, { habits: ["loses"] }),
  },
  {
    name: "an in-memory pair on which messages overtake each other, and which no peer leaves",
    capabilities: { ...memoryCapabilities, ordered: false, peersVanish: false },
    makeWorld: (capabilities) => new MemoryWorld(capabilities, { habits: ["overtakes"] }),
  },
  {
    name: "a loose in-memory pair",
    capabilities: {
      ...memoryCapabilities,
      reliable: false,
      ordered: false,
      bringsAll: false,
      carriesIds: false,
      backPressure: false,
      oneStream: false,
    },
    makeWorld: (capabilities) =>
      new MemoryWorld(capabilities, { ...dropping, habits: ["loses", "overtakes", "spares"] }),
  },
];

export const pairGanglia: readonly GanglionSubject[] = [
  {
    name: "PairGanglion",
    capabilities: pairCapabilities,
    makeWorld: (capabilities) => new PairWorld(capabilities),
  },
  {
    name: "PairGanglion at a path",
    capabilities: pairCapabilities,
    isVariant: true,
    needs: "Unix-domain sockets",
    makeWorld: (capabilities) => new PairWorld(capabilities, "ipc"),
  },
  {
    name: "PairGanglion with CURVE",
    capabilities: pairCapabilities,
    isVariant: true,
    makeWorld: async (capabilities) =>
      new PairWorld(capabilities, "tcp", { curve: await oneCurve() }),
  },
];

export const pubsubGanglia: readonly GanglionSubject[] = [
  {
    name: "PubSubGanglion",
    capabilities: pubsubCapabilities,
    makeWorld: (capabilities) => new PubSubWorld(capabilities),
  },
  {
    name: "PubSubGanglion at a path",
    capabilities: pubsubCapabilities,
    isVariant: true,
    needs: "Unix-domain sockets",
    makeWorld: (capabilities) => new PubSubWorld(capabilities, "ipc"),
  },
  {
    name: "PubSubGanglion with CURVE",
    capabilities: pubsubCapabilities,
    isVariant: true,
    makeWorld: async (capabilities) =>
      new PubSubWorld(capabilities, "tcp", { curve: await oneCurve() }),
  },
];

export const meshGanglia: readonly GanglionSubject[] = [
  {
    name: "MeshGanglion",
    capabilities: { ...pubsubCapabilities, backPressure: true },
    makeWorld: (capabilities) => new MeshWorld(capabilities),
  },
  {
    name: "MeshGanglion with a key",
    capabilities: { ...pubsubCapabilities, backPressure: true },
    isVariant: true,
    only: /close|closing|block|bytes|order|flush|vanish/,
    makeWorld: (capabilities) => new MeshWorld(capabilities, new Uint8Array(32).fill(7)),
  },
];

export const customGanglia: readonly GanglionSubject[] = [
  {
    name: "CustomGanglion over a BroadcastChannel",
    capabilities: {
      ...pairCapabilities,
      manyPeers: true,
      knowsReceivers: false,
      backPressure: false,
      oneStream: false,
    },
    makeWorld: (capabilities) => new BroadcastWorld(capabilities),
  },
];

export const multicastGanglia: readonly GanglionSubject[] = [
  {
    name: "MulticastGanglion",
    capabilities: multicastCapabilities,
    reordersTypes: true,
    makeWorld: async (capabilities) => new MulticastWorld(capabilities, await freePort()),
  },
];

export const webSocketGanglia: readonly GanglionSubject[] = [
  {
    name: "WebSocket server with clients",
    capabilities: pubsubCapabilities,
    makeWorld: (capabilities) => WebSocketWorld.open(capabilities, "server first"),
  },
  {
    name: "WebSocket clients of one server",
    capabilities: pubsubCapabilities,
    differsIn: /its id counts the sender's|`ready` with a number of|waiting for receivers ends/,
    makeWorld: (capabilities) => WebSocketWorld.open(capabilities, "clients only"),
  },
];

export const allGanglia: readonly GanglionSubject[] = [
  ...inProcessGanglia,
  ...memoryGanglia,
  ...pairGanglia,
  ...pubsubGanglia,
  ...meshGanglia,
  ...customGanglia,
  ...multicastGanglia,
  ...webSocketGanglia,
];

/** A world within the process, in which all peers are one ganglion. */
function worldOfOne(
  capabilities: Capabilities,
  open: (options: GanglionOptions) => Ganglion,
): GanglionWorld {
  let ganglion: Ganglion | undefined;
  return {
    capabilities,
    peer: (options = {}) => {
      ganglion ??= open(options);
      return Promise.resolve(ganglion);
    },
    // Everything happens at once, except for later work of reactants, which takes one turn.
    settle: turn,
    close: async () => ganglion?.close(),
  };
}
