/** The kept values that all clients share. They outlive their readers, so that a reload shows offline devices. */
import { keyInField, Neuron } from "../../core/neuron.ts";
import type { State, StateReadiness } from "../../core/state.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { rawNeuron } from "../../tools/monitor/raw-neuron.ts";
import { textDecoderOf } from "../../tools/schemas/payload-decoder.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { becomesComplete } from "../http/late-completeness.ts";
import { type DeclaredType, keepOf } from "./declared-type.ts";
import { Shared } from "./shared.ts";

/** Each `keep` of a topic has its own replica, so that one reader's mistake affects no other. */
const keepsMax = 8;

export class Replicas {
  readonly #plexus: Plexus;
  /** A plexus holds one replica of each topic. They are nested, to leave the program's states alone. */
  readonly #holders = new Map<number, Plexus>();
  readonly #byTopic = new Map<string, Replica[]>();
  readonly #contested: (topic: string, sender: string) => void;

  /** @param contested Called for each sender of a key that has several. */
  constructor(plexus: Plexus, contested: (topic: string, sender: string) => void) {
    this.#contested = contested;
    this.#plexus = plexus;
  }

  /**
   * Undefined if readers use too many other keys for the topic. They never displace its first replica.
   * @param isReserved True if the replica for this `keep` always has room, and stays.
   * @throws {Refusal} unless the type is kept.
   */
  obtain(type: DeclaredType, isReserved: boolean): Replica | undefined {
    const keep = keepOf(type);
    const replicas = obtain(this.#byTopic, type.topic, () => []);
    const known = replicas.find((each) => each.keep === keep);
    if (known !== undefined) {
      known.isPinned ||= isReserved;
      return known;
    }
    const index =
      isReserved || replicas.length < keepsMax
        ? replicas.length
        : replicas.findLastIndex(({ timeouts, isPinned }) => timeouts.size === 0 && !isPinned);
    if (index < 0) return undefined;
    replicas[index]?.close();
    const holder = obtain(this.#holders, index, () => {
      const created = new Plexus({ name: "client server", visibility: "hidden" });
      this.#plexus.infuse(created);
      return created;
    });
    const replica = new Replica(this.#plexus, holder, type.topic, keep);
    replica.watchSharedKeys((sender) => this.#contested(type.topic, sender));
    replica.isPinned = isReserved || index === 0;
    replicas[index] = replica;
    return replica;
  }

  async close(): Promise<void> {
    for (const replica of [...this.#byTopic.values()].flat()) replica.close();
    await Promise.all(Array.from(this.#holders.values(), (holder) => holder.close()));
  }
}

export class Replica {
  readonly keep: true | string;
  /** The different `staleAfterMs` of its open feeds, including undefined. */
  readonly timeouts: Shared<number | undefined> = new Shared();
  isPinned = false;
  /** Replaces the readiness of its states, once a later check has found them complete. */
  lateReadiness: StateReadiness | undefined;
  readonly #holder: Plexus;
  readonly #neuron: Neuron<Uint8Array>;
  #state: State<Uint8Array> | undefined;

  constructor(parent: Plexus, holder: Plexus, topic: string, keep: true | string) {
    this.keep = keep;
    this.#holder = holder;
    this.#neuron = neuronOf(topic, keep);
    this.#state = this.open(undefined);
    void becomesComplete(parent, this.#neuron, () => this.#state).then((isComplete) => {
      if (isComplete) this.lateReadiness = { isComplete, missingCount: 0 };
    });
  }

  watchSharedKeys(found: (sender: string) => void): void {
    const source = this.#state?.source;
    source?.watch((key) => {
      const all = source.all(key);
      if (all.length > 1) for (const { sender = "" } of all) found(sender);
    });
  }

  open(staleAfterMs: number | undefined): State<Uint8Array> {
    // The holder may know the topic with another `keep`.
    this.#holder.internals.obtainSynapse(this.#neuron.name).kept = this.#neuron;
    return this.#holder.state(this.#neuron, { staleAfterMs });
  }

  close(): void {
    this.#state?.close();
    this.#state = undefined;
  }
}

/** Its codec is not marked as raw, because the limit of a raw state cannot override a sender's. */
function neuronOf(topic: string, keep: true | string): Neuron<Uint8Array> {
  const { typeName, namespace, codec } = rawNeuron(topic, {}, (bytes) => new Uint8Array(bytes));
  const { isRaw: _isRaw, ...plain } = codec;
  const decoder = textDecoderOf(topic);
  return new Neuron(typeName, namespace, plain, {
    // For a value that comes without its key, such as that of a non-plexo client.
    keep: keep === true || ((payload) => keyInField(decoder?.toValue(payload), keep, topic)),
    usesSentKeys: true,
  });
}
