/** Prints the kept values of one topic, and reports when they become stale or are withdrawn. */
import { Buffer } from "node:buffer";
import type {
  Impulse,
  ImpulseId,
  Neuron,
  Plexus,
  State,
  StateEntry,
  StateReadiness,
  Subscription,
} from "plexo";
import { rawNeuron } from "../../payload/raw-neuron.ts";
import { discoveredKey } from "./discovered-topics.ts";
import { senderOf } from "./format-message.ts";
import type { KeptEvent } from "./kept-event.ts";
import type { MessagePrinter } from "./message-printer.ts";

export interface KeptTopicOptions {
  readonly plexus: Plexus;
  readonly printer: MessagePrinter;
  /** Further changes are merged until its promise resolves. */
  readonly report: (event: KeptEvent) => Promise<void>;
}

/**
 * Up to this many values without keys, all later ones share one key, as a type without keys needs.
 * Beyond it they go round-robin, because replacing the same key of a large map again and again is slow.
 */
const fewStandIns = 100;

type Entry = StateEntry<Uint8Array>;

/** What was last printed or reported about one sender's value of a key. */
interface Shown {
  readonly value: Uint8Array;
  readonly id: ImpulseId | undefined;
  /** The key that the sender has provided. */
  readonly key: string | undefined;
  readonly sentAt: Date | undefined;
  stale: Entry["stale"];
  senderName: string | undefined;
}

export class KeptTopic {
  readonly topic: string;
  readonly #options: KeptTopicOptions;
  readonly #neuron: Neuron<Uint8Array>;
  /** By the key in the state, and by sender. */
  readonly #shown = new Map<string, Map<string | undefined, Shown>>();
  readonly #printed = new WeakSet<Uint8Array>();
  /** The keys under which the state holds values that came without one. */
  readonly #standIns = new WeakMap<Uint8Array, string>();
  #standInCount = 0;
  #standInsMax = Number.POSITIVE_INFINITY;
  /** Where each sender's last value without a key is in `#shown`. */
  readonly #lastStandIns = new Map<string | undefined, string>();
  #state: State<Uint8Array> | undefined;
  #subscription: Subscription | undefined;

  /** @throws {UsageError} if the topic is malformed. */
  constructor(topic: string, options: KeptTopicOptions) {
    this.topic = topic;
    this.#options = options;
    const keep = (value: Uint8Array): string =>
      discoveredKey(topic, value) ?? this.#standInFor(value);
    this.#neuron = rawNeuron(topic, { keep, usesSentKeys: true });
  }

  /** Subscribes. The result resolves when the snapshots have arrived. */
  start(): Promise<StateReadiness> {
    const { plexus } = this.#options;
    const state = plexus.state(this.#neuron);
    this.#state = state;
    // The reactant gets the ids of the messages, and every message. Only the state has stale values.
    const receive = (value: unknown, impulse: Impulse): void => {
      // A value that discovery has sent in this process arrives as an object.
      this.#receive(value instanceof Uint8Array ? value : impulse.bytes, impulse);
    };
    this.#subscription = plexus.react(this.#neuron, receive, { kept: true });
    void this.#watch(state);
    return state.ready.finally(() => {
      this.#standInsMax = this.#standInCount > fewStandIns ? this.#standInCount : 1;
    });
  }

  close(): void {
    this.#subscription?.unsubscribe();
    this.#state?.close();
    this.#state = undefined;
  }

  /**
   * A value has no key if its type has none or is encrypted, or if its sender runs an earlier
   * version. In the first snapshots no such value may replace another. Later ones reuse the keys, so
   * that the state does not grow with every message.
   */
  #standInFor(value: Uint8Array): string {
    let key = this.#standIns.get(value);
    if (key === undefined) {
      // A server stores the value of a type without keys under "".
      const index = this.#standInCount++ % this.#standInsMax;
      key = index === 0 ? "" : `\0${index}`;
      this.#standIns.set(value, key);
    }
    return key;
  }

  #receive(value: Uint8Array, impulse: Impulse): void {
    if (this.#printed.has(value)) return;
    const { topic, id, sentAt } = impulse;
    const stateKey = impulse.key ?? this.#standInFor(value);
    // The last message of a stream is stored under "", whatever its key is.
    const entry = this.#entryOf(value, stateKey) ?? this.#entryOf(value, "");
    if (entry?.isStale === true) {
      this.#printStale(entry);
      return;
    }
    // A replayed value carries its key in the state, even if that is a stand-in.
    const key = stateKey === this.#standIns.get(value) ? undefined : stateKey;
    const shown = { value, id, key, sentAt, stale: undefined, senderName: entry?.senderName };
    this.#remember(stateKey, id && senderOf(id), shown);
    this.#options.printer.print(value, key === impulse.key ? impulse : { topic, id, sentAt });
  }

  #entryOf(value: Uint8Array, stateKey: string): Entry | undefined {
    return this.#state?.all(stateKey).find((each) => each.value === value);
  }

  #printStale(entry: Entry): void {
    const { value, key, sentAt } = this.#rememberEntry(entry);
    const { topic } = this;
    this.#options.printer.print(value, { topic, id: undefined, sentAt, key, staleEntry: entry });
  }

  #rememberEntry({ key: stateKey, value, sender, senderName, stale, sentAt }: Entry): Shown {
    const isStandIn = stateKey === "" || stateKey === this.#standIns.get(value);
    const key = isStandIn ? undefined : stateKey;
    const shown = { value, id: undefined, key, sentAt, stale, senderName };
    this.#remember(stateKey, sender, shown);
    return shown;
  }

  /** Whether a restarted sender has restored a value that was printed. No reactant gets it again. */
  #isRestored({ key, value, sentAt }: Entry): boolean {
    const isSame = (shown: Shown): boolean =>
      shown.sentAt?.getTime() === sentAt?.getTime() && Buffer.compare(shown.value, value) === 0;
    return sentAt !== undefined && [...(this.#shown.get(key)?.values() ?? [])].some(isSame);
  }

  #remember(stateKey: string, sender: string | undefined, shown: Shown): void {
    this.#printed.add(shown.value);
    if (shown.key === undefined) {
      // The new value may replace any earlier one, so only the last is known to be current.
      const last = this.#lastStandIns.get(sender);
      if (last !== undefined && last !== stateKey) this.#forget(last, sender);
      this.#lastStandIns.set(sender, stateKey);
    }
    const bySender = this.#shown.get(stateKey) ?? new Map<string | undefined, Shown>();
    shown.senderName ??= bySender.get(sender)?.senderName;
    this.#shown.set(stateKey, bySender.set(sender, shown));
  }

  #forget(stateKey: string, sender: string | undefined): void {
    const bySender = this.#shown.get(stateKey);
    bySender?.delete(sender);
    if (bySender?.size === 0) this.#shown.delete(stateKey);
    if (this.#lastStandIns.get(sender) === stateKey) this.#lastStandIns.delete(sender);
  }

  async #watch(state: State<Uint8Array>): Promise<void> {
    for await (const { key } of state) {
      if (this.#state === undefined) return;
      for (const event of this.#eventsOf(key, state.all(key))) await this.#options.report(event);
    }
  }

  /** Compares the entries of a key with what was shown. Prints stale values that are new. */
  #eventsOf(stateKey: string, entries: readonly Entry[]): readonly KeptEvent[] {
    const events: KeptEvent[] = [];
    for (const entry of entries) {
      if (this.#printed.has(entry.value)) continue;
      if (entry.isStale) this.#printStale(entry);
      else if (this.#isRestored(entry)) {
        const { key, senderName } = this.#rememberEntry(entry);
        const { sender } = entry;
        events.push({ event: "fresh", topic: this.topic, id: undefined, key, sender, senderName });
      }
    }
    for (const [sender, shown] of this.#shown.get(stateKey) ?? []) {
      const entry = entries.find((each) => each.sender === sender);
      shown.senderName = entry?.senderName ?? shown.senderName;
      const { id, key, senderName } = shown;
      const about = { topic: this.topic, id, key, sender, senderName };
      // The end of a predecessor is no news while its successor has a fresh value.
      const isSuperseded =
        shown.key !== undefined && entries.some((each) => each !== entry && !each.isStale);
      if (entry === undefined) {
        this.#forget(stateKey, sender);
        // A stale value also disappears when another sender replaces it.
        const isReplaced = shown.stale !== undefined && entries.length > 0;
        if (!isReplaced) events.push({ event: "withdrawn", ...about });
      } else if (isSuperseded && entry.isStale) {
        this.#forget(stateKey, sender);
      } else if (entry.value === shown.value && entry.stale?.reason !== shown.stale?.reason) {
        shown.stale = entry.stale;
        events.push({ event: entry.isStale ? "stale" : "fresh", ...about, stale: entry.stale });
      }
    }
    return events;
  }
}
