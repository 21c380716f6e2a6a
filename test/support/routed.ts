/** Routes in a real plexus, with a clock and a broker connection that the test controls. */
import { readFileSync } from "node:fs";
import { InprocGanglion } from "../../src/ganglion/inproc.ts";
import { routesAdapter } from "../../src/ganglion/mqtt/routes/adapter.ts";
import { ManualClock } from "../zmtp/manual-clock.ts";
import { quietPlexus } from "./wired.ts";

/** The sample messages of the devices whose names begin with `name`. */
export function samplesOf(name) {
  const { devices } = JSON.parse(readFileSync("test/golden/mqtt-devices.json", "utf8"));
  return devices.filter((each) => each.name.startsWith(name)).flatMap(({ messages }) => messages);
}

/** The values of a state by key. A stale one is wrapped, as `{ stale: value }`. */
export function contentsOf(state, pick = (value) => value) {
  const shown = ({ value, isStale }) => (isStale ? { stale: pick(value) } : pick(value));
  return Object.fromEntries([...state.entries()].map((entry) => [entry.key, shown(entry)]));
}

function matches(filter, topic) {
  const [wanted, levels] = [filter.split("/"), topic.split("/")];
  if (wanted.at(-1) === "#") wanted.pop();
  else if (levels.length > wanted.length) return false;
  return wanted.every((level, at) => at < levels.length && ["+", levels[at]].includes(level));
}

export function startRoutes(routes, options = {}) {
  const ganglion = new InprocGanglion();
  const plexus = quietPlexus({ ganglia: [ganglion], ...options });
  const clock = new ManualClock();
  const subscriptions = new Set();
  const watchers = new Set();
  const [published, incidents, dropped] = [[], [], {}];
  const broker = {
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
  const adapter = routesAdapter(
    routes,
    clock,
  )({
    broker,
    sender: plexus.senderFor(ganglion),
    dropped(reason, cause) {
      dropped[reason] = (dropped[reason] ?? 0) + 1;
      if (cause !== undefined) incidents.push(cause.message);
    },
    report: ({ message }) => incidents.push(message),
  });
  const deliver = (topic, given, isReplay) => {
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
    published,
    incidents,
    dropped,
    send: (topic, payload) => deliver(topic, payload, false),
    replay: (topic, payload) => deliver(topic, payload, true),
    setConnected(isConnected) {
      broker.isConnected = isConnected;
      for (const watcher of watchers) watcher(isConnected);
    },
    /** What a new state of the neuron holds. */
    async kept(neuron, pick) {
      const state = plexus.state(neuron);
      await state.ready;
      const contents = contentsOf(state, pick);
      state.close();
      return contents;
    },
  };
}
