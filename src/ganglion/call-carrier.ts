/** CallCarrier: the part of a transport that carries requests and replies to one peer. */
import { UsageError } from "../errors.ts";
import { Impulse } from "../impulse.ts";
import type { Wait } from "../waiting/wait.ts";

/** A call frame on its way to the next peer. */
export interface OutgoingFrame {
  readonly peer: string;
  /** The topic whose permissions apply to the frame. */
  readonly topic: string;
  /** The frame up to the payload of its message. */
  readonly head: Uint8Array;
  /** The request or the reply; undefined for other frames. */
  readonly impulse: Impulse | undefined;
}

/** The receiving transport passes head and payload, joined, to `Junction.heard`. */
export interface CallCarrier {
  /** False while a frame for the peer would be dropped, because there is no connection. */
  reaches(peer: string): boolean;
  /** True if the peer is connected, but too old for call frames. Absent if the transport cannot tell. */
  predatesCalls?(peer: string): boolean;
  /** @throws {UsageError} if the frame is too long. */
  check(frame: OutgoingFrame): void;
  /**
   * Sends a frame that `check` has accepted. No queue policy applies to it. A request does not
   * overtake the ordinary messages that wait for the same peer.
   * @returns A promise while the caller should send no further frame of this kind. It never rejects.
   */
  send(frame: OutgoingFrame): Wait;
  /**
   * Sends a copy of a request or a reply to its subscribers, except to the peers that get the frame.
   * Absent if the frame reaches all of them.
   */
  publish?(impulse: Impulse, peers: readonly string[]): void;
  /** Counts the message of a frame that has arrived. */
  received(impulse: Impulse): Wait;
  /** Lets a topic's requests (own or to be forwarded) or replies arrive. Absent if they always do. */
  attend?(topic: string, kind: "requests" | "forwarded" | "replies"): void;
}

/**
 * What a carrier needs from its transport.
 * @typeParam S What the transport keeps for each topic.
 */
export interface CarrierHost<S> {
  synapseOf(impulse: Impulse): S;
  /** @throws {UsageError} if the transport cannot carry the payload. */
  checkSize(impulse: Impulse): void;
  /** Counts a message that is sent as a frame. */
  sent(impulse: Impulse): void;
  readonly received: CallCarrier["received"];
  /** Sends an ordinary message without waiting. If it is dropped, that is counted. */
  offer(impulse: Impulse): void;
}

/** The same message with another call mark. */
export function remarked(impulse: Impulse, call: Uint8Array): Impulse {
  const { neuron, topic, bytes, source, label, trace, sentAtMs } = impulse;
  return Impulse.ofBytes(neuron ?? topic, bytes, source, label, { trace, sentAtMs, call });
}

/**
 * @param limit Names the limit and the option that raises it.
 * @throws {UsageError} if the frame has more than `bytesMax` bytes.
 */
export function checkFrameLength(frame: OutgoingFrame, bytesMax: number, limit: string): void {
  const byteCount = frame.head.length + (frame.impulse?.bytes.length ?? 0);
  if (byteCount <= bytesMax) return;
  const { topic } = frame.impulse ?? frame;
  throw new UsageError(
    `a message of ${topic} has ${byteCount} bytes with its header, and at most ${bytesMax} fit; ` +
      `raise ${limit}, or send it in parts`,
    { details: { topic, byteCount, bytesMax } },
  );
}
