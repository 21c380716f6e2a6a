/** A durable value has one line, with the value in force, however many programs have stored it. */
import type { Piece } from "./pieces.ts";

type Chain = readonly Piece[];

export interface Points {
  readonly times: number[];
  readonly values: (number | null)[];
  count: number;
}

export interface ChainPoints extends Points {
  readonly chain: Chain;
}

/** One sender's value, and when that was set. */
interface Held {
  readonly value: number;
  readonly setMs: number;
  /** Decides between equal times. */
  readonly serial: number;
  isFresh: boolean;
}

/** A value may be reported as replaced this long before its successor arrives. That is no gap. */
const handoverMsMax = 100;

/** Groups the chains that are drawn as one line. */
export function groupsOf(chains: readonly Chain[]): readonly (readonly Chain[])[] {
  const isDurable = chains.some((chain) => chain.some(({ type }) => type.kept?.isDurable));
  if (!isDurable) return chains.map((chain) => [chain]);
  const groups = new Map<string, Chain[]>();
  for (const chain of chains) {
    const [first] = chain;
    const id = JSON.stringify([first?.key, first?.text, first?.unit]);
    groups.set(id, [...(groups.get(id) ?? []), chain]);
  }
  return [...groups.values()];
}

/** Follows the fresh value that was set last. The result has the chain that was in force last. */
export function pointsInForce(all: readonly ChainPoints[]): ChainPoints {
  const [first] = all;
  if (first !== undefined && all.length === 1) return first;
  const events = all
    .flatMap(({ chain, times, values }) =>
      times.map((timeMs, at) => ({ chain, timeMs, value: values[at] ?? null })),
    )
    .sort((one, other) => one.timeMs - other.timeMs);
  const count = all.reduce((sum, each) => sum + each.count, 0);
  const points: Points = { times: [], values: [], count };
  const senders = new Map<Chain, Held>();
  let inForce = first?.chain ?? [];
  for (const [at, { chain, timeMs, value }] of events.entries()) {
    const before = senders.get(chain);
    if (value !== null) senders.set(chain, heldAt(chain, timeMs, value, before));
    else if (before !== undefined) before.isFresh = false;
    const untilNextMs = (events[at + 1]?.timeMs ?? Infinity) - timeMs;
    if (untilNextMs <= (value === null ? handoverMsMax : 0)) continue;
    const [newest] = [...senders]
      .filter(([, { isFresh }]) => isFresh)
      .sort(([, one], [, other]) => other.setMs - one.setMs || other.serial - one.serial);
    inForce = newest?.[0] ?? inForce;
    const current = newest?.[1].value ?? null;
    if (current === points.values.at(-1)) continue;
    points.times.push(timeMs);
    points.values.push(current);
  }
  return { ...points, chain: inForce };
}

function heldAt(chain: Chain, timeMs: number, value: number, before: Held | undefined): Held {
  const piece = chain.findLast(({ series }) => series.firstMs <= timeMs);
  // A value from before a history's cut is drawn from the cut on.
  const setMs =
    piece?.series.cutMs === timeMs ? (piece.series.at(timeMs)?.timeMs ?? timeMs) : timeMs;
  // A restarted program repeats its stored value, which does not make that value newer.
  const isSnapshot = chain.some(({ track }) => track.snapshot?.timeMs === setMs);
  if (isSnapshot && before?.value === value) return { ...before, isFresh: true };
  return { value, setMs, serial: piece?.whole.serial ?? 0, isFresh: true };
}
