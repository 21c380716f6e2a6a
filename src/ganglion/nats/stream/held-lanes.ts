/**
 * Tracks the topic queues whose messages the stream temporarily refuses. Retries them with backoff,
 * after repairing the stream if necessary.
 */

import { TransportError } from "../../../errors.ts";
import { Alarm } from "../../../io/alarm.ts";
import { BackOff } from "../../../io/back-off.ts";
import { systemClock } from "../../../io/clock.ts";
import type { NatsLink } from "../link.ts";
import { explain, judge } from "../server-errors.ts";
import type { StreamKeeper } from "./keeper.ts";
import type { Lane } from "./lane.ts";

export interface HeldLanesParts<Letter> {
  readonly link: NatsLink;
  readonly keeper: StreamKeeper;
  /** Resends the first message of a queue. */
  readonly retry: (lane: Lane<Letter>) => void;
  /** The stream will never accept the messages of a queue. */
  readonly giveUp: (lane: Lane<Letter>, cause: Error) => void;
}

export class HeldLanes<Letter> {
  readonly #parts: HeldLanesParts<Letter>;
  /** A queue stays here until the stream has accepted all its messages. */
  readonly #lanes = new Set<Lane<Letter>>();
  readonly #backOff = new BackOff({ retryMinMs: 20, retryMaxMs: 1_000 });
  readonly #pause = new Alarm(systemClock, () => this.#endPause());
  #isPausing = false;

  constructor(parts: HeldLanesParts<Letter>) {
    this.#parts = parts;
    // The connection decides whether the process stays alive.
    this.#pause.unref();
  }

  get isEmpty(): boolean {
    return this.#lanes.size === 0;
  }

  /** Adds a queue, because the stream has refused one of its messages. */
  add(lane: Lane<Letter>): void {
    this.#lanes.add(lane);
    this.#startPause();
  }

  /** Adds a queue whose subject the stream may not capture, and checks that immediately. */
  addUnknown(lane: Lane<Letter>): void {
    this.#lanes.add(lane);
    void this.tryAll();
  }

  /** Called when a message of any queue, blocked or not, has settled. */
  wentOn(lane: Lane<Letter>): void {
    if (!this.#lanes.has(lane)) return;
    this.#backOff.worked(Number.POSITIVE_INFINITY);
    if (lane.isEmpty) this.#lanes.delete(lane);
  }

  close(): void {
    this.#pause.set(undefined);
    this.#lanes.clear();
  }

  #startPause(): void {
    if (this.#isPausing) return;
    this.#isPausing = true;
    this.#pause.set(systemClock.nowMs() + this.#backOff.next());
  }

  #endPause(): void {
    this.#isPausing = false;
    void this.tryAll();
  }

  /** Retries the queues one by one: a stream update for one queue may also unblock later ones. */
  async tryAll(): Promise<void> {
    const { keeper, link, retry, giveUp } = this.#parts;
    let hasLooked = false;
    for (const lane of [...this.#lanes]) {
      // The next connection retries all queues.
      if (!link.isConnected) return;
      const isKnown = hasLooked && keeper.takes(lane.subject);
      const verdict = isKnown ? "taken" : await this.#verdictOn(lane.subject);
      hasLooked = true;
      // The queue may have recovered, or been closed, meanwhile.
      if (!this.#lanes.has(lane)) continue;
      if (verdict === "taken") retry(lane);
      else if (verdict === "unknown") this.#startPause();
      else giveUp(lane, verdict);
    }
  }

  /**
   * Checks whether the stream captures a subject, and adds the subject if allowed. Returns an error
   * if the stream will never capture it.
   */
  async #verdictOn(subject: string): Promise<"taken" | "unknown" | Error> {
    try {
      if (await this.#parts.keeper.cover(subject)) return "taken";
      return new TransportError(
        `no stream takes ${subject}; add it to the subjects of the stream, which plexo does not change`,
        { details: { subject } },
      );
    } catch (cause) {
      // The server could not reply; retry later.
      if (judge(cause).isPassing) return "unknown";
      return new TransportError(explain(`the stream cannot take ${subject}`, cause), { cause });
    }
  }
}
