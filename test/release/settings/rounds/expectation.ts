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

export function expectationOf(history: History, key: string, hasFiles: boolean): Expectation {
  const writes = history.writesOf(key);
  const setting = writes.findLast(isOfSite);
  const lastOfScheduler = writes.findLast((write) => !isOfSite(write));
  const override = lastOfScheduler?.kind === "override" ? lastOfScheduler : undefined;
  if (override !== undefined && (setting === undefined || setting.began < override.began))
    return exactly(override.value);
  if (setting === undefined) return exactly("none");
  if (override !== undefined && setting.kind === "delete")
    return afterDeletionOfOverride(history, writes, override, setting);
  return ofSetting(history, writes, setting, hasFiles);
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

/** The site's last change applies, unless the bucket has lost it and no server has remembered it. */
function ofSetting(
  history: History,
  writes: readonly Write[],
  setting: Write,
  hasFiles: boolean,
): Expectation {
  const last = setting.value ?? "none";
  if (hasFiles && setting.kind === "save") return exactly(last);
  const isForgotten = spansOutOfBucket(history, writes, setting).some(
    (span) => !replicas.some((replica) => remembers(history, replica, setting, span)),
  );
  if (!isForgotten) return exactly(last);

  const allowed: Shown[] = [last];
  const limits: string[] = [];
  if (setting.kind === "save") {
    allowed.push("none");
    limits.push("lost setting");
  }
  const outdated = outdatedValuesOf(history, writes, setting);
  if (outdated.length > 0) limits.push("missed change");
  return { allowed: [...allowed, ...outdated], limits };
}

/** The times in which the scheduler's value or marker takes the place of `setting` in the bucket. */
function spansOutOfBucket(history: History, writes: readonly Write[], setting: Write): Span[] {
  const ofScheduler = writes.filter((write) => !isOfSite(write));
  return ofScheduler.flatMap((withdrawal, index) => {
    const endsOverride =
      withdrawal.kind === "withdraw" && ofScheduler[index - 1]?.kind === "override";
    if (!endsOverride || withdrawal.began < setting.began) return [];
    let first = index;
    while (
      ofScheduler[first - 1]?.kind === "override" &&
      ofScheduler[first - 1].began > setting.began
    )
      first--;
    return [{ began: ofScheduler[first].began, ended: seenBy(history, withdrawal) }];
  });
}

/** The time by which a running replica has acted on a withdrawal. After a cut, only the next calm shows that. */
function seenBy(history: History, withdrawal: Write): number {
  const ended = withdrawal.ended + lagSecondsMax;
  const round = { began: calmBefore(history, withdrawal.began), ended };
  const isDelayed =
    [...replicas, "scheduler" as const].some((member) => wasOut(history, member, round, "cut")) ||
    wasOut(history, "scheduler", { began: withdrawal.began, ended }, "restart");
  return isDelayed ? calmAfter(history, withdrawal.ended) : ended;
}

/** Whether a replica has certainly learned of `setting` before `span`, and has run throughout it. */
function remembers(history: History, replica: Member, setting: Write, span: Span): boolean {
  if (wasOut(history, replica, span, "restart")) return false;
  return (
    calmAfter(history, setting.ended) < span.began || !mayHaveMissed(history, replica, setting)
  );
}

/** The earlier values that a replica may still have, because it was down or cut off at each later change. */
function outdatedValuesOf(history: History, writes: readonly Write[], setting: Write): number[] {
  if (!replicas.some((replica) => mayHaveMissed(history, replica, setting))) return [];
  const ofSite = writes.filter(isOfSite);
  const since = calmBefore(history, setting.began);
  return ofSite
    .filter((write, index) => write.kind === "save" && ofSite[index + 1]?.began > since)
    .map(({ value }) => value);
}

/** A member may need until the next calm to reconnect and catch up. */
function mayHaveMissed(history: History, member: Member, { began, ended }: Write): boolean {
  return history.outages.some(
    (outage) =>
      outage.member === member &&
      outage.began < ended + lagSecondsMax &&
      began < (outage.kind === "cut" ? calmAfter(history, outage.ended) : outage.ended),
  );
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

function calmBefore({ calmTimes }: History, time: number): number {
  return calmTimes.findLast((calm) => calm < time) ?? 0;
}
