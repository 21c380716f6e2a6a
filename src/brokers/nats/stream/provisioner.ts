/**
 * Creates the stream if it is missing, and uses an existing one if it matches the options.
 *
 * A stream captures the subjects in its configuration. If plexo created the stream, plexo adds
 * subjects as new topics are used, and recreates the stream if the server
 * loses its store. plexo never changes other streams.
 */

import type { JetStreamManager, StreamConfig, StreamInfo } from "@nats-io/jetstream";
import { isPattern } from "../../../core/topic.ts";
import { BackOff } from "../../../io/back-off.ts";
import { systemClock } from "../../../io/clock.ts";
import { bucketNameOf } from "../../../protocol/nats-bucket.ts";
import { TransportError, UsageError } from "../../../util/errors.ts";
import { covers, overlaps } from "../../shared/minimal-subscriptions.ts";
import {
  classifyError,
  explain,
  isServerError,
  notClustered,
  streamNotFound,
} from "../server-errors.ts";
import type { Subjects } from "../subjects.ts";
import { addConsumer } from "./add-consumer.ts";
import { consumerNameOf } from "./consumer-name.ts";
import { duplicateWindowMsDefault } from "./duplicate-window.ts";
import { MessageSizeLimit } from "./message-size-limit.ts";
import type { CompleteStreamOptions } from "./options.ts";
import { findDivertingTransform, type SubjectRules } from "./subject-transforms.ts";
import { whileLocked } from "./update-lock.ts";
import {
  mismatchesOf,
  ownDescription,
  type StreamIdentity,
  type StreamState,
  subjectsOf,
} from "./validation.ts";

const bytesMaxDefault = 1024 ** 3;
const clusterReplicasDefault = 3;
const ageMsMaxDefault = 7 * 24 * 3_600_000;
/** Source: `JSStreamInvalidConfigF`. */
const invalidStreamConfig = 10_052;
/** Source: `JSStreamNameExistErr`. */
const streamNameInUse = 10_058;
const nsPerMs = 1_000_000;
/**
 * An update without the lock can overwrite another. So each program checks after a while whether its
 * update has survived, and tries at most this many times.
 */
const triesMax = 10;
const lateUpdateMs = 2_000;
/** With this many subjects in one namespace, the stream captures all of it. */
const singleSubjectsMax = 100;
const tryPauses = { retryMinMs: 10, retryMaxMs: 500 };

/** The part of a topic that marks messages whose reactants failed too often. */
export const deadLetterPart = "dead-letter";
/** The owner of the consumer that only makes a stream retain its dead letters. */
export const holderName = "plexo-holds";

/** The messages that a stream retains until a consumer has acked them. */
export interface Backlog {
  readonly consumer: string;
  readonly count: number;
}

interface ProvisionerOwner {
  /** Called when the stream was lost with its messages, and has been recreated. */
  recreated(): void;
}

export class StreamProvisioner {
  readonly #options: CompleteStreamOptions;
  readonly #subjects: Subjects;
  #manager: JetStreamManager | undefined;
  #captured: readonly string[] = [];
  #state: StreamState = { created: "", retention: "limits", isForOnePrefix: false };
  #rules: SubjectRules = {};
  #domain: string | undefined;
  #sizeLimit = new MessageSizeLimit();
  #duplicateWindowMs = 0;
  #mayRefuse = false;
  #isOwn = false;
  /** The copies of the stream; undefined until it has been seen in a cluster. */
  #clusterReplicas: number | undefined;
  /** With interest retention: the subjects, of those in use, that have a durable consumer. */
  readonly #awaitedSubjects = new Set<string>();
  /** The subjects being added. Each update adds all that are waiting. */
  readonly #additions = new Map<string, Promise<void>>();
  #lastAddition: Promise<void> = Promise.resolve();
  readonly #owner: ProvisionerOwner;

  constructor(options: CompleteStreamOptions, subjects: Subjects, owner: ProvisionerOwner) {
    this.#options = options;
    this.#subjects = subjects;
    this.#owner = owner;
  }

  /** As the server last described it. */
  get state(): StreamState {
    return this.#state;
  }

  /** How long the stream remembers a message id. */
  get duplicateWindowMs(): number {
    return this.#duplicateWindowMs;
  }

  get identity(): StreamIdentity {
    return { name: this.#options.name, domain: this.#domain };
  }

  /**
   * Whether the stream may refuse one message and accept the next. That happens if it is full, or
   * in a cluster that has lost its leader.
   */
  get mayRefuse(): boolean {
    return this.#mayRefuse;
  }

  /**
   * @throws {UsageError} (rejects) if the stream exists with other settings, or cannot be created.
   * @throws {TransportError} (rejects) if the server cannot answer now.
   */
  async open(manager: JetStreamManager): Promise<void> {
    this.#manager = manager;
    this.#awaitedSubjects.clear();
    const { name, given } = this.#options;
    const config = (await this.#find()) ?? (await this.#create(manager));
    const { all } = this.#subjects;
    const { replicas = 1 } = given;
    const needsCopies = this.#isOwn && this.#clusterReplicas === 1 && replicas > 1;
    const faults = mismatchesOf(config, needsCopies ? { ...given, replicas: 1 } : given, all);
    if (faults.length === 0) {
      if (all !== undefined) await this.ensureCaptured(all);
      if (needsCopies) await this.#addCopies(manager, replicas);
      return;
    }
    throw new UsageError(
      `the stream ${name} exists with other settings: ${faults.join("; ")}. Change it, or the options`,
      { details: { stream: name, faults } },
    );
  }

  /** Changes the bucket first, so that the next program finishes an interrupted change. */
  async #addCopies({ streams }: JetStreamManager, replicas: number): Promise<void> {
    const { name } = this.#options;
    for (const each of [`KV_${bucketNameOf(name)}`, name]) {
      try {
        const { config } = await streams.info(each);
        if (config.description === ownDescription && config.num_replicas === 1)
          await streams.update(each, { num_replicas: replicas });
      } catch (cause) {
        if (isServerError(cause, streamNotFound)) continue;
        const what = explain(`the stream ${each} has one copy, and cannot get ${replicas}`, cause);
        throw new TransportError(what, { cause, details: { stream: each } });
      }
    }
  }

  /** The stream's size limit for a message, as last known. */
  get sizeLimit(): MessageSizeLimit {
    return this.#sizeLimit;
  }

  /**
   * @param byteCount The bytes of a message, headers included.
   * @throws {UsageError} if the stream can never store the message.
   */
  checkSize(subject: string, byteCount: number): void {
    if (this.#sizeLimit.fits(subject, byteCount)) return;
    const { name } = this.#options;
    const bytesMax = this.#sizeLimit.for(subject);
    throw new UsageError(
      `a message of ${byteCount} bytes with its headers to ${subject} is too long: the stream ${name} can keep ` +
        `${bytesMax} at most; raise its limit (max_bytes or max_msg_size), or send it in parts`,
      { details: { stream: name, subject, byteCount, bytesMax } },
    );
  }

  /** @throws {UsageError} if the stream stores all messages of the subject under other subjects. */
  checkStoredAs(subject: string): void {
    const transform = findDivertingTransform(this.#rules, subject);
    if (transform === undefined) return;
    const { name } = this.#options;
    const { src, dest } = transform;
    throw new UsageError(
      `the stream ${name} has a subject transform from ${src || ">"} to ${dest}, so it stores nothing ` +
        `under ${subject}; remove the transform, or subscribe to the new subject`,
      { details: { stream: name, subject, transform } },
    );
  }

  /** @throws {UsageError} if the subject names only the dead letters of other streams. */
  checkDeadLetters(subject: string): void {
    if (!subject.startsWith(this.#subjects.of(`${deadLetterPart}.`))) return;
    if ([this.#deadLetters, ...this.#captured].some((each) => overlaps(each, subject))) return;
    throw new UsageError(
      `the stream ${this.#options.name} has the dead letters ${this.#deadLetters}, and none of ${subject}`,
      { details: { stream: this.#options.name, subject } },
    );
  }

  get #deadLetters(): string {
    return this.#subjects.of(`${deadLetterPart}.${this.#options.name}.>`);
  }

  /** Whether the stream captures messages published to the subject. */
  captures(subject: string): boolean {
    return this.#captured.some((each) => covers(each, subject));
  }

  /** Like `captures`, but asks the server. */
  async capturesNow(subject: string): Promise<boolean> {
    if ((await this.#find()) === undefined) await this.#recreate();
    return this.captures(subject);
  }

  /**
   * Makes the stream capture a subject, which may contain wildcards.
   * @returns False if the stream does not capture it, and plexo may not change the stream.
   * @throws {TransportError} (rejects) if this has failed, but may work later.
   */
  async ensureCaptured(subject: string): Promise<boolean> {
    const { description } = (await this.#find()) ?? (await this.#recreate());
    if (this.captures(subject)) return true;
    // Each stream has its own dead letters, and must not take those of the others.
    if (this.#subjects.all === undefined && subject.startsWith(`${deadLetterPart}.`)) {
      if (!covers(this.#deadLetters, subject)) return false;
    }
    const namespace = this.#subjects.namespaceOf(subject);
    if (description !== ownDescription || namespace === undefined) return false;
    // A stream acks the requests in its subjects, so it captures no more than it must.
    const isCrowded =
      this.#captured.filter((each) => covers(namespace, each)).length >= singleSubjectsMax;
    await this.#add(isPattern(subject) || isCrowded ? namespace : subject);
    // A program on a slow link can still overwrite the update, and a subscriber would not notice.
    const check = (): void => void this.#restore(subject);
    systemClock.startTimer(lateUpdateMs, check).unref();
    return true;
  }

  async #restore(subject: string): Promise<void> {
    // After a failure, the next publisher or subscriber adds the subject.
    try {
      if ((await this.#find()) !== undefined && !this.captures(subject))
        await this.ensureCaptured(subject);
    } catch {}
  }

  /**
   * Creates an unused consumer for dead letters. Without one, a stream with interest retention
   * would discard them immediately.
   * @throws {Error} (rejects) if the server refuses, temporarily or permanently.
   */
  async retainDeadLetters(): Promise<void> {
    if (this.#state.retention !== "interest") return;
    const { name } = this.#options;
    const subject = this.#deadLetters;
    // If the stream cannot capture the subject, publishing the dead letter fails and is reported.
    if (!(await this.ensureCaptured(subject)) || this.#manager === undefined) return;
    await addConsumer(this.#manager, name, {
      durable_name: consumerNameOf(holderName, subject),
      description: "plexo: lets the stream keep dead letters within its limits",
      ack_policy: "explicit",
      deliver_policy: "all",
      filter_subject: subject,
    });
  }

  /**
   * Whether the stream discards all messages, because it has interest retention and no consumer.
   */
  async discardsAll(): Promise<boolean> {
    if (this.#state.retention !== "interest") return false;
    const info = await this.#manager?.streams.info(this.#options.name);
    return info?.state.consumer_count === 0;
  }

  /** False if the stream may ack a message of the subject and discard it; `findInterest` tells. */
  isKnownToKeep(subject: string): boolean {
    return this.#state.retention !== "interest" || this.#awaitedSubjects.has(subject);
  }

  /**
   * Whether a consumer waits for the subject. True also if that cannot be found out, for example
   * because this user may not list consumers.
   */
  async findInterest(subject: string): Promise<boolean> {
    if (findDivertingTransform(this.#rules, subject) !== undefined) return true;
    let hasInterest = false;
    try {
      for await (const { config } of this.#manager?.consumers.list(this.#options.name) ?? []) {
        const filters = config.filter_subjects ?? [config.filter_subject || ">"];
        if (!filters.some((filter) => covers(filter, subject))) continue;
        hasInterest = true;
        // Any other consumer ends with its program.
        if (config.durable_name !== undefined && !config.inactive_threshold)
          this.#awaitedSubjects.add(subject);
      }
      return hasInterest;
    } catch (cause) {
      if (!classifyError(cause).isTransient) this.#awaitedSubjects.add(subject);
      return true;
    }
  }

  /** The largest first. Empty if acks free no space, or if this user may not list consumers. */
  async findBacklogs(): Promise<Backlog[]> {
    if (this.#state.retention === "limits") return [];
    const backlogs: Backlog[] = [];
    try {
      for await (const info of this.#manager?.consumers.list(this.#options.name) ?? []) {
        const count = info.num_pending + info.num_ack_pending;
        if (count > 0) backlogs.push({ consumer: info.name, count });
      }
    } catch {
      return [];
    }
    return backlogs.sort((one, other) => other.count - one.count);
  }

  /**
   * The subjects that programs with another prefix have given the stream. Empty if plexo did not
   * create the stream, because its owner has then chosen to share it.
   */
  get subjectsOfOtherPrefixes(): readonly string[] {
    if (!this.#isOwn) return [];
    const { all } = this.#subjects;
    if (all !== undefined) return this.#captured.filter((each) => !covers(all, each));
    // A program without a prefix creates the stream with the subject of its dead letters.
    return this.captures(this.#deadLetters) ? [] : this.#captured;
  }

  /** Adds a subject once for all concurrent callers. */
  #add(subject: string): Promise<void> {
    const known = this.#additions.get(subject);
    if (known !== undefined) return known;
    const addition = this.#lastAddition
      .then(() => this.#tryToAdd(subject))
      .finally(() => this.#additions.delete(subject));
    this.#additions.set(subject, addition);
    this.#lastAddition = addition.catch(() => {});
    return addition;
  }

  async #tryToAdd(subject: string): Promise<void> {
    const { name } = this.#options;
    const backOff = new BackOff(tryPauses);
    for (let tries = 0; ; tries++) {
      if (await this.capturesNow(subject)) return;
      if (tries === triesMax || this.#manager === undefined) break;
      const manager = this.#manager;
      await whileLocked(manager, name, this.#deadLetters.replace(/>$/, "$$lock"), async () => {
        // If the server refuses one of the waiting subjects, the error must go to its caller.
        await this.#widen(manager, [...this.#additions.keys()]).catch((cause: unknown) => {
          if (this.#additions.size === 1) throw cause;
          return this.#widen(manager, [subject]);
        });
      });
      await pause(backOff);
    }
    throw new TransportError(
      `the stream ${name} does not capture ${subject} yet: other programs update it at the same time`,
      { details: { stream: name, subject } },
    );
  }

  async #widen({ streams }: JetStreamManager, wanted: readonly string[]): Promise<void> {
    const before = subjectsOf((await this.#find()) ?? (await this.#recreate()));
    const added = wanted.filter((each) => !this.captures(each));
    if (added.length === 0) return;
    const isRedundant = (subject: string): boolean =>
      added.some((each) => each !== subject && covers(each, subject));
    const subjects = [...before, ...added].filter((each) => !isRedundant(each));
    await streams.update(this.#options.name, { subjects });
  }

  async #find(): Promise<StreamConfig | undefined> {
    try {
      const info = await this.#manager?.streams.info(this.#options.name);
      return info && this.#update(info);
    } catch (cause) {
      if (isServerError(cause, streamNotFound)) return undefined;
      throw new TransportError(
        explain(`the NATS server gives no information on the stream ${this.#options.name}`, cause),
        { cause, details: { stream: this.#options.name } },
      );
    }
  }

  /** Until a new stream has a leader, a cluster denies that it exists, or does not reply. */
  async #findNew(): Promise<StreamConfig | undefined> {
    const backOff = new BackOff(tryPauses);
    for (let tries = 1; tries < triesMax; tries++) {
      const config = await this.#find().catch(() => undefined);
      if (config !== undefined) return config;
      await pause(backOff);
    }
    return await this.#find();
  }

  #update(info: StreamInfo & Partial<StreamIdentity>): StreamConfig {
    const { config, created, cluster, domain } = info;
    this.#captured = subjectsOf(config);
    this.#rules = config;
    const { all } = this.#subjects;
    const isForOnePrefix = all !== undefined && this.#captured.every((each) => covers(all, each));
    this.#state = { created, retention: config.retention, isForOnePrefix };
    this.#domain = domain;
    this.#duplicateWindowMs = config.duplicate_window / nsPerMs;
    this.#sizeLimit = new MessageSizeLimit(config);
    // Newer standalone servers also describe a cluster, but without a name.
    this.#mayRefuse = config.discard === "new" || cluster?.name !== undefined;
    this.#isOwn = config.description === ownDescription;
    // A standalone server describes a cluster without a name, or with its own if it is a leaf node.
    const isInCluster = cluster?.name !== undefined && cluster.name !== cluster.leader;
    this.#clusterReplicas = isInCluster ? config.num_replicas : undefined;
    return config;
  }

  /**
   * @throws {TransportError} (rejects) if plexo did not create the stream, so that its owner has to
   *   recreate it.
   */
  async #recreate(): Promise<StreamConfig> {
    const { name } = this.#options;
    if (this.#manager === undefined || !this.#isOwn) {
      throw new TransportError(
        `the stream ${name} is gone, and plexo did not create it; create it again`,
        {
          details: { stream: name },
        },
      );
    }
    const config = await this.#create(this.#manager);
    this.#owner.recreated();
    return config;
  }

  async #create(manager: JetStreamManager): Promise<StreamConfig> {
    const { name, given } = this.#options;
    const subjects = this.#subjects.all ?? this.#deadLetters;
    const ageMsMax = given.ageMsMax ?? ageMsMaxDefault;
    const windowMs = Math.min(duplicateWindowMsDefault, ageMsMax || Number.POSITIVE_INFINITY);
    const config: Partial<StreamConfig> & { name: string } = {
      name,
      description: ownDescription,
      subjects: [subjects],
      storage: "file",
      retention: given.keeps ?? "limits",
      discard: given.whenFull === "block" ? "new" : "old",
      max_bytes: given.bytesMax ?? bytesMaxDefault,
      max_age: ageMsMax * nsPerMs,
    };
    const add = (replicas: number): Promise<StreamInfo> =>
      manager.streams
        .add({ ...config, num_replicas: replicas, duplicate_window: windowMs * nsPerMs })
        .catch((cause: unknown) => {
          // The server's limits may allow only a shorter window.
          if (!isServerError(cause, invalidStreamConfig)) throw cause;
          return manager.streams.add({ ...config, num_replicas: replicas });
        });
    try {
      const replicas = given.replicas ?? this.#clusterReplicas ?? clusterReplicasDefault;
      const info = await add(replicas).catch((cause: unknown) => {
        // Only the reply tells: the stream may be in another domain than the connected server.
        if (given.replicas !== undefined || !isServerError(cause, notClustered)) throw cause;
        return add(1);
      });
      return this.#update(info);
    } catch (cause) {
      // Another program may have created the stream concurrently.
      const isTaken = isServerError(cause, streamNameInUse);
      const found = await (isTaken ? this.#findNew() : this.#find());
      if (found !== undefined) return found;
      const what = explain(`the stream ${name} cannot be created`, cause);
      const options = { cause, details: { stream: name } };
      const { isTransient, fault } = classifyError(cause);
      const isMistake = !isTransient && fault === "program";
      throw isMistake ? new UsageError(what, options) : new TransportError(what, options);
    }
  }
}

function pause(backOff: BackOff): Promise<void> {
  return new Promise((resolve) => {
    systemClock.startTimer(backOff.next(), resolve).unref();
  });
}
