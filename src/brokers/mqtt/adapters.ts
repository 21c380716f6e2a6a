/** Loads the device adapters of a ganglion, and runs them while the ganglion is in a plexus. */

import type { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";
import { DeviceEvent, Entity, Flag, Reading, Text } from "../../devices/discovery/types.ts";
import type { DeviceAdapter, DeviceHost, RunningAdapter } from "../../devices/host.ts";
import { routesAdapter } from "../../devices/routes/adapter.ts";
import type { Firmware } from "../../devices/routes/devices/firmware.ts";
import { firmwaresOf, isRoutedEntity } from "../../devices/routes/devices/firmwares.ts";
import type { Route } from "../../devices/routes/route.ts";
import { OutgoingRoute } from "../../devices/routes/route-out.ts";
import { systemClock } from "../../io/clock.ts";
import { isOfCall } from "../../protocol/requests/call-mark.ts";
import { checkRange } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import { joinWaits, type Wait } from "../../util/waiting/wait.ts";
import { DeviceHint, wantsDeviceHint } from "./device-hint.ts";
import type { MqttLink } from "./link.ts";
import type { MqttOptions } from "./options.ts";
import { overheadOf } from "./properties.ts";
import { Standby } from "./standby.ts";
import type { Subscriber } from "./subscription-table.ts";
import type { MqttTopics } from "./topics.ts";

const firmwareOptions = [
  "tasmotaFullTopics",
  "shellyPrefixes",
  "shellyGeneration",
  "deviceKeysMax",
] as const;

export class DeviceAdapters {
  /** True if the options ask for routes or discovery. */
  readonly isUsed: boolean;
  readonly #adapters: DeviceAdapter[] = [];
  readonly #routes: readonly Route[];
  /** Empty without the option `devices`. */
  readonly #firmwares: readonly Firmware[];
  /** Undefined without discovery. */
  readonly #prefix: string | undefined;
  readonly #staleAfterMs: number | undefined;
  readonly #changed: () => void;
  #host: DeviceHost | undefined;
  readonly #running: RunningAdapter[] = [];
  readonly #routedOut: ReadonlySet<string>;
  /** Those of `#routedOut` whose readings were skipped. Each is reported once. */
  readonly #skipped = new Set<string>();
  readonly #others = { staleAfterMs: Infinity, watchers: new Set<() => void>() };
  readonly #wantsHint: boolean;
  #hint: DeviceHint | undefined;
  #startingCount = 0;
  #leave: (() => void) | undefined;

  /**
   * @param changed Called when `isReady` may have changed.
   * @throws {UsageError} if a route or an option is invalid.
   */
  constructor(options: MqttOptions, changed: () => void) {
    const { routes = [], devices = false, discover = devices, staleAfterMs } = options;
    if (devices && discover === false)
      throw new UsageError("devices includes discover, so discover cannot be false");
    const needless = devices
      ? undefined
      : firmwareOptions.find((name) => options[name] !== undefined);
    if (needless !== undefined) throw new UsageError(`${needless} needs devices`);
    this.#firmwares = devices ? firmwaresOf(options) : [];
    if (routes.length > 0 || devices)
      this.#adapters.push(routesAdapter(routes, systemClock, staleAfterMs, this.#firmwares));
    if (staleAfterMs !== undefined) {
      if (discover === false)
        throw new UsageError(
          "staleAfter needs discover or devices; routeIn has its own option staleAfterMs",
        );
      this.#staleAfterMs = checkRange("staleAfterMs", staleAfterMs, 1, Number.MAX_SAFE_INTEGER);
    }
    this.isUsed = routes.length > 0 || discover !== false;
    this.#routes = [...routes];
    this.#wantsHint = wantsDeviceHint(options);
    const outgoing = routes.filter((route) => route instanceof OutgoingRoute);
    this.#routedOut = new Set(outgoing.map(({ neuron }) => neuron.name));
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
    return (
      this.#host?.sender.takes(impulse.topic) === true &&
      !isOfCall(impulse.call) &&
      !this.hasRead(impulse)
    );
  }

  /** Whether the message is a reading of one of these adapters. */
  hasRead(impulse: Impulse): boolean {
    return this.#host?.sender.hasReturned(impulse) === true;
  }

  /** Whether a message goes to the reading topic, so that no route out returns it to its device. */
  isAside(impulse: Impulse): boolean {
    const { topic } = impulse;
    return this.hasRead(impulse) && this.#routes.some(({ neuron }) => neuron.name === topic);
  }

  /** Whether to take a message of a reading topic. A route out could return it to its route in. */
  admitsReading(topic: string): boolean {
    if (!this.#routedOut.has(topic)) return true;
    const message = `this program gets no ${topic} from the routes of other programs, because its routeOut could send it back to them without end; give commands a type of their own`;
    if (!this.#skipped.has(topic))
      this.#host?.report({ kind: "readings-withheld", topic, message });
    this.#skipped.add(topic);
    return false;
  }

  /** Whether the key is that of a device of these adapters. */
  reports(topic: string, key: string): boolean {
    return this.#running.some((each) => each.reports?.(topic, key));
  }

  async load(): Promise<void> {
    const prefix = this.#prefix;
    if (prefix === undefined) return;
    const { discoveryAdapter } = await import("../../devices/discovery/adapter.ts");
    const isRouted = this.#firmwares.length > 0 ? isRoutedEntity : undefined;
    const discovery = discoveryAdapter({ prefix, staleAfterMs: this.#staleAfterMs, isRouted });
    const adapter: DeviceAdapter = (host) => {
      const running = discovery(host);
      const hint = this.#hint;
      void running.ready.then(() => hint?.start());
      return running;
    };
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
    const hint = this.#wantsHint ? new DeviceHint(given, link) : undefined;
    this.#hint = hint;
    const join = (isConnected: boolean): void => {
      if (isConnected) peers.join();
      else hint?.connectionLost();
    };
    const stopWatching = given.broker.onConnection(join);
    join(given.broker.isConnected);
    this.#leave = () => {
      stopWatching();
      standby.close();
      hint?.close();
      void link.subscriptions.remove(subscriber);
    };
    const host = (this.#host = { ...given, sender, others: this.#others });
    for (const adapter of this.#adapters) this.#run(adapter, host);
  }

  #standbyOf(host: DeviceHost, link: MqttLink, topics: MqttTopics): Standby {
    const [reads, commands]: [string[], string[]] = [[], []];
    const neurons = new Set<Neuron>();
    const add = (neuron: Neuron, source: string): void => {
      neurons.add(neuron);
      reads.push(`${neuron.name} ${source}`);
    };
    for (const route of this.#routes) {
      const { neuron, template } = route;
      if (route instanceof OutgoingRoute) commands.push(`${neuron.name} ${template.text}`);
      else add(neuron, template.filter);
    }
    for (const { template } of this.#firmwares.flatMap(({ routes }) => routes))
      for (const each of [Reading, Flag]) add(each, template.filter);
    if (this.#firmwares.length > 0) commands.push("devices");
    if (this.#prefix !== undefined) {
      for (const neuron of [Reading, Flag, Text, Entity, DeviceEvent]) add(neuron, this.#prefix);
      commands.push(`discovery ${this.#prefix}`);
    }
    const standby: Standby = new Standby({
      id: link.clientId,
      duties: { reads: [...new Set(reads)], commands, staleAfterMs: this.#staleAfterMs },
      sender: host.sender,
      // A route out needs its readings at once, to tell them from commands.
      neurons: [...neurons].filter(({ name }) => !this.#routedOut.has(name)),
      publishes: (topic) =>
        !(this.#routedOut.has(topic) && standby.peers.led.has(topic)) &&
        // Otherwise a reading could return through a route, without end.
        !link.subscriptions.isOfDevice(topics.of(topic)),
      publish: (payload) => {
        const fits = payload.length + overheadOf(topics.adapters, undefined) <= link.packetBytesMax;
        if (link.connection?.isVersion5 && fits) link.connection.publish(topics.adapters, payload);
      },
      ping: () => link.connection?.flushed(),
      report: (incident) => host.report(incident),
      failed: (cause) => host.dropped("unsendable", cause instanceof Error ? cause : undefined),
      changed: () => {
        if (this.#others.staleAfterMs === standby.peers.staleAfterMs) return;
        this.#others.staleAfterMs = standby.peers.staleAfterMs;
        for (const watcher of this.#others.watchers) watcher();
      },
    });
    return standby;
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
