/** What the servers and clients of all rivals have in common. Pages load this too. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";

export const rivalNames = ["plexo", "Socket.IO", "bare ws"] as const;
/** The servers of `plexo/client`. The rival "plexo" has a plexus in the page. */
export const clientServerNames = ["ClientServer", "plexo serve"] as const;
export type RivalName = (typeof rivalNames | typeof clientServerNames)[number];

export const token = "the-token-of-the-websocket-benchmark";

export interface Reading {
  readonly tank: string;
  readonly celsius: number;
  readonly count: number;
}

const space = new Namespace("dev.bench");
export const Reading = new Neuron("Reading", space, jsonCodec<Reading>());
export const SetPoint = new Neuron("SetPoint", space, jsonCodec<Reading>(), { keep: true });
export const Temperature = new Neuron("Temperature", space, jsonCodec<Reading>(), { keep: "tank" });
/** Asks the server for that many readings. */
export const Demand = new Neuron("Demand", space, jsonCodec<number>());

export function reading(count: number): Reading {
  return { tank: "fermenter 12", celsius: 11.4, count };
}
