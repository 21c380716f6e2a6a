/** Fetches messages from the history of one sender. */
import { checkTopic } from "../../core/topic.ts";
import { systemClock } from "../../io/clock.ts";
import { type Batch, decodeBatch, requestedBytesMax } from "../../protocol/history/batch.ts";
import { checkRange } from "../../util/checks/ranges.ts";
import { ClosedError } from "../../util/errors.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import type { Plexus } from "../plexus.ts";
import { HistorySession } from "./history-session.ts";

export interface HistoryRange {
  readonly topic: string;
  /** The id of the sending plexus. Its description of the type has `historyMs`. */
  readonly sender: string;
  /** The first sequence number. */
  readonly from: number;
  /** The last sequence number. Default: the sender's latest, when its first reply leaves. */
  readonly to?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface FetchedMessage {
  readonly sequence: number;
  /** How long ago it was sent, at the moment when its batch is yielded. */
  readonly ageMs: number;
  /** Its time in the history. Unlike `ageMs`, this never rises with the sequence number. */
  readonly heldMs: number;
  /** By the sender's clock. */
  readonly sentAtMs: number;
  readonly payload: Uint8Array;
  readonly key: string | undefined;
  readonly schemaId: string | undefined;
}

/** Batches follow each other without gaps. Other numbers in the range were withdrawals or marks. */
export interface HistoryBatch {
  /** The first sequence number that the batch covers. */
  readonly from: number;
  /** The last one; `from - 1` if the sender has sent nothing in the requested range. */
  readonly to: number;
  /** The first and last number of the part that the sender cannot supply. It precedes `messages`. */
  readonly expired: readonly [first: number, last: number] | undefined;
  readonly messages: readonly FetchedMessage[];
}

const sequenceMax = Number.MAX_SAFE_INTEGER - 1;
/** A live message may wait behind one batch, so batches grow only while they take less time than this. */
const batchMsMax = 100;
const requestedBytesMin = 16 * 1024;
/** A slower first reply is requested again, because its delay would make the ages too low. */
const roundTripMsMax = 500;
const measurementsMax = 3;

/**
 * Yields at least one batch. The plexus must subscribe to the descriptions, as a
 * monitor does, or to the state of the type.
 * @throws {UsageError} (rejects) if the range is invalid.
 * @throws {NoAnswerError} (rejects) if the sender does not reply. A later attempt may succeed.
 * @throws {PeerError} (rejects) if its reply is malformed. @throws {ClosedError} (rejects)
 */
export async function* fetchHistory(
  plexus: Plexus,
  { topic, sender, from, to = sequenceMax, signal }: HistoryRange,
): AsyncGenerator<HistoryBatch, void, undefined> {
  checkTopic(topic);
  checkRange("from", from, 0, sequenceMax);
  checkRange("to", to, from, sequenceMax);
  const { host, control } = plexus.internals;
  host.checkOpen();
  const { history } = control.obtain();
  const session = new HistorySession(history, { from: host.origin.text, to: sender, topic });
  try {
    yield* batchesOf(session, from, to + 1, signal);
  } finally {
    session.close(new ClosedError("the fetch has ended"));
  }
}

async function* batchesOf(
  session: HistorySession,
  from: number,
  below: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<HistoryBatch, void, undefined> {
  let request = { from, below, byteCount: requestedBytesMin };
  // How far the local monotonic clock is ahead of the sender's, at most.
  let offsetMs = Number.POSITIVE_INFINITY;
  let isMeasured = false;
  for (let count = 1; request.from < request.below; count++) {
    signal?.throwIfAborted();
    const { bytes, requestedMs, begunMs } = await unlessAborted(session.request(request), signal);
    const byteCount = nextByteCount(request.byteCount, systemClock.nowMs() - requestedMs);
    const batch = decodeBatch(bytes, request);
    offsetMs = Math.min(offsetMs, begunMs - batch.nowMs);
    isMeasured ||= begunMs - requestedMs <= roundTripMsMax || count === measurementsMax;
    if (!isMeasured) continue;
    yield withAges(batch, request.from, systemClock.nowMs() - offsetMs);
    request = { from: batch.below, below: batch.rangeBelow, byteCount };
  }
}

function nextByteCount(byteCount: number, tookMs: number): number {
  const next = tookMs < batchMsMax ? byteCount * 2 : byteCount / 2;
  return Math.max(requestedBytesMin, Math.min(next, requestedBytesMax));
}

function withAges(
  { below, expiredBelow, messages }: Batch,
  from: number,
  senderNowMs: number,
): HistoryBatch {
  return {
    from,
    to: below - 1,
    expired: expiredBelow > from ? [from, expiredBelow - 1] : undefined,
    messages: messages.map(({ sequence, heldAtMs, queuedMs, sentAtMs, payload, key, schemaId }) => {
      const heldMs = Math.max(0, senderNowMs - heldAtMs);
      return {
        sequence,
        ageMs: queuedMs + heldMs,
        heldMs,
        sentAtMs,
        payload,
        key,
        schemaId,
      };
    }),
  };
}
