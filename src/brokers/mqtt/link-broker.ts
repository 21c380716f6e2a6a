/** Implements `Broker`, plain MQTT topics for device adapters, on a link. */

import { dropIncident, failureIncident, type Incident } from "../../core/incident.ts";
import { BoundedQueue } from "../../core/queue.ts";
import { Counters } from "../../core/stats.ts";
import type { Broker, BrokerMessage, BrokerSubscription } from "../../devices/host.ts";
import { TransportError } from "../../util/errors.ts";
import { callSafely } from "../../util/waiting/call-safely.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import { type Outcome, queueRemedy } from "./connection.ts";
import type { MqttLink } from "./link.ts";
import { overheadOf } from "./properties.ts";
import type { Subscriber } from "./subscription-table.ts";
import { isTopicName } from "./topics.ts";

interface Publication {
  readonly topic: string;
  readonly payload: Uint8Array;
  readonly retain: boolean;
  readonly settle: (outcome: Outcome) => void;
}

const queueLimit = 65_536;
const queueBytesMax = 64 * 1024 * 1024;

export class LinkBroker implements Broker {
  readonly #link: MqttLink;
  readonly #report: (incident: Incident) => void;
  readonly #listeners = new Set<{ readonly listener: (isConnected: boolean) => void }>();
  readonly #queue = new BoundedQueue<Publication>({
    what: "messages for devices",
    limit: queueLimit,
    policy: "drop-newest",
    bytes: { max: queueBytesMax, countOf: ({ payload }) => payload.length },
    dropped: ({ topic, settle }) =>
      settle(
        new TransportError(`too many messages wait for the MQTT broker to publish to ${topic}`),
      ),
  });

  readonly #counters: Counters;
  /** Several subscriptions may get the same message, which counts once. */
  #lastPayload: Uint8Array | undefined;

  constructor(
    link: MqttLink,
    report: (incident: Incident) => void,
    counters: Counters = new Counters(),
  ) {
    this.#counters = counters;
    this.#link = link;
    this.#report = report;
  }

  get isConnected(): boolean {
    return this.#link.connection !== undefined;
  }

  subscribe(
    filter: string,
    listener: (message: BrokerMessage) => void,
    parts?: readonly string[],
  ): BrokerSubscription {
    const ready = makeLatch();
    let isClosed = false;
    const subscriber: Subscriber = {
      filter,
      parts,
      kind: "device",
      receive: ({ topic, payload, retain }) => {
        if (isClosed) return;
        this.#countReceived(payload);
        this.#call(() => listener({ topic, payload: new Uint8Array(payload), isReplay: retain }));
      },
      settled: (refusal, isCut) => {
        ready.open();
        if (isCut) this.#reportCut(filter);
        if (refusal === undefined) return;
        this.#report(
          failureIncident("connection-failed", "a subscription failed", refusal, "broker-refused"),
        );
      },
    };
    this.#link.subscriptions.add(subscriber);
    return {
      ready: ready.opened,
      close: () => {
        isClosed = true;
        ready.open();
        void this.#link.subscriptions.remove(subscriber);
      },
    };
  }

  /** The number of lost messages is unknown, so they count as one. */
  #reportCut(filter: string): void {
    const what = `the MQTT broker sent only some of the retained messages of ${filter}, and an unknown number is missing`;
    const cause = new TransportError(`${what}; ${queueRemedy}`, { details: { filter } });
    this.#counters.countDropped("lost", 1);
    this.#report(dropIncident("lost", 1, cause));
  }

  #countReceived(payload: Uint8Array): void {
    if (payload === this.#lastPayload) return;
    this.#lastPayload = payload;
    this.#counters.received += 1;
    this.#counters.bytesReceived += payload.length;
  }

  publish(
    topic: string,
    payload: Uint8Array,
    options?: { readonly retain?: boolean },
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const name = JSON.stringify(topic.slice(0, 300));
      const fail = (why: string): void =>
        reject(new TransportError(`cannot publish to ${name}: ${why}`, { details: { topic } }));
      const bytesMax = this.#link.packetBytesMax - overheadOf(topic, undefined);
      if (!isTopicName(topic)) return fail("it is not a valid MQTT topic name");
      if (!this.isConnected) return fail("there is no connection to the MQTT broker");
      if (payload.length > bytesMax) {
        return fail(
          `the payload has ${payload.length} bytes, and the limit is ${bytesMax}; raise ${this.#link.limitName}`,
        );
      }
      const settle = (outcome: Outcome): void => {
        if (outcome === "unconfirmed")
          fail("the connection was lost before the broker confirmed it");
        else if (typeof outcome === "string") resolve();
        else reject(outcome);
      };
      void this.#queue.offer({ topic, payload, retain: options?.retain === true, settle });
      this.flush();
    });
  }

  /** Sends queued messages while the connection has room. */
  flush(): void {
    const { connection, subscriptions } = this.#link;
    // A message must not overtake the subscription to its reply.
    if (connection === undefined || subscriptions.isLoading) return;
    while (connection.isWritable) {
      const next = this.#queue.shift();
      if (next === undefined) return;
      this.#counters.sent += 1;
      this.#counters.bytesSent += next.payload.length;
      connection.publishConfirmed(next.topic, next.payload, undefined, next.retain, next.settle);
    }
  }

  /** Resolves when all messages that are queued now have been sent or have failed. */
  passed(signal?: AbortSignal): Promise<void> {
    return this.#queue.drained(signal);
  }

  onConnection(listener: (isConnected: boolean) => void): () => void {
    const entry = { listener };
    this.#listeners.add(entry);
    return () => void this.#listeners.delete(entry);
  }

  connectionChanged(): void {
    const { isConnected } = this;
    // A command must not be delivered long after it was given.
    if (!isConnected) while (this.#queue.depth > 0) this.#queue.shift()?.settle("unconfirmed");
    for (const { listener } of [...this.#listeners]) this.#call(() => listener(isConnected));
  }

  /** An exception would stop the client library from reading. */
  #call(listener: () => void): void {
    callSafely(listener, (cause) => {
      this.#report(failureIncident("reactant-failed", "a device adapter failed", cause));
    });
  }
}
