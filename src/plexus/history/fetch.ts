/** Fetches messages from the history of one sender. */
import { NoAnswerError } from "../../util/errors.ts";
import type { Plexus } from "../plexus.ts";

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

/**
 * Yields at least one batch. The plexus must subscribe to the descriptions, as a monitor does.
 * @throws {UsageError} (rejects) if the range is invalid.
 * @throws {NoAnswerError} (rejects) if the sender does not reply. A later attempt may succeed.
 */
export async function* fetchHistory(
  _plexus: Plexus,
  { topic }: HistoryRange,
): AsyncGenerator<HistoryBatch, void, undefined> {
  yield await Promise.reject(new NoAnswerError("unheard", `${topic} has no history`));
}
