/**
 * Chooses the form in which a message is sent, so that every node can read it, also one that the sender
 * has not discovered. The frames of pyplexo have no room for fields.
 *
 * | nodes in view | what is sent |
 * | --- | --- |
 * | none, or one that lacks the compact form | a preface with the fields, and then the frames |
 * | all read the compact form, but pyplexo may be unknown | the compact form, and then a copy as frames |
 * | all read the compact form | the compact form |
 */

import { Impulse } from "../../core/impulse.ts";
import { systemClock } from "../../io/clock.ts";
import { pyplexoIntervalMs } from "../../protocol/consensus/membership.ts";
import { callRoles, isPlainRequest } from "../../protocol/requests/call-mark.ts";
import { TokenBucket } from "../../protocol/token-bucket.ts";
import { UsageError } from "../../util/errors.ts";
import type { ControlPlane } from "./control-plane.ts";
import { CompactEncoder, type Frames, framesOf, prefaceOf } from "./frames.ts";
import type { MulticastSynapse } from "./synapse.ts";

/** Copies take at most this much, so that they do not slow a fast sender. */
const copies = { bytesPerSecond: 128 * 1024, burstBytes: 1024 * 1024, overheadBytes: 256 } as const;

export class MessageForms {
  readonly #control: ControlPlane;
  readonly #messageBytesMax: number;
  readonly #compact = new CompactEncoder();
  readonly #copyBudget = new TokenBucket(copies.bytesPerSecond, copies.burstBytes);
  /** When each pyplexo node will have sent a heartbeat; undefined after that. */
  #pyplexoKnownMs: number | undefined;

  constructor(control: ControlPlane, messageBytesMax: number) {
    this.#control = control;
    this.#messageBytesMax = messageBytesMax;
  }

  /** The node has begun to receive the heartbeats of a network that may have pyplexo. */
  expectPyplexoNodes(): void {
    this.#pyplexoKnownMs = systemClock.nowMs() + pyplexoIntervalMs;
  }

  /** What to send for a message, in order; nothing if it was dropped. */
  encode(synapse: MulticastSynapse, impulse: Impulse): Frames[] {
    const { topic, topicBytes } = synapse;
    const control = this.#control;
    const bytesMax = this.#messageBytesMax;
    const { hasPyplexoPeers } = control;
    // Only the compact form has the call mark, without which every responder executes a request.
    const needsMark = !isPlainRequest(impulse.call, false);
    if (control.isCompact || (needsMark && control.isAlone)) {
      const message = this.#compact.encode(topicBytes, impulse, bytesMax);
      if (message.length <= bytesMax) {
        if (!this.#needsCopy(impulse)) return [[message]];
        return [[message], framesOf(topicBytes, impulse, true)];
      }
      if (needsMark) return this.#withOnlyMark(synapse, impulse);
    }
    if (hasPyplexoPeers && impulse.call?.[0] === callRoles.request) {
      synapse.dropped("unsendable", 1, withoutMarkError(topic));
      return [];
    }
    const preface = prefaceOf(impulse, bytesMax);
    const frames = framesOf(topicBytes, impulse, !hasPyplexoPeers);
    return preface === undefined ? [frames] : [preface, frames];
  }

  /** plexo nodes recognise the copy by its id. */
  #needsCopy(impulse: Impulse): boolean {
    if (this.#pyplexoKnownMs === undefined) return false;
    if (impulse.label === undefined || impulse.call !== undefined) return false;
    const nowMs = systemClock.nowMs();
    if (nowMs > this.#pyplexoKnownMs) this.#pyplexoKnownMs = undefined;
    return this.#copyBudget.take(nowMs, impulse.bytes.length + copies.overheadBytes);
  }

  #withOnlyMark(synapse: MulticastSynapse, { bytes, label, call }: Impulse): Frames[] {
    const { topic, topicBytes } = synapse;
    const bare = Impulse.ofBytes(topic, bytes, undefined, label, { call });
    const message = this.#compact.encode(topicBytes, bare, this.#messageBytesMax);
    if (message.length <= this.#messageBytesMax) return [[message]];
    synapse.dropped("unsendable", 1, noRoomForMarkError(topic));
    return [];
  }
}

function noRoomForMarkError(topic: string): UsageError {
  return new UsageError(
    `a request of ${topic} was not sent to its subscribers, because it is too long with its header; ` +
      "raise messageBytesMax at all nodes",
    { details: { topic } },
  );
}

function withoutMarkError(topic: string): UsageError {
  return new UsageError(
    `subscribers get no copy of a request of ${topic} while pyplexo is on this network: ` +
      "messages then have no id, and every responder would execute the copy",
    { details: { topic } },
  );
}
