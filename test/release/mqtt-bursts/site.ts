/** Fills a mosquitto with retained messages, reads them with plexo, reconnects, and prints the outcomes. */
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { connectAsync } from "mqtt";
import { Namespace, Neuron, openGanglion, Plexus, type State } from "plexo";
import { jsonCodec } from "plexo/json";
import { Flag, Reading, routeIn } from "plexo/mqtt";
import { Mosquitto } from "../../support/mosquitto.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";

export interface Installation {
  readonly count: number;
  /** The entities are spread over these. Without any, a route reads the states. */
  readonly platforms: readonly string[];
  readonly stateBytes: number;
  readonly configuration?: string;
}

export interface Outcome {
  /** How many entities had their value when the states were ready. */
  readonly readyCount: number;
  /** How many topics the route had read then. */
  readonly readCount: number;
  readonly isComplete: boolean;
  readonly incidents: readonly string[];
  /** How many were fresh again after a reconnect, or are measurements. */
  readonly renewedCount: number;
}

const given = JSON.parse(process.argv[2] ?? "") as Installation;
const { count, platforms, stateBytes, configuration } = given;
const broker = await Mosquitto.start(await setUpMosquitto(), { configuration });
const device = await connectAsync(broker.url);
const retain = (topic: string, payload: unknown): void => {
  device.publish(topic, JSON.stringify(payload), { retain: true });
};
for (let index = 0; index < count; index++) {
  retain(`state/${index}`, { value: 1, more: "x".repeat(stateBytes) });
  if (platforms.length === 0) continue;
  const [platform, id] = [platforms[index % platforms.length], `node${Math.floor(index / 22)}`];
  retain(`homeassistant/${platform}/${id}/field${index % 22}/config`, {
    state_topic: `state/${index}`,
    command_topic: `command/${index}`,
    value_template: "{{ value_json.value }}",
    ...(platform === "sensor" || platform === "number" ? { unit_of_measurement: "W" } : {}),
    payload_on: "1",
    availability_topic: "gateway",
    // As long as a config of Zigbee2MQTT.
    origin: { name: "Gateway", url: "x".repeat(500) },
    device: { identifiers: [id], name: id },
  });
}
await device.publishAsync("gateway", "online", { retain: true, qos: 1 });
await device.endAsync();

const Value = new Neuron("Value", new Namespace("dev"), jsonCodec<{ id: string; value: 1 }>(), {
  keep: "id",
});
/** Fewer than routes can hold. */
const keptMax = 4_000;
const readIds = new Set<string>();
const route = routeIn("state/{id}", Value, {
  read: (_payload, { id }) => {
    readIds.add(id);
    return Number(id) < keptMax ? { id, value: 1 as const } : undefined;
  },
  presence: { topic: "gateway", online: "online" },
});
const options = platforms.length === 0 ? { routes: [route] } : { discover: true };
const ganglion = await openGanglion(broker.url, { ...options, heartbeatMs: 2_000 });
const plexus = new Plexus({ ganglia: [ganglion] });
const incidents: string[] = [];
plexus.on("incident", ({ kind, message }) => {
  if (kind !== "connection-lost") incidents.push(message);
});
const states: readonly State<{ readonly value: unknown }>[] = [
  plexus.state(Reading),
  plexus.state(Flag),
  plexus.state(Value),
];
const entries = () =>
  states.flatMap((state) => [...state.entries()]).filter(({ value }) => Number(value.value) === 1);
/** A retained measurement stays stale until its next report. */
const arrivedCount = (): number =>
  entries().filter(({ key, isStale }) => !isStale || key.startsWith("sensor/")).length;
const until = async (isDone: () => boolean): Promise<void> => {
  for (let tries = 0; tries < 300 && !isDone(); tries++) await setTimeout(200);
};

const results = await Promise.all(states.map(({ ready }) => ready));
const [readyCount, readCount, reportedCount] = [arrivedCount(), readIds.size, incidents.length];
broker.pause();
await until(() => entries().every(({ isStale }) => isStale));
broker.resume();
const allCount = platforms.length === 0 ? Math.min(count, keptMax) : count;
await until(() => arrivedCount() === allCount || incidents.length > reportedCount);
const isComplete = results.some((each) => each.isComplete);
const outcome: Outcome = {
  readyCount,
  readCount,
  isComplete,
  incidents,
  renewedCount: arrivedCount(),
};
console.log(JSON.stringify(outcome));
await plexus.close();
await broker[Symbol.asyncDispose]();
