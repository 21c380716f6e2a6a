/**
 * MemoryGanglion: a transport within memory, for tests of the core. `join` connects two ends. They
 * exchange encoded frames, one at a time, and never during the sender's `transmit`. Like with a pair, a
 * reactant whose queue is full delays everything after it.
 */

import type { ArrivalMetadata, Impulse } from "../../src/core/impulse.ts";
import type { Label } from "../../src/core/impulse-id.ts";
import type { Neuron } from "../../src/core/neuron.ts";
import { BoundedQueue, type Patience, type QueuePolicy } from "../../src/core/queue.ts";
import type { Talk } from "../../src/core/talk.ts";
import type { GanglionOptions } from "../../src/ganglion/options.ts";
import { TransportGanglion, WireSynapse } from "../../src/ganglion/transport.ts";
import { systemClock } from "../../src/io/clock.ts";
import { ClosedError, UsageError } from "../../src/util/errors.ts";
import type { Wait } from "../../src/util/waiting/wait.ts";

type Habit = "loses" | "overtakes" | "spares";

export interface MemoryOptions extends GanglionOptions {
  /** Whether messages carry ids, like between plexo peers. Default: true. */
  readonly carriesIds?: boolean;
  /** Whether it knows who is at the other end. Default: true. */
  readonly knowsReceivers?: boolean;
  /** Whether it can send, not only listen. Default: true. */
  readonly sends?: boolean;
  /** The queue for messages while the other end is absent or slow. Default: 1000, `block`. */
  readonly sendQueue?: { readonly limit: number; readonly policy: QueuePolicy };
  /**
   * `loses`: every seventh frame is lost. `overtakes`: neighbouring frames change places. `spares`:
   * frames without a reactant at the other end are not delivered. Default: none.
   */
  readonly habits?: readonly Habit[];
  /**
   * The maximum number of frames it ever sends, so that endless forwarding stops. Default: no limit.
   */
  readonly framesMax?: number;
  /** The error with which `close()` rejects. */
  readonly closeError?: Error;
}

interface Outgoing {
  readonly frame: Uint8Array;
  readonly synapse: WireSynapse;
}

export class MemoryGanglion extends TransportGanglion {
  /** All frames sent from this end, oldest first. */
  readonly frames: Uint8Array[] = [];
  /** The errors of arriving messages, because a transport has no caller to tell. */
  readonly receiveFailures: unknown[] = [];
  readonly #options: MemoryOptions;
  readonly #queue: BoundedQueue<Outgoing>;
  #peer: MemoryGanglion | undefined;
  #pumping = false;
  #emptied: (() => void) | undefined;

  constructor(name: string, options: MemoryOptions = {}) {
    super(options, name);
    this.#options = options;
    this.#queue = new BoundedQueue({
      what: `send queue of ${name}`,
      limit: options.sendQueue?.limit ?? 1_000,
      policy: options.sendQueue?.policy ?? "block",
      dropped: ({ synapse }, reason) => {
        synapse.queueDepth -= 1;
        synapse.dropped(reason);
      },
    });
  }

  /** Connects the two ends. An existing connection of either end is cut. */
  join(other: MemoryGanglion): void {
    this.cut();
    other.cut();
    this.#joined(other);
    other.#joined(this);
  }

  /** Cuts the connection without notice. Waiting messages stay in the queue. */
  cut(): void {
    const peer = this.#peer;
    this.#joined(undefined);
    if (peer !== undefined && peer.#peer === this) peer.#joined(undefined);
  }

  /** True if no message is under way, or could be. */
  get quiet(): boolean {
    return this.#peer === undefined || (!this.#pumping && this.#queue.depth === 0);
  }

  /**
   * Handles a frame as if it had arrived from the other end. `notes` is what a transport knows about
   * it.
   */
  inject(
    topic: string,
    payload: Uint8Array,
    label?: Label,
    notes?: ArrivalMetadata,
  ): Promise<void> {
    return this.#receive(encodeFrame(topic, payload, label), notes);
  }

  protected override get plexusTalk(): Talk {
    // It carries no control messages, so that tests count only their own frames.
    return undefined as never;
  }

  protected override get sends(): boolean {
    return this.#options.sends ?? true;
  }

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): WireSynapse {
    return new WireSynapse(topic, neuron, this);
  }

  protected override offer(
    synapse: WireSynapse,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    const label = this.#options.carriesIds === false ? undefined : impulse.label;
    synapse.queueDepth += 1;
    const wait = this.#queue.offer(
      { frame: encodeFrame(synapse.topic, impulse.bytes, label), synapse },
      patience,
    );
    this.#startPump();
    return wait;
  }

  protected override receivers(): number | undefined {
    if (this.#options.knowsReceivers === false) return undefined;
    return this.#peer === undefined ? 0 : 1;
  }

  protected override receiversMax(): number {
    return 1;
  }

  protected override isReady(_topic: string, receivers: number | undefined): boolean {
    if (receivers !== undefined && this.#options.knowsReceivers === false) {
      throw new UsageError(`${this.name} cannot know its receivers`, { details: { receivers } });
    }
    return this.#peer !== undefined || receivers === 0;
  }

  protected override async flushed(): Promise<void> {
    await this.#queue.drained();
    await this.untilReady(() => !this.#pumping && this.#queue.depth === 0);
  }

  protected override async shut(endsMs: number): Promise<void> {
    if (this.#pumping || this.#queue.depth > 0) await this.#emptiedUntil(endsMs);
    const left = this.#queue.clear(new ClosedError(`${this.name} was closed`));
    for (const { synapse } of left) {
      synapse.queueDepth -= 1;
      synapse.dropped("closed");
    }
    this.cut();
    if (this.#options.closeError !== undefined) throw this.#options.closeError;
  }

  override ref(): void {}
  override unref(): void {}

  #joined(peer: MemoryGanglion | undefined): void {
    this.#peer = peer;
    this.#startPump();
    this.readinessChanged();
  }

  #startPump(): void {
    if (this.#pumping || this.#peer === undefined) return;
    this.#pumping = true;
    void this.#pump();
  }

  async #pump(): Promise<void> {
    // Like with a socket, nothing arrives before the sender's `transmit` has returned.
    await Promise.resolve();
    while (this.#peer !== undefined && this.frames.length < this.#framesMax) {
      const next = this.#queue.shift();
      if (next === undefined) break;
      if (this.#does("overtakes")) await this.#carry(this.#queue.shift());
      await this.#carry(next);
    }
    this.#pumping = false;
    this.readinessChanged();
    if (this.#queue.depth === 0) this.#emptied?.();
  }

  async #carry(outgoing: Outgoing | undefined): Promise<void> {
    if (outgoing === undefined) return;
    outgoing.synapse.queueDepth -= 1;
    this.frames.push(outgoing.frame);
    const isLost = this.#does("loses") && this.frames.length % 7 === 0;
    const peer = this.#peer;
    if (!isLost && peer !== undefined) await peer.#receive(outgoing.frame);
  }

  #does(habit: Habit): boolean {
    return this.#options.habits?.includes(habit) ?? false;
  }

  get #framesMax(): number {
    return this.#options.framesMax ?? Number.POSITIVE_INFINITY;
  }

  async #receive(frame: Uint8Array, notes?: ArrivalMetadata): Promise<void> {
    const { topic, payload, label } = decodeFrame(frame);
    if (this.#does("spares") && !this.#isWanted(topic)) return;
    try {
      await this.arrived(topic, payload, label, notes);
    } catch (cause) {
      this.receiveFailures.push(cause);
    }
  }

  #isWanted(topic: string): boolean {
    return this.synapses.receptorCount(topic) > 0 || this.wantsUnknown(topic);
  }

  async #emptiedUntil(endsMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = systemClock.startTimer(endsMs - systemClock.nowMs(), resolve);
      this.#emptied = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}

/** Creates two connected ends. */
export function memoryPair(
  name: string,
  options: MemoryOptions = {},
): readonly [MemoryGanglion, MemoryGanglion] {
  const ends = [
    new MemoryGanglion(`${name}.0`, options),
    new MemoryGanglion(`${name}.1`, options),
  ] as const;
  ends[0].join(ends[1]);
  return ends;
}

// A frame: the length of the topic (1 octet), the topic, 1 or 0 for with or without an id, the id
// (origin as two integers of 32 bits, sequence as a double, hops as an octet), the payload.
const idBytes = 17;
const utf8 = new TextEncoder();

function encodeFrame(topic: string, payload: Uint8Array, label: Label | undefined): Uint8Array {
  const name = utf8.encode(topic);
  const start = 2 + name.length + (label === undefined ? 0 : idBytes);
  const frame = new Uint8Array(start + payload.length);
  const view = new DataView(frame.buffer);
  frame[0] = name.length;
  frame.set(name, 1);
  if (label !== undefined) {
    const at = 2 + name.length;
    frame[at - 1] = 1;
    view.setUint32(at, label.originHigh);
    view.setUint32(at + 4, label.originLow);
    view.setFloat64(at + 8, label.sequence);
    view.setUint8(at + 16, label.hops);
  }
  frame.set(payload, start);
  return frame;
}

/** Decodes a frame, and adds one hop to its id. */
function decodeFrame(frame: Uint8Array): {
  readonly topic: string;
  readonly payload: Uint8Array;
  readonly label: Label | undefined;
} {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
  const at = 2 + view.getUint8(0);
  const topic = new TextDecoder().decode(frame.subarray(1, at - 1));
  if (view.getUint8(at - 1) === 0) return { topic, payload: frame.subarray(at), label: undefined };
  const label = {
    originHigh: view.getInt32(at),
    originLow: view.getInt32(at + 4),
    sequence: view.getFloat64(at + 8),
    hops: view.getUint8(at + 16) + 1,
  };
  return { topic, payload: frame.subarray(at + idBytes), label };
}
