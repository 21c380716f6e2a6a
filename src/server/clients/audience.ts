/** The readers of a feed, by key. A change costs nothing for the readers of other keys. */
import type { IncidentHeader } from "../../protocol/client/frames.ts";
import { obtain } from "../../util/collections/obtain.ts";
import type { Verdicts } from "../catalog/verdicts.ts";
import type { DeclaredType } from "./declared-type.ts";
import type { KeyReader } from "./trusted-keys.ts";

export type Keys = "all" | ReadonlySet<string>;

/** What the readers of one feed have in common. */
export interface FeedOptions {
  readonly type: DeclaredType;
  readonly verdicts: Verdicts;
  /** Present if their permissions name keys. */
  readonly keyReader: KeyReader | undefined;
  readonly messageBytesMax: number;
}

export class Audience<Reader extends { readonly keys: Keys }> {
  readonly #ofAllKeys = new Set<Reader>();
  readonly #byKey = new Map<string | undefined, Set<Reader>>();

  add(reader: Reader): void {
    if (reader.keys === "all") this.#ofAllKeys.add(reader);
    else for (const key of reader.keys) obtain(this.#byKey, key, () => new Set()).add(reader);
  }

  delete(reader: Reader): void {
    if (reader.keys === "all") return void this.#ofAllKeys.delete(reader);
    for (const key of reader.keys) {
      const readers = this.#byKey.get(key);
      if (readers?.delete(reader) && readers.size === 0) this.#byKey.delete(key);
    }
  }

  wants(key: string | undefined): boolean {
    return this.#ofAllKeys.size > 0 || this.#byKey.has(key);
  }

  visit(key: string | undefined, action: (reader: Reader) => void): void {
    for (const reader of this.#ofAllKeys) action(reader);
    for (const reader of this.#byKey.get(key) ?? []) action(reader);
  }
}

export function tooLongIncident(
  { type, messageBytesMax }: FeedOptions,
  byteCount: number,
): IncidentHeader {
  const message =
    `a message of ${byteCount} bytes exceeds the messageBytesMax for clients, ${messageBytesMax}; ` +
    "plexo serve raises it with --message-max";
  return {
    op: "incident",
    kind: "peer-refused",
    code: "message-too-large",
    topic: type.topic,
    message,
  };
}
