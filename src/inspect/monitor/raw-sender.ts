/** Sends encoded values, and keeps them as a program with their neuron would. */

import type { SchemaText } from "../../codec/schema.ts";
import { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";
import { checkTopic } from "../../core/topic.ts";
import { checkPayload } from "../../ganglion/argument-checks.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { UsageError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { Network } from "../network/network.ts";
import type { EventQueue } from "./event-queue.ts";
import type { MessageEvent, StatusEvent } from "./events.ts";
import type { KeptTopics } from "./kept-topics.ts";
import { keepsAs, keptRawNeuron } from "./raw-neuron.ts";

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

export class RawSender {
  readonly #owner: RawSenderOwner;
  /** By topic, and by key, which is "" for a type without keys. The plexus limits their number. */
  readonly #held = new Map<string, Map<string, Held>>();

  constructor(owner: RawSenderOwner) {
    this.#owner = owner;
  }

  /** @throws {UsageError} @throws {ClosedError} */
  send(topic: string, payload: Uint8Array, options: SendOptions): Wait {
    const { key, schema, kept: given } = options;
    const { plexus, network } = this.#owner;
    if (typeof topic !== "string")
      throw wrongArgument("the topic given to send", topic, "a string");
    if (!this.#held.has(topic)) checkTopic(topic);
    const keeping = {
      hasKeys: key !== undefined,
      staleAfterMs: given?.staleAfterMs,
      isDurable: false,
    };
    const synapse = plexus.internals.synapses.find(topic);
    // The type may have changed since the first value.
    if (given && synapse?.kept?.codec.isRaw && !keepsAs(synapse.kept, keeping))
      synapse.kept = keptRawNeuron(topic, keeping);
    const own = synapse?.kept;
    const kept =
      own ?? (given ? { ...given, hasKeys: key !== undefined } : network.type(topic)?.kept);
    // The program's own neuron computes the key itself.
    const isRaw = own === undefined || own.usesSentKeys;
    checkSentKey(topic, key, kept?.hasKeys, isRaw);
    if (kept === undefined && key === undefined)
      return plexus.transmitRaw(topic, payload, { schema });
    checkPayload(payload);
    keeping.staleAfterMs = kept?.staleAfterMs;
    const neuron = own ?? keptRawNeuron(topic, keeping);
    const sending = transmitKept(plexus, neuron, payload, options);
    if (isRaw) this.hold(topic, key ?? "", payload);
    return sending;
  }

  /** Sends a plain message, even if other programs keep its type. */
  sendUnkept(topic: string, payload: Uint8Array, schema: SchemaText | undefined): Promise<void> {
    return this.#owner.plexus.transmitRaw(topic, payload, { schema });
  }

  /** @throws {UsageError | ClosedError} */
  withdraw(topic: string, key: string | undefined): boolean {
    if (typeof topic !== "string") {
      throw wrongArgument("the topic given to withdraw", topic, "a string");
    }
    const { plexus } = this.#owner;
    const neuron = plexus.internals.synapses.find(topic)?.kept;
    const isHeld = this.release(topic, key ?? "");
    if (plexus.internals.cache().isLogged(topic, key ?? "")) {
      plexus.internals.forgetKept(topic, key ?? "");
      return true;
    }
    // Without this check, a broker would delete the value that has replaced ours.
    return neuron !== undefined && isHeld && plexus.withdraw(neuron, key);
  }

  /** Whether `observe` needs the messages of a topic. */
  observes(topic: string): boolean {
    return this.#held.has(topic);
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
    this.#giveUp(topic, key);
  }

  /** Gives up a value that has turned out to be older than another sender's. */
  observeStatus({ topic, key = "", sender, olderThan }: StatusEvent): void {
    const { internals } = this.#owner.plexus;
    if (olderThan === undefined || sender !== internals.host.origin.text) return;
    if (this.#held.get(topic)?.delete(key) === true) this.#giveUp(topic, key);
  }

  /** A durable value stays as `replaced`, because its withdrawal would make an older one fresh. */
  #giveUp(topic: string, key: string): void {
    const { cache, synapses, forgetKept } = this.#owner.plexus.internals;
    if (synapses.find(topic)?.kept?.isDurable) cache().setReplaced(topic, key, undefined, true);
    else forgetKept(topic, key);
  }

  /** @returns False if the value was not held. */
  release(topic: string, key: string): boolean {
    return this.#held.get(topic)?.delete(key) === true;
  }

  /** Call it when the plexus has kept a value, which is then given up if another sender replaces it. */
  hold(topic: string, key: string, payload: Uint8Array): void {
    const { queue, kept } = this.#owner;
    const steadyMs = (): number => queue.nowMs() - queue.steppedMs;
    const timeMs = steadyMs();
    const held = { payload: new Uint8Array(payload), timeMs, settledMs: timeMs };
    obtain(this.#held, topic, () => new Map()).set(key, held);
    const ready = kept.find(topic)?.ready;
    if (ready === undefined) return;
    held.settledMs = Infinity;
    const settle = (): void => void (held.settledMs = steadyMs());
    ready.then(settle, settle);
  }
}

/**
 * @param hasKeys Undefined if the type is not known to be kept.
 * @param isRaw False if a neuron computes the key.
 * @throws {UsageError}
 */
export function checkSentKey(
  topic: string,
  key: string | undefined,
  hasKeys: boolean | undefined,
  isRaw: boolean,
): void {
  if (hasKeys === true && isRaw && key === undefined) {
    throw new UsageError(`send needs a key: ${topic} has one value per key`, {
      details: { topic },
    });
  }
  if (hasKeys === false && key !== undefined) {
    throw new UsageError(`send was given a key, but ${topic} has one value and no keys`, {
      details: { topic, key },
    });
  }
}

/** Like `transmitRaw`, but the message carries its key and its age limit. */
function transmitKept(
  plexus: Plexus,
  neuron: Neuron,
  payload: Uint8Array,
  { key, schema, kept }: SendOptions,
): Wait {
  const { host } = plexus.internals;
  const synapse = host.synapseOf(neuron);
  const impulse = Impulse.ofBytes(synapse.neuron ?? synapse.topic, payload);
  if (schema !== undefined) synapse.markSchema(impulse, schema);
  impulse.mark({ key, staleAfterMs: kept?.staleAfterMs });
  return host.transmit(synapse, impulse);
}

function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, index) => byte === other[index]);
}
