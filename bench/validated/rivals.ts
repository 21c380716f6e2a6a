/** plexo, nats.js and MQTT.js, each with a sender and a receiver of validated readings. */
import type { Socket } from "node:net";
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";
import type { Job, Kind } from "./job.ts";

const schema = z.object({ tank: z.string(), celsius: z.number() });
type Reading = z.infer<typeof schema>;

export type Send = (kind: Kind, reading: Reading) => void;

export async function plexo(
  [url, receiverUrl = url]: Job["urls"],
  arrived: () => void,
): Promise<Send> {
  const sender = new Plexus({ ganglia: [await openGanglion(url)] });
  const receiver = new Plexus({ ganglia: [await openGanglion(receiverUrl)] });
  const namespace = new Namespace("dev.plexo.bench");
  const plain = new Neuron("Plain", namespace, jsonCodec(schema));
  const kept = new Neuron("Kept", namespace, jsonCodec(schema), { keep: "tank" });
  for (const neuron of [plain, kept]) {
    await receiver.react(neuron, arrived).ready;
    await sender.ready(neuron);
  }
  return (kind, reading) => void sender.transmit(kind === "kept" ? kept : plain, reading);
}

export async function natsJs(url: string, arrived: () => void): Promise<Send> {
  const { connect, MsgHdrsImpl } = await import("@nats-io/transport-node");
  const [sender, receiver] = [await connect({ servers: url }), await connect({ servers: url })];
  const subject = "dev.plexo.bench.Peer.json";
  receiver.subscribe(subject, {
    callback(_error, message) {
      receive(message.string(), message.headers?.get("Plexo-Id"));
      arrived();
    },
  });
  await receiver.flush();
  return (kind, reading) => {
    // "as": the library also accepts single values. This is faster than `set`, which checks each name.
    const record = headersOf(kind, reading) as unknown as Record<string, string[]>;
    sender.publish(subject, encode(reading), { headers: MsgHdrsImpl.fromRecord(record) });
  };
}

export async function mqttJs(url: string, arrived: () => void): Promise<Send> {
  const { connectAsync } = await import("mqtt");
  const sender = await connectAsync(url, { protocolVersion: 5 });
  const receiver = await connectAsync(url, { protocolVersion: 5 });
  // "as": the URL has no other protocol than TCP.
  (sender.stream as Socket).setNoDelay(true).setMaxListeners(0);
  const topic = "dev/plexo/bench/Peer/json";
  receiver.on("message", (_topic, payload, { properties }) => {
    receive(payload.toString(), properties?.userProperties?.["Plexo-Id"]);
    arrived();
  });
  await receiver.subscribeAsync(topic);
  return (kind, reading) => {
    sender.publish(topic, encode(reading), {
      properties: { userProperties: headersOf(kind, reading) },
    });
  };
}

let sequence = 0;

function headersOf(kind: Kind, { tank }: Reading): Record<string, string> {
  const headers: Record<string, string> = {
    "Plexo-Id": `8899aabbccddeeff${(sequence++).toString(16).padStart(16, "0")}00`,
    "Plexo-Topic-Hash": "0badcafe",
    "Plexo-Schema": "0123456789abcdef",
  };
  if (kind === "kept") {
    headers["Plexo-Key"] = encodeURIComponent(tank);
    headers["Plexo-Version"] = `${Date.now()}`;
  }
  return headers;
}

function encode(reading: Reading): string {
  return JSON.stringify(schema.parse(reading));
}

function receive(text: string, id: unknown): void {
  if (!id) throw new Error("a message has lost its headers");
  schema.parse(JSON.parse(text));
}
