/** Describes how a plexus keeps the values of a type, without revealing any key. */
import { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { TopicCache } from "../../protocol/kept/topic-cache.ts";
import type { KeptDescription } from "./description.ts";

/** How many values of a type are decoded to find the field that holds their key. */
const checkedMax = 1_000;
/** A longer name is not announced. */
const fieldLengthMax = 256;

export class KeptDescriber {
  readonly #announcesSchemas: boolean;
  readonly #searches = new WeakMap<TopicCache, KeyFieldSearch>();

  /** @param announcesSchemas If false, the names of fields are withheld, too. */
  constructor(announcesSchemas: boolean) {
    this.#announcesSchemas = announcesSchemas;
  }

  /**
   * @param neuron Undefined if the program has not used a neuron with `keep` for the topic.
   * @param cache The values that this plexus keeps; undefined if it has never had one.
   * @returns Undefined if the plexus has neither such a neuron nor values.
   */
  describe(neuron: Neuron | undefined, cache: TopicCache | undefined): KeptDescription | undefined {
    const keyCount = cache?.byKey.size ?? 0;
    if (neuron === undefined) {
      if (keyCount === 0) return undefined;
      // The values were restored from a store, or else from a log.
      const isDurable = cache?.storeId !== undefined;
      return { hasKeys: keyCount > 1 || cache?.has("") === false, isDurable, keyCount };
    }
    const { hasKeys, isDurable, staleAfterMs, codec } = neuron;
    const mayNameField = hasKeys && this.#announcesSchemas && codec.isSecret !== true;
    const keyField = mayNameField ? this.#keyFieldOf(neuron, cache) : undefined;
    const description = { hasKeys, keyField, isDurable, staleAfterMs, keyCount };
    const acceptsMismatch = isDurable && neuron.mismatch === "accept";
    return acceptsMismatch ? { ...description, acceptsMismatch } : description;
  }

  #keyFieldOf(neuron: Neuron, cache: TopicCache | undefined): string | undefined {
    if (neuron.keyField !== undefined || cache === undefined) return neuron.keyField;
    const search = this.#searches.get(cache) ?? new KeyFieldSearch();
    this.#searches.set(cache, search);
    return search.find(neuron, cache);
  }
}

/** Finds the field that equals the key in every kept value. It never calls the `keep` function. */
class KeyFieldSearch {
  /** The fields that have equalled the key so far; undefined before the first value. */
  #candidates: readonly string[] | undefined;
  #checkedUpTo = -1;
  #checkedCount = 0;

  /** Undefined if there is no such field, or more than one. */
  find(neuron: Neuron, cache: TopicCache): string | undefined {
    if (cache.latest > this.#checkedUpTo) {
      for (const [key, { sequence, payload }] of cache.byKey) {
        if (this.#checkedCount >= checkedMax || this.#candidates?.length === 0) break;
        if (sequence <= this.#checkedUpTo) continue;
        const fields = fieldsEqualTo(key, neuron, payload);
        this.#candidates = this.#candidates?.filter((each) => fields.includes(each)) ?? fields;
        this.#checkedCount += 1;
      }
      this.#checkedUpTo = cache.latest;
    }
    const [field, other] = this.#candidates ?? [];
    return other === undefined && (field?.length ?? 0) <= fieldLengthMax ? field : undefined;
  }
}

function fieldsEqualTo(key: string, neuron: Neuron, payload: Uint8Array): readonly string[] {
  try {
    // A copy, because the value may share its bytes.
    const value = Impulse.ofBytes(neuron, payload.slice()).valueBy(neuron);
    const isList = Array.isArray(value) || ArrayBuffer.isView(value);
    if (typeof value !== "object" || value === null || isList) return [];
    return Object.entries(value).flatMap(([name, each]) => (each === key ? name : []));
  } catch {
    // Subscribers report values that cannot be decoded.
    return [];
  }
}
