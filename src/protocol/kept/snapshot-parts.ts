/** Divides the contents of a sender's cache into the parts of a snapshot. */
import type { Snapshot, StaleMark } from "./control-messages.ts";
import { networkTopic } from "./network-topic.ts";
import {
  type CachedValue,
  partBytesMax,
  receivedValueOf,
  type TopicCache,
  withdrawalsMax,
} from "./topic-cache.ts";

/** The fields of a `Snapshot` that the cache provides. */
export type SnapshotPart = Pick<
  Snapshot,
  "values" | "after" | "upTo" | "latest" | "isLast" | "alive" | "marks" | "storeId" | "refusedKeys"
>;

/** A server subscribes to each described type, and handles a part without a pause. */
const descriptionsPerPartMax = 50;

/**
 * Yields a snapshot of the changes after a message; -1 for a full snapshot. Each part is created on
 * demand, from the values kept at that time.
 * @param isFirst True for the first snapshot that its subscribers get; see `listRuleOf`.
 */
export function* snapshotParts(
  cache: TopicCache,
  since: number,
  isFirst = false,
): Generator<SnapshotPart> {
  const { latest } = cache;
  const atStart = cache.inOrder();
  const sequences = atStart.map(([, { sequence }]) => sequence);
  const marked = atStart.flatMap(([, value]) => (value.mark === undefined ? [] : value));
  const needsList = listRuleOf(cache, since, isFirst);
  let after = since;
  let values: CachedValue[] = [];
  const partUpTo = (upTo: number, isLast: boolean): SnapshotPart => {
    const alive = needsList(after, upTo) ? sequences : undefined;
    const nowMs = cache.nowMs?.();
    if (nowMs === undefined) return { values, after, upTo, latest, isLast, alive };
    const inRange = marked.filter(({ mark }) => mark && mark.change > after && mark.change <= upTo);
    const marks = marksOf(new Set([...values, ...inRange]), nowMs);
    const aged = values.map((value) => receivedValueOf(value, nowMs));
    const { storeId, refusedKeys } = cache;
    return { values: aged, after, upTo, latest, isLast, alive, marks, storeId, refusedKeys };
  };
  const countMax = cache.topic === networkTopic ? descriptionsPerPartMax : Infinity;
  let byteCount = 0;
  let sentUpTo = since;
  for (const [key, { sequence: upTo }] of atStart) {
    // A newer value may have replaced it meanwhile.
    const value = cache.byKey.get(key);
    if (value === undefined || upTo <= since) continue;
    const valueBytes = value.payload.length + value.fields.length;
    if (values.length >= countMax || (byteCount > 0 && byteCount + valueBytes > partBytesMax)) {
      yield partUpTo(sentUpTo, false);
      after = sentUpTo;
      values = [];
      byteCount = 0;
    }
    values.push(value);
    byteCount += valueBytes;
    sentUpTo = upTo;
  }
  yield partUpTo(latest, true);
}

/**
 * Decides which parts have the kept list. A subscriber must not close all its gaps without the list,
 * whichever parts are lost, so a part that covers a withdrawal has it. So does the first part, which
 * removes withdrawn values before any other becomes fresh.
 *
 * In a first snapshot, only the last withdrawal counts. A new subscriber that loses both lists has a
 * gap at the start or at that withdrawal, and requests a resync.
 */
function listRuleOf(
  { withdrawals }: TopicCache,
  since: number,
  isFirst: boolean,
): (after: number, upTo: number) => boolean {
  const changes = withdrawals.slice(isFirst ? -1 : 0).map(({ change }) => change);
  const last = changes.at(-1) ?? -1;
  // The cache forgets old withdrawals, so any change before those that it remembers may be one.
  const unknownUpTo = changes.at(-withdrawalsMax) ?? -1;
  return (after, upTo) => {
    if (after === since) return after < last;
    return after < unknownUpTo || changes.some((change) => after < change && change <= upTo);
  };
}

function marksOf(values: Iterable<CachedValue>, nowMs: number): StaleMark[] {
  return [...values].flatMap(({ sequence, mark }) =>
    mark === undefined ? [] : { sequence, agoMs: Math.round(nowMs - mark.atMs) },
  );
}
