/** Sends encoded values, and keeps them as a program with their neuron would. */

import type { SchemaText } from "../../codec/schema.ts";
import type { Neuron } from "../../core/neuron.ts";
import { checkTopic } from "../../core/topic.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { UsageError } from "../../util/errors.ts";
import type { Network } from "../network/network.ts";
import type { EventQueue } from "./event-queue.ts";
import type { MessageEvent, StatusEvent } from "./events.ts";
import type { KeptTopics } from "./kept-topics.ts";
import { rawNeuron } from "./raw-neuron.ts";

interface RawSenderOwner {
  readonly plexus: Plexus;
  readonly network: Network;
  readonly queue: EventQueue;
  readonly kept: KeptTopics;
}

interface SendOptions {
  readonly key?: string | undefined;
  readonly schema?: SchemaText | undefined;
  readonly kept?: { readonly staleAfterMs: number | undefined } | undefined;
}

/** A value that the plexus keeps only because it was sent here. */
interface Held {
  readonly payload: Uint8Array;
  readonly timeMs: number;
  /** Until then, a snapshot has a value that was there before. */
  settledMs: number;
}

/**
 * The key of each payload that is being sent. A plexus stays with the first `keep` of a topic, which
 * may be that of an earlier monitor.
 */
const keys = new WeakMap<Uint8Array, string>();

export class RawSender {
  readonly #owner: RawSenderOwner;
  /** By topic, and by key, which is "" for a type without keys. The plexus limits their number. */
  readonly #held = new Map<string, Map<string, Held>>();

  constructor(owner: RawSenderOwner) {
    this.#owner = owner;
  }

  /** @throws {UsageError | ClosedError} (rejects) */
  async send(topic: string, payload: Uint8Array, options: SendOptions): Promise<void> {
    const { key, schema, kept: given } = options;
    const { plexus, network } = this.#owner;
    if (typeof topic !== "string")
      throw wrongArgument("the topic given to send", topic, "a string");
    checkTopic(topic);
    const synapse = plexus.internals.synapses.find(topic);
    // The type may have changed since the first value.
    if (given && synapse?.kept?.codec.isRaw) {
      const { hasKeys, staleAfterMs } = synapse.kept;
      if (hasKeys !== (key !== undefined) || staleAfterMs !== given.staleAfterMs)
        synapse.kept = keptNeuron(topic, key, given.staleAfterMs);
    }
    const own = synapse?.kept;
    const kept =
      own ?? (given ? { ...given, hasKeys: key !== undefined } : network.type(topic)?.kept);
    // The program's own neuron computes the key itself.
    const isRaw = own === undefined || own.usesSentKeys;
    if (kept?.hasKeys === true && isRaw && key === undefined) {
      throw new UsageError(`send needs a key: ${topic} has one value per key`, {
        details: { topic },
      });
    }
    if (kept?.hasKeys === false && key !== undefined) {
      throw new UsageError(`send was given a key, but ${topic} has one value and no keys`, {
        details: { topic, key },
      });
    }
    if (kept === undefined && key === undefined)
      return await plexus.transmitRaw(topic, payload, { schema });
    const isBytes = ArrayBuffer.isView(payload);
    if (key !== undefined && isBytes) keys.set(payload, key);
    const neuron = own ?? keptNeuron(topic, key, kept?.staleAfterMs);
    const sending = plexus.transmitRaw(neuron, payload, { schema });
    if (isRaw && isBytes) this.#hold(topic, key ?? "", payload);
    await sending;
  }

  /** @throws {UsageError | ClosedError} */
  withdraw(topic: string, key: string | undefined): boolean {
    if (typeof topic !== "string") {
      throw wrongArgument("the topic given to withdraw", topic, "a string");
    }
    const { plexus } = this.#owner;
    const neuron = plexus.internals.synapses.find(topic)?.kept;
    // Without this check, a broker would delete the value that has replaced ours.
    if (neuron === undefined || this.#held.get(topic)?.delete(key ?? "") !== true) return false;
    return plexus.withdraw(neuron, key);
  }

  /**
   * Gives up a value that another sender has replaced. It would otherwise return, and look fresh, when
   * that sender ends.
   */
  observe({ topic, key = "", sender, payload, role, timeMs, olderThan }: MessageEvent): void {
    const byKey = this.#held.get(topic);
    const held = byKey?.get(key);
    if (held === undefined || role === "request" || role === "reply") return;
    // Such as the older value that a restarted sender has restored.
    if (olderThan !== undefined) return;
    const { internals } = this.#owner.plexus;
    if (sender === internals.host.origin.text) return;
    const steadyMs = timeMs - this.#owner.queue.steppedMs;
    if (steadyMs <= (role === "snapshot" ? held.settledMs : held.timeMs)) return;
    // A broker may return our own value without its sender.
    if (sender === undefined && isEqual(payload, held.payload)) return;
    byKey?.delete(key);
    internals.forgetKept(topic, key);
  }

  /** Gives up a value that has turned out to be older than another sender's. */
  observeStatus({ topic, key = "", sender, olderThan }: StatusEvent): void {
    const { internals } = this.#owner.plexus;
    if (olderThan === undefined || sender !== internals.host.origin.text) return;
    if (this.#held.get(topic)?.delete(key) === true) internals.forgetKept(topic, key);
  }

  #hold(topic: string, key: string, payload: Uint8Array): void {
    const { queue, kept } = this.#owner;
    const steadyMs = (): number => queue.nowMs() - queue.steppedMs;
    const held = { payload: new Uint8Array(payload), timeMs: steadyMs(), settledMs: Infinity };
    this.#held.set(topic, (this.#held.get(topic) ?? new Map<string, Held>()).set(key, held));
    const settle = (): void => void (held.settledMs = steadyMs());
    Promise.resolve(kept.find(topic)?.ready).then(settle, settle);
  }
}

function keptNeuron(topic: string, key?: string, staleAfterMs?: number): Neuron<Uint8Array> {
  // "as": for a payload that did not come from here, `transmitRaw` rejects the missing key.
  const keep = key === undefined || ((bytes: Uint8Array): string => keys.get(bytes) as string);
  return rawNeuron(topic, { keep, usesSentKeys: true, staleAfterMs });
}

function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, index) => byte === other[index]);
}
