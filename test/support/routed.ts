/** Routes in a real plexus, with a clock and a broker connection that the test controls. */

import { dropIncident, type Incident } from "../../src/core/incident.ts";
import type { Neuron } from "../../src/core/neuron.ts";
import type { State, StateEntry } from "../../src/core/state.ts";
import type { Broker, BrokerMessage, DeviceAdapter } from "../../src/devices/host.ts";
import { routesAdapter } from "../../src/devices/routes/adapter.ts";
import { type FirmwareOptions, firmwaresOf } from "../../src/devices/routes/devices/firmwares.ts";
import type { Route } from "../../src/devices/routes/index.ts";
import { IncidentRateLimiter } from "../../src/ganglion/incident-rate-limiter.ts";
import { InprocGanglion } from "../../src/ganglion/inproc.ts";
import type { PlexusOptions } from "../../src/plexus/plexus.ts";
import { quietPlexus } from "./wired.ts";
import { ManualClock } from "./zmtp/manual-clock.ts";

/** The values of a state by key. A stale one is wrapped, as `{ stale: value }`. */
export function contentsOf<T>(state: State<T>, pick = (value: T): unknown => value) {
  const shown = ({ value, isStale }: StateEntry<T>) =>
    isStale ? { stale: pick(value) } : pick(value);
  return Object.fromEntries([...state.entries()].map((entry) => [entry.key, shown(entry)]));
}

function matches(filter: string, topic: string): boolean {
  const [wanted, levels] = [filter.split("/"), topic.split("/")];
  if (wanted.at(-1) === "#") wanted.pop();
  else if (levels.length > wanted.length) return false;
  return wanted.every((level, at) => at < levels.length && ["+", levels[at]].includes(level));
}

export function startRoutes(routes: readonly Route[], options: PlexusOptions = {}) {
  return startAdapter((clock) => routesAdapter(routes, clock), options);
}

export function startDevices(devices: FirmwareOptions = {}, staleAfterMs = Infinity) {
  return startAdapter((clock) => routesAdapter([], clock, staleAfterMs, firmwaresOf(devices)));
}

export function startAdapter(
  make: (clock: ManualClock) => DeviceAdapter,
  options: PlexusOptions = {},
) {
  const ganglion = new InprocGanglion();
  const plexus = quietPlexus({ ganglia: [ganglion], ...options });
  const clock = new ManualClock();
  const subscriptions = new Set<{ filter: string; listener: (message: BrokerMessage) => void }>();
  const watchers = new Set<(isConnected: boolean) => void>();
  const published: [topic: string, payload: string][] = [];
  const incidents: string[] = [];
  /** What passes a ganglion's rate limit. */
  const limited: Incident[] = [];
  const limiter = new IncidentRateLimiter((incident) => limited.push(incident), new ManualClock());
  const dropped: Record<string, number> = {};
  const broker: Broker & { isConnected: boolean } = {
    isConnected: true,
    subscribe(filter, listener) {
      const subscription = { filter, listener };
      subscriptions.add(subscription);
      return { ready: Promise.resolve(), close: () => subscriptions.delete(subscription) };
    },
    async publish(topic, payload) {
      if (!broker.isConnected) throw new Error("not connected");
      published.push([topic, Buffer.from(payload).toString()]);
    },
    onConnection(listener) {
      watchers.add(listener);
      return () => watchers.delete(listener);
    },
  };
  const adapter = make(clock)({
    broker,
    sender: plexus.senderFor(ganglion),
    dropped(reason, cause) {
      dropped[reason] = (dropped[reason] ?? 0) + 1;
      if (cause === undefined) return;
      incidents.push(cause.message);
      limiter.report(dropIncident(reason, 1, cause));
    },
    report(incident) {
      incidents.push(incident.message);
      limiter.report(incident);
    },
  });
  const deliver = (topic: string, given: unknown, isReplay: boolean) => {
    const isRaw = typeof given === "string" || given instanceof Uint8Array;
    const payload = Buffer.from(isRaw ? given : JSON.stringify(given));
    for (const { filter, listener } of subscriptions) {
      if (matches(filter, topic)) listener({ topic, payload, isReplay });
    }
  };
  return {
    plexus,
    clock,
    adapter,
    broker,
    published,
    incidents,
    limited,
    limiter,
    dropped,
    send: (topic: string, payload: unknown) => deliver(topic, payload, false),
    replay: (topic: string, payload: unknown) => deliver(topic, payload, true),
    setConnected: (isConnected: boolean) => {
      broker.isConnected = isConnected;
      for (const watcher of watchers) watcher(isConnected);
    },
    /** What a new state of the neuron holds. */
    kept: async <T>(neuron: Neuron<T>, pick?: (value: T) => unknown) => {
      const state = plexus.state(neuron);
      await state.ready;
      const contents = contentsOf(state, pick);
      state.close();
      return contents;
    },
  };
}
