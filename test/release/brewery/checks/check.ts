/** Check: one promise that every history must keep. No check knows an action. */
import type { Item, Run } from "../history.ts";
import type { Truth } from "../truth.ts";

/** How long a calm reader may lag behind a calm sender. It covers a lost message and its repair. */
export const delayMs = 4_000;
/** plexo notices a silent sender after about four seconds. */
export const silenceMs = 4_000;

export type Where = { run: Run; atMs: number; type?: string };
export type Finding = Where & { text: string };
/** Judges one case. It counts for `all`, and for each of its `kinds`. */
type Expect = (
  isRight: boolean,
  where: Where,
  text: string,
  ...kinds: (string | undefined)[]
) => void;

export interface Check {
  /** By kind, the number of cases below which a run is inconclusive. */
  readonly casesMin: Readonly<Record<string, number>>;
  /** False if these transports promise nothing that the check could judge. */
  readonly isPossible?: (transports: readonly string[]) => boolean;
  judge(truth: Truth, expect: Expect): void;
}

/** By the promise. */
export type Checks = Readonly<Record<string, Check>>;

export interface Verdict {
  /** Oldest first. */
  readonly findings: readonly Finding[];
  readonly count: number;
  /** A text for each kind with too few cases. */
  readonly shortfalls: readonly string[];
}

export function runCheck(check: Check, truth: Truth): Verdict {
  const findings: Finding[] = [];
  const counts = new Map<string, number>();
  const countOf = (kind: string): number => counts.get(kind) ?? 0;
  check.judge(truth, (isRight, where, text, ...kinds) => {
    for (const kind of ["all", ...kinds])
      if (kind !== undefined) counts.set(kind, countOf(kind) + 1);
    if (!isRight) findings.push({ ...where, text });
  });
  const isPossible = check.isPossible?.(truth.history.transports) ?? true;
  const shortfalls = Object.entries(isPossible ? check.casesMin : {})
    .filter(([kind, min]) => countOf(kind) < min)
    .map(([kind, min]) => `${countOf(kind)} of ${min} cases for "${kind}"`);
  findings.sort((one, other) => one.atMs - other.atMs);
  return { findings, count: countOf("all"), shortfalls };
}

/** The kind of a case whose sender or responder is a client. */
export function clientKind(run: Run | undefined): "client" | undefined {
  return run?.server === undefined ? undefined : "client";
}

export function describe(item: (Item & { isWithdrawal?: boolean }) | undefined): string {
  if (!item?.serial) return "nothing";
  if (item.isWithdrawal) return `the withdrawal of ${item.type} ${item.key} (${item.serial})`;
  return `${item.type} ${item.key} = ${String(item.value)}${item.unit ?? ""} (${item.serial})`;
}
