/** The nested plexus of a client that publishes or answers. It gives the client its own id, name and liveness. */
import type { SchemaText } from "../../codec/schema.ts";
import type { CloseOptions } from "../../core/ganglion.ts";
import { Neuron } from "../../core/neuron.ts";
import type { Patience } from "../../core/queue.ts";
import { systemClock } from "../../io/clock.ts";
import { nextImmediate } from "../../io/immediate.ts";
import type { Visibility } from "../../plexus/options.ts";
import { Plexus } from "../../plexus/plexus.ts";
import type { PlexusSynapse } from "../../plexus/plexus-synapse.ts";
import { computedKeys } from "../../protocol/client/frames.ts";
import { obtain } from "../../util/collections/obtain.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { rawNeuron } from "../monitor/raw-neuron.ts";
import type { DeclaredType } from "./declared-type.ts";
import { RelayedImpulse } from "./relayed-impulse.ts";

/** A payload that a client has published. */
export interface Value {
  readonly type: DeclaredType;
  readonly payload: Uint8Array;
  readonly key: string;
  /** When the client's program published it, by the server's monotonic clock. */
  readonly sentMs: number;
}

/** A quicker message keeps its time of arrival. */
const lateMsMin = 100;

/** Its keys come from the server, which has checked them. */
class MemberNeuron extends Neuron<Uint8Array> {
  nextKey = "";

  override keyOf(): string {
    return this.nextKey;
  }
}

export class Member extends Plexus {
  readonly id: string = this.impulseOrigin.text;
  /** A promise while subscribers have not been sent the restored values, or the ages of late ones. */
  announcing: Wait;
  readonly #parent: Plexus;
  readonly #isTrusted: boolean;
  readonly #host = this.internals.host;
  readonly #patience: Patience;
  readonly #neurons = new Map<DeclaredType, MemberNeuron>();
  /** By topic, the number before the first late value whose age has not been sent. */
  readonly #lateAfter = new Map<string, number>();
  #isLost = false;

  constructor(parent: Plexus, name: string, isTrusted: boolean) {
    super({ name, visibility: visibilityOf(parent) });
    this.#parent = parent;
    this.#isTrusted = isTrusted;
    // A broker that is down must not keep readings from the log and from other clients.
    // `dropsIfFull` is set in a copy for each message, and V8 adds a new member to a copy slowly.
    this.#patience = { dropsIfFull: false, ...parent.internals.host.patience, dropsInOutage: true };
  }

  /** Constant, because each kept message reads it of every member. */
  override get external(): boolean {
    return false;
  }

  /** Resolves when it knows the subscribers, so that even a brief client is seen to come and go. */
  async join(): Promise<void> {
    const { announcer } = await this.internals.control.load();
    if (announcer !== undefined) announcer.info.wallClockMs = () => Math.max(0, Date.now());
    this.#parent.infuse(this);
    await nextImmediate();
  }

  /** @returns A promise while a queue is full. @throws as `transmit` rejects. */
  publish(value: Value): Wait {
    const { type } = value;
    const [synapse, neuron] = this.#prepare(type, value.key);
    const impulse = impulseOf(value, neuron, synapse);
    // The parent would otherwise send it in its own name.
    if (type.keep === undefined) impulse.label = this.impulseOrigin.label(synapse.sequence++);
    else if (impulse.heldAtMs !== undefined && !this.#lateAfter.has(type.topic)) {
      this.#lateAfter.set(type.topic, synapse.sequence - 1);
      this.#announceSoon();
    }
    // A client cannot wait for subscribers, so their absence is no mistake.
    impulse.claim();
    return this.conduct(synapse, impulse, this.#patience);
  }

  /** @throws {UsageError} if the client keeps too much. */
  restore({ type, key, payload, sentMs }: Value): void {
    const [synapse, neuron] = this.#prepare(type, key);
    const impulse = new RelayedImpulse(neuron, payload, undefined);
    markSchema(impulse, synapse, type.schema);
    this.#host.keep(synapse, impulse, { isStale: false, heardMs: sentMs });
    this.#announceSoon();
  }

  withdrawKey(type: DeclaredType, key: string): void {
    // Without this check, a broker would delete another sender's value.
    if (this.internals.cache().topics.get(type.topic)?.has(key))
      this.withdraw(this.#prepare(type, key)[1], key);
  }

  /** @param isLost True if the connection has broken. */
  leave(isLost: boolean): Promise<void> {
    this.#isLost = isLost;
    return this.close({ lingerMs: 0 });
  }

  protected override async shut(endsMs: number, options: CloseOptions): Promise<void> {
    this.closeQuestions();
    // Control messages take some microtasks to reach the parent, which ignores those of a plexus that has left.
    await nextImmediate();
    if (this.#isLost) this.#breakAway();
    await super.shut(endsMs, options);
    await nextImmediate();
  }

  /** Leaves without a close notice. The parent reports the loss as a broker does with a last will. */
  #breakAway(): void {
    const router = this.#parent.internals.control.services?.router;
    const channel = router?.channelOf(this, undefined);
    const [peer] = channel?.control.peers ?? [];
    if (channel !== undefined)
      router?.driverOf(">").act((protocol, nowMs) => protocol.peerLost({ channel, peer }, nowMs));
    this.junction?.left(this);
    this.junction = undefined;
    this.junctionChanged();
  }

  #prepare(type: DeclaredType, key: string): [PlexusSynapse, MemberNeuron] {
    const neuron = obtain(this.#neurons, type, () => this.#neuronOf(type));
    const synapse = this.#host.synapseOf(neuron);
    // A topic can have several declarations.
    synapse.kept = neuron.isKept ? neuron : undefined;
    neuron.nextKey = key;
    return [synapse, neuron];
  }

  #neuronOf({ topic, keep, staleAfterMs }: DeclaredType): MemberNeuron {
    const { typeName, namespace, codec } = rawNeuron(topic, {});
    // Tools would take a raw sender for another tool, whose schema does not count.
    const { isRaw: _isRaw, ...plain } = codec;
    // Servers enforce permissions by the announced key fields.
    const hidesField = typeof keep === "string" && (keep === computedKeys || !this.#isTrusted);
    // "as": `keyOf` never reads the field.
    const options = { keep: hidesField ? () => "" : (keep as never), staleAfterMs };
    return new MemberNeuron(typeName, namespace, plain, options);
  }

  /** A message carries no age, so other processes learn that from a snapshot. */
  #announceSoon(): void {
    this.announcing ??= nextImmediate().then(() => {
      this.announcing = undefined;
      for (const [topic, after] of this.#lateAfter)
        this.internals.control.services?.router.publishChanges(topic, after);
      this.#lateAfter.clear();
    });
  }
}

/** The message for a value, with its schema and its time. */
export function impulseOf(value: Value, neuron: Neuron, synapse: PlexusSynapse): RelayedImpulse {
  const { type, payload, sentMs } = value;
  const ageMs = systemClock.nowMs() - sentMs;
  const isLate = ageMs >= lateMsMin;
  const impulse = new RelayedImpulse(neuron, payload, isLate ? sentMs : undefined);
  markSchema(impulse, synapse, type.schema);
  if (isLate || type.historyMs !== undefined)
    impulse.mark({ sentAtMs: Math.max(0, Math.round(Date.now() - ageMs)) });
  return impulse;
}

function markSchema(impulse: RelayedImpulse, synapse: PlexusSynapse, schema?: SchemaText): void {
  if (schema === undefined) synapse.noteSent(undefined, undefined);
  else synapse.markSchema(impulse, schema);
}

/** Clients reveal no more than their server. */
function visibilityOf({ internals: { host } }: Plexus): Visibility {
  if (host.announcesSchemas) return "full";
  return host.senderName === undefined ? "hidden" : "no-schemas";
}
