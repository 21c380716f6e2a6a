/** Finds the stored series that make up each line of a plot. */
import type { PlotQuery } from "../api.ts";
import type { FieldNode } from "../history/field.ts";
import { byKey } from "../history/lines.ts";
import type { Series } from "../history/series.ts";
import type { Track } from "../history/track.ts";
import type { TypeHistory } from "../history/type-history.ts";
import type { Context } from "./context.ts";
import { rankedFields, unitOf } from "./fields.ts";

/** The values of one field, key, sender, unit and value of `by` in one history. */
export interface Piece {
  readonly context: Context;
  readonly type: TypeHistory;
  readonly field: FieldNode;
  /** That of the sender, and that of the value of `by`. They are the same without a split. */
  readonly whole: Track;
  readonly track: Track;
  readonly series: Series;
  readonly key: string | undefined;
  readonly senderId: string | undefined;
  readonly text: string | undefined;
  readonly unit: string | undefined;
}

/** The logger and the console observe the same network for this long. */
export const seamMs = 5_000;
/** A machine without a clock battery boots with the time that it has saved, usually within the hour. */
const repeatedMsMax = 2 * 3_600_000;

/** Returns the pieces that begin up to `toMs`. */
export function piecesOf(
  context: Context,
  query: Omit<PlotQuery, "bucketCount">,
  toMs: number,
): readonly Piece[] {
  const type = context.pastOf(query.topic);
  const field = type && rankedFields(type).plotted.find(({ path }) => path === query.field);
  if (type === undefined || field === undefined) return [];
  const { tracks, fields } = type.plots;
  const by = fields.find(({ path }) => path === query.by);
  const wanted = query.key === undefined ? [...tracks.values()].flat() : tracks.get(query.key);
  return (wanted ?? []).flatMap((whole) => {
    const { key, sender, schema } = whole.origin;
    if (key === undefined && sender.hasKeys) return [];
    const texts = by && whole.texts.get(by);
    const parts = typeof texts === "object" ? [...texts] : [[texts, whole] as const];
    return parts.flatMap(([text, track]) =>
      track.allSeries.flatMap((series) => {
        if (series.index !== field.index || series.firstMs > toMs) return [];
        const unit = unitOf(type, field, schema, series.unit);
        return { context, type, field, whole, track, series, key, senderId: sender.id, text, unit };
      }),
    );
  });
}

/**
 * Joins the pieces of a sender, and those of a program that has restarted under the same name. Pieces
 * that overlap in time are one line only if the clock was set back between them.
 * The result is sorted by key and by the value of `by`.
 */
export function chainsOf(pieces: readonly Piece[]): readonly (readonly Piece[])[] {
  const sorted = pieces.toSorted((one, other) => one.series.firstMs - other.series.firstMs);
  const lastMs = new Map(sorted.map(({ senderId, series }) => [senderId, series.firstMs]));
  const groups = new Map<string, Piece[][]>();
  const restored = sorted.filter(({ whole }) => whole.isOnlyRestored);
  for (const piece of [...sorted.filter(({ whole }) => !whole.isOnlyRestored), ...restored]) {
    const { context, senderId, series } = piece;
    const id = JSON.stringify([piece.key, piece.text, piece.unit]);
    const chains = groups.get(id) ?? [];
    groups.set(id, chains);
    if (piece.whole.isOnlyRestored) {
      addRestored(chains, piece);
      continue;
    }
    const continues = (last: Piece | undefined): boolean => {
      if (last === undefined || last.senderId !== senderId) return false;
      // Readings from both sides of a clock step can share a line, because none of them holds.
      if (!piece.type.isKept && last.context !== context) return true;
      return last.series.lastMs <= series.firstMs + (last.context === context ? 0 : seamMs);
    };
    const name = context.nameOf(senderId);
    const succeeds = (last: Piece | undefined): boolean => {
      if (last === undefined || name === undefined || last.series.lastMs > series.firstMs)
        return false;
      if (last.context.nameOf(last.senderId) !== name) return false;
      if (last.context !== context) return (lastMs.get(last.senderId) ?? 0) < series.firstMs;
      const { programs } = context.history;
      // A client's queued readings precede the restart of its server, which ends its old id.
      return (
        programs.hadGone(last.senderId, series.firstMs) ||
        programs.endedBeforeSeen(last.senderId, senderId)
      );
    };
    const chain =
      chains.find((each) => continues(each.at(-1))) ?? chains.find((each) => succeeds(each.at(-1)));
    if (chain === undefined) addAcrossStep(chains, piece);
    else chain.push(piece);
  }
  return [...groups.values()]
    .flat()
    .sort(
      ([one], [other]) =>
        byKey(one?.key ?? "", other?.key ?? "") || byKey(one?.text ?? "", other?.text ?? ""),
    );
}

/** A restored value repeats the last reading, so it ends that line, unless the line has gone on. */
function addRestored(chains: Piece[][], piece: Piece): void {
  const lastMsOf = (chain: readonly Piece[]): number => chain.at(-1)?.series.lastMs ?? 0;
  const [latest] = chains.toSorted((one, other) => lastMsOf(other) - lastMsOf(one));
  const last = latest?.at(-1);
  const { firstMs } = piece.series;
  if (last === undefined) chains.push([piece]);
  else if (last.series.lastMs <= firstMs && !isFreshAt(last, firstMs)) latest?.push(piece);
}

function isFreshAt({ context, series }: Piece, atMs: number): boolean {
  return atMs < context.history.endMs && !Number.isNaN(series.at(atMs)?.value);
}

/** Continues the line of the same program from before a step of the clock, or else begins a line. */
function addAcrossStep(chains: Piece[][], piece: Piece): void {
  const { context, senderId, series } = piece;
  const { programs, endMs } = context.history;
  const name = context.nameOf(senderId);
  for (const chain of name === undefined ? [] : chains) {
    const last = chain.at(-1);
    if (!last || last.context === context || last.context.nameOf(last.senderId) !== name) continue;
    if (last.senderId !== senderId && !programs.hadGone(last.senderId, series.firstMs)) continue;
    if (Math.min(last.series.lastMs, series.lastMs) - series.firstMs > repeatedMsMax) continue;
    // The line already has values for the times that a wrong clock has repeated.
    if (series.lastMs > last.series.lastMs || endMs === Infinity) chain.push(piece);
    return;
  }
  chains.push([piece]);
}

/** The text fields that vary within a line, or that are split already. */
export function splitFieldsOf(chains: readonly (readonly Piece[])[], by?: string): string[] {
  const paths = new Set<string>();
  for (const chain of chains) {
    const first = new Map<string, string>();
    for (const [{ path }, texts] of chain.flatMap(({ whole }) => [...whole.texts])) {
      if (texts === undefined) continue;
      if (typeof texts === "object" || path === by || (first.get(path) ?? texts) !== texts) {
        paths.add(path);
      } else first.set(path, texts);
    }
  }
  // A line that is split by its own field would be flat.
  paths.delete(chains[0]?.[0]?.field.path ?? "");
  return [...paths];
}
