/** The shared fixtures of the ganglion suite: neurons, peers and assertions. */
import assert from "node:assert/strict";
import { bytesCodec } from "../../codec/bytes.ts";
import type { Codec } from "../../codec/codec.ts";
import { jsonCodec } from "../../codec/json.ts";
import { stringCodec } from "../../codec/string.ts";
import type { Ganglion } from "../../core/ganglion.ts";
import type { DropReason, Incident } from "../../core/incident.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import type { Stats } from "../../core/stats.ts";
import type { GanglionOptions } from "../../ganglion/options.ts";
import type { GanglionWorld } from "./case.ts";

export const namespace: Namespace = new Namespace("dev", "plexo", "suite");
/** Its codec refuses NaN, and bytes that are not JSON. */
export const countNeuron: Neuron<number> = new Neuron("Count", namespace, jsonCodec<number>());
export const textNeuron: Neuron<string> = new Neuron("Text", namespace, stringCodec);
export const blobNeuron: Neuron<Uint8Array> = new Neuron("Blob", namespace, bytesCodec);

/** Bytes that `countNeuron` cannot decode. */
export const undecodableBytes: Uint8Array = Uint8Array.of(0xff, 0x00);

export interface TwoPeers {
  readonly sender: Ganglion;
  readonly receiver: Ganglion;
}

/** Two connected peers. In process, both are the same ganglion. */
export async function twoPeers(world: GanglionWorld, options?: GanglionOptions): Promise<TwoPeers> {
  const sender = await world.peer(options);
  const receiver = await world.peer(options);
  return { sender, receiver };
}

/** The numbers from 0 to `count - 1`. */
export function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index);
}

/** Sends the numbers from 0 to `count - 1`, without waiting between them. */
export async function sendCounts(sender: Ganglion, count: number): Promise<void> {
  await Promise.all(numbers(count).map((each) => sender.transmit(countNeuron, each)));
}

/**
 * @throws {AssertionError} unless `got` equals `expected`. The order matters only if messages cannot
 *   overtake each other.
 */
export function assertArrived<T extends number | string>(
  { capabilities }: GanglionWorld,
  got: readonly T[],
  expected: readonly T[],
): void {
  if (capabilities.ordered) assert.deepEqual(got, expected);
  else assert.deepEqual(inOneOrder(got), inOneOrder(expected));
}

/** The incidents of a ganglion from now on. */
export function incidentsOf(ganglion: Ganglion): Incident[] {
  const incidents: Incident[] = [];
  ganglion.on("incident", (incident) => incidents.push(incident));
  return incidents;
}

/** @throws {AssertionError} unless the message of every incident contains the message of its cause. */
export function assertCausesReported(incidents: readonly Incident[]): void {
  for (const { message, cause } of incidents) {
    if (cause instanceof Error) assert.ok(message.includes(cause.message), message);
  }
}

/** How many messages these ganglia have counted as dropped, for whatever reason. */
export function droppedBy(...ganglia: readonly Ganglion[]): number {
  // In process, all peers are one ganglion, which is counted once.
  return [...new Set(ganglia)]
    .flatMap((each) => Object.values(each.stats().dropped))
    .reduce(add, 0);
}

/**
 * @throws {AssertionError} unless `ganglion` has dropped `count` messages for `reason`, and reported
 *   each in an incident with reason, topic and a ganglion.
 */
export function assertDropped(
  ganglion: Ganglion,
  incidents: readonly Incident[],
  expected: { readonly reason: DropReason; readonly count: number; readonly topic: string },
): void {
  const { reason, count, topic } = expected;
  const counts: Stats["topics"][string] | undefined = ganglion.stats().topics[topic];
  // Messages of an unknown topic are only in the totals.
  assert.equal((counts ?? ganglion.stats()).dropped[reason] ?? 0, count, `counted ${reason}`);
  const reported = incidents.filter((each) => each.kind === "dropped" && each.reason === reason);
  assert.equal(reported.map((each) => each.count ?? 1).reduce(add, 0), count, `reported ${reason}`);
  for (const incident of reported) {
    assert.equal(incident.topic, topic);
    // Its name or, for a plexus, the name of the ganglion inside it that reported the incident.
    assert.equal(typeof incident.ganglion, "string");
  }
}

/** A codec that counts what it does. */
export class CountingCodec implements Codec<{ readonly text: string }> {
  readonly name = "json";
  encoded = 0;
  decoded = 0;
  readonly #codec = jsonCodec<{ readonly text: string }>();

  encode(value: { readonly text: string }): Uint8Array {
    this.encoded += 1;
    return this.#codec.encode(value);
  }

  decode(bytes: Uint8Array): { readonly text: string } {
    this.decoded += 1;
    return this.#codec.decode(bytes);
  }
}

function inOneOrder<T extends number | string>(items: readonly T[]): T[] {
  return [...items].sort((left, right) => (left < right ? -1 : Number(left > right)));
}

function add(sum: number, count: number): number {
  return sum + count;
}
