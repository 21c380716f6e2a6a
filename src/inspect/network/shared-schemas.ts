/** Gives equal schemas one object, so that readers compare them by identity, and hash each only once. */
import type { SchemaText } from "../../plexus/network/description.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { isSame } from "../../util/collections/is-same.ts";

const recentMax = 64;

export class SharedSchemas {
  readonly #byAnnounced = new WeakMap<SchemaText, SchemaText>();
  readonly #recentByText = new Map<string, SchemaText>();

  /** The schema in a description, without the description's other members. */
  share(announced: SchemaText): SchemaText {
    const known = this.#byAnnounced.get(announced);
    if (known !== undefined) return known;
    const { notation, text, typeName, descriptorSet } = announced;
    const own = { notation, text, ...(descriptorSet && { typeName, descriptorSet }) };
    const recent = this.#recentByText.get(text);
    // `isSame` allows further members on one side.
    const schema = recent && isSame(recent, own) && isSame(own, recent) ? recent : own;
    evictOldest(this.#recentByText.set(text, schema), recentMax);
    this.#byAnnounced.set(announced, schema);
    return schema;
  }
}
