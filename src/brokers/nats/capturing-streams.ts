/** Asks the server about the streams that capture a subject of core NATS. */
import type { StreamConfig } from "@nats-io/jetstream";
import { systemClock } from "../../io/clock.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { NatsLink } from "./link.ts";
import type { ReplyInbox } from "./reply-inbox.ts";
import { MessageSizeLimit } from "./stream/message-size-limit.ts";
import { streamListSubject } from "./subjects.ts";

type Streams = readonly Partial<StreamConfig>[];

interface StreamList {
  readonly streams?: readonly { readonly config: StreamConfig }[] | null;
  /** The streams whose servers have not replied. */
  readonly missing?: readonly string[];
  readonly error?: { readonly err_code?: number };
}

/** "JetStream system temporarily unavailable": a cluster has no leader, but its streams may work. */
const unavailableCode = 10_008;
const replyMsMax = 1_000;
const renewalMs = 10_000;
const validMs = 60_000;
const knownMax = 16_384;

/** Finds the size limit of a capturing stream, which drops a longer message without an error. */
export class CaptureLimits {
  readonly #link: NatsLink;
  readonly #replies: ReplyInbox;
  readonly #pending = new Set<(bytesMax: number) => void>();
  /** By subject and schema id. */
  readonly #known = new Map<string, { readonly bytesMax: number; atMs: number }>();
  #isDenied = false;

  constructor(link: NatsLink, replies: ReplyInbox) {
    this.#link = link;
    this.#replies = replies;
  }

  /** Without JetStream, a subscriber to `>` would get the request, and nothing would reply. */
  get canFind(): boolean {
    return this.#link.hasJetStream && !this.#isDenied;
  }

  /**
   * The limit for a message that repeats a schema; undefined if `find` must ask the server first.
   * Renews an older result in the background, because a stream can change at any time.
   */
  recent(subject: string, schemaId: string | undefined): number | undefined {
    const known = this.#known.get(`${subject} ${schemaId}`);
    const nowMs = systemClock.nowMs();
    if (known === undefined || nowMs - known.atMs > validMs) {
      // The message that asks has the schema, so those that follow it meanwhile go without.
      this.#known.set(`${subject} ${schemaId}`, { bytesMax: 0, atMs: nowMs });
      return undefined;
    }
    if (nowMs - known.atMs > renewalMs) {
      known.atMs = nowMs;
      this.find(subject, schemaId, () => {});
    }
    return known.bytesMax;
  }

  /**
   * @param found Gets the limit of headers and payload. That is 0 if JetStream is unavailable, and
   *   infinite if this user may not list streams.
   */
  find(subject: string, schemaId: string | undefined, found: (bytesMax: number) => void): void {
    const settle = (bytesMax: number): void => {
      end();
      timer.cancel();
      this.#pending.delete(settle);
      this.#known.set(`${subject} ${schemaId}`, { bytesMax, atMs: systemClock.nowMs() });
      evictOldest(this.#known, knownMax);
      found(bytesMax);
    };
    const end = listStreams(this.#replies, subject, (streams) => {
      const limits = streams?.map((each) => new MessageSizeLimit(each).for(subject)) ?? [0];
      settle(Math.min(...limits));
    });
    const timer = systemClock.startTimer(replyMsMax, () => settle(0));
    this.#pending.add(settle);
  }

  /** The server has denied the request or the inbox, so no reply will come. */
  denied(): void {
    this.#isDenied = true;
    for (const settle of this.#pending) settle(Number.POSITIVE_INFINITY);
  }

  /** The next connection may have other permissions. */
  disconnected(): void {
    this.#isDenied = false;
    for (const settle of this.#pending) settle(0);
    this.#known.clear();
  }
}

/**
 * Reports a stream that stores the native requests of a subject, and sends its ack to the requester.
 * Does nothing if this user may not list streams.
 */
export function checkCapture(replies: ReplyInbox, subject: string): void {
  const end = listStreams(replies, subject, (streams) => {
    end();
    const name = streams?.find((each) => each.no_ack !== true)?.name;
    if (typeof name === "string") replies.reportCapture(name, subject);
  });
}

/** @returns A function that ends the request. */
function listStreams(
  replies: ReplyInbox,
  subject: string,
  listed: (streams: Streams | undefined) => void,
): () => void {
  const filter = new TextEncoder().encode(JSON.stringify({ subject }));
  const handler = {
    replied: (list: Uint8Array) => listed(streamsIn(list)),
    failed: () => listed(undefined),
    foundNobody: () => listed([]),
  };
  return replies.request(streamListSubject, filter, {}, handler);
}

/** Undefined if the reply leaves open which streams there are. */
function streamsIn(list: Uint8Array): Streams | undefined {
  try {
    // "as": any other shape throws, or has neither names nor limits.
    const { streams, missing, error } = JSON.parse(new TextDecoder().decode(list)) as StreamList;
    if (error?.err_code === unavailableCode || missing?.[0] !== undefined) return undefined;
    return streams?.map(({ config }) => ({ ...config })) ?? [];
  } catch {
    return undefined;
  }
}
