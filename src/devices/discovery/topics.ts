/** The subscriptions to devices' topics: one for each topic, however many entities read it. */

import { readUtf8 } from "../../codec/utf8.ts";
import { systemClock } from "../../io/clock.ts";
import { CoalescedImmediate } from "../../io/immediate.ts";
import { CodecError } from "../../util/errors.ts";
import type { Broker, BrokerMessage, BrokerSubscription, DeviceHost } from "../host.ts";
import { type Arrival, Replays } from "../replays.ts";
import { lastPayloadsLengthMax, stateBytesMax, topicsMax } from "./limits.ts";
import type { Input } from "./template/expression.ts";
import { readJson } from "./template/json.ts";

/** The first levels of the discovery topics that Home Assistant 2026.12 reads. */
const platforms =
  `alarm_control_panel binary_sensor button camera climate cover date datetime device
  device_automation device_tracker event fan humidifier image infrared lawn_mower light lock notify
  number scene select sensor siren switch tag text time update vacuum valve water_heater`.split(
    /\s+/,
  );

/** If the configs are too many for the broker's queue, they are read platform by platform. */
export function subscribeToConfigs(
  broker: Broker,
  prefix: string,
  listener: (message: BrokerMessage) => void,
): BrokerSubscription[] {
  return ["+", "+/+"].map((ids) => {
    const filterOf = (platform: string): string => `${prefix}/${platform}/${ids}/config`;
    return broker.subscribe(filterOf("+"), listener, platforms.map(filterOf));
  });
}

/** Zigbee2MQTT writes ISO 8601 with a time zone, or milliseconds since 1970. */
const lastSeen = /"last_seen":\s*(?:"([\d-]{10}T[\d:.]{8,18}(?:Z|[+-]\d\d:\d\d))"|(\d{13})\b)/;
/** The clocks of two hosts may differ by this much. */
const clockSkewMs = 60_000;

/** A device's message. Its JSON is parsed once, and only if a template asks for it. */
export class Payload implements Input {
  readonly value: string;
  readonly isReplay: boolean;
  readonly arrival: Arrival;
  #parsed: { readonly json: unknown } | undefined;

  constructor(value: string, isReplay: boolean, arrival: Arrival) {
    this.value = value;
    this.isReplay = isReplay;
    this.arrival = arrival;
  }

  get json(): unknown {
    this.#parsed ??= { json: readJson(this.value) };
    return this.#parsed.json;
  }

  /**
   * Zigbee2MQTT publishes its cached states when it starts. This is when the device sent such a
   * state, by the monotonic clock. Undefined unless `last_seen` is well before its arrival.
   */
  get cachedMs(): number | undefined {
    const [, text = "", epochMs] = lastSeen.exec(this.value) ?? [];
    if (text === "" && epochMs === undefined) return undefined;
    const seenMs = systemClock.nowMs() - (Date.now() - Number(epochMs ?? Date.parse(text)));
    return seenMs < this.arrival.arrivalMs - clockSkewMs ? seenMs : undefined;
  }
}

/** @param isNews False for a replay, and for a message from before the listener was added. */
export type TopicListener = (payload: Payload, isNews: boolean) => void;

interface Topic {
  readonly listeners: Set<TopicListener>;
  subscription?: BrokerSubscription;
  last?: Pick<Payload, "value" | "isReplay" | "arrival"> | undefined;
}

export class Topics {
  readonly #host: DeviceHost;
  readonly #prefix: string;
  readonly #topics = new Map<string, Topic>();
  readonly #unacknowledged = new Set<BrokerSubscription>();
  /** New topics are subscribed to at the end of the tick, so that they share one system call. */
  readonly #unsent = new Map<string, Topic>();
  readonly #sending = new CoalescedImmediate(() => this.#send());
  readonly #replays = new Replays(systemClock);
  #lastLength = 0;
  #lastSerial = 0;
  #markerCount = 0;
  #isClosed = false;

  constructor(host: DeviceHost, prefix: string) {
    this.#host = host;
    this.#prefix = prefix;
  }

  /** No message so far has a higher serial number, even if the broker replays it. */
  get lastSerial(): number {
    return this.#lastSerial;
  }

  hasRoomFor(filters: readonly string[]): boolean {
    const added = filters.filter((filter) => !this.#topics.has(filter));
    return this.#topics.size + added.length <= topicsMax;
  }

  /** Passes the last message to the listener at once. Returns a function that removes it. */
  listen(filter: string, listener: TopicListener): () => void {
    const topic = this.#topics.get(filter) ?? this.#subscribe(filter);
    topic.listeners.add(listener);
    const { last } = topic;
    if (last !== undefined) listener(new Payload(last.value, last.isReplay, last.arrival), false);
    return () => {
      if (!topic.listeners.delete(listener) || topic.listeners.size > 0) return;
      this.#remember(topic, undefined);
      this.#topics.delete(filter);
      this.#unsent.delete(filter);
      if (topic.subscription) this.#unacknowledged.delete(topic.subscription);
      topic.subscription?.close();
    };
  }

  /**
   * Resolves when the retained messages of all subscriptions so far have arrived. Subscriptions
   * become ready in order, so a further one also waits for those that a reconnect renews.
   */
  async replayed(): Promise<void> {
    this.#send();
    const pending = [...this.#unacknowledged].map(({ ready }) => ready);
    this.#unacknowledged.clear();
    await Promise.all(pending);
    if (this.#isClosed) return;
    const topic = `${this.#prefix}/plexo/end-of-replay-${this.#markerCount++}`;
    const marker = this.#host.broker.subscribe(topic, () => {});
    await marker.ready;
    marker.close();
  }

  /** After a lost connection, the last messages may be outdated. */
  forgetMessages(): void {
    this.#replays.connectionLost();
    for (const topic of this.#topics.values()) this.#remember(topic, undefined);
  }

  close(): void {
    this.#isClosed = true;
    this.#sending.cancel();
  }

  #subscribe(filter: string): Topic {
    const topic: Topic = { listeners: new Set() };
    this.#topics.set(filter, topic);
    this.#unsent.set(filter, topic);
    this.#sending.schedule();
    return topic;
  }

  #send(): void {
    for (const [filter, topic] of this.#unsent) {
      topic.subscription = this.#host.broker.subscribe(filter, (each) =>
        this.#receive(filter, topic, each),
      );
      this.#unacknowledged.add(topic.subscription);
    }
    this.#unsent.clear();
  }

  #receive(filter: string, topic: Topic, message: BrokerMessage): void {
    const value = textOfMessage(this.#host, message, stateBytesMax);
    if (value === undefined) return;
    const { isReplay } = message;
    const arrival = this.#replays.arrivalOf(filter, message);
    this.#lastSerial = Math.max(this.#lastSerial, arrival.serial);
    if (arrival.serial >= (topic.last?.arrival.serial ?? 0))
      this.#remember(topic, { value, isReplay, arrival });
    const payload = new Payload(value, isReplay, arrival);
    for (const listener of topic.listeners) listener(payload, !isReplay);
  }

  #remember(topic: Topic, last: Topic["last"]): void {
    this.#lastLength -= topic.last?.value.length ?? 0;
    const fits = this.#lastLength + (last?.value.length ?? 0) <= lastPayloadsLengthMax;
    topic.last = fits ? last : undefined;
    this.#lastLength += topic.last?.value.length ?? 0;
  }
}

/** Returns the payload as text, or counts and reports the message. */
export function textOfMessage(
  host: DeviceHost,
  { topic, payload }: BrokerMessage,
  bytesMax: number,
): string | undefined {
  let problem = `has ${payload.length} bytes, and the limit is ${bytesMax}`;
  try {
    if (payload.length <= bytesMax) return readUtf8(payload, "omit");
  } catch {
    problem = "is not UTF-8 text";
  }
  host.dropped(
    "malformed",
    new CodecError(`the payload of ${topic} ${problem}`, { details: { topic } }),
  );
  return undefined;
}
