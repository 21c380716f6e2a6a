/**
 * Encodes and reads subscriptions: the topic prefixes that a subscriber (SUB, XSUB) requests from a
 * publisher (PUB).
 *
 * Source: RFC 37 (ZMTP 3.1), "The Publish-Subscribe Pattern", uses commands; RFC 23 (3.0) uses
 * single-frame messages that begin with 1 or 0. As in libzmq, both forms are accepted whatever the
 * peer's revision, and a message that an application sends through an XSUB stays a message.
 *
 * In subscription messages to 3.0 peers, libzmq 4.3.4 garbles a topic of 255 bytes, so that it
 * looks like an empty message. plexo announces 3.1, so it gets none of these. libzmq 4.3.5 has
 * fixed that.
 */
import type { Span } from "../span.ts";
import { encodeCommand } from "./command.ts";
import { frameHeadByteCount, writeFrameHead } from "./frame.ts";
import type { ZmtpRevision } from "./greeting.ts";

const subscribe = { command: "SUBSCRIBE", octet: 1 } as const;
const cancel = { command: "CANCEL", octet: 0 } as const;

/**
 * Encodes a whole frame that subscribes to all topics beginning with `prefix`. An empty prefix
 * matches every topic.
 * @param revision The publisher's revision.
 */
export function encodeSubscribe(prefix: Uint8Array, revision: ZmtpRevision): Uint8Array {
  return encode(subscribe, prefix, revision);
}

/**
 * The frame that cancels a subscription. Peers differ in how they treat repeated subscriptions (see
 * `SubscriptionIndex`), so subscribe once and cancel once.
 */
export function encodeCancel(prefix: Uint8Array, revision: ZmtpRevision): Uint8Array {
  return encode(cancel, prefix, revision);
}

/** Receives the frames of messages. */
export interface MessageSink {
  /**
   * Receives one frame.
   * @param body The next call reuses this object, but does not change its bytes.
   * @param more True if further frames of the message follow.
   */
  frame(body: Span, more: boolean): void;
}

/** Receives a subscriber's subscriptions and cancellations. */
export interface SubscriberSink {
  /**
   * The subscriber wants messages whose topic begins with `prefix`.
   * @param prefix A view that keeps its whole chunk in memory. Copy what you keep.
   */
  subscribe?(prefix: Uint8Array): void;
  /** The subscriber cancels `prefix`, to which it may never have subscribed. */
  cancel?(prefix: Uint8Array): void;
}

/**
 * Extracts the subscriptions from a subscriber's frames, and discards everything else. An XSUB may
 * send messages upstream, which a PUB ignores (RFC 29, "The PUB Socket Type").
 */
export class SubscriptionReader implements MessageSink {
  readonly #sink: SubscriberSink;
  #inMultipart = false;

  constructor(sink: SubscriberSink) {
    this.#sink = sink;
  }

  /** Handles SUBSCRIBE and CANCEL, and ignores other commands. */
  command(name: string, data: Uint8Array): void {
    if (name === subscribe.command) this.#sink.subscribe?.(data);
    else if (name === cancel.command) this.#sink.cancel?.(data);
  }

  /**
   * Handles a message frame. Only single-frame messages are subscriptions. libzmq also accepts them
   * in any frame of a multipart message, which RFC 23 does not specify.
   */
  frame(body: Span, more: boolean): void {
    const octet = more || this.#inMultipart ? undefined : body.bytes[0];
    this.#inMultipart = more;
    if (octet === subscribe.octet) this.#sink.subscribe?.(body.bytes.subarray(1));
    else if (octet === cancel.octet) this.#sink.cancel?.(body.bytes.subarray(1));
  }
}

function encode(
  form: typeof subscribe | typeof cancel,
  prefix: Uint8Array,
  revision: ZmtpRevision,
): Uint8Array {
  if (revision === "3.1") return encodeCommand(form.command, prefix);
  const bodyByteCount = 1 + prefix.length;
  const frame = new Uint8Array(frameHeadByteCount(bodyByteCount) + bodyByteCount);
  const bodyAt = writeFrameHead(frame, 0, 0, bodyByteCount);
  frame[bodyAt] = form.octet;
  frame.set(prefix, bodyAt + 1);
  return frame;
}
