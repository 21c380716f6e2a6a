/**
 * Runs the dead letters of a service again, in one of its workers.
 *
 * The worker reads each letter from the stream, and passes it to its own handlers. It publishes
 * nothing, so no other service or subscriber gets the job again. It deletes a letter only after the
 * handlers have finished, so a crash loses no job.
 */
import type { JetStreamManager, StoredMsg } from "@nats-io/jetstream";
import { audiences, type Pairing, type Receipt } from "../../../core/delivery.ts";
import { closeWithin } from "../../../core/linger.ts";
import { matches } from "../../../core/topic.ts";
import { topicHashOf } from "../../../protocol/nats-headers.ts";
import { ClosedError, PlexoError, TransportError, UsageError } from "../../../util/errors.ts";
import type { Wait } from "../../../util/waiting/wait.ts";
import type { DataPlaneOwner } from "../data-plane.ts";
import {
  arrivalOf,
  attemptsHeaderName,
  headerIn,
  jobIdHeaderName,
  type LetterOrigin,
  letterOriginOf,
} from "../headers.ts";
import { consumerNotFound, explain, isServerError } from "../server-errors.ts";
import type { Subjects } from "../subjects.ts";
import { consumerNameOf } from "./consumer-name.ts";
import { deadLetterPart } from "./provisioner.ts";
import { isConsumerOf } from "./validation.ts";

type Streams = JetStreamManager["streams"];

export interface RetriesParts {
  readonly stream: string;
  readonly service: string;
  readonly subjects: Subjects;
  /** Resolves when the subscriptions are in effect; with undefined if the ganglion closes first. */
  readonly manager: () => Promise<JetStreamManager | undefined>;
  /** The topics and patterns whose jobs this worker takes. */
  readonly targets: () => readonly string[];
  readonly synapseFor: DataPlaneOwner["synapseFor"];
}

export class DeadLetterRetries {
  /** 1 while the handlers run a letter. */
  jobCount = 0;
  readonly #parts: RetriesParts;
  /** What the subject of a letter has before the topic of its job. */
  readonly #prefix: string;
  /** Calls run one after another, so that two of them cannot take the same letter. */
  #lastCall: Promise<unknown> | undefined;
  #isClosing = false;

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
      const what = `a dead letter of the stream ${this.#parts.stream} cannot be read or deleted`;
      throw new TransportError(explain(what, cause), { cause });
    }
  }

  /** Starts no further letter, and waits for the running one, at most until `endsMs`. */
  drain(endsMs: number): Wait {
    this.#isClosing = true;
    if (this.#lastCall === undefined) return undefined;
    return closeWithin(endsMs, async (lingerOver) => {
      await Promise.race([this.#lastCall, lingerOver]);
    });
  }

  async #retry(sequence: number | undefined): Promise<{ done: number; failed: number }> {
    const { stream, service } = this.#parts;
    const manager = await this.#parts.manager();
    if (manager === undefined || this.#isClosing) throw closedError();
    const { streams } = manager;
    const { config, state } = await streams.info(stream);
    if (config.deny_delete) {
      throw new UsageError(
        `the stream ${stream} has deny_delete, so a retried dead letter would stay, and run again`,
        { details: { stream } },
      );
    }
    const counts = { done: 0, failed: 0 };
    for await (const letter of this.#letters(streams, sequence ?? 1, sequence ?? state.last_seq)) {
      if (this.#isClosing) throw closedError();
      const origin = letterOriginOf(letter.header);
      if (origin?.service === service) {
        const isDone = await this.#run(manager, letter, origin);
        if (isDone) await this.#delete(streams, letter.seq);
        counts[isDone ? "done" : "failed"] += 1;
      } else if (sequence !== undefined) {
        throw new UsageError(
          `the dead letter ${sequence} belongs to ${origin?.service ?? "no service"}, not to ${service}`,
          { details: { sequence, service } },
        );
      }
    }
    return counts;
  }

  /** The letters of all services, between two sequence numbers inclusive. */
  async *#letters(streams: Streams, first: number, last: number): AsyncGenerator<StoredMsg> {
    for (let seq = first; seq <= last; ) {
      const query = { seq, next_by_subj: `${this.#prefix}>` };
      const letter = await streams.getMessage(this.#parts.stream, query);
      if (letter === null || letter.seq > last) return;
      yield letter;
      seq = letter.seq + 1;
    }
  }

  /** Resolves with true if the handlers have finished the job. They report their own failures. */
  async #run(manager: JetStreamManager, letter: StoredMsg, origin: LetterOrigin): Promise<boolean> {
    const { stream, subjects, synapseFor } = this.#parts;
    const { subject, data, header: headers } = letter;
    const topic = subject.slice(this.#prefix.length);
    const targets = this.#parts.targets().filter((each) => matches(each, topic));
    if (targets.length === 0) return false;
    const { jobSequence, target = topic } = origin;
    const isSubscribed = targets.includes(target);
    // Other subscriptions inherit a letter only when the one that has failed is retired.
    if (!isSubscribed && (await this.#hasConsumer(manager, target))) return false;
    const synapse = synapseFor(topic);
    if (typeof synapse === "string") return false;
    // The other subscriptions have had their own copies of the job.
    const isFor = (wanted = topic): boolean => wanted === target || !targets.includes(wanted);
    // plexo 0.5 writes no job id, and has one letter for all subscriptions.
    const isForOne = origin.target !== undefined || headerIn(headers, jobIdHeaderName) !== "";
    const pairing =
      isSubscribed && isForOne ? { target, isMain: true, mayRepeatId: true, isFor } : undefined;
    const { notes } = arrivalOf({ subject, data, headers }, topicHashOf(subjects.topicOf(subject)));
    const delivery = {
      messageId: headerIn(headers, jobIdHeaderName) || `${stream}.${jobSequence}`,
      attempt: (Number(headerIn(headers, attemptsHeaderName)) || 1) + 1,
      sequence: jobSequence,
      storedAt: letter.time,
      cause: undefined,
    };
    this.jobCount = 1;
    const isDone = await new Promise<boolean>((resolve) => {
      const job = { delivery, receipt: receiptOf(pairing, resolve), audience: audiences.share };
      synapse.backlog.take({ bytes: data, label: undefined, notes: { ...notes, ...job } });
    });
    this.jobCount = 0;
    return isDone;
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

function receiptOf(pairing: Pairing | undefined, ended: (isDone: boolean) => void): Receipt {
  let holderCount = 1;
  let isDone = true;
  return {
    isRecalled: false,
    pairing,
    hold: () => {
      holderCount += 1;
    },
    failed: () => {
      isDone = false;
    },
    release: () => {
      holderCount -= 1;
      if (holderCount === 0) ended(isDone);
    },
  };
}
