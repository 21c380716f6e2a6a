/** Publishes the messages of a ganglion's outbox, with their metadata as user properties. */

import type { Impulse } from "../../core/impulse.ts";
import type { Carrier } from "../../ganglion/wire/outbox.ts";
import { TransportError, UsageError } from "../../util/errors.ts";
import type { GroupMember } from "../shared/group-member.ts";
import { clientHeaderName, type Marks, withoutKeptMarks, withSchemaMark } from "../shared/marks.ts";
import type { OutgoingTraces } from "../shared/outgoing-traces.ts";
import type { MqttConnection } from "./connection.ts";
import type { MqttLink } from "./link.ts";
import { overheadOf, type Properties, skipPropertyName, userPropertiesOf } from "./properties.ts";
import type { MqttRequests } from "./requests.ts";
import type { MqttSynapse } from "./topic-state.ts";
import { readingSuffix } from "./topics.ts";

export interface SenderParts {
  readonly link: MqttLink;
  readonly traces: OutgoingTraces;
  readonly schemaBytesMax: number;
  readonly requests: MqttRequests;
  readonly qos: 0 | 1;
  /** A device's reading has arrived at QoS 0, and an ACL that forbids its plexo topic is no error. */
  isReading(impulse: Impulse): boolean;
  /** Whether the message goes to the reading topic of its type. */
  isAside(impulse: Impulse): boolean;
  readonly member: GroupMember | undefined;
  /** The broker will never have this message. */
  refused(synapse: MqttSynapse, cause: unknown): void;
}

export class MqttSender implements Carrier<MqttSynapse> {
  readonly #parts: SenderParts;
  /** The connection on which each command may be sent. */
  readonly #connections = new WeakMap<Impulse, MqttConnection>();
  #unconfirmedCount = 0;

  constructor(parts: SenderParts) {
    this.#parts = parts;
  }

  get isWritable(): boolean {
    return this.#parts.link.connection?.isWritable === true;
  }

  /** Returns how many messages at QoS 1 were lost with the connection, and resets the count. */
  takeUnconfirmedCount(): number {
    const count = this.#unconfirmedCount;
    this.#unconfirmedCount = 0;
    return count;
  }

  sizeErrorFor(
    { topic, wire: { overheadBytes, topicError } }: MqttSynapse,
    byteCount: number,
  ): UsageError | undefined {
    const bytesMax = this.#parts.link.packetBytesMax - overheadBytes;
    if (byteCount <= bytesMax) return topicError;
    return new UsageError(
      `a message of ${byteCount} bytes of ${topic} is too long: the limit is ${bytesMax}; ` +
        `raise ${this.#parts.link.limitName}, or send it in parts`,
      { details: { topic, byteCount, bytesMax } },
    );
  }

  /** Binds a command to the current connection. If there is none, drops it and returns false. */
  admitCommand(synapse: MqttSynapse, impulse: Impulse): boolean {
    const { connection } = this.#parts.link;
    if (connection === undefined) dropCommand(synapse);
    else this.#connections.set(impulse, connection);
    return connection !== undefined;
  }

  carry(synapse: MqttSynapse, impulse: Impulse): void {
    const { link, traces, schemaBytesMax } = this.#parts;
    if (synapse.wire.isCommand && this.#connections.get(impulse) !== link.connection) {
      dropCommand(synapse);
      return;
    }
    const roomBytes = link.packetBytesMax - synapse.wire.overheadBytes - impulse.bytes.length;
    const marks = withSchemaMark(impulse, traces.marksOf(impulse), roomBytes, schemaBytesMax);
    this.publish(synapse, impulse, marks);
  }

  /** Call it only while `isWritable`. */
  publish(synapse: MqttSynapse, impulse: Impulse, marks: Marks | undefined): void {
    const { link, requests, member } = this.#parts;
    const { connection } = link;
    const { bytes, label } = impulse;
    const { subject, wire } = synapse;
    const isAside = this.#parts.isAside(impulse);
    const mqttTopic = isAside ? subject + readingSuffix : subject;
    if (connection?.isVersion5 !== true) {
      synapse.dropped("unsendable", 1, new UsageError("plexo topics need a broker with MQTT 5"));
      return;
    }
    const { permissions } = link;
    const refusal = permissions.refusalOf(mqttTopic);
    const isReading = this.#parts.isReading(impulse);
    if (refusal !== undefined) {
      if (!isReading) this.#parts.refused(synapse, refusal);
      return;
    }
    const expected = requests.expectedFor(synapse.topic, label);
    const userProperties = userPropertiesOf(label, wire.hashText, marks);
    // A broker cannot suppress the echoes of a shared subscription.
    if (member?.isOwnJob(impulse) === false) userProperties[clientHeaderName] = link.clientId;
    const isOwn = label?.hops === 0;
    if (isOwn && (wire.isSkip(label) || (wire.wasAside && !isAside)))
      userProperties[skipPropertyName] = "1";
    const properties: Properties = expected
      ? { ...expected.properties, userProperties }
      : { userProperties };
    const isPlain = marks === undefined && expected === undefined && !isAside;
    const byteCount =
      bytes.length + (isPlain ? wire.overheadBytes : overheadOf(mqttTopic, properties));
    if (byteCount > link.packetBytesMax) {
      this.#publishWithLess(synapse, impulse, marks);
      return;
    }
    if (isOwn) wire.lastSent = label;
    if (isOwn) wire.wasAside = isAside;
    const isConfirmed = (this.#parts.qos === 1 && !isReading) || permissions.isInDoubt(mqttTopic);
    if (!isConfirmed && expected === undefined)
      connection.publish(mqttTopic, bytes, properties, byteCount);
    else {
      // A request goes at QoS 1, because the PUBACK says whether it had a subscriber.
      connection.publishConfirmed(mqttTopic, bytes, properties, false, (outcome) => {
        permissions.note(mqttTopic, outcome);
        if (outcome === "unconfirmed") this.#unconfirmedCount += 1;
        else if (outcome === "unheard")
          requests.expectedFor(synapse.topic, label)?.handler.foundNobody();
        else if (outcome === "accepted") return;
        else if (outcome.details["isUnconfirmed"]) synapse.dropped("unconfirmed", 1, outcome);
        else if (!isReading) this.#parts.refused(synapse, outcome);
      });
    }
  }

  /** Omits optional properties that do not fit, so that the message can still be sent. */
  #publishWithLess(synapse: MqttSynapse, impulse: Impulse, marks: Marks | undefined): void {
    if (marks !== undefined && (marks.key ?? marks.staleAfterMs ?? marks.version) !== undefined) {
      this.publish(synapse, impulse, withoutKeptMarks(marks));
    } else if (marks !== undefined && marks.call === undefined)
      this.publish(synapse, impulse, undefined);
    // Without its call mark, every responder would execute the copy of a request.
    else synapse.dropped("unsendable");
  }
}

function dropCommand(synapse: MqttSynapse): void {
  const why = "the connection to the MQTT broker was down, and a command is not sent later";
  synapse.dropped("unsendable", 1, new TransportError(why));
}
