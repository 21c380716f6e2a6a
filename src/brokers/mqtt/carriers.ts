/** Connects the shared carriers of control messages and call frames to an MQTT link. */

import type { Impulse } from "../../core/impulse.ts";
import { topicBytesMax } from "../../core/topic.ts";
import { topicHashOf, topicHashTextOf } from "../../protocol/nats-headers.ts";
import { PeerError } from "../../util/errors.ts";
import { BrokeredCalls, type BrokeredCallsParts } from "../shared/call-carrier.ts";
import type { ControlMedium } from "../shared/control-medium.ts";
import { permissionFor } from "../shared/control-subjects.ts";
import type { Marks } from "../shared/marks.ts";
import type { MqttLink } from "./link.ts";
import { arrivalOf, bytesOf, overheadOf } from "./properties.ts";
import { isNotAuthorized } from "./publish-permissions.ts";
import type { Subscriber } from "./subscription-table.ts";
import type { MqttSynapse } from "./topic-state.ts";
import { controlStart, type MqttTopics, topicErrorOf } from "./topics.ts";

/** @param denied Called if the broker does not permit publishing to a control subject. */
export function controlMediumOf(
  link: MqttLink,
  topics: MqttTopics,
  denied: (subject: string, cause: unknown) => void,
): ControlMedium {
  // The longest control topic ends in a topic, `$values` and the name of a peer.
  const overheadBytes = overheadOf(
    topics.controlOf("0".repeat(topicBytesMax + 25)) ?? "",
    undefined,
  );
  return {
    get names() {
      return { server: "the MQTT broker", limit: link.limitName };
    },
    prefix: topics.prefix,
    get isConnected() {
      return link.connection !== undefined;
    },
    get isOpen() {
      return link.connection?.isVersion5 === true;
    },
    get messageBytesMax() {
      return link.packetBytesMax - overheadBytes;
    },
    nameOf: (subject) => topics.controlOf(subject) ?? subject,
    subscribe(target, listener) {
      const filter = topics.controlOf(target);
      if (filter === undefined) return () => {};
      const subscriber: Subscriber = {
        kind: "plexo",
        filter,
        group: listener.group,
        isCoverable: listener.toleratesDuplicates,
        receive: (message) =>
          listener.receive(topics.topicOfControl(message.topic), bytesOf(message)),
        settled: (refusal) => refusal && listener.denied(refusal),
      };
      link.subscriptions.add(subscriber);
      return () => void link.subscriptions.remove(subscriber);
    },
    publish(topic, frame) {
      const name = topics.controlOf(topic);
      const { connection, permissions } = link;
      if (name === undefined || /[*>]/.test(topic) || connection === undefined) return;
      const key = `${controlStart}${permissionFor(topic)}`;
      const refusal = permissions.refusalOf(key);
      if (refusal !== undefined) return denied(topic, refusal);
      if (!permissions.isInDoubt(key) || !connection.isWritable)
        return connection.publish(name, frame);
      connection.publishConfirmed(name, frame, undefined, false, (outcome) => {
        permissions.note(key, outcome);
        if (isNotAuthorized(outcome)) denied(topic, outcome);
      });
    },
    flushed: () => link.flushed(),
  };
}

export interface MqttCallsParts extends BrokeredCallsParts<MqttSynapse> {
  readonly subscriptions: MqttLink["subscriptions"];
  readonly topics: MqttTopics;
  publish(synapse: MqttSynapse, impulse: Impulse, marks: Marks): void;
}

export class MqttCalls extends BrokeredCalls<MqttSynapse> {
  readonly #parts: MqttCallsParts;

  constructor(parts: MqttCallsParts) {
    super(parts);
    this.#parts = parts;
  }

  protected override subscribe(topic: string): void {
    if (topicErrorOf(topic) !== undefined) return;
    const hashText = topicHashTextOf(topicHashOf(topic));
    this.#parts.subscriptions.add({
      kind: "plexo",
      filter: this.#parts.topics.of(topic),
      receive: (message) => {
        try {
          const { bytes, notes } = arrivalOf(message, hashText);
          if (notes !== undefined) this.receive(topic, bytes, notes);
        } catch (cause) {
          // The regular subscription receives the same message, and reports the error.
          if (!(cause instanceof PeerError)) throw cause;
        }
      },
    });
  }

  protected override prepare(synapse: MqttSynapse, impulse: Impulse, marks: Marks): () => void {
    return () => this.#parts.publish(synapse, impulse, marks);
  }
}
