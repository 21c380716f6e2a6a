/** Plays a recording into a plexus. */

import { Impulse } from "../../core/impulse.ts";
import type { Question } from "../../core/question.ts";
import type { Patience } from "../../core/queue.ts";
import { isTopic, matches } from "../../core/topic.ts";
import type { MessageEvent, MonitorEvent } from "../../inspect/monitor/events.ts";
import { nextImmediate } from "../../io/immediate.ts";
import type { PlexusInternals } from "../../plexus/internals.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { AnswerError, NoAnswerError, UsageError } from "../../util/errors.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import { isThenable } from "../../util/waiting/thenable.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { discoveryMs } from "../file/break.ts";
import { flatten } from "../file/selection.ts";
import type { Recording, RecordingEventsOptions } from "../file/types.ts";
import { LocalReactants } from "./local-reactants.ts";
import { checkPlayArguments, type PlayOptions, type PlayResult } from "./options.ts";
import { Pace, Timeline } from "./pace.ts";
import { RecordedType } from "./recorded-types.ts";
import type { ReplayedSender } from "./replayed-sender.ts";
import { Senders } from "./senders.ts";
import { withTypesFirst } from "./types-first.ts";

/** Beyond this many requests without a reply, the replay waits. */
const pendingRequestsMax = 100;
const namesMax = 10_000;
/** A reactant that takes longer may be waiting for a later message. */
const reactantMsMax = 2_000;

/**
 * Plays a recording into a plexus, in its order and with its spacing, and restores its kept values.
 * They stay until the plexus closes, or until the same recording is played into it again.
 * Resolves when the reactants of this process have finished; `plexus.flush()` waits for transports.
 *
 * ```ts
 * const plexus = new Plexus();
 * plexus.react(Temperature, check);
 * await play(await openRecording("monday.mcap"), plexus, { speed: Infinity });
 * ```
 * @throws {UsageError} (rejects) if an option is malformed, or if the plexus has or gets a
 *   transport to other processes and `live` is not set.
 * @throws {TransportError | ClosedError} (rejects) as `transmit` does.
 */
export async function play(
  recording: Recording,
  plexus: Plexus,
  options: PlayOptions = {},
): Promise<PlayResult> {
  checkPlayArguments(recording, plexus, options);
  const { toMs = Number.POSITIVE_INFINITY } = options;
  const { firstMs } = recording.info;
  if (toMs < firstMs) {
    const message = `toMs is ${toMs}, before the recording begins at ${firstMs}; give milliseconds since 1970`;
    throw new UsageError(message, { details: { toMs, firstMs } });
  }
  return await new Player(recording, plexus, options).run();
}

/** A stand-in for a recording needs only `events`. */
async function* batchesOf(
  recording: Pick<Recording, "events"> & Partial<Pick<Recording, "batches">>,
  options: RecordingEventsOptions,
): AsyncIterable<readonly MonitorEvent[]> {
  if (recording.batches !== undefined) yield* recording.batches(options);
  else for await (const event of recording.events(options)) yield [event];
}

class Player {
  readonly #recording: Recording;
  readonly #plexus: Plexus;
  readonly #internals: PlexusInternals;
  readonly #options: PlayOptions;
  readonly #senders: Senders;
  readonly #pace: Pace;
  readonly #reactants: LocalReactants;
  readonly #patience: Patience;
  readonly #types = new Map<string, RecordedType>();
  readonly #names = new Map<string | undefined, string>();
  /** Whether the plexus can carry a topic, for each topic that has had a message. */
  readonly #isCarried = new Map<string, boolean>();
  readonly #pendingRequests = new Set<Promise<void>>();
  readonly #counts = {
    sentCount: 0,
    restoredCount: 0,
    failedRequestCount: 0,
    lostCount: 0,
    overtakenCount: 0,
  };
  readonly #leftOut = { requestCount: 0, replyCount: 0, excludedCount: 0 };
  /** Why a request could not be sent. */
  #failure: { readonly cause: unknown } | undefined;

  constructor(recording: Recording, plexus: Plexus, options: PlayOptions) {
    const { speed = 1, signal, live = false } = options;
    this.#recording = recording;
    this.#plexus = plexus;
    this.#internals = plexus.internals;
    this.#options = options;
    this.#pace = new Pace(speed, signal);
    this.#reactants = new LocalReactants(plexus);
    // A slow reactant must lose nothing, but a peer may be gone for good.
    this.#patience = { ...(live && this.#internals.host.patience), signal };
    this.#senders = Senders.of(plexus, recording);
  }

  async run(): Promise<PlayResult> {
    const { signal, loop = false, live = false } = this.#options;
    let isAborted = false;
    try {
      this.#check();
      this.#senders.isLive = live;
      this.#learnTypes();
      let lengthMs = await this.#playRound();
      // oxlint-disable-next-line no-unmodified-loop-condition -- The signal ends it.
      while (loop && lengthMs !== undefined) {
        await this.#pace.nextRound(lengthMs);
        lengthMs = await this.#playRound();
      }
      await Promise.all(this.#pendingRequests);
      this.#check();
      const isPlayed = (topic: string): boolean => this.#isCarried.has(topic);
      await unlessAborted(this.#reactants.idle(isPlayed, !live), signal);
    } catch (cause) {
      if (signal?.aborted !== true) throw cause;
      isAborted = true;
    } finally {
      this.#reactants.release();
    }
    return { ...this.#counts, leftOut: { ...this.#leftOut }, isAborted };
  }

  /** A responder may appear late in the recording, and its type must not count as harmless before. */
  #learnTypes(): void {
    for (const topic of this.#recording.info.topics) this.#typeOf(topic.topic).classify(topic);
  }

  /** @returns The recorded length of the round; undefined if it has nothing to play. */
  async #playRound(): Promise<number | undefined> {
    const { fromMs, toMs, topics, signal, onEvent } = this.#options;
    const { values } = this.#senders;
    values.outdate((topic) => topics?.some((pattern) => matches(pattern, topic)) ?? true);
    const { firstMs, lastMs, periods } = this.#recording.info;
    const startMs = Math.max(fromMs ?? firstMs, firstMs);
    const timeline = new Timeline(startMs, periods);
    let hasMessages = false;
    let wasChange = false;
    const batches = batchesOf(this.#recording, { fromMs, toMs, topics, bySendTime: true });
    for await (const event of flatten(withTypesFirst(batches))) {
      if (event.clockStepMs !== undefined) timeline.stepped(event.clockStepMs);
      if (event.kind === "message" || event.kind === "status") {
        // The changes of one moment reach the states together, and before the next message.
        const isMessage = event.kind === "message" && event.role !== "snapshot";
        // A recorder gets its first snapshots a little after its first event.
        const isOpening =
          !isMessage && startMs === firstMs && event.timeMs <= firstMs + discoveryMs;
        const gapMs = timeline.advance(event.timeMs);
        if (values.isUnsettled && (isMessage || gapMs > 0)) await this.#settle(isOpening);
        const isSameMoment = wasChange && !isMessage && gapMs === 0;
        const due = isSameMoment ? this.#pace.until(0) : this.#pause(gapMs, timeline.offsetMs);
        [hasMessages, wasChange] = [true, !isMessage];
        if (due !== undefined) await due;
      }
      this.#check();
      const played = this.#playEvent(event);
      if (played === false) continue;
      if (played !== undefined) await played;
      const handled = onEvent?.(event);
      if (isThenable(handled)) await unlessAborted(Promise.resolve(handled), signal);
    }
    await this.#settle();
    await this.#catchUp(0);
    timeline.advance(Math.min(toMs ?? lastMs, lastMs));
    return hasMessages ? timeline.offsetMs : undefined;
  }

  /** Waits until an event is due. @param gapMs The recorded time since the previous event. */
  #pause(gapMs: number, offsetMs: number): Wait {
    const { speed = 1, live = false } = this.#options;
    if (live || speed === 1) return this.#pace.until(offsetMs);
    return this.#catchUp(gapMs).then(async () => {
      this.#reactants.beginPause(gapMs, speed);
      await this.#pace.until(offsetMs);
      if (this.#reactants.endPause()) await this.#catchUp(gapMs);
    });
  }

  /** In a fast replay, reactants get the time that they had in the original; at full speed, more. */
  async #catchUp(gapMs: number): Promise<void> {
    const { speed = 1, live = false, signal } = this.#options;
    if (live || speed <= 1) return;
    const isFull = speed === Number.POSITIVE_INFINITY;
    const limitMs = isFull ? reactantMsMax : Math.min(gapMs, reactantMsMax);
    if (!(await this.#reactants.catchUp(limitMs, signal)) && isFull) this.#counts.overtakenCount++;
  }

  async #settle(keepsOld = false): Promise<void> {
    this.#check();
    this.#senders.values.settle(keepsOld);
    // Control messages between nested plexuses take several microtasks.
    await nextImmediate();
  }

  #check(): void {
    this.#options.signal?.throwIfAborted();
    this.#internals.host.checkOpen();
    if (this.#failure !== undefined) throw this.#failure.cause;
    if (this.#options.live === true || !this.#senders.reachesNetwork) return;
    throw new UsageError(
      "this plexus has a transport to other processes, whose programs would act on the replay; " +
        "play into a plexus without transports, or give the option live: true",
    );
  }

  /** @returns False if the event is left out. */
  #playEvent(event: MonitorEvent): Wait | false {
    switch (event.kind) {
      case "message":
        return this.#playMessage(event);
      case "status": {
        const sender = this.#senders.find(event.sender);
        if (sender !== undefined) this.#senders.values.apply(sender, event);
        return undefined;
      }
      case "type":
        this.#typeOf(event.topic).classify(event);
        return undefined;
      case "program":
        evictOldest(this.#names.set(event.id, event.name), namesMax);
        return undefined;
      case "loss":
        this.#counts.lostCount += event.count;
        return undefined;
    }
  }

  #playMessage(event: MessageEvent): Wait | false {
    const type = this.#typeOf(event.topic);
    type.sent(event);
    const reason = this.#reasonToLeaveOut(event, type);
    if (reason !== undefined) {
      this.#leftOut[reason] += 1;
      return false;
    }
    const sender = this.#senders.find(event.sender);
    if (sender !== undefined) return this.#playAs(sender, event, type);
    return this.#senders.add(event.sender, this.#names.get(event.sender)).then((added) => {
      this.#check();
      return this.#playAs(added, event, type);
    });
  }

  #reasonToLeaveOut(
    { topic, role }: MessageEvent,
    { isRequest }: RecordedType,
  ): keyof PlayResult["leftOut"] | undefined {
    if (this.#options.requests !== true) {
      if (role === "reply") return "replyCount";
      if (isRequest) return "requestCount";
    }
    let isCarried = this.#isCarried.get(topic);
    if (isCarried === undefined) {
      const external = this.#internals.host.ganglia().filter(({ ganglion }) => ganglion.external);
      isCarried =
        isTopic(topic) &&
        !topic.startsWith("$plexo.") &&
        this.#plexus.capable(topic) &&
        (external.length === 0 ||
          this.#internals.synapses.find(topic)?.hasReceptors === true ||
          external.some(({ ganglion }) => ganglion.capable(topic)));
      this.#isCarried.set(topic, isCarried);
    }
    return isCarried ? undefined : "excludedCount";
  }

  #playAs(sender: ReplayedSender, recorded: MessageEvent, type: RecordedType): Wait {
    // A copy, because a view would keep its whole chunk in memory, and a reactant may modify it.
    const event = { ...recorded, payload: new Uint8Array(recorded.payload) };
    const { schemaId, schema } = event;
    // The subscribers of this plexus then need not wait for the sender's description.
    if (schemaId && schema) this.#internals.control.obtain().schemas.add(schemaId, schema);
    if (event.role === "snapshot") {
      this.#senders.values.restore(sender, type.neuron, event, this.#keyOf(event, type));
      this.#counts.restoredCount += 1;
      return undefined;
    }
    this.#counts.sentCount += 1;
    const question = event.role === "request" ? type.questionOf(event) : undefined;
    if (question === undefined) return this.#send(sender, event, type);
    const pending: Promise<void> = this.#ask(sender, event, type, question)
      .catch((cause: unknown) => void (this.#failure ??= { cause }))
      .finally(() => this.#pendingRequests.delete(pending));
    this.#pendingRequests.add(pending);
    // Without the recorded spacing, only waiting keeps the effects of a request in their order.
    if (this.#options.speed === Number.POSITIVE_INFINITY) return pending;
    const isFull = this.#pendingRequests.size >= pendingRequestsMax;
    return isFull ? Promise.race(this.#pendingRequests) : undefined;
  }

  #send(sender: ReplayedSender, event: MessageEvent, type: RecordedType): Wait {
    const { neuron } = type;
    const isKept = neuron?.isKept || this.#internals.synapses.find(event.topic)?.kept !== undefined;
    const impulse = isKept
      ? this.#senders.values.keep(sender, neuron, event, this.#keyOf(event, type))
      : sender.prepare(neuron, event);
    return this.#plexus.arrive(impulse, sender, this.#patience);
  }

  /** As a plain message, a request would run in every responder instead of in one. */
  async #ask(
    sender: ReplayedSender,
    event: MessageEvent,
    type: RecordedType,
    question: Question<Uint8Array, Uint8Array>,
  ): Promise<void> {
    try {
      await this.#senders.requester.ask(question, event.payload, { signal: this.#options.signal });
    } catch (cause) {
      if (!(cause instanceof NoAnswerError || cause instanceof AnswerError)) throw cause;
      this.#counts.failedRequestCount += 1;
      if (!(cause instanceof NoAnswerError) || cause.reason !== "nobody") return;
      // No handler has run, and subscribers have not seen the request.
      this.#check();
      await this.#send(sender, event, type);
    }
  }

  /** Undefined if the type has keys, and neither the recording nor the user's neuron gives this one. */
  #keyOf({ topic, key, payload }: MessageEvent, { hasKeys }: RecordedType): string | undefined {
    if (key !== undefined) return key;
    const own = this.#internals.synapses.find(topic)?.kept;
    if (own?.hasKeys !== true || own.usesSentKeys)
      return (hasKeys ?? own?.hasKeys) ? undefined : "";
    try {
      return own.keyOf(Impulse.ofBytes(own, payload.slice()).valueBy(own));
    } catch {
      // The subscribers report a value that they cannot decode.
      return undefined;
    }
  }

  #typeOf(topic: string): RecordedType {
    return obtain(this.#types, topic, () => new RecordedType(topic));
  }
}
