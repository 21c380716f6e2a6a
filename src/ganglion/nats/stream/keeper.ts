/**
 * StreamKeeper: creates the stream if it is missing, and uses an existing one if it fits.
 *
 * A stream takes the subjects in its configuration. A stream made by plexo gets more of them as new
 * topics are used, one namespace at a time. Streams of others are never changed. If a server has
 * lost its store, a stream made by plexo is created again.
 */

import type { JetStreamManager, StreamConfig, StreamInfo } from "@nats-io/jetstream";
import { TransportError, UsageError } from "../../../errors.ts";
import { BackOff } from "../../../io/back-off.ts";
import { systemClock } from "../../../io/clock.ts";
import { covers } from "../coverage.ts";
import { explain, isServerError, judge, streamNotFound } from "../server-errors.ts";
import type { Subjects } from "../subjects.ts";
import { Capacity } from "./capacity.ts";
import { consumerNameOf } from "./consumer-name.ts";
import {
  misfitsOf,
  ownDescription,
  type StreamIdentity,
  type StreamState,
  subjectsOf,
} from "./found.ts";
import type { CompleteStreamOptions } from "./options.ts";
import { findDivertingTransform, type SubjectRules } from "./transforms.ts";

const bytesMaxDefault = 1024 ** 3;
const ageMsMaxDefault = 7 * 24 * 3_600_000;
const nsPerMs = 1_000_000;
/**
 * Programs that change a stream at the same time undo each other's changes, so each checks after a
 * while whether its own has worked, and repeats it this many times at most.
 */
const triesMax = 10;
const tryPauses = { retryMinMs: 10, retryMaxMs: 500 };

/** The part of a topic that marks messages whose reactants failed too often. */
export const deadLetterPart = "dead-letter";

export class StreamKeeper {
  readonly #options: CompleteStreamOptions;
  readonly #subjects: Subjects;
  #manager: JetStreamManager | undefined;
  #taken: readonly string[] = [];
  #state: StreamState = { created: "", retention: "limits", isForOnePrefix: false };
  #rules: SubjectRules = {};
  #domain: string | undefined;
  #capacity = new Capacity();
  #mayRefuse = false;
  #isOwn = false;
  /** The subjects being added, one after the other, because they would undo each other, too. */
  readonly #additions = new Map<string, Promise<void>>();
  #lastAddition: Promise<void> = Promise.resolve();
  readonly #madeAnew: () => void;

  /** @param madeAnew Called when the stream was lost with its messages, and is there again. */
  constructor(options: CompleteStreamOptions, subjects: Subjects, madeAnew: () => void) {
    this.#options = options;
    this.#subjects = subjects;
    this.#madeAnew = madeAnew;
  }

  /** As the server last described it. */
  get state(): StreamState {
    return this.#state;
  }

  get identity(): StreamIdentity {
    return { name: this.#options.name, domain: this.#domain };
  }

  /**
   * Whether the stream may refuse a message and then take the next one. It does so if it is full,
   * or in a cluster, whose leader may be gone.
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
    const { name } = this.#options;
    const config = (await this.#find()) ?? (await this.#make(manager));
    const { all } = this.#subjects;
    const faults = misfitsOf(config, this.#options.given, all);
    if (faults.length === 0) {
      if (all !== undefined) await this.cover(all);
      return;
    }
    throw new UsageError(
      `the stream ${name} exists with other settings: ${faults.join("; ")}. Change it, or the options`,
      { details: { stream: name, faults } },
    );
  }

  /** What the stream can keep, as far as is known. */
  get capacity(): Capacity {
    return this.#capacity;
  }

  /**
   * @param byteCount The bytes of a message, headers included.
   * @throws {UsageError} if the stream can never keep it.
   */
  checkSize(subject: string, byteCount: number): void {
    if (this.#capacity.fits(subject, byteCount)) return;
    const { name } = this.#options;
    const bytesMax = this.#capacity.for(subject);
    throw new UsageError(
      `a message of ${byteCount} bytes with its headers to ${subject}, and the stream ${name} can keep ` +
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

  /** Whether the stream takes messages published to the subject. */
  takes(subject: string): boolean {
    return this.#taken.some((each) => covers(each, subject));
  }

  /**
   * Makes the stream take a subject, or all that match a subject with wildcards.
   * @returns False if the stream does not take it and may not be changed.
   * @throws {TransportError} (rejects) if this has failed, but may work later.
   */
  async cover(subject: string): Promise<boolean> {
    const { description } = (await this.#find()) ?? (await this.#makeAnew());
    if (this.takes(subject)) return true;
    const family = this.#subjects.familyOf(subject);
    if (description !== ownDescription || family === undefined) return false;
    await this.#add(family);
    return true;
  }

  /**
   * Makes sure that the stream does not forget a dead letter at once, because no service waits for
   * it. A consumer that nobody uses prevents that.
   * @throws {Error} (rejects) if the server does not allow it, or not now.
   */
  async holdDeadLetters(): Promise<void> {
    if (this.#state.retention !== "interest") return;
    const { name } = this.#options;
    const subject = this.#subjects.of(`${deadLetterPart}.${name}.>`);
    // Otherwise the letter is refused, and that is reported.
    if (!(await this.cover(subject))) return;
    await this.#manager?.consumers.add(name, {
      durable_name: consumerNameOf("plexo-holds", subject),
      description: "plexo: lets the stream keep dead letters within its limits",
      ack_policy: "explicit",
      deliver_policy: "all",
      filter_subject: subject,
    });
  }

  /** Whether the stream forgets whatever is sent now, because there is no service yet. */
  async isIdle(): Promise<boolean> {
    if (this.#state.retention !== "interest") return false;
    const info = await this.#manager?.streams.info(this.#options.name);
    return info?.state.consumer_count === 0;
  }

  /** Adds a subject once for all concurrent callers. */
  #add(family: string): Promise<void> {
    const known = this.#additions.get(family);
    if (known !== undefined) return known;
    const addition = this.#lastAddition
      .then(() => this.#tryToAdd(family))
      .finally(() => this.#additions.delete(family));
    this.#additions.set(family, addition);
    this.#lastAddition = addition.catch(() => {});
    return addition;
  }

  async #tryToAdd(family: string): Promise<void> {
    const { name } = this.#options;
    const backOff = new BackOff(tryPauses);
    for (let tries = 0; ; tries++) {
      const subjects = subjectsOf((await this.#find()) ?? (await this.#makeAnew()));
      if (this.takes(family)) return;
      if (tries === triesMax) break;
      const others = subjects.filter((each) => !covers(family, each));
      await this.#manager?.streams.update(name, { subjects: [...others, family] });
      await new Promise<void>((resolve) => {
        systemClock.startTimer(backOff.next(), resolve).unref();
      });
    }
    throw new TransportError(
      `the stream ${name} does not take ${family} yet: others change it at the same time`,
      { details: { stream: name, subject: family } },
    );
  }

  async #find(): Promise<StreamConfig | undefined> {
    try {
      const info = await this.#manager?.streams.info(this.#options.name);
      return info && this.#note(info);
    } catch (cause) {
      if (isServerError(cause, streamNotFound)) return undefined;
      throw new TransportError(
        explain(`the NATS server does not tell of the stream ${this.#options.name}`, cause),
        { cause, details: { stream: this.#options.name } },
      );
    }
  }

  #note({ config, created, cluster, domain }: StreamInfo & Partial<StreamIdentity>): StreamConfig {
    this.#taken = subjectsOf(config);
    this.#rules = config;
    const { all } = this.#subjects;
    const isForOnePrefix = all !== undefined && this.#taken.every((each) => covers(all, each));
    this.#state = { created, retention: config.retention, isForOnePrefix };
    this.#domain = domain;
    this.#capacity = new Capacity(config);
    // Newer servers describe a cluster even if they are alone, but then without a name.
    this.#mayRefuse = config.discard === "new" || cluster?.name !== undefined;
    this.#isOwn = config.description === ownDescription;
    return config;
  }

  /**
   * @throws {TransportError} (rejects) if the stream was not made by plexo, so that its owner has
   *   to make it.
   */
  async #makeAnew(): Promise<StreamConfig> {
    const { name } = this.#options;
    if (this.#manager === undefined || !this.#isOwn) {
      throw new TransportError(
        `the stream ${name} is gone, which plexo has not made; make it again`,
        {
          details: { stream: name },
        },
      );
    }
    const config = await this.#make(this.#manager);
    this.#madeAnew();
    return config;
  }

  async #make(manager: JetStreamManager): Promise<StreamConfig> {
    const { name, given } = this.#options;
    const subjects = this.#subjects.all ?? this.#subjects.of(`${deadLetterPart}.${name}.>`);
    try {
      const info = await manager.streams.add({
        name,
        description: ownDescription,
        subjects: [subjects],
        storage: "file",
        retention: given.keeps ?? "limits",
        discard: given.whenFull === "block" ? "new" : "old",
        max_bytes: given.bytesMax ?? bytesMaxDefault,
        max_age: (given.ageMsMax ?? ageMsMaxDefault) * nsPerMs,
        num_replicas: given.replicas ?? 1,
      });
      return this.#note(info);
    } catch (cause) {
      // Another program may have made it at the same moment.
      const found = await this.#find();
      if (found !== undefined) return found;
      const what = explain(`the stream ${name} cannot be made`, cause);
      const options = { cause, details: { stream: name } };
      const { isPassing, fault } = judge(cause);
      const isMistake = !isPassing && fault === "program";
      throw isMistake ? new UsageError(what, options) : new TransportError(what, options);
    }
  }
}
