/**
 * Warms up the JavaScript engine while a pair waits for its peer: sends one message between two
 * throwaway plexuses.
 *
 * The engine compiles a function on its first call. Compiling the 180 functions that send and
 * receive a message took most of the first round trip. The cost: a program that sends one message
 * and exits spends a few milliseconds on a warm-up that it does not need.
 */

import { bytesCodec } from "../../codec/bytes.ts";
import type { Impulse } from "../../core/impulse.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import type { Connection } from "../../io/connection.ts";
import { CoalescedImmediate } from "../../io/immediate.ts";
import { SendBuffer } from "../../io/send-buffer.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { TopicNumbering } from "../../protocol/compact/topic.ts";
import { Span } from "../../protocol/span.ts";
import { shortHeadByteCount } from "../../protocol/zmtp/frame.ts";
import type { Peer } from "../../protocol/zmtp/handshake.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ConnectionCallsOwner } from "../control/connection-calls.ts";
import type { ConnectionControlOwner } from "../control/connection-control.ts";
import { NumberedSynapses } from "../wire/numbered-synapses.ts";
import { Outbox } from "../wire/outbox.ts";
import { SocketGanglion } from "../wire/socket-ganglion.ts";
import { PairLink } from "./link.ts";
import { PairSynapse } from "./synapse.ts";

/** One warm-up per process is enough, because all ganglia share the compiled code. */
let isScheduled = false;

/** Warms up at the end of this event-loop tick, unless this process has already done so. */
export function warmUpSoon(): void {
  if (isScheduled) return;
  isScheduled = true;
  new CoalescedImmediate(warmUp).schedule();
}

/** @returns The bytes that were received. */
export function warmUp(): Uint8Array | undefined {
  const receiver = new InMemoryPair(() => {});
  const sender = new InMemoryPair((frame) => receiver.take(frame));
  const [from, to] = [new Plexus({ ganglia: [sender] }), new Plexus({ ganglia: [receiver] })];
  const line = new Neuron("Line", new Namespace("warmup"), bytesCodec);
  let received: Uint8Array | undefined;
  to.react(line, (bytes) => {
    received = bytes;
  });
  void from.transmit(line, new Uint8Array(1));
  sender.finish();
  return received;
}

const bytesMax = 1_000;
const peer: Peer = {
  revision: "3.1",
  socketType: "PAIR",
  plexo: { version: "", instanceId: "", messageBytesMax: bytesMax },
  metadata: new Map(),
};

/** A pair without a connection. */
class InMemoryPair extends SocketGanglion<PairSynapse> {
  readonly #outbox = new Outbox<PairSynapse>("warmup", undefined, bytesMax);
  readonly #numbering = new TopicNumbering();
  readonly #synapses = new NumberedSynapses<PairSynapse>();
  readonly #link: PairLink;
  readonly #output: SendBuffer;

  /** @param send Called with each outgoing frame. */
  constructor(send: (frame: Uint8Array) => void) {
    super({}, "warmup");
    // "as": sending and receiving messages does not use the connection.
    this.#link = new PairLink({} as Connection, {
      ready: () => {},
      writable: () => {},
      malformed: () => {},
      closed: () => {},
      controlReceived: () => undefined,
      identityUpdated: () => {},
      arrived: () => undefined,
      arrivedCompact: (message) => this.arrivedNumbered(message, this.#synapses, this.#link),
      numberTopic: ({ topicBytes }, { label }) => this.#numbering.add(topicBytes, label),
    });
    const target = {
      write: (frames: readonly Uint8Array[]) => {
        frames.forEach(send);
        return true;
      },
      writable: () => {},
      emptied: () => {},
    };
    this.#output = new SendBuffer(target, { highWater: bytesMax, chunk: bytesMax });
    this.#link.ready(peer, this.#output);
    this.#outbox.connect(this.#link);
  }

  take(frame: Uint8Array): void {
    this.#link.frame(Span.of(frame.subarray(shortHeadByteCount)), false);
  }

  finish(): void {
    this.#output.flush();
    this.#output.close();
  }

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): PairSynapse {
    return new PairSynapse(topic, neuron, this);
  }

  protected override offer(synapse: PairSynapse, impulse: Impulse): Wait {
    return this.#outbox.offer(synapse, impulse, undefined);
  }

  protected override links(): Iterable<never> {
    return [];
  }

  protected override talkOwner(): ConnectionControlOwner {
    return { sources: () => [], linkTo: () => undefined, isOpening: () => false };
  }

  protected override callsOwner(): ConnectionCallsOwner {
    return { linkTo: () => undefined };
  }

  protected override receivers(): number {
    return 1;
  }

  protected override isReady(): boolean {
    return true;
  }

  protected override async flushed(): Promise<void> {}

  protected override async shut(): Promise<void> {}

  override ref(): void {}

  override unref(): void {}
}
