/** Gives `ageMs` to the messages with a timestamp that were late in a queue. */
import { systemClock } from "../../io/clock.ts";
import type { Heartbeat } from "../../protocol/kept/control-messages.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { obtain } from "../../util/collections/obtain.ts";
import type { EventQueue } from "./event-queue.ts";
import type { MessageEvent, MonitorEvent } from "./events.ts";
import type { LogHooks } from "./log-hooks.ts";
import type { Programs } from "./programs.ts";
import { SenderClock, SteadyDelay } from "./sender-clock.ts";

/** A quicker message keeps its time of arrival. */
const lateMsMin = 250;
/** A message that seems this late may have a wrong clock instead. */
const doubtfulMsMin = 750;
/** Time for a backlog to drain, and for the next heartbeat. */
const samplesWaitMs = 1_500;
/** If a description and a message are further apart, the sender's clock may have been set in between. */
const descriptionApartMsMax = 5_000;
const sendersMax = 10_000;

interface Sender {
  readonly clock: SenderClock;
  /** True if its last message was doubtful. A backlog gets one wait. */
  isDoubtful: boolean;
  isAwaited: boolean;
  /** True until its history or its description has been used to check its clock. */
  isUnchecked: boolean;
}

export class MessageAges {
  readonly #queue: EventQueue;
  readonly #log: LogHooks | undefined;
  readonly #programs: () => Programs | undefined;
  readonly #senders = new Map<string, Sender>();
  /** The heartbeats of the senders that have sent no timestamp yet. */
  readonly #heartbeatDelays = new Map<string, SteadyDelay>();
  /** The sum of the steps of the local clock in the completed events. */
  #steppedMs = 0;

  constructor(queue: EventQueue, log: LogHooks | undefined, programs: () => Programs | undefined) {
    this.#programs = programs;
    this.#queue = queue;
    this.#log = log;
  }

  addHeartbeat({ topic, from, number, sentAtMs }: Heartbeat): void {
    if (sentAtMs === undefined) return;
    const arrivedMs = this.#nowMs();
    // Only senders of timestamps need a clock.
    const clock = this.#senders.get(from)?.clock;
    if (clock === undefined) {
      obtain(this.#heartbeatDelays, from, () => new SteadyDelay()).add(sentAtMs, arrivedMs);
      evictOldest(this.#heartbeatDelays, sendersMax);
    } else clock.add({ series: `${topic} heartbeats`, number, sentAtMs, arrivedMs });
  }

  /** Call it before the message is queued. It may make the events wait until the clock is known. */
  addMessage({ topic, sender: id, sequence, sentAtMs, storedAtMs, timeMs }: MessageEvent): void {
    if (sentAtMs === undefined || id === undefined || sequence === undefined) return;
    if (storedAtMs !== undefined || this.#programs()?.isReplay(id)) return;
    const sender = this.#obtain(id);
    const { clock } = sender;
    const arrivedMs = timeMs - this.#queue.steppedMs;
    const delayMs = clock.delayOf(sentAtMs, arrivedMs) ?? Math.abs(timeMs - sentAtMs);
    clock.add({ series: topic, number: sequence, sentAtMs, arrivedMs });
    const heartbeatDelay = this.#heartbeatDelays.get(id);
    if (heartbeatDelay !== undefined) {
      clock.noteSteady(heartbeatDelay.add(sentAtMs, arrivedMs));
      this.#heartbeatDelays.delete(id);
    }
    const needsWait = delayMs > doubtfulMsMin && !sender.isDoubtful && !sender.isAwaited;
    sender.isDoubtful = delayMs > doubtfulMsMin;
    if (!needsWait) return;
    const measure = async (): Promise<void> => {
      await new Promise<void>((end) => void systemClock.startTimer(samplesWaitMs, end));
      const ageMs = await this.#log?.fetchAge(topic, id, sequence);
      if (ageMs !== undefined) {
        clock.correct(sentAtMs, this.#nowMs() - ageMs);
        sender.isUnchecked = false;
      }
      sender.isAwaited = false;
    };
    sender.isAwaited = true;
    this.#queue.pause(measure());
  }

  /** Call it with each event that leaves the queue. */
  complete(event: MonitorEvent): MonitorEvent {
    this.#steppedMs += event.clockStepMs ?? 0;
    if (event.kind !== "message" || event.role === "snapshot") return event;
    const { sender: id = "", sentAtMs, timeMs } = event;
    if (sentAtMs === undefined || (event.ageMs ?? event.storedAtMs) !== undefined) return event;
    const sender = this.#senders.get(id);
    const arrivedMs = timeMs - this.#steppedMs;
    if (sender?.isUnchecked) this.#checkByDescription(id, sender, arrivedMs);
    const ageMs = sender?.clock.delayOf(sentAtMs, arrivedMs) ?? 0;
    // A sender that has not described itself may be a replay too.
    const isLate = ageMs >= lateMsMin && this.#programs()?.isReplay(id) === false;
    return isLate ? { ...event, ageMs } : event;
  }

  /**
   * A client has no history, and may send nothing after its backlog. But on each connection it is a new
   * sender, which describes itself at about the time of its first message.
   */
  #checkByDescription(id: string, sender: Sender, arrivedMs: number): void {
    const described = this.#programs()?.firstClockOf(id);
    if (described === undefined) return;
    sender.isUnchecked = false;
    const describedMs = this.#nowMs() - (this.#queue.readMs - described.localMs);
    if (Math.abs(describedMs - arrivedMs) <= descriptionApartMsMax)
      sender.clock.addReport(described.wallClockMs, describedMs);
  }

  #nowMs(): number {
    return this.#queue.nowMs() - this.#queue.steppedMs;
  }

  #obtain(id: string): Sender {
    evictOldest(this.#senders, sendersMax);
    return obtain(this.#senders, id, () => {
      return { clock: new SenderClock(), isDoubtful: false, isAwaited: false, isUnchecked: true };
    });
  }
}
