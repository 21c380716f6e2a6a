/** A mosquitto with devices that announce themselves, and a program that discovers them. */
import { Buffer } from "node:buffer";
import { connectAsync } from "mqtt";
import { expect, onTestFinished } from "vitest";
import { Entity, Flag, Reading, Text } from "../../../src/brokers/mqtt/index.ts";
import { type Neuron, openGanglion } from "../../../src/index.ts";
import type { Mosquitto } from "../../support/mosquitto.ts";
import { quietPlexus } from "../../support/wired.ts";
import { startMosquitto } from "./broker.ts";

export function expectSoon(read: () => unknown) {
  return expect.poll(read, { interval: 10 });
}

/** A client that speaks MQTT 3.1.1, as most devices do. */
export async function connectDevices({ url }: Mosquitto) {
  const client = await connectAsync(url, { protocolVersion: 4, reconnectPeriod: 0 });
  client.on("error", () => {});
  onTestFinished(() => client.endAsync(true));
  const send = (topic: string, payload: unknown, retain = false) => {
    const isRaw = typeof payload === "string" || Buffer.isBuffer(payload);
    return client.publishAsync(topic, isRaw ? payload : JSON.stringify(payload), {
      qos: 1,
      retain,
    });
  };
  return {
    send,
    retain: (topic: string, payload: unknown) => send(topic, payload, true),
    announce: (path: string, config: unknown) => send(`homeassistant/${path}/config`, config, true),
    /** Returns a growing list of the messages of a filter. */
    async record(filter: string) {
      const messages: string[] = [];
      client.on("message", (topic, payload) => messages.push(`${topic} ${String(payload)}`));
      await client.subscribeAsync(filter);
      return messages;
    },
  };
}

export async function startHouse() {
  const broker = await startMosquitto();
  return { broker, ...(await connectDevices(broker)) };
}

export async function discover({ url }: Mosquitto, query = "discover") {
  const ganglion = await openGanglion(`${url}?${query}`);
  const plexus = quietPlexus({ ganglia: [ganglion] });
  const incidents: string[] = [];
  plexus.on("incident", ({ kind, message }) => {
    if (kind === "dropped") incidents.push(message);
  });
  const states = [Reading, Flag, Text, Entity].map((neuron) =>
    plexus.state(neuron as Neuron<{ value?: unknown }>),
  );
  await Promise.all(states.map(({ ready }) => ready));
  const entries = () => states.flatMap((state) => [...state.entries()]);
  /** The value of each entity; `stale(…)` marks those that are stale. */
  const values = () =>
    Object.fromEntries(
      entries().map(({ key, value: { value }, isStale }) => [key, isStale ? stale(value) : value]),
    );
  const get = (key: string) => entries().find((entry) => entry.key === key)?.value;
  return { ganglion, plexus, incidents, entries, values, get };
}

export function stale(value: unknown) {
  return { stale: value };
}
