/**
 * Sends call frames to one directly connected peer, and queues them while the transport is full.
 */

import { type CallCarrier, checkFrameLength, type OutgoingFrame } from "../../core/call-carrier.ts";
import type { Impulse } from "../../core/impulse.ts";
import type { Talk } from "../../core/talk.ts";
import { encodeFields, withSchemaField } from "../../protocol/compact/fields.ts";
import type { CallAddress, CallFrame } from "../../protocol/requests/call-frame.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import type { FrameWriter, MessageHead } from "../../protocol/requests/frame-writer.ts";
import { idFieldsOf } from "../../protocol/schema-id.ts";
import { joinBytes } from "../../protocol/zmtp/join-bytes.ts";
import { TransportError, UsageError } from "../../util/errors.ts";
import type { ControlChannel } from "../control/channel.ts";
import { schemaRecordOf } from "../schemas/schemas-ahead.ts";
import type { CallHost } from "./call-host.ts";

/** Where the frames of a session go: to a peer, or back into this plexus. */
export interface Hop {
  /** @returns The error if the frame cannot be sent. */
  send(frame: CallFrame<Impulse>): Error | undefined;
  /** True while replies wait for the transport. */
  readonly isBlocked: boolean;
  /** True while requests wait for the transport. */
  readonly hasWaitingRequests: boolean;
  readonly isReachable: boolean;
}

/** Beyond this, requests are rejected, and forwarded frames are dropped. */
const queueBytesMax = 64 * 1024 * 1024;
/** The estimated memory overhead of a queued frame. */
const frameByteCount = 256;

/** Where all frames of an `askAll` share one message, further responders take the schema from that message. */
const withSchemaInFrame = new WeakSet<Impulse>();

export class NextHop implements Hop {
  readonly channel: ControlChannel;
  /** The name of the peer, as a list for `CallCarrier.publish`. */
  readonly peers: readonly [string];
  readonly carrier: CallCarrier;
  readonly #host: CallHost;
  readonly #writer: FrameWriter;
  /** The schema that the peer of each session has last been sent. */
  readonly #sentSchemaIds = new WeakMap<CallAddress, string | undefined>();
  /** Two queues, so that replies do not wait for requests. */
  readonly #requests: FrameQueue;
  readonly #replies: FrameQueue;
  /** The last topic that passed the ganglion's filters. */
  #allowedTopic: string | undefined;

  /** @param unblocked Called when all queued replies have been passed to the transport. */
  constructor(
    host: CallHost,
    channel: ControlChannel,
    peer: string,
    writer: FrameWriter,
    unblocked: () => void,
  ) {
    this.#host = host;
    this.channel = channel;
    this.peers = [peer];
    this.carrier = channel.control.calls ?? carrierOver(channel.control);
    this.#writer = writer;
    this.#requests = new FrameQueue(this.carrier, () => {});
    this.#replies = new FrameQueue(this.carrier, unblocked);
  }

  get isBlocked(): boolean {
    return this.#replies.isBlocked;
  }

  get hasWaitingRequests(): boolean {
    return this.#requests.isBlocked;
  }

  get isReachable(): boolean {
    return this.carrier.reaches(this.peers[0]);
  }

  /** @param hops How many transports a forwarded frame has crossed. */
  send(frame: CallFrame<Impulse>, hops?: number): Error | undefined {
    const { kind, address } = frame;
    const impulse = kind === "request" || kind === "reply" ? frame.message : undefined;
    if (impulse !== undefined && address.topic !== this.#allowedTopic) {
      if (!this.channel.carries(address.topic)) return filteredError(address.topic, this.channel);
      this.#allowedTopic = address.topic;
    }
    const outgoing: OutgoingFrame = {
      peer: this.peers[0],
      topic: permissionTopicOf(frame),
      head: this.#writer.write(frame, hops ?? 0, impulse && headOf(impulse)),
      impulse,
    };
    try {
      this.carrier.check(outgoing);
    } catch (cause) {
      // "as": carriers throw only errors.
      return cause as Error;
    }
    const queue = kind === "request" || kind === "check" ? this.#requests : this.#replies;
    // Own replies are bounded by `concurrency`, because no handler starts while replies are queued.
    const isOwnReply = hops === undefined && (kind === "reply" || kind === "fail");
    if (queue.isFull && !isOwnReply) return fullError(address.topic);
    const isOwn = hops === undefined;
    const record = isOwn ? impulse && this.#recordIfFirst(address, impulse) : impulse?.schemaRecord;
    queue.send(record === undefined ? outgoing : this.#withSchema(outgoing, frame, record, hops));
    return undefined;
  }

  #recordIfFirst(address: CallAddress, impulse: Impulse): string | undefined {
    const { schemaId } = impulse;
    if (this.#sentSchemaIds.get(address) === schemaId) return undefined;
    this.#sentSchemaIds.set(address, schemaId);
    const record = schemaRecordOf(this.#host, impulse, true);
    if (record === undefined || this.carrier.mergesFrames !== true) return record;
    if (withSchemaInFrame.has(impulse)) {
      impulse.addSchemaRecord(record);
      return undefined;
    }
    withSchemaInFrame.add(impulse);
    return record;
  }

  #withSchema(
    outgoing: OutgoingFrame,
    frame: CallFrame<Impulse>,
    record: string,
    hops = 0,
  ): OutgoingFrame {
    const message = outgoing.impulse && headOf(outgoing.impulse);
    if (message?.fields === undefined) return outgoing;
    const fields = withSchemaField(message.fields, record);
    const longer = { ...outgoing, head: this.#writer.write(frame, hops, { ...message, fields }) };
    try {
      this.carrier.check(longer);
      return this.carrier.takesSchema?.(longer, record.length) === false ? outgoing : longer;
    } catch {
      // The peer fetches a schema that does not fit.
      return outgoing;
    }
  }
}

/** Passes frames to a carrier in order, and queues them while it has no room. */
class FrameQueue {
  isBlocked = false;
  readonly #carrier: CallCarrier;
  readonly #emptied: () => void;
  #frames: (OutgoingFrame | undefined)[] = [];
  #first = 0;
  #byteCount = 0;

  constructor(carrier: CallCarrier, emptied: () => void) {
    this.#carrier = carrier;
    this.#emptied = emptied;
  }

  get isFull(): boolean {
    return this.#byteCount >= queueBytesMax;
  }

  send(frame: OutgoingFrame): void {
    if (this.isBlocked) {
      this.#frames.push(frame);
      this.#byteCount += byteCountOf(frame);
      return;
    }
    const wait = this.#carrier.send(frame);
    if (wait === undefined) return;
    this.isBlocked = true;
    const resume = (): void => this.#resume();
    wait.then(resume, resume);
  }

  #resume(): void {
    this.isBlocked = false;
    for (let frame = this.#frames[this.#first]; frame && !this.isBlocked; ) {
      this.#frames[this.#first++] = undefined;
      this.#byteCount -= byteCountOf(frame);
      this.send(frame);
      frame = this.#frames[this.#first];
    }
    if (2 * this.#first >= this.#frames.length) {
      this.#frames = this.#frames.slice(this.#first);
      this.#first = 0;
    }
    if (!this.isBlocked) this.#emptied();
  }
}

function byteCountOf({ head, impulse }: OutgoingFrame): number {
  return frameByteCount + head.length + (impulse?.bytes.length ?? 0);
}

function headOf({ label, trace, sentAtMs, schemaId, unknownFields }: Impulse): MessageHead {
  const hasMarks = (trace ?? sentAtMs ?? unknownFields) !== undefined;
  const onlyId = schemaId === undefined ? undefined : idFieldsOf(schemaId).encoded;
  return {
    sequence: label?.sequence ?? 0,
    fields: hasMarks ? encodeFields({ ...trace, sentAtMs, schemaId, unknownFields }) : onlyId,
  };
}

/**
 * Sends call frames as control messages. Used by nested plexuses and by ganglia without a carrier.
 */
function carrierOver(control: Talk): CallCarrier {
  return {
    reaches: (peer) => control.peers?.has(peer) !== false,
    check: (frame) => {
      const bytesMax = control.messageBytesMax?.(frame.peer) ?? Number.POSITIVE_INFINITY;
      checkFrameLength(frame, bytesMax, "the limit of the transport");
    },
    send: ({ peer, topic, head, impulse }) =>
      control.say(topic, impulse ? joinBytes(head, impulse.bytes) : head, peer),
    received: () => undefined,
  };
}

function filteredError(topic: string, { ganglion }: ControlChannel): UsageError {
  return new UsageError(`${ganglion?.name} does not carry ${topic}; see relevant and ignored`, {
    details: { topic },
  });
}

function fullError(topic: string): TransportError {
  return new TransportError(
    `a message of ${topic} was not sent: ${queueBytesMax} bytes of requests or replies are already queued for the same peer`,
    { details: { topic, queueBytesMax } },
  );
}

/**
 * The topic whose permissions apply to a frame. A `welcome` takes the same path as the replies,
 * which proves that they can arrive.
 */
export function permissionTopicOf({ kind, address }: CallFrame<Impulse>): string {
  const isOfType = kind === "request" || kind === "reply" || kind === "fail" || kind === "welcome";
  return isOfType ? address.topic : answersTopic;
}
