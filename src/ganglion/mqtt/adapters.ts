/** Loads the device adapters of a ganglion, and runs them while the ganglion is in a plexus. */

import type { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";
import { DeviceEvent, Entity, Flag, Reading, Text } from "../../devices/discovery/types.ts";
import { routesAdapter } from "../../devices/routes/adapter.ts";
import type { Route } from "../../devices/routes/route.ts";
import { OutgoingRoute } from "../../devices/routes/route-out.ts";
import { isFollow } from "../../protocol/kept/control-codec.ts";
import { isOfCall } from "../../protocol/requests/call-mark.ts";
import { checkRange } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import { joinWaits, type Wait } from "../../util/waiting/wait.ts";
import type { DeviceAdapter, DeviceHost, RunningAdapter } from "./devices.ts";
import type { MqttLink } from "./link.ts";
import type { MqttOptions } from "./options.ts";
import { overheadOf } from "./properties.ts";
import { Standby } from "./standby.ts";
import type { Subscriber } from "./subscription-table.ts";
import type { MqttTopics } from "./topics.ts";

export class DeviceAdapters {
  /** True if the options ask for routes or discovery. */
  readonly isUsed: boolean;
  readonly #adapters: DeviceAdapter[] = [];
  readonly #routes: readonly Route[];
  /** Undefined without discovery. */
  readonly #prefix: string | undefined;
  readonly #staleAfterMs: number | undefined;
  readonly #changed: () => void;
  #host: DeviceHost | undefined;
  readonly #running: RunningAdapter[] = [];
  /** The topics that routes only read, and do not publish. Each is reported once. */
  readonly #unpublished = new Set<string>();
  #startingCount = 0;
  #leave: (() => void) | undefined;

  /**
   * @param changed Called when `isReady` may have changed.
   * @throws {UsageError} if a route or `staleAfterMs` is invalid.
   */
  constructor({ routes = [], discover = false, staleAfterMs }: MqttOptions, changed: () => void) {
    if (staleAfterMs !== undefined) {
      if (discover === false)
        throw new UsageError("staleAfter needs discover; a route has its own option staleAfterMs");
      this.#staleAfterMs = checkRange("staleAfterMs", staleAfterMs, 1, Number.MAX_SAFE_INTEGER);
    }
    if (routes.length > 0) this.#adapters.push(routesAdapter(routes));
    this.isUsed = routes.length > 0 || discover !== false;
    this.#routes = [...routes];
    for (const { neuron } of routes) this.#unpublished.add(neuron.name);
    for (const route of routes)
      if (route instanceof OutgoingRoute || route.publishes)
        this.#unpublished.delete(route.neuron.name);
    if (discover !== false) this.#prefix = discover === true ? "homeassistant" : discover;
    this.#changed = changed;
  }

  /** False until the first subscriptions of all running adapters are in effect. */
  get isReady(): boolean {
    return this.#startingCount === 0;
  }

  /** Returns a promise while commands wait for an adapter to start, or to publish earlier ones. */
  idle(): Wait {
    return this.#host?.sender.idle();
  }

  /** Like `idle`, and then lets the adapters send their last commands. */
  drain(): Wait {
    const last = (): Wait =>
      this.#running.reduce<Wait>((wait, each) => joinWaits(wait, each.drain?.()), undefined);
    return this.idle()?.then(last) ?? last();
  }

  /** Whether the message is a command for one of these adapters. Requests and replies are none. */
  takes(impulse: Impulse): boolean {
    return this.#host?.sender.takes(impulse.topic) === true && !isOfCall(impulse.call);
  }

  /** Whether the message is a reading of one of these adapters. */
  hasRead(impulse: Impulse): boolean {
    return this.#host?.sender.hasReturned(impulse) === true;
  }

  /** Takes a control message. Only these show that the broker has a subscriber, and only of kept values. */
  heard(control: Uint8Array, topic: string): void {
    if (!isFollow(control) || this.#host?.sender.isPassive() !== false) return;
    if (!this.#unpublished.delete(topic)) return;
    const message = `another program on the broker subscribes to ${topic}, but gets only its kept values, late, and no messages; give its route the option publish: true`;
    this.#host.report({ kind: "route-unpublished", topic, message });
  }

  async load(): Promise<void> {
    const prefix = this.#prefix;
    if (prefix === undefined) return;
    const { discoveryAdapter } = await import("../../devices/discovery/adapter.ts");
    const adapter = discoveryAdapter({ prefix, staleAfterMs: this.#staleAfterMs });
    this.#adapters.push(adapter);
    if (this.#host !== undefined) this.#run(adapter, this.#host);
  }

  start(given: DeviceHost, link: MqttLink, topics: MqttTopics): void {
    const standby = this.#standbyOf(given, link, topics);
    const { peers, sender } = standby;
    const subscriber: Subscriber = {
      kind: "plexo",
      filter: topics.adapters,
      receive: ({ payload }) => peers.receive(payload),
    };
    link.subscriptions.add(subscriber);
    const stopWatching = given.broker.onConnection((isConnected) => {
      if (isConnected) peers.join();
    });
    peers.join();
    this.#leave = () => {
      stopWatching();
      standby.close();
      void link.subscriptions.remove(subscriber);
    };
    const host = (this.#host = { ...given, sender });
    for (const adapter of this.#adapters) this.#run(adapter, host);
  }

  #standbyOf(host: DeviceHost, link: MqttLink, topics: MqttTopics): Standby {
    const [reads, commands]: [string[], string[]] = [[], []];
    const neurons = new Set<Neuron>();
    const routedOut = new Set<string>();
    const add = (neuron: Neuron, source: string): void => {
      neurons.add(neuron);
      reads.push(`${neuron.name} ${source}`);
    };
    for (const route of this.#routes) {
      const { neuron, template } = route;
      if (route instanceof OutgoingRoute) {
        routedOut.add(neuron.name);
        commands.push(`${neuron.name} ${template.text}`);
      } else if (route.publishes) add(neuron, template.filter);
    }
    if (this.#prefix !== undefined) {
      for (const neuron of [Reading, Flag, Text, Entity, DeviceEvent]) add(neuron, this.#prefix);
      commands.push(`discovery ${this.#prefix}`);
    }
    return new Standby({
      id: link.clientId,
      duties: { reads, commands, staleAfterMs: this.#staleAfterMs },
      sender: host.sender,
      neurons: [...neurons],
      // Otherwise a reading could return through a route, without end.
      publishes: (topic) =>
        !routedOut.has(topic) && !link.subscriptions.isOfDevice(topics.of(topic)),
      publish: (payload) => {
        const fits = payload.length + overheadOf(topics.adapters, undefined) <= link.packetBytesMax;
        if (link.connection?.isVersion5 && fits) link.connection.publish(topics.adapters, payload);
      },
      ping: () => link.connection?.flushed(),
      report: (incident) => host.report(incident),
      failed: (cause) => host.dropped("unsendable", cause instanceof Error ? cause : undefined),
    });
  }

  #run(adapter: DeviceAdapter, host: DeviceHost): void {
    const running = adapter(host);
    this.#running.push(running);
    this.#startingCount += 1;
    const started = (): void => {
      if (!this.#running.includes(running)) return;
      this.#startingCount -= 1;
      this.#changed();
    };
    running.ready.then(started, started);
  }

  stop(): void {
    this.#host = undefined;
    this.#startingCount = 0;
    for (const running of this.#running.splice(0)) running.close();
    this.#leave?.();
    this.#leave = undefined;
  }
}
