/**
 * Reports once that the broker has a device which `discover` does not read, and `devices` would.
 *
 * The adapter subscribes to the topics of these devices only with MQTT 5, without a login and
 * without routes of the program's own, because a broker may disconnect a client for a forbidden
 * subscription.
 */

import { quoted } from "../../devices/discovery/template/values.ts";
import type { DeviceHost } from "../../devices/host.ts";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import type { MqttLink } from "./link.ts";
import { hasLogin, type MqttOptions } from "./options.ts";
import type { Subscriber } from "./subscription-table.ts";

interface Sign {
  readonly what: string;
  readonly filter: string;
  /** Narrows a filter that other devices match too. */
  readonly pattern?: RegExp;
}

const signs: readonly Sign[] = [
  { what: "a Tasmota", filter: "tasmota/discovery/+/config" },
  { what: "a Shelly", filter: "shellies/+/online" },
  { what: "a Shelly", filter: "+/online", pattern: /^shelly/i },
  { what: "an iSpindel", filter: "ispindel/+/gravity" },
];

/** A program's first commands go out before, and a short program never subscribes. */
const delayMs = 1_000;

/**
 * A login may have an ACL, and some brokers end the connection at a forbidden subscription. A route
 * of the program's own may read the device already.
 */
export function wantsDeviceHint(options: MqttOptions): boolean {
  const { discover, devices, routes = [] } = options;
  if (discover === undefined || discover === false || devices === true) return false;
  return !hasLogin(options) && routes.length === 0;
}

export class DeviceHint {
  readonly #host: DeviceHost;
  readonly #link: MqttLink;
  #subscribers: readonly Subscriber[];
  /** The subscriptions that the broker has not answered yet. */
  #pendingCount = 0;
  #timer: ClockTimer | undefined;

  constructor(host: DeviceHost, link: MqttLink) {
    this.#host = host;
    this.#link = link;
    this.#subscribers = signs.map((sign) => ({
      kind: "device",
      filter: sign.filter,
      receive: ({ topic, payload }) => {
        if (payload.length > 0 && sign.pattern?.test(topic) !== false) this.#found(sign, topic);
      },
      settled: () => {
        this.#pendingCount -= 1;
      },
    }));
  }

  /** Call it when discovery has subscribed to the topics of its devices. */
  start(): void {
    if (this.#subscribers.length === 0) return;
    this.#timer = systemClock.startTimer(delayMs, () => this.#subscribe());
    this.#timer.unref();
  }

  #subscribe(): void {
    // Under MQTT 3.1.1, a broker may end the connection at a forbidden subscription.
    if (this.#link.connection?.isVersion5 !== true || this.#host.sender.isPassive()) return;
    this.#pendingCount = this.#subscribers.length;
    for (const each of this.#subscribers) this.#link.subscriptions.add(each);
  }

  /** A broker that has ended the connection at these subscriptions would do so again. */
  connectionLost(): void {
    if (this.#pendingCount > 0) this.close();
  }

  close(): void {
    this.#timer?.cancel();
    for (const each of this.#subscribers) void this.#link.subscriptions.remove(each);
    this.#subscribers = [];
  }

  #found({ what }: Sign, topic: string): void {
    const own = this.#subscribers;
    // Discovery may read the device.
    if (own.length === 0 || this.#link.subscriptions.isOfDevice(topic, own)) return;
    this.close();
    const message = `${what} has published on ${quoted(topic)}, but ?discover reads only devices that announce themselves to Home Assistant; unless another program reads it, write ?devices`;
    this.#host.report({ kind: "device-ignored", message });
  }
}
