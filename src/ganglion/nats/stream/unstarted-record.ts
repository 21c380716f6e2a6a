/**
 * Shares an `UnstartedLog` between the workers of a service.
 *
 * The server has no conditional update, so a worker that writes the consumer's description can
 * overwrite entries that it has not read. Each worker therefore publishes what it has written, and
 * then reads the description again. If the overwrite comes before that read, the worker restores its
 * entries. Otherwise the other worker has received them, and restores them.
 */
import type { ConsumerInfo } from "@nats-io/jetstream";
import { BackOff } from "../../../io/back-off.ts";
import { systemClock } from "../../../io/clock.ts";
import type { NatsLink, NatsSubscription } from "../link.ts";
import { unstartedSubjectOf } from "../subjects.ts";
import type { DeliveryInfo } from "./stored-message.ts";
import { UnstartedLog } from "./unstarted-log.ts";

const triesMax = 10;
const tryPauses = { retryMinMs: 30, retryMaxMs: 100 };
/** A longer message is not from a worker, because the server limits a description to half of it. */
const payloadBytesMax = 8_192;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export interface UnstartedRecordOwner {
  /** Asks the server. Undefined if it does not reply, or has lost the consumer. */
  info(): Promise<ConsumerInfo | undefined>;
  describe(description: string): Promise<unknown>;
}

export class UnstartedRecord {
  readonly #link: NatsLink;
  readonly #owner: UnstartedRecordOwner;
  /** The entries that this worker has read or received. */
  #known = new UnstartedLog();
  /** The consumer's creation time. A recreated one, or one in another domain, has the same name. */
  #created = "";
  #subscription: NatsSubscription | undefined;
  /** The read that has not been sent yet. */
  #nextRead: Promise<void> | undefined;

  constructor(link: NatsLink, owner: UnstartedRecordOwner) {
    this.#link = link;
    this.#owner = owner;
  }

  /** Subscribes to the other workers' entries. */
  start(info: ConsumerInfo): void {
    this.stop();
    this.#update(info);
    this.#subscription = {
      subject: unstartedSubjectOf(info.stream_name, info.name),
      queue: undefined,
      isOptional: true,
      callback: (error, message) => {
        if (error === null) this.#receive(message.data);
      },
    };
    this.#link.subscribe(this.#subscription);
  }

  stop(): void {
    if (this.#subscription !== undefined) void this.#link.unsubscribe(this.#subscription);
    this.#subscription = undefined;
  }

  /** How many earlier deliveries of a message were returned. For a redelivery, `read` first. */
  countBefore(delivery: DeliveryInfo): number {
    return delivery.deliveryCount === 1 ? 0 : this.#known.countBefore(delivery);
  }

  /** Reads the description. The messages that arrive together share one request. */
  read(): Promise<void> {
    this.#nextRead ??= Promise.resolve().then(async () => {
      this.#nextRead = undefined;
      const info = await this.#owner.info();
      if (info !== undefined) this.#update(info);
    });
    return this.#nextRead;
  }

  /** Adds deliveries to the description. Call it before returning any job. */
  async add(returned: readonly DeliveryInfo[]): Promise<void> {
    const own = UnstartedLog.of(returned);
    const pauses = new BackOff(tryPauses);
    for (let tryCount = 0; tryCount < triesMax; tryCount++) {
      const startedMs = systemClock.nowMs();
      // This request also makes the server drop the ended pull requests. Otherwise nats-server before
      // 2.10.14 assigns a returned message to one of them, and redelivers it only after `ackWaitMs`.
      const info = await this.#owner.info();
      if (info === undefined || returned.length === 0) return;
      const stored = this.#update(info);
      const complete = this.#known.with(own, info.ack_floor.stream_seq);
      if (stored.includes(complete)) return;
      await this.#write(complete.description);
      // A worker without permission for the subject can only wait for the others' updates.
      const pauseMs = systemClock.nowMs() - startedMs + pauses.next();
      await new Promise<void>((resolve) => systemClock.startTimer(pauseMs, resolve));
    }
  }

  async #write(description: string): Promise<void> {
    const payload = encoder.encode(`${this.#created} ${description}`);
    await this.#owner.describe(description);
    if (this.#subscription !== undefined)
      this.#link.publishUncounted(this.#subscription.subject, payload, {});
  }

  #receive(payload: Uint8Array): void {
    if (payload.length > payloadBytesMax) return;
    const text = decoder.decode(payload);
    if (text.startsWith(`${this.#created} `))
      this.#known = this.#known.with(UnstartedLog.parse(text));
  }

  /** @returns The log in the description. */
  #update({ created, config }: ConsumerInfo): UnstartedLog {
    const stored = UnstartedLog.parse(config.description);
    this.#known = created === this.#created ? stored.with(this.#known) : stored;
    this.#created = created;
    return stored;
  }
}
