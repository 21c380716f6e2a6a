/**
 * The sender's side of a simulated program. It assigns versions, and stores and restores values, as
 * `src/plexus/kept/last-value-cache.ts` does.
 */
import { decodeFields, encodeFields } from "../../../src/protocol/compact/fields.ts";
import {
  CacheBudget,
  type CacheChange,
  type CachedValue,
  TopicCache,
} from "../../../src/protocol/kept/topic-cache.ts";
import { unknownAgeMs, versionToSend } from "../../../src/protocol/kept/version.ts";
import type { Message } from "./network.ts";
import type { Program } from "./program.ts";
import type { SentValue, ServedValue, Unreadable } from "./values.ts";
import type { World } from "./world.ts";

export const topic = "dev.home.Door.json";

/** A clock that is further behind a stored value makes its age unknown. */
const stepBackMsMax = 2_000;

/** What survives a restart. */
export interface Store {
  readonly id: string;
  readonly records: Map<string, StoreRecord>;
}

interface StoreRecord {
  readonly sent: SentValue;
  readonly payload: Uint8Array;
  readonly fields: Uint8Array;
}

/** How subscribers learn of changes that have no ordinary message. */
export interface Announcer {
  announce(change: CacheChange): void;
  pushChanges(after: number): void;
}

export class Sender {
  /** By key. It remains when the program has ended. */
  readonly served = new Map<string, ServedValue>();
  /** Each value that it has served, by the number of its message. */
  readonly history = new Map<number, ServedValue>();
  readonly cache: TopicCache;
  readonly #world: World;
  readonly #program: Program;
  readonly #announcer: Announcer;
  #sequence = 0;
  #lastVersionMs = 0;
  #countInMs = 0;

  constructor(world: World, program: Program, announcer: Announcer) {
    this.#world = world;
    this.#program = program;
    this.#announcer = announcer;
    const budget = new CacheBudget({ keysMax: 1_000, bytesMax: 10_000_000 });
    this.cache = new TopicCache(topic, budget, () => world.nowMs);
    this.cache.storeId = program.store?.id;
  }

  /** Keeps a new value, and returns its message. */
  keep(key: string, unreadable: Unreadable | undefined): Message {
    const { id, clock, store } = this.#program;
    const world = this.#world;
    const version = world.isOnlyTalk ? undefined : this.#nextVersion(key);
    const sent: SentValue = {
      number: world.nextValueNumber(),
      key,
      origin: id,
      version,
      sentMs: world.nowMs,
      clockErrorMs: clock.errorMs,
      unreadable,
    };
    const payload = world.payloads.make(key, sent.number);
    const fields = { version, sentAtMs: store && clock.nowMs };
    const served = { sent, sender: id, isRestored: false, hasWrongAge: false, ...unmarked };
    const sequence = this.#add(served, {
      payload,
      fields: encodeFields(fields),
      keptAtMs: world.nowMs,
    });
    store?.records.set(key, {
      sent,
      payload,
      fields: encodeFields({ ...fields, durableId: `${id}.${sequence}` }),
    });
    return { sender: id, sequence, key, value: sent.number, version, reached: new Set() };
  }

  /** The time in microseconds, raised above each version of the key that the program knows. */
  #nextVersion(key: string): number {
    const { clock, subscriber } = this.#program;
    this.#countInMs = clock.nowMs === this.#lastVersionMs ? this.#countInMs + 1 : 0;
    this.#lastVersionMs = clock.nowMs;
    const own = this.served.get(key)?.sent.version ?? 0;
    const known = subscriber?.versionOf(key) ?? 0;
    return versionToSend(clock.nowMs * 1_000 + this.#countInMs, own + 1, known);
  }

  #add(served: ServedValue, value: Omit<CachedValue, "sequence">): number {
    const sequence = this.#sequence++;
    const { payload, fields, keptAtMs = 0 } = value;
    this.cache.keep(served.sent.key, { sequence, payload, fields, keptAtMs });
    this.served.set(served.sent.key, served);
    this.history.set(sequence, served);
    return sequence;
  }

  /** @param refusedKey Its value no longer fits the schema, so it stays in the store. */
  restore(refusedKey?: string): void {
    const { id, clock, store } = this.#program;
    if (refusedKey !== undefined && store?.records.has(refusedKey))
      this.cache.refusedKeys = [refusedKey];
    for (const [key, { sent, payload, fields }] of store?.records ?? []) {
      if (key === refusedKey) continue;
      const { sentAtMs = 0, isReplaced = false } = decodeFields(fields);
      const isSetBack = sentAtMs > clock.nowMs + stepBackMsMax;
      const ageMs = isSetBack ? unknownAgeMs : Math.max(0, clock.nowMs - sentAtMs);
      const served: ServedValue = {
        sent,
        sender: id,
        isRestored: true,
        hasWrongAge: clock.errorMs !== sent.clockErrorMs,
        isMarked: false,
        isReplaced,
        wasReplaced: isReplaced,
      };
      this.#add(served, { payload, fields, keptAtMs: this.#world.nowMs - ageMs });
      if (isReplaced) this.#mark(key);
    }
  }

  withdraw(key: string): void {
    if (!this.cache.has(key)) return;
    const { latest } = this.cache;
    const withdrawn = this.cache.withdraw(key, this.#sequence++);
    this.served.delete(key);
    this.#program.store?.records.delete(key);
    if (this.#world.isOnlyTalk) this.#announcer.pushChanges(latest);
    else if (withdrawn !== undefined) this.#announcer.announce({ withdrawn });
  }

  markStale(key: string): void {
    const served = this.served.get(key);
    if (served === undefined || this.#world.isOnlyTalk) return;
    served.isMarked = true;
    this.#mark(key);
  }

  #mark(key: string): void {
    const value = this.cache.byKey.get(key);
    if (value === undefined || value.mark !== undefined) return;
    this.cache.markStale(key, value, this.#sequence++);
    this.#announcer.announce({ marked: value.sequence });
  }

  /** Marks a durable value while another sender has a newer one, and resends it afterwards. */
  setReplaced(key: string, sequence: number, isReplaced: boolean): void {
    const { id, store } = this.#program;
    const served = this.served.get(key);
    const value = this.cache.byKey.get(key);
    if (store === undefined || served === undefined || value?.sequence !== sequence) return;
    if (served.isReplaced === isReplaced) return;
    served.isReplaced = isReplaced;
    served.wasReplaced = true;
    served.isRestored ||= !isReplaced;
    const before = decodeFields(value.fields);
    const { durableId = `${id}.${sequence}` } = before;
    const stored = encodeFields({ ...before, isReplaced, durableId });
    store.records.set(key, { sent: served.sent, payload: value.payload, fields: stored });
    const changed = {
      ...value,
      fields: isReplaced ? encodeFields({ ...before, isReplaced }) : stored,
    };
    this.cache.keep(key, changed);
    if (isReplaced) this.#mark(key);
    else if (!served.isMarked) {
      // A mark lasts until the next value, so this one gets a new number.
      const resent = this.#add(served, changed);
      this.#announcer.pushChanges(resent - 1);
    }
  }
}

const unmarked = { isMarked: false, isReplaced: false, wasReplaced: false };
