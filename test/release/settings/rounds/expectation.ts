/** What a key may show when all is calm. README.md lists the limits, with their sources in the manual. */
import type { History, Member, Span, Write } from "./history.ts";

/** A fresh value, the text of a stale one, or "none". */
export type Shown = number | string;

export interface Expectation {
  /** The last confirmed write comes first. Whichever applies, all readers must agree. */
  readonly allowed: readonly Shown[];
  /** The names of the limits that allow the others. */
  readonly limits: readonly string[];
}

const replicas: readonly Member[] = ["replica 1", "replica 2"];
/** How long a confirmed write may need to reach a connected replica. */
const lagSecondsMax = 1.5;

export function expectationOf(history: History, key: string): Expectation {
  const writes = history.writesOf(key);
  const setting = writes.findLast(isOfSite);
  const lastOfScheduler = writes.findLast((write) => !isOfSite(write));
  const override = lastOfScheduler?.kind === "override" ? lastOfScheduler : undefined;
  if (override !== undefined && (setting === undefined || setting.began < override.began))
    return exactly(override.value);
  if (setting === undefined) return exactly("none");
  if (override !== undefined && setting.kind === "delete")
    return afterDeletionOfOverride(history, writes, override, setting);
  return exactly(setting.value ?? "none");
}

/** The values whose messages a replica may have lost in a cut. The stream delivers them again much later. */
export function redeliveredValuesOf(history: History, key: string): Shown[] {
  const isLost = ({ began, ended }: Write): boolean =>
    history.outages.some(
      (outage) =>
        outage.kind === "cut" &&
        outage.member !== "scheduler" &&
        outage.began < ended + lagSecondsMax &&
        began < calmAfter(history, outage.ended),
    );
  return history
    .writesOf(key)
    .filter((write) => write.value !== undefined && isLost(write))
    .map(({ value }) => value);
}

/** What a running plexus may show if the last save was in flight when all replicas were killed. */
export function silentValueOf(history: History, key: string): Shown | undefined {
  const setting = history.writesOf(key).findLast(isOfSite);
  if (setting?.kind !== "save") return undefined;
  const [one, other] = replicas.map((replica) =>
    history.outages.find(
      ({ member, kind, began }) =>
        member === replica && kind === "restart" && setting.began < began && began < setting.ended,
    ),
  );
  const areTogether = one && other && one.began < other.ended && other.began < one.ended;
  return areTogether ? `${setting.value} (silent)` : undefined;
}

function isOfSite({ kind }: Write): boolean {
  return kind === "save" || kind === "delete";
}

function exactly(shown: Shown): Expectation {
  return { allowed: [shown], limits: [] };
}

/** A deletion through a server leaves a program's own value. */
function afterDeletionOfOverride(
  history: History,
  writes: readonly Write[],
  override: Write,
  deletion: Write,
): Expectation {
  const allowed: Shown[] = [override.value];
  const limits: string[] = [];
  const later = writes.slice(writes.indexOf(override));
  const firstDeletion = later.find(({ kind }) => kind === "delete") ?? deletion;
  if (wasOut(history, "scheduler", { began: firstDeletion.began, ended: Infinity }, "restart")) {
    allowed.push("none");
    limits.push("restart after a deletion");
  }
  if (later.some(({ kind }) => kind === "save")) {
    allowed.push(`${override.value} (replaced)`);
    limits.push("replaced override");
  }
  return { allowed, limits };
}

function wasOut(history: History, member: Member, span: Span, kind: "restart" | "cut"): boolean {
  return history.outages.some(
    (outage) =>
      outage.member === member &&
      outage.kind === kind &&
      outage.began < span.ended &&
      span.began < outage.ended,
  );
}

function calmAfter({ calmTimes }: History, time: number): number {
  return calmTimes.find((calm) => calm > time) ?? Infinity;
}
