/** Recognizes the retained messages that a broker replays again, such as after a reconnect. */
import type { Clock } from "../io/clock.ts";
import type { BrokerMessage } from "./host.ts";

/** When a message first arrived. */
export interface Arrival {
  /** Higher for a later message. */
  readonly serial: number;
  readonly arrivalMs: number;
  /** True for a replay that a live message on its topic has followed. */
  readonly isSuperseded: boolean;
}

interface Seen extends Arrival {
  readonly digest: string;
}

interface History {
  readonly last: Seen;
  readonly replayed: Seen | undefined;
  /** The connection on which `last` arrived, if it was live. */
  readonly liveOn: number | undefined;
}

/** Beyond this, the topic that has been silent longest is forgotten, and its next replay is new. */
const topicsMax = 50_000;
const keyLengthMax = 128;
const encoder = new TextEncoder();

export class Replays {
  readonly #clock: Clock;
  readonly #topics = new Map<string, History>();
  #serial = 0;
  #connection = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Records a message. A replay that equals the topic's last message or last replay gets the
   * arrival of that one.
   * @param reader Separates those who each get the same message.
   */
  arrivalOf(reader: string, { topic, payload, isReplay }: BrokerMessage): Arrival {
    const name = `${reader}\0${topic}`;
    const key = name.length > keyLengthMax ? digestOf(encoder.encode(name)) : name;
    const digest = digestOf(payload);
    const old = this.#topics.get(key);
    const arrivalMs = this.#clock.nowMs();
    let seen: Seen = { digest, serial: ++this.#serial, arrivalMs, isSuperseded: false };
    let history: History;
    if (!isReplay) {
      // An empty message deletes the retained one.
      const replayed = payload.length === 0 ? undefined : old?.replayed;
      history = { last: seen, replayed, liveOn: this.#connection };
    } else if (old?.last.digest === digest) {
      seen = old.last;
      history = { ...old, replayed: seen };
    } else if (old?.replayed?.digest === digest) {
      seen = { ...old.replayed, isSuperseded: true };
      history = old;
    } else if (old?.liveOn === this.#connection) {
      // No message was missed, so this one is older than the live one.
      seen = { ...seen, serial: 0, isSuperseded: true };
      history = { ...old, replayed: seen };
    } else history = { last: seen, replayed: seen, liveOn: undefined };

    this.#topics.delete(key);
    this.#topics.set(key, history);
    if (this.#topics.size > topicsMax) this.#topics.delete(this.#topics.keys().next().value ?? "");
    return seen;
  }

  connectionLost(): void {
    this.#connection++;
  }
}

/** The length and two multiplicative hashes of 32 bits. Not cryptographic. */
function digestOf(bytes: Uint8Array): string {
  let first = 0x811c9dc5;
  let second = 1;
  for (const byte of bytes) {
    first = Math.imul(first ^ byte, 0x01000193);
    second = Math.imul(second ^ (second >>> 15) ^ byte, 0x9e3779b1);
  }
  return `${bytes.length} ${first} ${second}`;
}
