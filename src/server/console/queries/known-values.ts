/** The values of a type that the console knew before a snapshot, during one query. */
import { asBuffer } from "../../../io/node-buffer.ts";
import { obtain } from "../../../util/collections/obtain.ts";
import { leadMs } from "../eras.ts";
import type { StoredMessage } from "../history/chunk.ts";
import type { Source } from "../history/source.ts";
import type { TypeHistory } from "../history/type-history.ts";

export class KnownValues {
  readonly #own: TypeHistory;
  readonly #earlier: readonly TypeHistory[];
  /** By key and payload: the first time of a sender whose last value that is. */
  readonly #lastValues = new Map<string | undefined, Map<string, number>>();

  /** @param earlier The type in the histories before `own`, the latest first. */
  constructor(own: TypeHistory, earlier: readonly TypeHistory[]) {
    this.#own = own;
    this.#earlier = earlier;
  }

  /** Whether its sender had that value before, or an earlier sender has ended with it, as before a restart. */
  hadValueOf(snapshot: StoredMessage): boolean {
    const { source, timeMs } = snapshot;
    const text = textOf(snapshot);
    const before = source.messageAt(timeMs - leadMs);
    if (before !== undefined) return textOf(before) === text;
    const lastValues = obtain(this.#lastValues, source.key, () => this.#lastValuesOf(source.key));
    return (lastValues.get(text) ?? Infinity) < timeMs;
  }

  #lastValuesOf(key: string | undefined): Map<string, number> {
    const values = new Map<string, number>();
    const previous = this.#earlier.find((type) => sourcesOf(type, key).length > 0);
    for (const type of previous === undefined ? [this.#own] : [this.#own, previous]) {
      for (const source of sourcesOf(type, key)) {
        const last = source.messageAt(Infinity);
        if (last === undefined) continue;
        const [text, sinceMs] = [textOf(last), type === previous ? -Infinity : source.firstMs];
        values.set(text, Math.min(values.get(text) ?? Infinity, sinceMs));
      }
    }
    return values;
  }
}

function sourcesOf({ lines }: TypeHistory, key: string | undefined): readonly Source[] {
  // Without keys, each sender has a line of its own.
  if (key === undefined) return lines.unsorted.flatMap(({ sources }) => sources);
  return lines.get(key)?.sources ?? [];
}

function textOf({ payload }: StoredMessage): string {
  return asBuffer(payload).toString("latin1");
}
