/**
 * Reads the dead letters of a service from the stream, and adds them to the job queues of this worker.
 * A letter is deleted only after its handlers have finished, so a crash loses no job.
 */
import type { JetStreamManager, StoredMsg } from "@nats-io/jetstream";
import { matches } from "../../../core/topic.ts";
import { topicHashOf } from "../../../protocol/nats-headers.ts";
import { ClosedError, PlexoError, TransportError, UsageError } from "../../../util/errors.ts";
import {
  arrivalOf,
  headerIn,
  jobIdHeaderName,
  type LetterOrigin,
  letterOriginOf,
} from "../headers.ts";
import { consumerNotFound, explain, isServerError } from "../server-errors.ts";
import type { Subjects } from "../subjects.ts";
import type { StreamConsumer } from "./consumer.ts";
import { consumerNameOf } from "./consumer-name.ts";
import { deadLetterPart } from "./provisioner.ts";
import { RetriedLetter } from "./retried-letter.ts";
import { isConsumerOf } from "./validation.ts";

type Streams = JetStreamManager["streams"];

interface StoredLetter {
  readonly stored: StoredMsg;
  readonly origin: LetterOrigin;
}

export interface RetriesParts {
  readonly stream: string;
  readonly service: string;
  readonly subjects: Subjects;
  /** Resolves when the subscriptions are in effect; with undefined if the ganglion closes first. */
  readonly manager: () => Promise<JetStreamManager | undefined>;
  /** The consumers whose jobs this worker takes. */
  readonly consumers: () => readonly StreamConsumer[];
  readonly isClosing: () => boolean;
}

export class DeadLetterRetries {
  readonly #parts: RetriesParts;
  /** What the subject of a letter has before the topic of its job. */
  readonly #prefix: string;
  /** Calls run one after another, so that two of them cannot take the same letter. */
  #lastCall: Promise<unknown> | undefined;

  constructor(parts: RetriesParts) {
    this.#parts = parts;
    this.#prefix = parts.subjects.of(`${deadLetterPart}.${parts.stream}.`);
  }

  /** See `NatsGanglion.retryDeadLetters`. */
  async retry(sequence: number | undefined): Promise<{ done: number; failed: number }> {
    const call = Promise.resolve(this.#lastCall).then(() => this.#retry(sequence));
    this.#lastCall = call.catch(() => {});
    try {
      return await call;
    } catch (cause) {
      if (cause instanceof PlexoError) throw cause;
      if (this.#parts.isClosing()) throw closedError();
      const what = `a dead letter of the stream ${this.#parts.stream} cannot be read or deleted`;
      throw new TransportError(explain(what, cause), { cause });
    }
  }

  async #retry(sequence: number | undefined): Promise<{ done: number; failed: number }> {
    const { stream, isClosing } = this.#parts;
    const manager = await this.#parts.manager();
    if (manager === undefined || isClosing()) throw closedError();
    const { streams } = manager;
    const { config, state } = await streams.info(stream);
    if (config.deny_delete) {
      throw new UsageError(
        `the stream ${stream} has deny_delete, so a retried dead letter would stay, and run again`,
        { details: { stream } },
      );
    }
    return await this.#queueAll(manager, this.#letters(streams, sequence, state.last_seq));
  }

  async #queueAll(
    manager: JetStreamManager,
    letters: AsyncIterable<StoredLetter>,
  ): Promise<{ done: number; failed: number }> {
    const counts = { done: 0, failed: 0 };
    const unfinished = new Set<Promise<unknown>>();
    const errors: unknown[] = [];
    try {
      for await (const stored of letters) {
        const job = await this.#jobOf(manager, stored);
        if (errors.length > 0) break;
        if (this.#parts.isClosing()) throw closedError();
        if (job === undefined) {
          counts.failed += 1;
          continue;
        }
        const finished = job.letter.outcome
          .then((outcome) => (counts[outcome] += 1))
          .catch((cause: unknown) => errors.push(cause))
          .finally(() => unfinished.delete(finished));
        unfinished.add(finished);
        // The pull for a free slot precedes the next read, so new jobs and letters take turns.
        await Promise.race([job.consumer.retry(job.letter), finished]);
      }
    } finally {
      await Promise.all(unfinished);
    }
    if (errors.length > 0) throw errors[0];
    if (counts.failed > 0 && this.#parts.isClosing()) throw closedError();
    return counts;
  }

  /** The letters of the service up to `lastSequence`, or only the one with the number `sequence`. */
  async *#letters(
    streams: Streams,
    sequence: number | undefined,
    lastSequence: number,
  ): AsyncGenerator<StoredLetter> {
    const { stream, service, isClosing } = this.#parts;
    const last = sequence ?? lastSequence;
    for (let seq = sequence ?? 1; seq <= last; ) {
      if (isClosing()) throw closedError();
      const query = { seq, next_by_subj: `${this.#prefix}>` };
      const stored = await streams.getMessage(stream, query);
      if (stored === null || stored.seq > last) return;
      const origin = letterOriginOf(stored.header);
      if (origin?.service === service) {
        yield { stored, origin };
      } else if (sequence !== undefined) {
        throw new UsageError(
          `the dead letter ${sequence} belongs to ${origin?.service ?? "no service"}, not to ${service}`,
          { details: { sequence, service } },
        );
      }
      seq = stored.seq + 1;
    }
  }

  /** Undefined if no subscription of this worker may run the letter. */
  async #jobOf(
    manager: JetStreamManager,
    { stored, origin }: StoredLetter,
  ): Promise<{ letter: RetriedLetter; consumer: StreamConsumer } | undefined> {
    const { stream, subjects } = this.#parts;
    const { subject, data, header: headers } = stored;
    const topic = subject.slice(this.#prefix.length);
    const { jobSequence, target = topic } = origin;
    const consumers = this.#parts.consumers().filter((each) => matches(each.target, topic));
    const consumer = consumers.find((each) => each.target === target) ?? consumers[0];
    if (consumer === undefined) return undefined;
    const targets = consumers.map((each) => each.target);
    const isSubscribed = targets.includes(target);
    // Other subscriptions inherit a letter only when the one that has failed is retired.
    if (!isSubscribed && (await this.#hasConsumer(manager, target))) return undefined;
    // The other subscriptions have had their own copies of the job.
    const isFor = (wanted = topic): boolean => wanted === target || !targets.includes(wanted);
    // A dead letter of plexo 0.5 or earlier has no job id, and is for all subscriptions.
    const isForOne = origin.target !== undefined || headerIn(headers, jobIdHeaderName) !== "";
    const pairing =
      isSubscribed && isForOne ? { target, isMain: true, mayRepeatId: true, isFor } : undefined;
    const { notes } = arrivalOf({ subject, data, headers }, topicHashOf(subjects.topicOf(subject)));
    const remove = (): Promise<void> => this.#delete(manager.streams, stored.seq);
    const parts = { stream, stored, topic, jobSequence, notes, pairing, remove };
    return { letter: new RetriedLetter(parts), consumer };
  }

  async #hasConsumer({ consumers }: JetStreamManager, target: string): Promise<boolean> {
    const { stream, service, subjects } = this.#parts;
    const subject = subjects.of(target);
    for (const named of new Set([subject, target])) {
      try {
        const { config } = await consumers.info(stream, consumerNameOf(service, named));
        if (isConsumerOf(config, subject)) return true;
      } catch (cause) {
        if (!isServerError(cause, consumerNotFound)) throw cause;
      }
    }
    return false;
  }

  async #delete(streams: Streams, seq: number): Promise<void> {
    const { stream } = this.#parts;
    try {
      await streams.deleteMessage(stream, seq, false);
    } catch (cause) {
      // The letter may have expired meanwhile.
      if ((await streams.getMessage(stream, { seq })) !== null) throw cause;
    }
  }
}

function closedError(): ClosedError {
  return new ClosedError("the ganglion was closed; the remaining dead letters stay in the stream");
}
