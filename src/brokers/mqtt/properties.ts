/** Writes and reads the MQTT 5 properties of a message. They have the names of the NATS headers. */
import type { Label } from "../../core/impulse-id.ts";
import { utf8Length } from "../../io/node-buffer.ts";
import { idHeaderName, idTextOf, topicHashHeaderName } from "../../protocol/nats-headers.ts";
import {
  type Arrival,
  firstOf,
  headersOf,
  isOfSubjectRequest,
  type Marks,
  noFields,
  readArrival,
} from "../shared/marks.ts";

export type UserProperties = Record<string, string | string[]>;

export interface Properties {
  readonly userProperties?: UserProperties | undefined;
  readonly responseTopic?: string | undefined;
  readonly correlationData?: Uint8Array | undefined;
}

/** A received PUBLISH packet. */
export interface MqttMessage {
  readonly topic: string;
  readonly payload: Uint8Array;
  /** True if the broker has replayed it for a new subscription. */
  readonly retain: boolean;
  readonly properties?:
    | (Properties & {
        readonly subscriptionIdentifier?: number | readonly number[];
        /** The seconds that were left when the broker sent the message. */
        readonly messageExpiryInterval?: number;
      })
    | undefined;
}

/** Present if the sender has not published the previous id, so that the gap is no loss. */
export const skipPropertyName = "Plexo-Skip";

/** @param hashText The hash of the message's topic. */
export function userPropertiesOf(
  label: Label | undefined,
  hashText: string,
  marks: Marks | undefined,
): UserProperties {
  const properties: UserProperties = {};
  if (label !== undefined) properties[idHeaderName] = idTextOf(label);
  properties[topicHashHeaderName] = hashText;
  if (marks === undefined) return properties;
  // A tab is valid in `tracestate` and `baggage`, but not in an MQTT string.
  for (const [name, value] of headersOf(marks)) properties[name] = value.replaceAll("\t", " ");
  return properties;
}

/** The fixed header, two lengths and a packet identifier, at their longest. */
const packetOverheadBytes = 5 + 2 + 4 + 2;

/** An upper bound of a PUBLISH packet's size without its payload. */
export function overheadOf(topic: string, properties: Properties | undefined): number {
  const { userProperties = {}, responseTopic, correlationData } = properties ?? {};
  let byteCount = packetOverheadBytes + utf8Length(topic);
  if (responseTopic !== undefined) byteCount += 3 + utf8Length(responseTopic);
  if (correlationData !== undefined) byteCount += 3 + correlationData.length;
  for (const [name, value] of Object.entries(userProperties)) {
    byteCount += 5 + name.length + utf8Length(String(value));
  }
  return byteCount;
}

/** The first value of a user property. */
export function propertyIn({ properties }: MqttMessage, name: string): string | undefined {
  return firstOf(properties?.userProperties?.[name]);
}

/** Node-RED repeats the response topic in its replies, which are no requests. */
export function isRequest({ topic, properties }: MqttMessage): boolean {
  return properties?.responseTopic !== undefined && properties.responseTopic !== topic;
}

/** Whether a client copied plexo's properties from a message of another topic. */
export function isCopied(message: MqttMessage, hashText: string): boolean {
  const text = propertyIn(message, topicHashHeaderName);
  if (text !== undefined) return text !== hashText;
  return !isRequest(message) && isOfSubjectRequest((name) => propertyIn(message, name));
}

/** The payload as a plain `Uint8Array`, whose `slice` copies, unlike that of a `Buffer`. */
export function bytesOf({ payload }: MqttMessage): Uint8Array {
  return new Uint8Array(payload.buffer, payload.byteOffset, payload.length);
}

/** @throws {PeerError} if the message's id is invalid. */
export function arrivalOf(message: MqttMessage, hashText: string): Arrival {
  const fields = message.properties?.userProperties ?? noFields;
  return readArrival(bytesOf(message), fields, isCopied(message, hashText), isRequest(message));
}

export function isEqual({ topic, payload }: MqttMessage, other: MqttMessage): boolean {
  if (topic !== other.topic || payload.length !== other.payload.length) return false;
  return payload.every((byte, index) => byte === other.payload[index]);
}
