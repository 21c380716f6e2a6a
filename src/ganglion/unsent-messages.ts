/**
 * Knows which topics of a transport have messages that an exit of the process would lose.
 *
 * Queues count their messages. A write buffer holds only bytes, including those of control messages, so
 * this class remembers the topics that were written since the buffers were last seen empty.
 */

import { atTickEnd } from "../io/after-microtasks.ts";
import { type ClockTimer, systemClock } from "../io/clock.ts";
import { warnsAtExit, watchAtExit } from "../io/exit-warning.ts";

interface SentTopic {
  readonly topic: string;
  readonly sent: number;
  /** True while a write buffer may hold one of its messages. */
  mayBeBuffered: boolean;
}

interface Transport {
  queuedTopics(): string[];
  hasBufferedBytes(): boolean;
}

const checkDelayMsMax = 1_000;
/** Further topics go unnamed while the buffers never become empty. */
const topicsMax = 64;
const settled = Promise.resolve();

export class UnsentMessages {
  readonly #transport: Transport;
  #buffered: SentTopic[] = [];
  #isActive = warnsAtExit();
  #stopWatching: (() => void) | undefined;
  #timer: ClockTimer | undefined;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Called for a message that goes to a queue or a write buffer. */
  note(topic: SentTopic): void {
    if (topic.mayBeBuffered || !this.#isActive || this.#buffered.length === topicsMax) return;
    topic.mayBeBuffered = true;
    this.#stopWatching ??= watchAtExit(this);
    if (this.#buffered.push(topic) === 1) void settled.then(this.#checkAfterWrites);
  }

  /** Transports write in a microtask, or in the `nextTick` after it. */
  readonly #checkAfterWrites = (): void => atTickEnd(this.#check);

  readonly #check = (delayMs = 1): void => {
    if (this.#buffered.length === 0 || !this.#transport.hasBufferedBytes()) return this.#clear();
    const nextDelayMs = Math.min(2 * delayMs, checkDelayMsMax);
    this.#timer?.cancel();
    this.#timer = systemClock.startTimer(delayMs, () => this.#check(nextDelayMs));
    this.#timer.unref();
  };

  #clear(): void {
    for (const topic of this.#buffered) topic.mayBeBuffered = false;
    this.#buffered = [];
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** @returns A function to call when the flush has succeeded. */
  beginFlush(): () => void {
    const sentCounts = new Map(this.#buffered.map((topic) => [topic, topic.sent]));
    return () => {
      if (this.#buffered.every((topic) => sentCounts.get(topic) === topic.sent)) this.#clear();
    };
  }

  unsentTopics(): string[] {
    const buffered = this.#transport.hasBufferedBytes() ? this.#buffered : [];
    return [...this.#transport.queuedTopics(), ...buffered.map(({ topic }) => topic)];
  }

  /** Called when the transport has closed, and has reported its losses. */
  end(): void {
    this.#isActive = false;
    this.#clear();
    this.#stopWatching?.();
  }
}
