/**
 * DevicePublisher: keeps the retained messages on the broker equal to the wanted devices. It queues
 * devices, not messages, so a slow or absent broker gets only the latest state of each.
 */

import { parseBoundedJson } from "../../util/bounded-json.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { type Latch, makeLatch } from "../../util/waiting/latch.ts";
import type { Broker } from "../host.ts";
import { valueAt } from "./schema-fields.ts";
import type { Topics } from "./topics.ts";

/** The retained messages of a device. An empty payload deletes a message. */
export interface DeviceMessages {
  readonly state: string;
  readonly availability: string;
  readonly config: string;
}

interface Device {
  /** Undefined for a leftover: a device of an earlier run whose key no sender has had so far. */
  wanted: DeviceMessages | undefined;
  /** What the broker has acknowledged since everything was last due. */
  sent: Partial<DeviceMessages>;
  /** False as long as there is nothing to delete. */
  mayBeRetained?: boolean;
  /** The last config that Home Assistant may have received. */
  known?: string | undefined;
  /** A config to publish first, so that Home Assistant can then remove its entities. */
  revived?: string | undefined;
}

/** Home Assistant subscribes when it gets the config, and then finds the other two. */
const parts = ["state", "availability", "config"] as const;
const removed: DeviceMessages = { state: "", availability: "", config: "" };
const inFlightMax = 16;
const tombstonesMax = 1_000;
const encoder = new TextEncoder();

export class DevicePublisher {
  /** False if unknown. Home Assistant does not retain its status. */
  isHomeAssistantOnline = false;
  readonly #broker: Broker;
  readonly #topics: Topics;
  readonly #failed: (cause: unknown) => void;
  readonly #devices = new Map<string, Device>();
  /** The configs whose entities were removed while Home Assistant may not have been listening. */
  readonly #tombstones = new Map<string, string>();
  readonly #due = new Set<string>();
  readonly #inFlight = new Set<string>();
  /** The devices that `resume` waits for. */
  readonly #awaited = new Set<string>();
  #resumed: Latch = makeLatch();
  #isPaused = true;
  #isSwept = false;

  constructor(broker: Broker, topics: Topics, failed: (cause: unknown) => void) {
    this.#broker = broker;
    this.#topics = topics;
    this.#failed = failed;
  }

  set(deviceId: string, messages: DeviceMessages): void {
    this.#obtain(deviceId).wanted = messages;
    this.#schedule(deviceId);
  }

  remove(deviceId: string): void {
    if (this.#devices.get(deviceId)?.mayBeRetained === true) {
      this.set(deviceId, removed);
      return;
    }
    // Keys that come and go while the broker is down must not pile up.
    this.#devices.delete(deviceId);
    this.#due.delete(deviceId);
    this.#awaited.delete(deviceId);
  }

  /** Notes a retained message that the broker has replayed. */
  found(deviceId: string, config: string | undefined): void {
    const device = this.#obtain(deviceId);
    device.mayBeRetained = true;
    device.known ??= config;
    if (this.#isSwept) device.wanted ??= removed;
    this.#schedule(deviceId);
  }

  /** Removes the leftovers, now and whenever more are found. */
  sweep(): void {
    this.#isSwept = true;
    for (const [deviceId, { wanted }] of this.#devices) {
      if (wanted === undefined) this.remove(deviceId);
    }
  }

  pause(): void {
    this.#isPaused = true;
    this.isHomeAssistantOnline = false;
    this.#resumed.open();
  }

  /** Publishes everything again. Resolves when each device has had its turn, or at `pause`. */
  resume(): Promise<void> {
    this.#isPaused = false;
    this.#resumed = makeLatch();
    this.#awaited.clear();
    for (const deviceId of this.#devices.keys()) this.#awaited.add(deviceId);
    this.#republish();
    return this.#resumed.opened;
  }

  /** Publishes everything again, including the removals that Home Assistant may have missed. */
  homeAssistantStarted(): void {
    this.isHomeAssistantOnline = true;
    for (const [deviceId, config] of this.#tombstones) {
      const device = this.#obtain(deviceId);
      device.wanted ??= removed;
      device.revived = config;
    }
    this.#tombstones.clear();
    this.#republish();
  }

  #republish(): void {
    for (const [deviceId, device] of this.#devices) {
      device.sent = {};
      this.#due.add(deviceId);
    }
    this.#pump();
  }

  #obtain(deviceId: string): Device {
    const device = this.#devices.get(deviceId) ?? { wanted: undefined, sent: {} };
    this.#devices.set(deviceId, device);
    return device;
  }

  #schedule(deviceId: string): void {
    this.#due.add(deviceId);
    this.#pump();
  }

  #pump(): void {
    if (this.#isPaused) return;
    if (this.#awaited.size === 0) this.#resumed.open();
    for (const deviceId of this.#due) {
      if (this.#inFlight.size >= inFlightMax) return;
      if (this.#inFlight.has(deviceId)) continue;
      this.#due.delete(deviceId);
      this.#inFlight.add(deviceId);
      const resumed = this.#resumed;
      void this.#publish(deviceId, this.#obtain(deviceId))
        .catch(this.#failed)
        .finally(() => {
          this.#inFlight.delete(deviceId);
          if (resumed === this.#resumed) this.#awaited.delete(deviceId);
          this.#pump();
        });
    }
  }

  async #publish(deviceId: string, device: Device): Promise<void> {
    const { sent, revived, known } = device;
    device.mayBeRetained = true;
    const wanted: Partial<DeviceMessages> = device.wanted ?? { availability: "offline" };
    const acknowledgements: Promise<void>[] = [];
    const send = (part: keyof DeviceMessages, payload: string, retain: boolean): void => {
      const topic = this.#topics[part](deviceId);
      acknowledgements.push(this.#broker.publish(topic, encoder.encode(payload), { retain }));
    };
    if (revived !== undefined) send("config", revived, false);
    const previous = revived ?? known;
    const { config } = wanted;
    if (previous !== undefined && config !== undefined && previous !== config) {
      const removals = config === "" ? undefined : withRemovals(previous, config);
      if (removals !== undefined) send("config", removals, false);
      if (!this.isHomeAssistantOnline && (config === "" || removals !== undefined)) {
        this.#tombstones.set(deviceId, previous);
        evictOldest(this.#tombstones, tombstonesMax);
      }
    }
    // The config of a removed device goes first, or its templates would fail on the empty state.
    for (const part of config === "" ? parts.toReversed() : parts) {
      const payload = wanted[part];
      if (payload !== undefined && payload !== sent[part]) send(part, payload, true);
    }
    const results = await Promise.allSettled(acknowledgements);
    const failure = results.find((result) => result.status === "rejected");
    // A removal is tried again after a reconnect, but not if the broker has refused it.
    const isSettled = failure === undefined || this.#broker.isConnected;
    if (config === "" && isSettled && !this.#due.has(deviceId)) this.#devices.delete(deviceId);
    if (failure !== undefined) {
      device.sent = {};
      throw failure.reason;
    }
    Object.assign(sent, wanted);
    if (device.revived === revived) device.revived = undefined;
    if (config !== undefined) device.known = config || undefined;
  }
}

// Builds the discovery messages that remove entities from Home Assistant.

/**
 * Home Assistant keeps an entity that is merely missing from a new config. It removes the entity if
 * the config lists it with nothing but its platform.
 * @returns `next` with such stubs for the entities that only `previous` has; undefined if there are
 *   none.
 */
function withRemovals(previous: string, next: string): string | undefined {
  const kept = componentsIn(next);
  const stubs = Object.entries(componentsIn(previous)).flatMap(([id, component]) => {
    const platform = valueAt(component, ["platform"]);
    const isRemoved = typeof platform === "string" && !Object.hasOwn(kept, id);
    return isRemoved ? [[id, { platform }] as const] : [];
  });
  if (stubs.length === 0) return undefined;
  const components = { ...kept, ...Object.fromEntries(stubs) };
  // "as": `next` is a config of this announcer.
  return JSON.stringify({ ...(JSON.parse(next) as object), components });
}

/** A retained config may be anything. */
function componentsIn(config: string): object {
  try {
    const components = valueAt(parseBoundedJson(config), ["components"]);
    return typeof components === "object" && components !== null ? components : {};
  } catch {
    return {};
  }
}
