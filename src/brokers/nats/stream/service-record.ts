/**
 * Records the topics and patterns to which a service has subscribed, so that a rollback can be told from
 * a new type after a consumer is removed. The list is in the descriptions of the service's consumers:
 * `plexo: TOPIC; service: TOPIC TOPIC`. It only grows, so an ordinary restart writes nothing.
 */
import type { ConsumerInfo, JetStreamManager } from "@nats-io/jetstream";
import type { TopicPattern } from "../../../core/topic.ts";
import { TransportError } from "../../../util/errors.ts";
import type { Subjects } from "../subjects.ts";
import { consumerNameOf } from "./consumer-name.ts";
import { isConsumerOf } from "./validation.ts";

/** A description has at most 4,096 bytes, including its topic. */
const listBytesMax = 3_500;
/** Only this many of the oldest consumers are updated, which bounds the writes of a subscription. */
const holdersMax = 16;
const utf8 = new TextEncoder();

interface ServiceName {
  readonly service: string;
  readonly subjects: Subjects;
}

interface ServiceConsumer {
  readonly info: ConsumerInfo;
  readonly target: TopicPattern;
}

export interface ServiceRecordParts extends ServiceName {
  readonly stream: string;
  readonly failed: (what: string, cause: unknown) => void;
}

export class ServiceRecord {
  readonly #parts: ServiceRecordParts;
  #written: Promise<void> = Promise.resolve();
  #isDue = false;
  /** True if this worker has created a consumer since the last write. */
  #hasNewConsumer = false;

  constructor(parts: ServiceRecordParts) {
    this.#parts = parts;
  }

  /** Resolves when the updates so far have ended. */
  get written(): Promise<void> {
    return this.#written;
  }

  /**
   * Runs another change of a consumer between two updates of the list. Each change writes the
   * consumer's whole configuration, so one would undo another that overlaps it.
   */
  betweenUpdates<T>(change: () => Promise<T>): Promise<T> {
    const changed = this.#written.then(change);
    const ignore = (): void => {};
    this.#written = changed.then(ignore, ignore);
    return changed;
  }

  /**
   * Adds the subscriptions that the list lacks. After a failure, the next worker that starts adds them.
   * @param hasCreated True if the caller has created its consumer. Only then is a failure reported.
   */
  update(manager: JetStreamManager, hasCreated: boolean): void {
    this.#hasNewConsumer ||= hasCreated;
    if (this.#isDue) return;
    this.#isDue = true;
    this.#written = this.#written.then(async () => {
      const isNew = this.#hasNewConsumer;
      this.#isDue = false;
      this.#hasNewConsumer = false;
      try {
        await this.#write(manager, isNew);
      } catch (cause) {
        const what =
          `the subscriptions of the service ${this.#parts.service} cannot be recorded, so a rollback ` +
          "repeats finished jobs if you have removed their consumer";
        if (isNew) this.#parts.failed(what, cause);
      }
    });
  }

  async #write({ consumers }: JetStreamManager, isNew: boolean): Promise<void> {
    const { stream } = this.#parts;
    const present: ServiceConsumer[] = [];
    for await (const info of consumers.list(stream)) {
      const target = targetOf(info, this.#parts);
      if (target !== undefined) present.push({ info, target });
    }
    present.sort(
      (first, second) => Date.parse(first.info.created) - Date.parse(second.info.created),
    );
    if (!isNew && isComplete(present)) return;
    let refusal: unknown = new TransportError(
      "the list does not fit into a consumer's description",
    );
    for (const [index, { info, target }] of present.slice(0, holdersMax).entries()) {
      const known = new Set(recordedIn(info));
      if (listFor(target, present).every((each) => known.has(each))) continue;
      const description = descriptionOf(target, present);
      try {
        present[index] = {
          target,
          info: await consumers.update(stream, info.name, { description }),
        };
      } catch (cause) {
        // nats-server 2.9.10 cannot update a consumer that has a start time. Another one may do.
        refusal = cause;
      }
    }
    if (!isComplete(present)) throw refusal;
  }
}

/** Whether each subscription is listed by another consumer, if there is one. */
function isComplete(consumers: readonly ServiceConsumer[]): boolean {
  const recorded = new Set(consumers.flatMap(({ info }) => recordedIn(info)));
  return consumers.length === 1 || consumers.every(({ target }) => recorded.has(target));
}

/** The other subscriptions of the service, as many as fit. */
function listFor(own: TopicPattern, consumers: readonly ServiceConsumer[]): TopicPattern[] {
  const others = new Set(consumers.flatMap(({ info, target }) => [target, ...recordedIn(info)]));
  others.delete(own);
  let byteCount = 0;
  return [...others].filter((each) => {
    byteCount += utf8.encode(each).length + 1;
    return byteCount <= listBytesMax;
  });
}

export function descriptionOf(target: TopicPattern, consumers: readonly ServiceConsumer[]): string {
  const list = listFor(target, consumers);
  return list.length === 0 ? `plexo: ${target}` : `plexo: ${target}; service: ${list.join(" ")}`;
}

export function recordedIn({ config }: ConsumerInfo): TopicPattern[] {
  return /; service: (.*?)(?:; |$)/.exec(config.description ?? "")?.[1]?.split(" ") ?? [];
}

/** The topic or pattern of a consumer; undefined for one of another service or prefix. */
export function targetOf(
  { name, config }: ConsumerInfo,
  { service, subjects }: ServiceName,
): TopicPattern | undefined {
  const { filter_subject: filter = ">", description = "" } = config;
  // Only the description has a pattern that begins with a wildcard.
  const described = description.replace(/^plexo: |; .*$/g, "");
  const target = [subjects.topicOf(filter), described].find((each) =>
    [subjects.of(each), each].some((named) => consumerNameOf(service, named) === name),
  );
  return target !== undefined && isConsumerOf(config, subjects.of(target)) ? target : undefined;
}
