/**
 * The key field with which the newest record of a topic was written. Any writer can name it, so it is
 * never announced, and no permission relies on it.
 */
import { keyInField } from "../../core/neuron.ts";
import type { Stamp } from "../../core/server-store.ts";
import type { LastValueCache } from "../../plexus/kept/last-value-cache.ts";
import { computedKeys } from "../../protocol/client/frames.ts";
import type { CachedValue } from "../../protocol/kept/topic-cache.ts";

/** A name that fits into a header: it is short, and has no lone surrogate. */
const storable = /^\P{Surrogate}{1,256}$/u;

const inferredFromMax = 100;

export class StoredKeyField {
  /** `computedKeys` if `keep` was a function. */
  name: string | undefined;
  onChange: (() => void) | undefined;
  readonly #cache: LastValueCache;
  readonly #topic: string;
  #version = 0;

  constructor(cache: LastValueCache, topic: string) {
    this.#cache = cache;
    this.#topic = topic;
    this.name = cache.store?.keyFieldOf(topic);
  }

  /** Call it in the tick in which the value is kept, so that both share a commit. */
  set(name: string | undefined): void {
    if (name === undefined || name === this.name || !storable.test(name)) return;
    this.name = name;
    this.#cache.store?.putKeyField(this.#topic, name);
    // The listener needs the value too.
    queueMicrotask(() => this.onChange?.());
  }

  /** Takes the field of an entry of the bucket. */
  learn({ version, keyField }: Stamp): void {
    if (keyField === undefined || version < this.#version) return;
    this.#version = version;
    this.set(keyField);
  }

  /**
   * The stored field, or else that of a follower. Neither counts if the newest value contradicts it,
   * which an earlier release may have written.
   */
  choose(
    followed: string | undefined,
    decoder: { toValue(payload: Uint8Array): unknown } | undefined,
  ): string | undefined {
    const [key, value] = this.#newest() ?? [];
    const field = value === undefined ? (followed ?? this.name) : (this.name ?? followed);
    if (field === undefined || field === computedKeys) return undefined;
    if (value === undefined || decoder === undefined) return field;
    try {
      const found = keyInField(decoder.toValue(value.payload), field, this.#topic);
      return found === key ? field : undefined;
    } catch {
      // The schema may have a default for the writer's field.
      return this.name;
    }
  }

  /** For a store of plexo 0.7, which names no field: the only one that holds the key in the stored values. */
  infer(decode: (payload: Uint8Array) => unknown): string | undefined {
    if (this.name !== undefined) return undefined;
    let fields: string[] | undefined;
    let count = 0;
    for (const [key, { payload }] of this.#cache.topics.get(this.#topic)?.byKey ?? []) {
      if (key === "") continue;
      if (++count > inferredFromMax) break;
      try {
        const matches = Object.entries(decode(payload) ?? {})
          .filter(([, member]) => typeof member !== "object" && String(member) === key)
          .map(([field]) => field);
        fields = matches.filter((field) => fields?.includes(field) ?? true);
      } catch {
        // A value of another schema cannot confirm a field.
        return undefined;
      }
    }
    return fields?.length === 1 ? fields[0] : undefined;
  }

  /** Leaves out the empty key, which the console of plexo 0.7 gave to values of other keys. */
  #newest(): readonly [string, CachedValue] | undefined {
    let newest: readonly [string, CachedValue] | undefined;
    for (const [key, value] of this.#cache.topics.get(this.#topic)?.byKey ?? []) {
      const isNewer = (value.versionMin ?? 0) >= (newest?.[1].versionMin ?? 0);
      if (key !== "" && isNewer) newest = [key, value];
    }
    return newest;
  }
}
