/** The inbox for replies from NATS services and other non-plexo clients. */

import { type Label, Origin } from "../../core/impulse-id.ts";
import type { ReplyHandler } from "../../core/native-requests.ts";
import {
  errorCodeHeaderName,
  errorHeaderName,
  refusalHeaderName,
  streamOfPubAck,
} from "../../protocol/nats-services.ts";
import { TransportError, UsageError } from "../../util/errors.ts";
import { type Marks, schemaIdOfReply } from "../shared/marks.ts";
import { HeaderWriter, headerIn, publishOptionsOf, type ReceivedMessage } from "./headers.ts";
import type { NatsLink, NatsSubscription } from "./link.ts";
import { inboxPrefixDefault } from "./subjects.ts";

/** The server's status if a request has no subscriber. Source: NATS ADR-35, "No responders". */
const noRespondersCode = 503;
const reportedCapturesMax = 100;

interface AwaitedReply {
  /** The topic or subject of the request. */
  readonly target: string;
  readonly handler: ReplyHandler;
}

export class ReplyInbox {
  readonly #link: NatsLink;
  readonly #inbox: string;
  #subscription: NatsSubscription | undefined;
  #count = 0;
  /** The reply handlers, by the last token of the reply subject. */
  readonly #handlers = new Map<string, AwaitedReply>();
  /** The reply subjects of messages that are about to be sent. */
  readonly #expected = new Map<string, string>();
  /** Resolves when the server has processed the inbox subscription on the current connection. */
  #confirmed: Promise<void> | undefined;
  readonly #reportedCaptures = new Set<string>();
  readonly #failed: (what: string, cause: unknown) => void;
  readonly #denied: () => void;

  /** @param denied Called if the server denies the subscription to the inbox. */
  constructor(
    link: NatsLink,
    failed: (what: string, cause: unknown) => void,
    denied: () => void,
    inboxPrefix: string = inboxPrefixDefault,
  ) {
    this.#failed = failed;
    this.#denied = denied;
    this.#link = link;
    this.#inbox = `${inboxPrefix}.${new Origin().text}`;
  }

  /** See `Requests.openInbox`. */
  async open(): Promise<"disconnected" | "denied" | undefined> {
    const subscription = this.#subscribe();
    try {
      // Two round trips, because the link reports a denial some microtasks after it arrives.
      this.#confirmed ??= this.#link.flushed().then(() => this.#link.flushed());
      await this.#confirmed;
    } catch {
      this.#confirmed = undefined;
      return "disconnected";
    }
    if (!this.#link.isConnected) return "disconnected";
    return subscription.refusal === undefined ? undefined : "denied";
  }

  /** The next connection may have other permissions. */
  disconnected(): void {
    this.#confirmed = undefined;
  }

  expect(topic: string, number: number, handler: ReplyHandler): () => void {
    const key = `${number} ${topic}`;
    const name = this.#add({ target: topic, handler });
    this.#expected.set(key, `${this.#inbox}.${name}`);
    return () => {
      this.#expected.delete(key);
      this.#handlers.delete(name);
    };
  }

  /** The reply subject of a message; undefined for most messages, which expect no reply. */
  subjectFor(topic: string, label: Label | undefined): string | undefined {
    if (this.#expected.size === 0 || label === undefined || label.hops > 0) return undefined;
    return this.#expected.get(`${label.sequence} ${topic}`);
  }

  /** See `Requests.request`. */
  request(subject: string, payload: Uint8Array, marks: Marks, handler: ReplyHandler): () => void {
    const isMarked = (marks.trace ?? marks.sentAtMs ?? marks.call) !== undefined;
    const headers = new HeaderWriter().write({ marks: isMarked ? marks : undefined });
    const byteCount = headers.length + payload.length;
    const bytesMax = this.#link.messageBytesMax;
    if (byteCount > bytesMax) {
      throw new UsageError(
        `a request of ${byteCount} bytes to ${subject} is too long: the NATS server takes ${bytesMax} at most; raise max_payload there`,
        { details: { subject, byteCount, bytesMax } },
      );
    }
    const name = this.#add({ target: subject, handler });
    const options = publishOptionsOf(headers, `${this.#inbox}.${name}`);
    this.#link.publishUncounted(subject, payload, options);
    return () => void this.#handlers.delete(name);
  }

  /** Reports, once for each topic or subject, that a stream stores and acks its native requests. */
  reportCapture(stream: string, target: string): void {
    const reported = this.#reportedCaptures;
    if (reported.has(target) || reported.size === reportedCapturesMax) return;
    reported.add(target);
    const cause = new TransportError(
      "other NATS clients get its ack instead of the reply, and a request without a responder " +
        "times out; give requests a namespace that no stream captures",
      { details: { stream } },
    );
    this.#failed(`the stream ${stream} captures the requests of ${target}`, cause);
  }

  #add(awaited: AwaitedReply): string {
    this.#subscribe();
    const name = `${++this.#count}`;
    this.#handlers.set(name, awaited);
    return name;
  }

  #subscribe(): NatsSubscription {
    if (this.#subscription !== undefined) return this.#subscription;
    this.#subscription = {
      subject: `${this.#inbox}.*`,
      queue: undefined,
      isOptional: true,
      denied: this.#denied,
      callback: (error, message) => {
        if (error !== null) return;
        const awaited = this.#handlers.get(message.subject.slice(this.#inbox.length + 1));
        if (awaited === undefined) return;
        const stream = streamOfPubAck(message.data);
        if (stream === undefined) deliver(message, awaited.handler);
        else this.reportCapture(stream, awaited.target);
      },
    };
    this.#link.subscribe(this.#subscription);
    return this.#subscription;
  }
}

function deliver({ data, headers }: ReceivedMessage, handler: ReplyHandler): void {
  const text = headerIn(headers, errorHeaderName);
  const code = headerIn(headers, errorCodeHeaderName);
  if (data.length === 0 && headers?.code === noRespondersCode) handler.foundNobody();
  else if (text !== "" || code !== "") {
    const refusal = headerIn(headers, refusalHeaderName);
    handler.failed({
      status: /^[1-9]\d{0,8}$/.test(code) ? Number(code) : undefined,
      message: text || `error ${code}`,
      data,
      refusal: refusal === "busy" || refusal === "handed-back" ? refusal : undefined,
    });
  } else {
    const schemaId = schemaIdOfReply((name) => headerIn(headers, name));
    handler.replied(data, schemaId);
  }
}
