/**
 * Exposes this plexus's request handlers as a NATS service, and passes the service's requests to
 * them; see `protocol/nats-services.ts`.
 */

import { Origin } from "../../core/impulse-id.ts";
import type { Request, ServiceEndpoint } from "../../core/native-requests.ts";
import { topicHashOf } from "../../protocol/nats-headers.ts";
import {
  describeService,
  type Endpoint,
  errorHeaders,
  type Service,
  serviceQueueGroup,
  serviceVerbs,
} from "../../protocol/nats-services.ts";
import { callRoles } from "../../protocol/requests/call-mark.ts";
import { PeerError } from "../../util/errors.ts";
import { version } from "../../util/version.ts";
import type { Membership } from "../shared/direct/direct-requests.ts";
import { callHeaderName } from "../shared/marks.ts";
import { checkCapture } from "./capturing-streams.ts";
import {
  arrivalOf,
  HeaderWriter,
  headerIn,
  publishOptionsOf,
  type ReceivedMessage,
} from "./headers.ts";
import type { NatsLink, NatsSubscription } from "./link.ts";
import type { ReplyInbox } from "./reply-inbox.ts";
import type { Subjects } from "./subjects.ts";

const utf8 = new TextEncoder();
const noBytes = new Uint8Array(0);
const headerWriter = new HeaderWriter();

/** Publishes a reply to the reply subject of a request. */
type Respond = (payload: Uint8Array, headers: Uint8Array) => void;

const failedStatus = 500;

export class NatsService {
  readonly #link: NatsLink;
  readonly #subjects: Subjects;
  readonly #replies: ReplyInbox;
  readonly #endpoints = new Map<string, () => Endpoint>();
  readonly #identity: Omit<Service, "endpoints" | "plexusName">;
  #plexusName: string | undefined;
  /** The service discovery subscriptions; empty while there is no endpoint. */
  #discovery: readonly NatsSubscription[] = [];

  constructor(link: NatsLink, subjects: Subjects, replies: ReplyInbox) {
    this.#replies = replies;
    this.#link = link;
    this.#subjects = subjects;
    this.#identity = {
      name: "plexo",
      id: new Origin().text,
      version,
      started: new Date().toISOString(),
    };
  }

  addEndpoint(
    topic: string,
    endpoint: ServiceEndpoint,
    membership: Membership | undefined,
  ): () => Promise<void> {
    const subject = this.#subjects.of(topic);
    const topicHash = topicHashOf(topic);
    let isCaptureChecked = false;
    const subscription = this.#subscribe(subject, serviceQueueGroup, (message, respond) => {
      membership?.receive(headerIn(message.headers, callHeaderName), () =>
        arrivalOf(message, topicHash, respond !== undefined),
      );
      const request = respond && requestOf(message, topicHash, respond);
      if (request === undefined) return;
      // A plexo requester recognises the ack of a stream, and reports it itself.
      if (!isCaptureChecked && request.label === undefined && this.#link.hasJetStream) {
        isCaptureChecked = true;
        checkCapture(this.#replies, subject);
      }
      endpoint.take(request);
    });
    if (this.#endpoints.size === 0) this.#discovery = this.#subscribeToDiscovery();
    const name = topic.replaceAll(/[^\w-]/g, "-");
    this.#endpoints.set(topic, () => ({ name, subject, ...endpoint.stats() }));
    this.#plexusName = endpoint.plexusName;
    return async () => {
      this.#endpoints.delete(topic);
      const ended = [subscription, ...(this.#endpoints.size === 0 ? this.#discovery : [])];
      await Promise.all(ended.map((each) => this.#link.unsubscribe(each)));
    };
  }

  get #service(): Service {
    const endpoints = [...this.#endpoints.values()].map((describe) => describe());
    return { ...this.#identity, plexusName: this.#plexusName, endpoints };
  }

  #subscribeToDiscovery(): NatsSubscription[] {
    const { name, id } = this.#identity;
    return serviceVerbs.flatMap((verb) =>
      ["", `.${name}`, `.${name}.${id}`].map((which) =>
        this.#subscribe(`$SRV.${verb}${which}`, undefined, (_, respond) => {
          respond?.(utf8.encode(describeService(verb, this.#service)), noBytes);
        }),
      ),
    );
  }

  #respond(reply: string, payload: Uint8Array, headers: Uint8Array): void {
    const byteCount = payload.length + headers.length;
    const bytesMax = this.#link.messageBytesMax;
    if (byteCount <= bytesMax) {
      this.#link.publishUncounted(reply, payload, publishOptionsOf(headers));
      return;
    }
    // The reply is too long, so send a short error instead.
    const why = `the reply has ${byteCount} bytes, and the NATS server takes ${bytesMax} at most`;
    const errorOptions = publishOptionsOf(utf8.encode(errorHeaders(failedStatus, why)));
    this.#link.publishUncounted(reply, noBytes, errorOptions);
  }

  #subscribe(
    subject: string,
    queue: string | undefined,
    handle: (message: ReceivedMessage, respond: Respond | undefined) => void,
  ): NatsSubscription {
    const subscription: NatsSubscription = {
      subject,
      queue,
      callback: (error, message) => {
        // The link reports errors. A message without a reply subject is not a request.
        if (error !== null) return;
        const { reply } = message;
        handle(
          message,
          reply ? (payload, headers) => this.#respond(reply, payload, headers) : undefined,
        );
      },
    };
    this.#link.subscribe(subscription);
    return subscription;
  }
}

/** Undefined for a malformed request, and for one from a plexus that has chosen its responder. */
function requestOf(
  message: ReceivedMessage,
  topicHash: number,
  respond: Respond,
): Request | undefined {
  try {
    const { bytes: payload, label, notes } = arrivalOf(message, topicHash);
    if (label !== undefined && notes?.call?.[0] !== callRoles.open) return undefined;
    return {
      payload,
      label,
      notes,
      respond: (reply, schemaId) =>
        respond(
          reply,
          schemaId === undefined ? noBytes : headerWriter.write({ marks: { schemaId } }),
        ),
      fail: ({ status = failedStatus, message: text, data, refusal }) =>
        respond(data, utf8.encode(errorHeaders(status, text, refusal))),
    };
  } catch (cause) {
    // The regular subscription to the type receives the same message, and reports the error.
    if (!(cause instanceof PeerError)) throw cause;
    return undefined;
  }
}
