/**
 * Reads the entries of one topic in the order in which they were stored, and then each change.
 *
 * It uses a pull consumer without acks, which needs no other permissions than a stream does. It
 * does not recover from any failure: the owner starts a new reader, and so learns of entries that
 * vanished meanwhile. The client library's ordered consumer would resume silently.
 */
import type { Msg } from "@nats-io/transport-node";
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import { encodeUtf8 } from "../../../protocol/utf8.ts";
import { TransportError } from "../../../util/errors.ts";
import type { NatsSubscription } from "../link.ts";
import { addConsumer } from "../stream/add-consumer.ts";
import type { Bucket, OpenBucket } from "./bucket.ts";
import type { StoredMessage } from "./entry.ts";

export interface ReaderOwner {
  /** @param token The encoded key. */
  entry(token: string, message: StoredMessage): void;
  /** Called once, when the entries that existed at the start have been read. */
  caughtUp(): void;
  /** The reader has failed, and is closed. */
  failed(cause: unknown): void;
}

/** The client library's messages can compute their size as the server counts it for `max_bytes`. */
type SizedMessage = Msg & { size(): number };

interface Pull {
  readonly number: number;
  readonly waitMs: number;
  countLeft: number;
  bytesLeft: number;
  /** That of the topic's last entry when the pull began, if the reader has asked for it. */
  endSequence?: number | undefined;
}

const batchCount = 2_000;
const batchBytes = 2 * 1024 * 1024;
/** What the server adds to the length of a message: its subject and its ack subject. */
const subjectsByteCountMax = 8_192;
/** How long a pull request waits for entries, before and after catching up. */
const catchUpPullMs = 500;
const livePullMs = 5_000;
/** How much longer the reader waits for any sign of the server. */
const graceMs = 3_000;
/** How long the server keeps the consumer of a reader that has disappeared. */
const inactiveMs = 30_000;
const nsPerMs = 1_000_000;

export class BucketReader {
  readonly #bucket: Bucket;
  readonly #owner: ReaderOwner;
  /** The subject of the entries without the key. */
  readonly #prefix: string;
  readonly #inbox: string;
  readonly #subscription: NatsSubscription;
  readonly #watchdog = new Alarm(systemClock, () => {
    this.#fail(new TransportError("the server does not reply"));
  });
  #consumer: { readonly open: OpenBucket; readonly name: string } | undefined;
  #pull: Pull = { number: 0, countLeft: 0, bytesLeft: 0, waitMs: 0 };
  #deliveredCount = 0;
  #lastSequence = 0;
  /** Writers may be faster than this reader. So it counts as caught up after this many entries. */
  #catchUpCountMax = 0;
  #isCaughtUp = false;
  #isClosed = false;

  /** Starts reading. Call it only while the bucket `isUsable`. */
  constructor(bucket: Bucket, topic: string, content: "headers" | "all", owner: ReaderOwner) {
    this.#bucket = bucket;
    this.#owner = owner;
    this.#prefix = bucket.subjectOf(bucket.entryPrefixOf(topic));
    this.#inbox = bucket.makeInbox();
    this.#subscription = {
      subject: `${this.#inbox}.*`,
      queue: undefined,
      callback: (error, message) => {
        // "as": with a stream, the client library parses all messages.
        if (error === null && !this.#isClosed) this.#receive(message as SizedMessage);
      },
    };
    // The connection decides whether the process stays alive.
    this.#watchdog.unref();
    this.#start(content === "headers").catch((cause: unknown) => this.#fail(cause));
  }

  async #start(isHeadersOnly: boolean): Promise<void> {
    const open = await this.#bucket.open();
    if (this.#isClosed) return;
    const { name, num_pending: pendingCount } = await addConsumer(open.manager, open.name, {
      name: `plexo-${this.#inbox.slice(this.#inbox.lastIndexOf(".") + 1)}`,
      filter_subject: `${this.#prefix}*`,
      // With one entry per key this equals `last_per_subject`, for which some servers skip entries.
      deliver_policy: "all",
      ack_policy: "none",
      headers_only: isHeadersOnly,
      mem_storage: true,
      num_replicas: 1,
      inactive_threshold: inactiveMs * nsPerMs,
    });
    this.#consumer = { open, name };
    if (this.#isClosed) {
      this.deleteConsumer();
      return;
    }
    this.#catchUpCountMax = 2 * pendingCount + batchCount;
    this.#bucket.link.subscribe(this.#subscription);
    if (pendingCount === 0) this.#catchUp();
    this.#pullNext();
  }

  get #pullSubject(): string {
    const { api, streamName } = this.#bucket;
    return `${api}.CONSUMER.MSG.NEXT.${streamName}.${this.#consumer?.name}`;
  }

  #pullNext(): void {
    if (this.#isClosed) return;
    const { link } = this.#bucket;
    const number = this.#pull.number + 1;
    const bytesLeft = Math.max(batchBytes, link.messageBytesMax + subjectsByteCountMax);
    const waitMs = this.#isCaughtUp ? livePullMs : catchUpPullMs;
    this.#pull = { number, countLeft: batchCount, bytesLeft, waitMs };
    const request = { batch: batchCount, max_bytes: bytesLeft, expires: waitMs * nsPerMs };
    const reply = `${this.#inbox}.${number}`;
    link.publishUncounted(this.#pullSubject, encodeUtf8(JSON.stringify(request)), { reply });
    this.#watchdog.set(systemClock.nowMs() + waitMs + graceMs);
  }

  #receive(message: SizedMessage): void {
    if (message.subject.startsWith(this.#prefix)) this.#receiveEntry(message);
    else if (message.subject === `${this.#inbox}.${this.#pull.number}`) this.#pullEnded(message);
  }

  #receiveEntry(message: SizedMessage): void {
    const { subject, data, headers, reply = "" } = message;
    // The ack subject ends with these numbers. In its long form, one more token may follow.
    const tokens = reply.split(".");
    const numbers = tokens.slice(tokens.length === 9 ? 5 : 7).map(Number);
    const [sequence = 0, deliveredCount, storedAtNs = 0, pendingCount] = numbers;
    this.#deliveredCount += 1;
    if (deliveredCount !== this.#deliveredCount) {
      this.#fail(new TransportError("an entry was lost on its way from the server"));
      return;
    }
    this.#lastSequence = sequence;
    const stream = this.#bucket.streamName;
    const entry = { subject, data, headers, stream, sequence, storedAtMs: storedAtNs / nsPerMs };
    const pull = this.#pull;
    this.#watchdog.set(systemClock.nowMs() + pull.waitMs + graceMs);
    this.#owner.entry(subject.slice(this.#prefix.length), entry);
    if (pendingCount === 0 || deliveredCount >= this.#catchUpCountMax) this.#catchUp();
    pull.countLeft -= 1;
    pull.bytesLeft -= message.size();
    // The server sends no status for a request that it has fulfilled exactly.
    if (pull.countLeft === 0 || pull.bytesLeft <= 0) this.#pullNext();
  }

  #pullEnded({ headers }: Msg): void {
    const { code, description = "" } = headers ?? {};
    const isExpired = code === 408;
    if (!isExpired && !(code === 409 && /maxbytes|batch completed/i.test(description))) {
      this.#fail(new TransportError(`the server has ended the consumer: ${code} ${description}`));
      return;
    }
    // The server may have counted entries that were removed before it could send them.
    const { countLeft, endSequence = Infinity } = this.#pull;
    if (isExpired && (countLeft === batchCount || this.#lastSequence >= endSequence))
      this.#catchUp();
    this.#pullNext();
    if (isExpired && !this.#isCaughtUp) void this.#findEnd(this.#pull);
  }

  /** Beside a steady writer no pull is empty. That one expires proves nothing, because the server may stall. */
  async #findEnd(pull: Pull): Promise<void> {
    // Without a reply, the other rules still end the catch-up.
    const last = await this.#bucket.lastOf(`${this.#prefix}*`).catch(() => undefined);
    pull.endSequence = last?.sequence;
  }

  #catchUp(): void {
    if (this.#isCaughtUp || this.#isClosed) return;
    this.#isCaughtUp = true;
    this.#owner.caughtUp();
  }

  /** Handles a permission violation for publishing to a subject, which may be another reader's. */
  denied(subject: string, cause: unknown): void {
    if (subject === this.#pullSubject) this.#fail(cause);
  }

  #fail(cause: unknown): void {
    if (this.#isClosed) return;
    this.close();
    this.#owner.failed(cause);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#watchdog.set(undefined);
    void this.#bucket.link.unsubscribe(this.#subscription);
    this.deleteConsumer();
  }

  /**
   * Call it if the reader was closed without a connection. If the request fails, the server deletes
   * the consumer after `inactiveMs`.
   */
  deleteConsumer(): void {
    if (this.#consumer === undefined || !this.#bucket.isUsable) return;
    const { open, name } = this.#consumer;
    this.#consumer = undefined;
    open.manager.consumers.delete(open.name, name).catch(() => {});
  }
}
