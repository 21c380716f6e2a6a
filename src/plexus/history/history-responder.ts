/** Replies to each request for a history with one batch, as a stream of parts that fit the path. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { decodeRequest, encodeBatch } from "../../protocol/history/batch.ts";
import type { HistoryBuffer } from "../../protocol/history/buffer.ts";
import {
  type CallChannel,
  type CallMessage,
  type RequesterFrame,
  type ResponderFrame,
  tickMs,
} from "../../protocol/requests/call-frame.ts";
import { type Call, CallQueue } from "../../protocol/requests/call-queue.ts";
import { type Endpoint, ResponderSessions } from "../../protocol/requests/responder-sessions.ts";
import type { SessionCall } from "../../protocol/requests/session-call.ts";
import { encodeUtf8 } from "../../protocol/utf8.ts";
import { PeerError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { defer } from "../defer.ts";
import type { PlexusHost } from "../host.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";

/** The way back to a requester. */
export interface ReturnPath {
  /** The size limit of a control message. */
  readonly bytesMax: number;
  /** @returns A promise while the transport has no room for more. */
  send(frame: ResponderFrame<CallMessage>): Wait;
}

const callLimits = { concurrency: 4, waitingMax: 100 } as const;
/** What a unicast and its call frame add to a part, besides the topic. */
const headBytesMax = 80;
const partBytesMin = 64;

export class HistoryResponder {
  readonly #host: PlexusHost;
  readonly #endpoints = new Map<string, HistoryEndpoint>();
  readonly #sessions = new ResponderSessions<CallMessage>((topic) => this.#endpointOf(topic));
  /** Runs only while there are sessions. */
  #timer: ClockTimer | undefined;

  constructor(host: PlexusHost) {
    this.#host = host;
  }

  receive(frame: RequesterFrame<CallMessage>, path: ReturnPath): void {
    this.#sessions.receive(frame, systemClock.nowMs(), (known) => {
      if (!(known instanceof PathChannel)) return new PathChannel(path, () => this.#unblocked());
      known.path = path;
      return known;
    });
    if (this.#timer === undefined) this.#startTimer();
  }

  close(): void {
    this.#timer?.cancel();
    for (const { queue } of this.#endpoints.values()) queue.close();
  }

  #endpointOf(topic: string): HistoryEndpoint | undefined {
    const synapse = this.#host.findSynapse(topic);
    const buffer = synapse?.history?.buffer;
    if (synapse !== undefined && buffer !== undefined && !this.#endpoints.has(topic))
      this.#endpoints.set(topic, new HistoryEndpoint(synapse, buffer));
    return this.#endpoints.get(topic);
  }

  #unblocked(): void {
    for (const session of this.#sessions.all) session.unblocked();
  }

  #startTimer(): void {
    this.#timer = systemClock.startTimer(tickMs, () => {
      this.#timer = undefined;
      this.#sessions.tick();
      for (const { queue } of this.#endpoints.values()) queue.tick(systemClock.nowMs());
      if (this.#sessions.all.length > 0) this.#startTimer();
    });
    this.#timer.unref();
  }
}

class PathChannel implements CallChannel<ResponderFrame<CallMessage>> {
  path: ReturnPath;
  isBlocked = false;
  readonly isReachable = true;
  readonly #unblocked: () => void;

  constructor(path: ReturnPath, unblocked: () => void) {
    this.path = path;
    this.#unblocked = unblocked;
  }

  send(frame: ResponderFrame<CallMessage>): undefined {
    const wait = this.path.send(frame);
    if (wait === undefined || this.isBlocked) return;
    this.isBlocked = true;
    const resume = (): void => {
      this.isBlocked = false;
      this.#unblocked();
    };
    wait.then(resume, resume);
  }
}

class HistoryEndpoint implements Endpoint<CallMessage> {
  readonly replyTopic: string;
  readonly queue = new CallQueue<CallMessage>(callLimits, {
    changed: () => defer(() => this.#startCalls()),
    waiting: () => {},
    ended: () => {},
  });
  readonly #synapse: PlexusSynapse;
  readonly #buffer: HistoryBuffer;

  constructor(synapse: PlexusSynapse, buffer: HistoryBuffer) {
    this.replyTopic = synapse.topic;
    this.#synapse = synapse;
    this.#buffer = buffer;
  }

  #startCalls(): void {
    for (;;) {
      const nowMs = Math.floor(systemClock.nowMs());
      // Reading has no side effects, so a call need not wait for a possible cancellation.
      const call = this.queue.next(nowMs, nowMs);
      if (call === undefined || call === "poll") return;
      try {
        const request = decodeRequest(call.message.bytes);
        this.#stream(call, encodeBatch(this.#buffer, request, this.#synapse.sequence, nowMs));
      } catch (cause) {
        if (!(cause instanceof PeerError)) throw cause;
        call.fail({ name: cause.name, message: cause.message, data: new Uint8Array(0) });
        this.queue.finish(call, "error");
      }
    }
  }

  #stream(call: Call<CallMessage>, batch: Uint8Array): void {
    // "as": only the sessions of `HistoryResponder` add calls.
    const { path } = (call as SessionCall<CallMessage>).channel as PathChannel;
    const roomBytes = path.bytesMax - headBytesMax - encodeUtf8(this.replyTopic).length;
    const partBytes = Math.max(partBytesMin, roomBytes);
    let at = 0;
    const isOver = (): boolean => at >= batch.length || call.abortReason !== undefined;
    call.onChange = () => {
      while (!isOver() && call.hasCredit) {
        const bytes = batch.subarray(at, at + partBytes);
        at += bytes.length;
        call.reply({ bytes }, at === batch.length);
      }
      if (isOver()) this.queue.finish(call, "ok");
    };
    call.onChange();
  }
}
