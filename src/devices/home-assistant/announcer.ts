/** Announcer: connects the states of a plexus with Home Assistant's topics on a broker. */

import {
  type DropReason,
  dropIncident,
  failureIncident,
  type IncidentListener,
} from "../../core/incident.ts";
import type { State } from "../../core/state.ts";
import { background, timerMsMax } from "../../io/clock.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { CodecError, UsageError } from "../../util/errors.ts";
import { isThenable } from "../../util/waiting/thenable.ts";
import type { Broker, BrokerMessage } from "../host.ts";
import type { Announcement, AnnouncementStats } from "./announcement.ts";
import { DevicePublisher } from "./device-publisher.ts";
import type { DeviceType } from "./device-type.ts";
import { deviceIdIn, deviceIdOf, idsInCommand, type Topics } from "./topics.ts";

interface Device {
  readonly type: DeviceType;
  readonly state: State<unknown>;
  readonly key: string;
  readonly config: string;
}

/** An escaped key has up to six times the length, and an MQTT topic at most 65,535 bytes. */
const keyLengthMax = 1_000;
const pendingCommandsMax = 100;
const commandBytesMax = 4_096;
const lingerMs = 2_000;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export class Announcer implements Announcement {
  readonly #plexus: Plexus;
  readonly #broker: Broker & { close(): Promise<void> };
  readonly #topics: Topics;
  readonly #report: IncidentListener;
  readonly #publisher: DevicePublisher;
  readonly #states: State<unknown>[] = [];
  readonly #devices = new Map<string, Device>();
  /** Changes with each connection, so that the start-up of an earlier one stops. */
  #connection = 0;
  #isOnline = false;
  /** Collects the first failure while `start` runs. Later failures are incidents. */
  #startUp: { failure?: unknown } | undefined = {};
  #sweepTimer: { cancel(): void } | undefined;
  #closing: Promise<void> | undefined;
  #commands = 0;
  #droppedCommands = 0;
  #pendingCommands = 0;

  constructor(
    plexus: Plexus,
    broker: Broker & { close(): Promise<void> },
    topics: Topics,
    report: IncidentListener,
  ) {
    this.#report = report;
    this.#plexus = plexus;
    this.#broker = broker;
    this.#topics = topics;
    this.#publisher = new DevicePublisher(broker, topics, (cause) => this.#publishFailed(cause));
  }

  /** @throws {TransportError} (rejects) if the broker refuses a message. */
  async start(types: readonly DeviceType[], sweepAfterMs: number): Promise<void> {
    for (const type of types) this.#watch(type);
    const broker = this.#broker;
    const topics = this.#topics;
    const found = ({ topic, payload, isReplay }: BrokerMessage): void => {
      if (!isReplay) return;
      const config = topic.endsWith("/config") ? decoder.decode(payload) : undefined;
      this.#publisher.found(deviceIdIn(topic), config);
    };
    const oldStates = broker.subscribe(topics.state("+"), found);
    const subscriptions = [
      oldStates,
      broker.subscribe(topics.config("+"), found),
      broker.subscribe(topics.availability("+"), found),
      broker.subscribe(topics.status, (message) => this.#statusReceived(message)),
      broker.subscribe(topics.homeAssistantStatus, (message) => this.#birthOrWill(message)),
      broker.subscribe(topics.command("+", "+"), (message) => this.#commandReceived(message)),
    ];
    await Promise.all([...subscriptions, ...this.#states].map(({ ready }) => ready));
    if (sweepAfterMs === 0) this.#publisher.sweep();
    broker.onConnection((isConnected) => {
      this.#goOffline();
      if (isConnected) void this.#goOnline();
    });
    await this.#goOnline();
    oldStates.close();
    const failure = this.#startUp?.failure;
    this.#startUp = undefined;
    // oxlint-disable-next-line typescript/only-throw-error -- It is what the broker rejected with.
    if (failure !== undefined) throw failure;
    if (this.#closing !== undefined) return;
    // Even a complete state lacks the keys of a sender that starts later, as after a power cut.
    const delayMs = Math.min(sweepAfterMs, timerMsMax);
    this.#sweepTimer = background.startTimer(delayMs, () => this.#publisher.sweep());
  }

  stats(): AnnouncementStats {
    const devices = this.#devices.size;
    return { devices, commands: this.#commands, droppedCommands: this.#droppedCommands };
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#goOffline();
    this.#sweepTimer?.cancel();
    for (const state of this.#states) state.close();
    // A broker publishes no last will after a normal disconnect.
    await new Promise<void>((resolve) => {
      const timer = background.startTimer(lingerMs, resolve);
      void this.#publishStatus("offline").then(() => {
        timer.cancel();
        resolve();
      });
    });
    await this.#broker.close();
  }

  // States.

  #watch(type: DeviceType): void {
    const state = this.#plexus.state(type.neuron);
    this.#states.push(state);
    const changes = state.on("change", ({ key }) => this.#update(type, state, key));
    void changes.ended.then(() => this.close()).catch(() => {});
    for (const key of state.keys()) this.#update(type, state, key);
  }

  #update(type: DeviceType, state: State<unknown>, key: string): void {
    const deviceId = deviceIdOf(type.neuron, key);
    const entry = state.entry(key);
    if (entry === undefined) {
      this.#devices.delete(deviceId);
      this.#publisher.remove(deviceId);
      return;
    }
    try {
      if (key.length > keyLengthMax) {
        throw new UsageError(`its key has more than ${keyLengthMax} characters`);
      }
      const config = this.#devices.get(deviceId)?.config ?? type.configOf(key, this.#topics);
      const availability = entry.isStale ? "offline" : "online";
      this.#publisher.set(deviceId, { config, availability, state: type.stateOf(entry.value) });
      this.#devices.set(deviceId, { type, state, key, config });
    } catch (cause) {
      this.#report({ ...dropIncident("unsendable", 1, cause), topic: type.neuron.name });
    }
  }

  // The connection.

  /**
   * The status becomes `online` last. Otherwise a device that was withdrawn while the announcer was
   * away would be available again, with its old retained state.
   */
  async #goOnline(): Promise<void> {
    if (this.#closing !== undefined) return;
    const connection = this.#connection;
    // The broker replays the retained messages before it acknowledges this one.
    await this.#publishStatus("offline");
    if (connection !== this.#connection) return;
    await this.#publisher.resume();
    if (connection !== this.#connection) return;
    this.#isOnline = true;
    await this.#publishStatus("online");
  }

  #goOffline(): void {
    this.#connection += 1;
    this.#isOnline = false;
    this.#publisher.pause();
  }

  /** The last will of an earlier connection can arrive after this one has gone online. */
  #statusReceived({ payload }: BrokerMessage): void {
    if (this.#isOnline && decoder.decode(payload) !== "online") void this.#publishStatus("online");
  }

  #birthOrWill({ payload }: BrokerMessage): void {
    if (decoder.decode(payload) !== "online") {
      this.#publisher.isHomeAssistantOnline = false;
      return;
    }
    this.#publisher.homeAssistantStarted();
    if (this.#isOnline) void this.#publishStatus("online");
  }

  #publishStatus(status: "online" | "offline"): Promise<void> {
    return this.#broker
      .publish(this.#topics.status, encoder.encode(status), { retain: true })
      .catch((cause: unknown) => this.#publishFailed(cause));
  }

  #publishFailed(cause: unknown): void {
    // Everything is published again after a reconnect.
    if (!this.#broker.isConnected || this.#closing !== undefined) return;
    if (this.#startUp === undefined) this.#report(dropIncident("refused", 1, cause));
    else this.#startUp.failure ??= cause;
  }

  // Commands.

  #commandReceived({ topic, payload, isReplay }: BrokerMessage): void {
    const { deviceId, componentId } = idsInCommand(topic);
    const device = this.#devices.get(deviceId);
    const command = device?.type.commands.get(componentId);
    const entry = device?.state.entry(device.key);
    const drop = (reason: DropReason, why: string): void => {
      const shown = JSON.stringify(topic.slice(0, 200));
      this.#dropCommand(reason, new CodecError(`the command on ${shown} ${why}`));
    };
    // A retained command would run again at each reconnect.
    if (isReplay) drop("refused", "is retained; delete it from the broker");
    else if (payload.length > commandBytesMax) drop("malformed", "is too large");
    else if (!command || !entry || entry.isStale || this.#closing !== undefined) {
      drop("unclaimed", "is for no available entity");
    } else if (this.#pendingCommands >= pendingCommandsMax) {
      drop("queue-full", `found ${pendingCommandsMax} others pending`);
    } else {
      try {
        void this.#execute(command.prepare(decoder.decode(payload), entry.value));
      } catch (cause) {
        this.#dropCommand("undecodable", cause);
      }
    }
  }

  async #execute(command: (plexus: Plexus) => unknown): Promise<void> {
    this.#commands += 1;
    this.#pendingCommands += 1;
    try {
      const result = command(this.#plexus);
      // A burst of commands that finish at once must not count as pending.
      if (isThenable(result)) await result;
    } catch (cause) {
      this.#report(failureIncident("reactant-failed", "a Home Assistant command failed", cause));
    } finally {
      this.#pendingCommands -= 1;
    }
  }

  #dropCommand(reason: DropReason, cause: unknown): void {
    this.#droppedCommands += 1;
    this.#report(dropIncident(reason, 1, cause));
  }
}
