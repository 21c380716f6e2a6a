/** Plan: who is where, and what the programs and their leader say to each other. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";

/** The networks, each with the places that it connects. Who is in two of them is a bridge. */
export const networks = {
  office: { transport: "pubsub", places: ["desk", "loft", "shelf", "gate", "tower"] },
  cable: { transport: "pair", places: ["gate", "shed"] },
  field: { transport: "multicast", places: ["tower", "barn", "mill", "shelf"] },
} as const;

export type Place = (typeof networks)[keyof typeof networks]["places"][number];

export const places: readonly Place[] = [
  ...new Set(Object.values(networks).flatMap((network): readonly Place[] => network.places)),
];

/** The arguments of a program. */
export interface MemberSettings {
  /** Unique, also among the programs that were at the same place before. */
  readonly name: string;
  readonly urls: readonly string[];
  readonly seed: number;
}

/** A value. The serial number counts all messages of its sender. */
export interface Thing {
  readonly key: string;
  readonly sender: string;
  readonly serial: number;
}

export const ThingNeuron: Neuron<Thing> = new Neuron(
  "Thing",
  new Namespace("dev.plexo.kept"),
  jsonCodec<Thing>(),
  { keep: ({ key }) => key },
);

export const keyCount = 50;

export type Command =
  /** Change values at random until `rest`. */
  | { readonly do: "work" }
  | { readonly do: "rest" }
  /** Say what is known. */
  | { readonly do: "show"; readonly number: number };

/** Values in the form `SENDER KEY SERIAL`, sorted. */
export type Values = readonly string[];

export type Line =
  | { readonly event: "listening" }
  | { readonly event: "rested" }
  /** The state has become ready. `living` is what it had then. */
  | {
      readonly event: "ready";
      readonly isComplete: boolean;
      readonly missingCount: number;
      readonly living: Values;
    }
  | {
      readonly event: "shown";
      readonly number: number;
      /** What it keeps itself. */
      readonly kept: Values;
      /** What it knows to be the case. */
      readonly living: Values;
      /** How often its ordinary reactant was called. */
      readonly heardCount: number;
    }
  | { readonly event: "fault"; readonly message: string };
