/**
 * Implements `Requests`, request/reply with non-plexo clients, with the response topic and the
 * correlation data of MQTT 5 (section 4.10).
 */

import type { Label } from "../../core/impulse-id.ts";
import type {
  ReplyHandler,
  Request,
  RequestFailure,
  Requests,
  ServiceEndpoint,
} from "../../core/native-requests.ts";
import { schemaHeaderName, topicHashOf, topicHashTextOf } from "../../protocol/nats-headers.ts";
import { callRoles } from "../../protocol/requests/call-mark.ts";
import { encodeUtf8 } from "../../protocol/utf8.ts";
import { PeerError, UsageError } from "../../util/errors.ts";
import type { Membership } from "../shared/direct/direct-requests.ts";
import { callHeaderName, headersOf, type Marks, schemaIdOfReply } from "../shared/marks.ts";
import type { MqttLink } from "./link.ts";
import {
  arrivalOf,
  bytesOf,
  isRequest,
  type MqttMessage,
  overheadOf,
  type Properties,
  propertyIn,
  type UserProperties,
} from "./properties.ts";
import type { Subscriber } from "./subscription-table.ts";
import { isTopicName, type MqttTopics, topicErrorOf } from "./topics.ts";

/** The shared subscription of all responders, so that one of them gets each request. */
const responderGroup = "plexo-responders";

/** The user properties of an error reply. */
const errorName = "Plexo-Error";
const statusName = "Plexo-Error-Code";
const refusalName = "Plexo-Refusal";
const errorLengthMax = 1_000;
const failedStatus = 500;
const noBytes = new Uint8Array(0);

/** The properties that direct a reply here, and its handler. */
export interface ExpectedReply {
  readonly properties: Properties;
  readonly handler: ReplyHandler;
}

export class MqttRequests implements Requests {
  readonly repliesToMessages = true;
  readonly hearAll: Requests["hearAll"];
  readonly #link: MqttLink;
  readonly #topics: MqttTopics;
  readonly #join: (topic: string) => Membership | undefined;
  readonly #malformed: (topic: string, cause: PeerError) => void;
  /** The reply handlers, by correlation data. */
  readonly #handlers = new Map<string, ReplyHandler>();
  /** For messages that are about to be sent, by sequence number and topic. */
  readonly #expected = new Map<string, ExpectedReply>();
  #inbox: string | undefined;
  #isDenied = false;
  #count = 0;

  constructor(
    link: MqttLink,
    topics: MqttTopics,
    hearAll: Requests["hearAll"],
    join: (topic: string) => Membership | undefined,
    malformed: (topic: string, cause: PeerError) => void,
  ) {
    this.#link = link;
    this.#topics = topics;
    this.hearAll = hearAll;
    this.#join = join;
    this.#malformed = malformed;
  }

  // As a responder.

  take(topic: string, endpoint: ServiceEndpoint): () => Promise<void> {
    if (topicErrorOf(topic) !== undefined) return () => Promise.resolve();
    const hashText = topicHashTextOf(topicHashOf(topic));
    const unsubscribe = this.hearAll(topic);
    const membership = this.#join(topic);
    const subscriber: Subscriber = {
      kind: "plexo",
      filter: this.#topics.of(topic),
      group: responderGroup,
      receive: (message) => {
        membership?.receive(propertyIn(message, callHeaderName) ?? "", () =>
          arrivalOf(message, hashText),
        );
        const request = isRequest(message) ? this.#requestOf(topic, message, hashText) : undefined;
        if (request !== undefined) endpoint.take(request);
      },
    };
    this.#link.subscriptions.add(subscriber);
    return async () => {
      unsubscribe();
      await this.#link.subscriptions.remove(subscriber);
      membership?.leave();
    };
  }

  /** Undefined for a malformed request, and for one from a plexus that has chosen its responder. */
  #requestOf(topic: string, message: MqttMessage, hashText: string): Request | undefined {
    const { responseTopic = "", correlationData, messageExpiryInterval } = message.properties ?? {};
    if (!isTopicName(responseTopic)) {
      this.#malformed(topic, new PeerError("the response topic is not a valid MQTT topic name"));
      return undefined;
    }
    const respond = (payload: Uint8Array, userProperties?: UserProperties): boolean => {
      const properties = { correlationData, userProperties };
      const fits =
        overheadOf(responseTopic, properties) + payload.length <= this.#link.packetBytesMax;
      if (fits) this.#link.connection?.publish(responseTopic, payload, properties);
      return fits;
    };
    const respondOrFail = (payload: Uint8Array, userProperties?: UserProperties): void => {
      if (respond(payload, userProperties)) return;
      const why = `the reply has ${payload.length} bytes, which is too long for the MQTT broker`;
      respond(noBytes, errorPropertiesOf({ status: failedStatus, message: why, data: noBytes }));
    };
    try {
      const { bytes: payload, label, notes } = arrivalOf(message, hashText);
      if (label !== undefined && notes?.call?.[0] !== callRoles.open) return undefined;
      return {
        payload,
        label,
        notes,
        // A broker may round the rest of the last second down to 0.
        expiresInMs:
          messageExpiryInterval === undefined ? undefined : 1_000 * (messageExpiryInterval || 1),
        respond: (reply, schemaId) =>
          respondOrFail(
            reply,
            schemaId === undefined ? undefined : { [schemaHeaderName]: schemaId },
          ),
        fail: (failure) => respondOrFail(failure.data, errorPropertiesOf(failure)),
      };
    } catch (cause) {
      // The regular subscription to the type receives the same message, and reports the error.
      if (!(cause instanceof PeerError)) throw cause;
      return undefined;
    }
  }

  // As a requester.

  async openInbox(): Promise<"disconnected" | "denied" | undefined> {
    this.#subscribe();
    await this.#link.subscriptions.settled();
    if (this.#link.connection?.isVersion5 !== true) return "disconnected";
    return this.#isDenied ? "denied" : undefined;
  }

  expect(topic: string, number: number, handler: ReplyHandler): () => void {
    const key = `${number} ${topic}`;
    const [properties, forget] = this.#add(handler);
    this.#expected.set(key, { properties, handler });
    return () => {
      this.#expected.delete(key);
      forget();
    };
  }

  /** Undefined for most messages, which expect no reply. */
  expectedFor(topic: string, label: Label | undefined): ExpectedReply | undefined {
    if (this.#expected.size === 0 || label === undefined || label.hops > 0) return undefined;
    return this.#expected.get(`${label.sequence} ${topic}`);
  }

  /** @param name An MQTT topic name, which is used as it is. */
  request(name: string, payload: Uint8Array, marks: Marks, handler: ReplyHandler): () => void {
    if (!isTopicName(name)) throw new UsageError(`${name} is not a valid MQTT topic name`);
    const [reply, forget] = this.#add(handler);
    const headers = headersOf(marks).map(
      ([key, value]) => [key, value.replaceAll("\t", " ")] as const,
    );
    const properties = {
      ...reply,
      userProperties: headers.length > 0 ? Object.fromEntries(headers) : undefined,
    };
    const [byteCount, bytesMax] = [
      payload.length,
      this.#link.packetBytesMax - overheadOf(name, properties),
    ];
    if (byteCount > bytesMax) {
      forget();
      throw new UsageError(
        `a request of ${byteCount} bytes to ${name} is too long: the limit is ${bytesMax}; raise ${this.#link.limitName}`,
        { details: { subject: name, byteCount, bytesMax } },
      );
    }
    const { connection } = this.#link;
    if (connection?.isWritable !== true) connection?.publish(name, payload, properties);
    else {
      connection.publishConfirmed(name, payload, properties, false, (outcome) => {
        if (outcome === "unheard") handler.foundNobody();
        else if (outcome instanceof Error)
          handler.failed({ status: undefined, message: outcome.message, data: noBytes });
      });
    }
    return forget;
  }

  #add(handler: ReplyHandler): readonly [Properties, forget: () => void] {
    const name = `${++this.#count}`;
    this.#handlers.set(name, handler);
    const properties = { responseTopic: this.#subscribe(), correlationData: encodeUtf8(name) };
    return [properties, () => void this.#handlers.delete(name)];
  }

  #subscribe(): string {
    if (this.#inbox !== undefined) return this.#inbox;
    this.#inbox = this.#topics.inboxOf(this.#link.clientId);
    this.#link.subscriptions.add({
      kind: "plexo",
      filter: this.#inbox,
      receive: (message) => this.#receiveReply(message),
      settled: (refusal) => {
        this.#isDenied = refusal !== undefined;
      },
    });
    return this.#inbox;
  }

  #receiveReply(message: MqttMessage): void {
    const name = new TextDecoder().decode(message.properties?.correlationData);
    const handler = this.#handlers.get(name);
    const [text, status, refusal] = [errorName, statusName, refusalName].map((each) =>
      propertyIn(message, each),
    );
    if (text === undefined && status === undefined) {
      const schemaId = schemaIdOfReply((each) => propertyIn(message, each));
      handler?.replied(bytesOf(message), schemaId);
      return;
    }
    handler?.failed({
      status: /^[1-9]\d{0,8}$/.test(status ?? "") ? Number(status) : undefined,
      message: text || `error ${status}`,
      data: bytesOf(message),
      refusal: refusal === "busy" || refusal === "handed-back" ? refusal : undefined,
    });
  }
}

function errorPropertiesOf({
  status = failedStatus,
  message,
  refusal,
}: RequestFailure): UserProperties {
  // A broker closes the connection at a control character in a property.
  const text = message
    .slice(0, errorLengthMax)
    .replace(/[\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}]+/gu, " ");
  return {
    [errorName]: text,
    [statusName]: `${status}`,
    ...(refusal && { [refusalName]: refusal }),
  };
}
