/**
 * A message that a JetStream consumer has delivered, and its acknowledgements.
 *
 * Source: NATS ADR-15, "JetStream Subscribe Workflow". The reply subject is
 * `$JS.ACK.STREAM.CONSUMER.DELIVERIES.SEQUENCE.CONSUMER_SEQUENCE.TIME.PENDING`. Newer servers may put a
 * domain and an account after `ACK`, and further parts at the end.
 */
import type { MsgHdrs } from "@nats-io/transport-node";
import type { ReceivedMessage } from "../headers.ts";
import type { NatsLink } from "../link.ts";

export interface DeliveryInfo {
  readonly stream: string;
  readonly consumer: string;
  /** How often the server has delivered the message to this consumer, this time included. */
  readonly deliveryCount: number;
  readonly streamSequence: number;
  /** Counts all deliveries of the consumer, to any program. */
  readonly deliverySequence: number;
  /** When the stream stored the message. */
  readonly timestampNanos: number;
  /** How many further messages were waiting for their first delivery. */
  readonly waitingCount: number;
}

const nsPerMs = 1_000_000;
const shortPartCount = 9;
const utf8 = new TextEncoder();
const [ack, nak, working] = [utf8.encode("+ACK"), utf8.encode("-NAK"), utf8.encode("+WPI")];

export class StoredMessage {
  readonly subject: string;
  readonly data: Uint8Array;
  readonly headers: MsgHdrs | undefined;
  readonly info: DeliveryInfo;
  onNak: ((sequence: number, delayMs: number) => void) | undefined;
  readonly #reply: string;
  readonly #link: NatsLink;

  constructor(message: ReceivedMessage, reply: string, link: NatsLink) {
    this.subject = message.subject;
    this.data = message.data;
    try {
      this.headers = message.headers;
    } catch {
      // Only a non-plexo client writes malformed headers. Its job runs like one that has none.
    }
    this.#reply = reply;
    this.#link = link;
    const parts = reply.split(".");
    const at = parts.length === shortPartCount ? 2 : 4;
    this.info = {
      stream: parts[at] ?? "",
      consumer: parts[at + 1] ?? "",
      deliveryCount: Number(parts[at + 2]),
      streamSequence: Number(parts[at + 3]),
      deliverySequence: Number(parts[at + 4]),
      timestampNanos: Number(parts[at + 5]),
      waitingCount: Number(parts[at + 6]),
    };
  }

  /** Its sequence number in the stream. */
  get seq(): number {
    return this.info.streamSequence;
  }

  get storedAtMs(): number {
    return Math.floor(this.info.timestampNanos / nsPerMs);
  }

  ack(): void {
    this.#send(ack);
  }

  /** Asks for a redelivery, at once or after a delay. */
  nak(delayMs = 0): void {
    this.onNak?.(this.seq, delayMs);
    this.#send(
      delayMs === 0 ? nak : utf8.encode(`-NAK {"delay":${Math.round(delayMs * nsPerMs)}}`),
    );
  }

  /** Restarts the time after which the server redelivers the message. */
  working(): void {
    this.#send(working);
  }

  /** Without a connection, the reply is lost, and the server redelivers the message. */
  #send(reply: Uint8Array): void {
    this.#link.publishUncounted(this.#reply, reply, {});
  }
}
