/** A dead letter as a job of its service. Its ack deletes it from the stream, and a NAK leaves it there. */
import type { StoredMsg } from "@nats-io/jetstream";
import type { MsgHdrs } from "@nats-io/transport-node";
import type { Delivery, Pairing } from "../../../core/delivery.ts";
import type { ArrivalMetadata } from "../../../core/impulse.ts";
import { attemptsHeaderName, headerIn, jobIdHeaderName } from "../headers.ts";
import type { StoredMessage } from "./stored-message.ts";

/** What a worker runs. */
export type Job = StoredMessage | RetriedLetter;

export interface RetriedLetterParts {
  readonly stream: string;
  readonly stored: StoredMsg;
  /** The topic and the sequence number of the job that has failed. */
  readonly topic: string;
  readonly jobSequence: number;
  readonly notes: ArrivalMetadata | undefined;
  readonly pairing: Pairing | undefined;
  readonly remove: () => Promise<void>;
}

export class RetriedLetter {
  readonly subject: string;
  readonly data: Uint8Array;
  readonly headers: MsgHdrs;
  readonly seq: number;
  readonly topic: string;
  readonly delivery: Delivery;
  readonly notes: ArrivalMetadata | undefined;
  readonly pairing: Pairing | undefined;
  /** Rejects if the job is done, but the letter cannot be deleted. */
  readonly outcome: Promise<"done" | "failed">;
  #settle = (_isDone: boolean): void => {};

  constructor({ stream, stored, topic, jobSequence, notes, pairing, remove }: RetriedLetterParts) {
    this.subject = stored.subject;
    this.data = stored.data;
    this.headers = stored.header;
    this.seq = stored.seq;
    this.topic = topic;
    this.notes = notes;
    this.pairing = pairing;
    this.delivery = {
      messageId: headerIn(this.headers, jobIdHeaderName) || `${stream}.${jobSequence}`,
      attempt: (Number(headerIn(this.headers, attemptsHeaderName)) || 1) + 1,
      sequence: jobSequence,
      storedAt: stored.time,
      cause: undefined,
    };
    const settled = new Promise<boolean>((resolve) => (this.#settle = resolve));
    this.outcome = settled.then(async (isDone) => {
      if (!isDone) return "failed";
      await remove();
      return "done";
    });
  }

  ack(): void {
    this.#settle(true);
  }

  nak(): void {
    this.#settle(false);
  }

  /** No consumer has delivered the letter, so the server expects no signal. */
  working(): void {}
}
