/**
 * The frames that a requester and a responder exchange. A call is one request to one responder,
 * with its replies. Calls belong to a session: one requester, one responder and one request type.
 * docs/protocols/requests.md describes the protocol.
 */

import type { PlexusId } from "../kept/control-messages.ts";
import { callKinds } from "./call-kinds.ts";

/** The encoded value of a request or a reply. The protocol needs only its length. */
export interface CallMessage {
  readonly bytes: Uint8Array;
}

/** One direction of a session. */
export interface CallAddress {
  readonly from: PlexusId;
  readonly to: PlexusId;
  /** The request topic in the requester's frames, the reply topic in the responder's. */
  readonly topic: string;
  /** Chosen by the requester, which never uses a number twice. */
  readonly session: number;
}

interface Addressed {
  readonly address: CallAddress;
}

export type CallFrame<M> = RequesterFrame<M> | ResponderFrame<M>;
export type RequesterFrame<M> = Hello | Request<M> | Cancel | Credit | Check | Bye;
export type ResponderFrame<M> = Welcome | Reply<M> | Fail | Refuse | Drain | Reset;

/** Opens a session, and serves as the requester's heartbeat. */
export interface Hello extends Addressed {
  readonly kind: "hello";
  /** From the responder's `welcome`; 0 until that has arrived. */
  readonly token: number;
  /** By the requester's clock. The responder uses only differences between these times. */
  readonly sentMs: number;
  /** All calls with a lower id have ended at the requester. */
  readonly endedBelow: number;
}

export interface Request<M> extends Omit<Hello, "kind"> {
  readonly kind: "request";
  /** Calls of a session are numbered from 0. */
  readonly id: number;
  readonly timeoutMs: number;
  readonly message: M;
}

interface Cancel extends Addressed {
  readonly kind: "cancel";
  readonly id: number;
}

/** Flow control: lets a reply stream continue. */
interface Credit extends Addressed {
  readonly kind: "credit";
  readonly id: number;
  /** How many parts the reader has consumed. */
  readonly consumed: number;
}

/** Lists the open calls in a range of ids, so that the responder can detect lost frames. */
export interface Check extends Addressed {
  readonly kind: "check";
  readonly token: number;
  /** The number of the last `welcome` that has arrived. */
  readonly beat: number;
  readonly fromId: number;
  readonly belowId: number;
  readonly calls: readonly CallProgress[];
  /** As in `hello`. It shows whether the frames before this one were slower. */
  readonly sentMs?: number | undefined;
}

export interface CallProgress {
  readonly id: number;
  /** How many parts have arrived, and how many of them the reader has consumed. */
  readonly received: number;
  readonly consumed: number;
}

/** Ends the session, and cancels its calls. */
interface Bye extends Addressed {
  readonly kind: "bye";
}

/** The response to each `hello`. */
export interface Welcome extends Addressed {
  readonly kind: "welcome";
  /** Differs each time the responder creates a session, so that replayed requests never match. */
  readonly token: number;
  /** Counts the `welcome` frames of the session, from 1. */
  readonly beat: number;
}

export interface Reply<M> extends Addressed {
  readonly kind: "reply";
  readonly id: number;
  /** Parts are numbered from 0. */
  readonly part: number;
  readonly isLast: boolean;
  /** Undefined for the end of a stream. */
  readonly message: M | undefined;
}

/** The error of a handler. */
export interface Failure {
  readonly name: string;
  readonly message: string;
  /** An HTTP-style status code; undefined if the handler gave none. */
  readonly status?: number | undefined;
  /** Encoded by the question's `failure` codec; empty if there is none. */
  readonly data: Uint8Array;
}

export interface Fail extends Addressed {
  readonly kind: "fail";
  readonly id: number;
  /** How many parts came before. */
  readonly part: number;
  readonly failure: Failure;
}

/**
 * Why a call ends without a reply. The handler has not started, and never will:
 * - `busy`: the queue is full.
 * - `handed-back`: the responder closes, or no longer handles the type.
 * - `expired`: the timeout has passed, by the responder's estimate.
 * - `unseen`: the request has not arrived.
 *
 * The handler may have run:
 * - `aborted`: the responder closed before the handler had finished.
 * - `lost`: the outcome was lost, and the responder no longer has it.
 */
export const refusals = ["busy", "handed-back", "expired", "unseen", "aborted", "lost"] as const;
export type Refusal = (typeof refusals)[number];

export interface Refuse extends Addressed {
  readonly kind: "refuse";
  readonly id: number;
  readonly reason: Refusal;
}

/** The responder finishes its running calls, and will never start one from `fromId` on. */
interface Drain extends Addressed {
  readonly kind: "drain";
  readonly fromId: number;
}

/** The responder does not know the session, or will not open it. */
export interface Reset extends Addressed {
  readonly kind: "reset";
  /** Both are copied from the rejected `hello` or `request`. */
  readonly token: number;
  readonly sentMs: number;
}

/**
 * Sends the frames of one session.
 * @typeParam F The frames of this side.
 */
export interface CallChannel<F> {
  /** @returns The error if the frame cannot be sent, for example because it is too long. */
  send(frame: F): Error | undefined;
  /** True while earlier frames wait for the transport. */
  readonly isBlocked: boolean;
  /** False while the connection to the next peer is known to be closed. */
  readonly isReachable: boolean;
}

/** Sessions count time in ticks, so that a paused process does not consider its peers silent. */
export const tickMs = 500;

/** A request that was held up for longer starts only after its requester has confirmed it. */
export const stallMs = 500;

/** A responder remembers a silent session for this long. */
export const sessionMemoryMs = 60_000;

/** The flow-control window: a reply stream waits once its unconsumed parts cost this much. */
export const windowCost: number = 1024 * 1024;

/** The payload size plus an estimate of the memory for the decoded part. */
export function costOf(message: CallMessage | undefined): number {
  return 1024 + (message?.bytes.length ?? 0);
}

export function isRequesterFrame<M>(frame: CallFrame<M>): frame is RequesterFrame<M> {
  return callKinds[frame.kind] < callKinds.welcome;
}

/** The address for frames in the other direction. */
export function reverse({ from, to, session }: CallAddress, topic: string): CallAddress {
  return { from: to, to: from, topic, session };
}
