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
    const note = (source: Source, sinceMs: number): void => {
      const last = source.messageAt(Infinity);
      if (last === undefined) return;
      const text = textOf(last);
      values.set(text, Math.min(values.get(text) ?? Infinity, sinceMs));
    };
    for (const source of sourcesOf(this.#own, key)) note(source, source.firstMs);
    // A history can lack a sender, as the one between a log and the network does.
    const earlier = this.#earlier.toReversed().flatMap((type) => sourcesOf(type, key));
    const latestBySender = new Map(earlier.map((source) => [source.sender.id, source]));
    for (const source of latestBySender.values()) note(source, -Infinity);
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
