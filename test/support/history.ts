/** Senders with a history, and readers that fetch it. */
import { onTestFinished } from "vitest";
import { jsonCodec } from "../../src/codec/json.ts";
import { type Ganglion, type Incident, Neuron, openGanglion, Plexus } from "../../src/index.ts";
import {
  fetchHistory,
  type HistoryBatch,
  type HistoryRange,
} from "../../src/plexus/history/fetch.ts";
import { networkNeuron } from "../../src/plexus/network/description.ts";
import { until } from "../../src/testing/until.ts";
import { namespace } from "./neurons.ts";

export const historyMs = 86_400_000;
export const Reading: Neuron = new Neuron("Reading", namespace, jsonCodec(), { historyMs });

/** A plexus that closes with the test. */
export async function plexusOn(...transports: (string | Ganglion)[]) {
  const ganglia = await Promise.all(
    transports.map(async (each) => (typeof each === "string" ? await openGanglion(each) : each)),
  );
  const plexus = new Plexus({ ganglia, lingerMs: 0 });
  const incidents: Incident[] = [];
  plexus.on("incident", (incident) => incidents.push(incident));
  onTestFinished(() => plexus.close());
  return Object.assign(plexus, { reported: incidents });
}

export const idOf = (plexus: Plexus): string => plexus.internals.host.origin.text;

export const numbersBelow = (length: number): number[] => Array.from({ length }, (_, n) => n);

export async function sendReadings(sensor: Plexus, count: number, neuron = Reading): Promise<void> {
  for (let n = 0; n < count; n++) await sensor.transmit(neuron, { room: "koji", n, celsius: 34.2 });
}

/** Finds the sender that announces a history, as a log does. */
export async function findSender(reader: Plexus, { name }: Neuron = Reading): Promise<string> {
  const descriptions = reader.state(networkNeuron);
  const find = () => descriptions.all(name).find(({ value }) => "historyMs" in value)?.sender;
  await until("a history is announced", () => find() !== undefined);
  return find() ?? "";
}

export async function fetchAll(reader: Plexus, sender: string, range: Partial<HistoryRange> = {}) {
  const batches: HistoryBatch[] = [];
  for await (const batch of fetchHistory(reader, {
    topic: Reading.name,
    sender,
    from: 0,
    ...range,
  }))
    batches.push(batch);
  const messages = batches.flatMap((batch) => batch.messages);
  return { batches, messages, sequences: messages.map(({ sequence }) => sequence) };
}
