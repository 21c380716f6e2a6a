/** Plexuses and plain MQTT clients that end with the test. */
import { connectAsync, type IClientOptions, type IPublishPacket, type MqttClient } from "mqtt";
import {
  type Incident,
  Namespace,
  Neuron,
  type OpenMqttOptions,
  openGanglion,
  type Plexus,
} from "plexo";
import { jsonCodec } from "plexo/json";
import type { MqttGanglion } from "plexo/mqtt";
import { onTestFinished } from "vitest";
import { openPlexus } from "../../support/joined.ts";

export const brewery = new Namespace("dev.brewery");
export const Count = new Neuron("Count", brewery, jsonCodec<number>());
export const countTopic = "dev/brewery/Count/json";

export interface Member {
  readonly plexus: Plexus;
  readonly ganglion: MqttGanglion;
  readonly incidents: readonly Incident[];
}

export async function join(
  url: `mqtt${"" | "s"}://${string}`,
  options: OpenMqttOptions = {},
): Promise<Member> {
  const ganglion = await openGanglion(url, { retryMinMs: 10, retryMaxMs: 50, ...options });
  const plexus = openPlexus({ ganglia: [ganglion], lingerMs: 200 });
  const incidents: Incident[] = [];
  plexus.on("incident", (incident) => void incidents.push(incident));
  return { plexus, ganglion, incidents };
}

/** Subscribes to `Count`, and returns the growing list of its values. */
export async function countsAt({ plexus }: Member): Promise<readonly number[]> {
  const counts: number[] = [];
  await plexus.react(Count, (count) => void counts.push(count)).ready;
  return counts;
}

export async function plainClient(
  url: string,
  options: IClientOptions = {},
): Promise<{ readonly client: MqttClient; readonly packets: readonly IPublishPacket[] }> {
  const client = await connectAsync(url, { protocolVersion: 5, reconnectPeriod: 0, ...options });
  client.on("error", () => {});
  onTestFinished(() => client.endAsync(true));
  const packets: IPublishPacket[] = [];
  client.on("message", (_topic, _payload, packet) => void packets.push(packet));
  return { client, packets };
}
