/** Plexuses joined over TCP, by connections that a test can break as a crash would. */
import { onTestFinished } from "vitest";
import type { State } from "../../src/core/state.ts";
import { PairGanglion } from "../../src/ganglion/pair/index.ts";
import { PubSubGanglion } from "../../src/ganglion/pubsub/index.ts";
import { Plexus, type PlexusOptions } from "../../src/plexus/plexus.ts";
import { untilChanged } from "../../src/testing/ganglion/until-changed.ts";
import { until } from "../../src/testing/until.ts";
import { addressOf, anyPort } from "./pubsub-nodes.ts";
import { Relay } from "./relay.ts";

export function quietPlexus(options: PlexusOptions = {}): Plexus {
  const plexus = new Plexus(options);
  plexus.on("incident", () => {});
  // Only this close is hasty. A test that closes a plexus itself may expect its last messages.
  onTestFinished(() => plexus.close({ lingerMs: options.lingerMs ?? 200 }));
  return plexus;
}

export interface Wire {
  /** Resolves when both ends of a pair know each other. Until then, the first plexus has no peer to ask. */
  connected(): Promise<void>;
  /** Breaks the connection, and refuses new ones. */
  cut(): void;
  restore(): void;
  /** Holds up all data, but both ends stay connected. */
  stall(): void;
  resume(): void;
}

/** Connects two plexuses. With pub/sub, the first one publishes. */
export async function wire(
  first: Pick<Plexus, "infuse">,
  second: Pick<Plexus, "infuse">,
  transport: "pair" | "pubsub" = "pair",
): Promise<Wire> {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const isPair = transport === "pair";
  const bound = isPair
    ? new PairGanglion({ bind: anyPort })
    : new PubSubGanglion({ bind: anyPort });
  first.infuse(bound);
  await bound.opened;
  const target = addressOf(bound);
  relay.target = target;
  const retry = { retryMinMs: 10, retryMaxMs: 50 };
  const dialing = isPair
    ? new PairGanglion({ connect: relay.address, ...retry })
    : new PubSubGanglion({ peers: [relay.address], ...retry });
  second.infuse(dialing);
  const hasPeer = (end: object): boolean => end instanceof PairGanglion && end.remote !== undefined;
  return {
    connected: () => until("the pair is connected", () => [bound, dialing].every(hasPeer)),
    cut: () => {
      relay.target = undefined;
      relay.cut();
    },
    restore: () => {
      relay.target = target;
    },
    stall: () => relay.stall(),
    resume: () => relay.resume(),
  };
}

/** Resolves when a key has a value that is stale for this reason, or else fresh. */
export function untilStatus(state: State<unknown>, key: string, status: string): Promise<void> {
  return untilChanged(state, () => {
    const entry = state.entry(key);
    return entry !== undefined && (entry.stale?.reason ?? "fresh") === status;
  });
}
