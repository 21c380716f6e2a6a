/** Plan: what the members of the network and their leader both need to know. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";

/** The arguments of a member. */
export interface MemberSettings {
  readonly name: string;
  /** A number from 0 on, which determines the types that the member sends. */
  readonly number: number;
  /** The address of its host's interface. */
  readonly interface: string;
}

/** A message. The index counts from 0 for each sender, type and phase. */
export interface Numbered {
  readonly sender: string;
  readonly phase: string;
  readonly index: number;
}

/** How many messages of a type a sender has sent in a phase. */
export interface Row {
  readonly sender: string;
  readonly type: string;
  readonly count: number;
}

export type Command =
  /** Also listen to these types, and send some of them from now on. */
  | { readonly do: "use"; readonly types: readonly string[]; readonly sends: readonly string[] }
  /** Send each type repeatedly until `stop`, as soon as it has this many receivers. */
  | { readonly do: "send"; readonly phase: string; readonly receivers: number }
  | { readonly do: "stop" }
  /** Report when all these messages have arrived. */
  | { readonly do: "expect"; readonly phase: string; readonly rows: readonly Row[] }
  | { readonly do: "measure" };

/** What a member reports. `atMs` counts since 1970, by the clock that all members share. */
export type Line =
  | { readonly event: "begun"; readonly atMs: number }
  /** `map`: a digest of the addresses of all types. */
  | {
      readonly event: "state";
      readonly peers: number;
      readonly types: number;
      readonly map: string;
    }
  /** The first message of a new sender has arrived. */
  | { readonly event: "first"; readonly sender: string; readonly atMs: number }
  | { readonly event: "moved"; readonly topic: string; readonly atMs: number }
  | { readonly event: "sending"; readonly phase: string }
  | { readonly event: "sent"; readonly phase: string; readonly rows: readonly Row[] }
  | { readonly event: "complete"; readonly phase: string }
  | { readonly event: "behind"; readonly missing: string }
  | { readonly event: "fault"; readonly message: string }
  | { readonly event: "measured"; readonly heapBytes: number };

const namespace = new Namespace("dev.plexo.hosts");

export function neuronOf(type: string): Neuron<Numbered> {
  return new Neuron(type, namespace, jsonCodec<Numbered>());
}

/** The types that every member listens to. */
export const types: readonly string[] = Array.from({ length: 50 }, (_, index) => `Type${index}`);

/** The types that a member sends. The first five have a second sender, on another host. */
export function typesSentBy(number: number): readonly string[] {
  return types.filter((_, index) => index % 15 === number || (index < 5 && index + 5 === number));
}

/**
 * Types that only one part of the network uses during the cut. Each one gets the same first address as
 * its counterpart in the other part, so that four of the eight have to move when the parts meet.
 */
export const rivals: Readonly<Record<"near" | "far", readonly string[]>> = {
  near: ["Rival5", "Rival27", "Rival238", "Rival199"],
  far: ["Rival361", "Rival428", "Rival512", "Rival660"],
};
