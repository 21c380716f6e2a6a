/** The requester's session with one sender, which requests one batch at a time. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { ByteWriter } from "../../protocol/byte-writer.ts";
import { type BatchRequest, batchBytesMax, encodeRequest } from "../../protocol/history/batch.ts";
import {
  type CallAddress,
  type CallMessage,
  costOf,
  type ResponderFrame,
  tickMs,
} from "../../protocol/requests/call-frame.ts";
import {
  type CallEnd,
  isSafeToRepeat,
  OutgoingCall,
  type RequesterChannel,
  RequesterSession,
} from "../../protocol/requests/requester-session.ts";
import { NoAnswerError, PeerError } from "../../util/errors.ts";
import type { HistoryReader, HistoryRouter } from "./history-router.ts";

export interface BatchReply {
  readonly bytes: Uint8Array;
  /** When the request left, and when the first part arrived. The sender has read its clock in between. */
  readonly requestedMs: number;
  readonly begunMs: number;
}

const timeoutMs = 120_000;
const silenceMsMax = 5_000;
/** While the session does not open, each tick ends an attempt. */
const attemptsMax = 6;

export class HistorySession implements HistoryReader {
  readonly #router: HistoryRouter;
  readonly #address: Omit<CallAddress, "session">;
  #session: RequesterSession<CallMessage> | undefined;
  #timer: ClockTimer | undefined;
  #call: OutgoingCall<CallMessage> | undefined;
  #closeCause: Error | undefined;

  constructor(router: HistoryRouter, address: Omit<CallAddress, "session">) {
    this.#router = router;
    this.#address = address;
  }

  /** @throws {NoAnswerError | PeerError | ClosedError} (rejects) */
  async request(request: BatchRequest): Promise<BatchReply> {
    for (let attempt = 1; this.#closeCause === undefined; attempt++) {
      const outcome = await this.#send(this.#open(), encodeRequest(request));
      this.#call = undefined;
      if (typeof outcome !== "string") return outcome;
      const mayRepeat = isSafeToRepeat(outcome) && this.#session?.state !== "refused";
      if (!mayRepeat || attempt === attemptsMax) throw this.#closeCause ?? this.#errorOf(outcome);
    }
    throw this.#closeCause;
  }

  receive(frame: ResponderFrame<CallMessage>): void {
    const { from, topic } = frame.address;
    if (from === this.#address.to && topic === this.#address.topic)
      this.#session?.receive(frame, systemClock.nowMs());
  }

  close(cause: Error): void {
    this.#closeCause ??= cause;
    this.#endSession();
  }

  #endSession(): void {
    this.#timer?.cancel();
    if (this.#session === undefined) return;
    this.#session.close("gone");
    this.#router.readers.delete(this.#session.address.session);
  }

  /** A session ends by itself if the caller takes long over a batch. */
  #open(): RequesterSession<CallMessage> {
    if (this.#session?.state === "open" || this.#session?.state === "opening") return this.#session;
    this.#endSession();
    const channel: RequesterChannel<CallMessage> = {
      send: (frame) => void this.#router.send(frame),
      isBlocked: false,
      isReachable: true,
      silenceMsMax,
    };
    const address = { ...this.#address, session: this.#router.addReader(this) };
    this.#session = new RequesterSession(address, channel, systemClock.nowMs());
    this.#session.sendHello(systemClock.nowMs());
    this.#startTimer(this.#session);
    return this.#session;
  }

  #startTimer(session: RequesterSession<CallMessage>): void {
    this.#timer = systemClock.startTimer(tickMs, () => {
      const nowMs = systemClock.nowMs();
      if (this.#call !== undefined && nowMs > this.#call.endsMs) session.close("gone");
      session.tick(nowMs);
      if (session.state !== "closed") this.#startTimer(session);
    });
  }

  #send(session: RequesterSession<CallMessage>, bytes: Uint8Array): Promise<BatchReply | CallEnd> {
    return new Promise((resolve, reject) => {
      const batch = new ByteWriter();
      let begunMs: number | undefined;
      const call: OutgoingCall<CallMessage> = new OutgoingCall(
        { bytes },
        systemClock.nowMs() + timeoutMs,
        {
          part: (part) => {
            begunMs ??= systemClock.nowMs();
            batch.bytes(part.bytes);
            if (batch.length <= batchBytesMax) return session.consume(call, costOf(part));
            session.cancel(call);
            reject(new PeerError(`a batch of a history with more than ${batchBytesMax} bytes`));
          },
          completed: (part) => {
            begunMs ??= systemClock.nowMs();
            if (part !== undefined) batch.bytes(part.bytes);
            resolve({ bytes: batch.finish(), requestedMs: call.sentMs, begunMs });
          },
          failed: ({ message }) => reject(new PeerError(`the sender has refused ${message}`)),
          unanswered: resolve,
          unsendable: reject,
        },
      );
      this.#call = call;
      session.start(call, systemClock.nowMs());
    });
  }

  #errorOf(end: CallEnd): NoAnswerError {
    const { to: sender, topic } = this.#address;
    const options = { details: { topic, sender } };
    if (this.#session?.state === "refused")
      return new NoAnswerError("nobody", `${sender} serves no history of ${topic}`, options);
    const text = `${sender} has not sent its history of ${topic}`;
    if (end === "busy") return new NoAnswerError(end, `${text}: it has too many requests`, options);
    if (end !== "unsent")
      return new NoAnswerError("gone", `${text}: its replies have stopped`, options);
    const why = "it is offline, or a bridge or a permission stops the request";
    return new NoAnswerError("unheard", `${text}: ${why}`, options);
  }
}
