/**
 * Withholds the heartbeats that would tell a client nothing new, and reports when a sender's stop.
 * Meanwhile the connection stands for them; see `HeartbeatCover`.
 */
import type { Heartbeat, KeptMessage } from "../../protocol/kept/control-messages.ts";
import type { ServerNotice } from "../../protocol/websocket/handshake.ts";

/** A subscriber needs two heartbeats to notice a gap. Its resync request then restarts the count. */
const repeatCount = 3;
/** With the delay of a tick and of the client's check, that is the protocol's 3.5 heartbeats. */
const beatsMissedMax = 3.25;
/** A heartbeat that is this much later or earlier than the last one shows a change of delay. */
const jitterMs = 500;
/** The heartbeats of further senders are all sent. */
const sendersMax = 4_096;

interface Sender {
  /** The last heartbeat that was sent, and how long it seemed to have been on its way. */
  sent: Heartbeat;
  transitMs: number;
  sentCount: number;
  silentAtMs: number;
  isWithheld: boolean;
}

export class WithheldHeartbeats {
  readonly #notify: (notice: ServerNotice) => void;
  /** By topic and sender. */
  readonly #senders = new Map<string, Map<string, Sender>>();
  #count = 0;
  /** No sender falls silent before this time. */
  #checkAtMs = Number.POSITIVE_INFINITY;
  #isForBridge = false;

  constructor(notify: (notice: ServerNotice) => void) {
    this.#notify = notify;
  }

  /** Starts anew, for a new connection. */
  reset(): void {
    this.#senders.clear();
    this.#count = 0;
    this.#isForBridge = false;
  }

  /** Observes a control message of the client. */
  received(message: KeptMessage): void {
    // The client is a bridge, and the subscribers behind it need every heartbeat.
    this.#isForBridge ||= message.hops > 0;
    if (message.kind !== "ask" && !(message.kind === "follow" && message.isNew)) return;
    this.#sendAgain(message.topic);
  }

  /** After a change by one sender, a subscriber needs to see that the others are still alive. */
  #sendAgain(topic: string): void {
    for (const sender of this.#senders.get(topic)?.values() ?? []) sender.sentCount = 0;
  }

  /** @returns False if the heartbeat must be sent. */
  withholds(beat: Heartbeat, nowMs: number): boolean {
    const { topic, from, intervalMs, sentAtMs } = beat;
    const transitMs = sentAtMs === undefined ? 0 : Date.now() - sentAtMs;
    const silentAtMs = nowMs + beatsMissedMax * intervalMs;
    this.#checkAtMs = Math.min(this.#checkAtMs, silentAtMs);
    const sender = this.#senders.get(topic)?.get(from);
    if (sender === undefined || !isRepeat(beat, sender.sent)) this.#sendAgain(topic);
    if (sender === undefined) {
      if (this.#count >= sendersMax) return false;
      const added = { sent: beat, transitMs, sentCount: 1, silentAtMs, isWithheld: false };
      this.#senders.set(
        topic,
        (this.#senders.get(topic) ?? new Map<string, Sender>()).set(from, added),
      );
      this.#count += 1;
      return false;
    }
    sender.silentAtMs = silentAtMs;
    if (!isRepeat(beat, sender.sent) || Math.abs(transitMs - sender.transitMs) > jitterMs)
      Object.assign(sender, { sent: beat, transitMs, sentCount: 0 });
    if (sender.sentCount++ < repeatCount || this.#isForBridge) return false;
    if (!sender.isWithheld) this.#notify({ covered: `${from} ${topic}` });
    sender.isWithheld = true;
    return true;
  }

  /** Reports the senders that have fallen silent. */
  tick(nowMs: number): void {
    if (nowMs < this.#checkAtMs) return;
    this.#checkAtMs = Number.POSITIVE_INFINITY;
    for (const [topic, senders] of this.#senders) {
      for (const [from, { silentAtMs, isWithheld }] of senders) {
        if (nowMs < silentAtMs) {
          this.#checkAtMs = Math.min(this.#checkAtMs, silentAtMs);
          continue;
        }
        senders.delete(from);
        this.#count -= 1;
        this.#sendAgain(topic);
        if (isWithheld) this.#notify({ uncovered: `${from} ${topic}` });
      }
      if (senders.size === 0) this.#senders.delete(topic);
    }
  }
}

function isRepeat(beat: Heartbeat, last: Heartbeat): boolean {
  const isPlain = (beat.withdrawn ?? beat.marked) === undefined && !beat.seeks && !beat.isForAll;
  const isSame = beat.latest === last.latest && beat.intervalMs === last.intervalMs;
  return isPlain && isSame && beat.hops === last.hops && beat.name === last.name;
}
