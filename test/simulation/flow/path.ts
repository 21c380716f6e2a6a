/** A path of connections in virtual time: real send queues, windows and backlogs, and a model of each link. */
import type { Ganglion } from "../../../src/core/ganglion.ts";
import { Impulse } from "../../../src/core/impulse.ts";
import { DuplicateWindowPool } from "../../../src/core/impulse-id.ts";
import { WireSynapse } from "../../../src/ganglion/transport.ts";
import { Outbox } from "../../../src/ganglion/wire/outbox.ts";
import { TopicBacklogs } from "../../../src/ganglion/wire/topic-backlogs.ts";
import { SendWindow } from "../../../src/protocol/flow/send-window.ts";
import { Deque } from "../../../src/util/collections/deque.ts";
import type { Wait } from "../../../src/util/waiting/wait.ts";

export interface LinkSpec {
  readonly bytesPerMs: number;
  readonly delayMs: number;
}

/** What a hop does with the frames that reach its end. */
export interface Receiver {
  message(impulse: Impulse): Wait;
  reply(id: number): Wait;
}

/** The tests tell messages apart by their payload, of which they allocate only the length. */
export type Payload = Uint8Array & { readonly id: number };

export function payloadOf(id: number, length: number): Payload {
  return { id, length } as Payload;
}

const source = {} as Ganglion;

export class Hop {
  readonly outbox = new Outbox<WireSynapse>("queue", undefined, 16 * 2 ** 20);
  readonly window = new SendWindow();
  readonly slackBytes = 4 * 2 ** 20;
  readonly isWritable = true;
  readonly synapses: WireSynapse[] = [];
  /** For how long the link has been transmitting. */
  busyMs = 0;
  readonly #spec: LinkSpec;
  readonly #receiver: Receiver;
  readonly #backlogs: TopicBacklogs<WireSynapse>;
  /** On the link, and then at the receiver while it pauses. */
  readonly #inFlight = new Deque<{ atMs: number; arrive: () => Wait }>();
  readonly #arrived = new Deque<() => Wait>();
  #freeAtMs = 0;
  #isPaused = false;

  constructor(spec: LinkSpec, receiver: Receiver) {
    this.#spec = spec;
    this.#receiver = receiver;
    this.#backlogs = new TopicBacklogs((_, impulse) => receiver.message(impulse));
    this.#mark();
    this.outbox.connect(this);
  }

  get isIdle(): boolean {
    const isMoving = this.#inFlight.length + this.#arrived.length > 0 || this.#isPaused;
    return !isMoving && this.outbox.isEmpty && this.#backlogs.delivered() === undefined;
  }

  message(impulse: Impulse): Wait {
    return this.outbox.offer(
      this.#synapseOf(`sent.${impulse.topic}`, impulse.topic),
      impulse,
      undefined,
    );
  }

  reply(id: number): Wait {
    const send = (): undefined => {
      this.#write(20, () => this.#receiver.reply(id));
    };
    return this.outbox.reply(send, 20);
  }

  carry({ topic }: WireSynapse, { bytes }: Impulse): void {
    const synapse = this.#synapseOf(`received.${topic}`, topic);
    this.#write(bytes.length + 8, () => {
      const impulse = Impulse.ofBytes(topic, bytes, source);
      if (this.#backlogs.has(synapse)) return this.#backlogs.add(synapse, impulse, this);
      const wait = this.#receiver.message(impulse);
      return wait && this.#backlogs.blocked(synapse, impulse, wait);
    });
    if (this.window.sent(bytes.length + 8)) this.#mark();
  }

  reportProgress(topic: string): void {
    setTimeout(() => this.outbox.heldProgressed(topic), this.#spec.delayMs);
  }

  holdTopic(topic: string, isHeld: boolean): void {
    setTimeout(() => this.outbox.hold(topic, isHeld), this.#spec.delayMs);
  }

  reportBacklog(): void {}

  readonly #byName = new Map<string, WireSynapse>();

  #synapseOf(name: string, topic: string): WireSynapse {
    const owner = { name, repeatWindows: new DuplicateWindowPool(), report: () => {} };
    const synapse = this.#byName.get(name) ?? new WireSynapse(topic, undefined, owner);
    if (!this.#byName.has(name)) this.synapses.push(synapse);
    this.#byName.set(name, synapse);
    return synapse;
  }

  #mark(): void {
    this.window.mark(performance.now());
    const confirm = (): void => {
      if (this.window.confirm(performance.now())) this.#mark();
      this.outbox.flush();
    };
    this.#write(8, () => void setTimeout(confirm, this.#spec.delayMs));
  }

  #write(byteCount: number, arrive: () => Wait): void {
    const nowMs = performance.now();
    const tookMs = byteCount / this.#spec.bytesPerMs;
    this.busyMs += tookMs;
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + tookMs;
    this.#inFlight.push({ atMs: this.#freeAtMs + this.#spec.delayMs, arrive });
    if (this.#inFlight.length === 1) this.#awaitFirst();
  }

  #awaitFirst(): void {
    const first = this.#inFlight.at(0);
    if (first === undefined) return;
    const land = (): void => {
      while ((this.#inFlight.at(0)?.atMs ?? Number.POSITIVE_INFINITY) <= performance.now())
        this.#arrived.push(this.#inFlight.shift().arrive);
      this.#awaitFirst();
      this.#read();
    };
    setTimeout(land, Math.ceil(first.atMs - performance.now()));
  }

  #read(): void {
    while (!this.#isPaused && this.#arrived.length > 0) {
      const wait = this.#arrived.shift()?.();
      if (wait === undefined) continue;
      this.#isPaused = true;
      void wait.then(() => {
        this.#isPaused = false;
        this.#read();
      });
    }
  }
}

/** Each hop but the last is received by a bridge. @returns The hops, from the sender on. */
export function pathOf(links: readonly LinkSpec[], end: Receiver): [Hop, ...Hop[]] {
  const hops: Hop[] = [];
  for (const spec of links.toReversed()) hops.unshift(new Hop(spec, hops[0] ?? end));
  return hops as [Hop, ...Hop[]];
}
