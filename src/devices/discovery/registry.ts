/** The table of entities: applies new, changed and removed configs, within the limits. */

import { CoalescedImmediate } from "../../io/immediate.ts";
import { CodecError, UsageError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { DeviceHost } from "../host.ts";
import { type Component, componentsOf } from "./config.ts";
import { type Definition, type DeviceInfo, define } from "./definition.ts";
import { type EntityHost, TrackedEntity } from "./entity.ts";
import { configsLengthMax, descriptionsLengthMax, entitiesMax, topicsMax } from "./limits.ts";
import { Presses } from "./presses.ts";
import { TemplateCache } from "./template/cache.ts";
import { quoted } from "./template/values.ts";
import { Topics } from "./topics.ts";

interface Config {
  readonly text: string;
  /** Those of its entities, each with the key of its component. */
  readonly keys: ReadonlyMap<string, string>;
  /** False if a limit has kept an entity out, so that the same text is worth another try. */
  readonly isComplete: boolean;
}

/** One config may describe a device, and the others give only its id. */
interface Device {
  info: DeviceInfo;
  readonly entities: Set<TrackedEntity>;
}

export class Registry implements EntityHost {
  readonly host: DeviceHost;
  readonly topics: Topics;
  readonly staleAfterMs: number;
  isPlexusClosed = false;
  readonly #templates: TemplateCache;
  /** Only those that have entities, by their path. */
  readonly #configs = new Map<string, Config>();
  readonly #entities = new Map<string, TrackedEntity>();
  readonly #presses: Presses;
  /** By entity: ends the subscriptions to its inputs and events. */
  readonly #unlisten = new Map<string, readonly (() => void)[]>();
  readonly #devices = new Map<string, Device>();
  /** Entities that wait for their retained messages, so that each appears once, with its value. */
  readonly #held = new Set<TrackedEntity>();
  readonly #changed = new Set<TrackedEntity>();
  readonly #refresh = new CoalescedImmediate(() => this.#refreshChanged());
  #releasing: Promise<void> | undefined;
  #configsLength = 0;
  #descriptionsLength = 0;

  constructor(host: DeviceHost, prefix: string, staleAfterMs: number) {
    this.staleAfterMs = staleAfterMs;
    this.host = host;
    this.topics = new Topics(host, prefix);
    this.#presses = new Presses(host, (definition) => this.deviceOf(definition));
    this.#templates = new TemplateCache((error) => host.dropped("undecodable", error));
  }

  get(key: string): TrackedEntity | undefined {
    return this.#entities.get(key);
  }

  /**
   * A malformed config leaves the previous one in effect.
   * @param path The discovery topic without the prefix and `/config`.
   */
  configure(path: string, text: string): void {
    const old = this.#configs.get(path);
    if (old?.text === text && old.isComplete) {
      for (const key of old.keys.keys()) this.#entities.get(key)?.confirm();
      return;
    }
    let components: readonly Component[];
    try {
      components = componentsOf(path, text);
    } catch (cause) {
      this.#reportMalformed(path, cause);
      return;
    }
    const otherLength = this.#configsLength - (old?.text.length ?? 0);
    if (components.length > 0 && otherLength + text.length > configsLengthMax) {
      this.#reportLimit(path, `${configsLengthMax} characters of configs`);
      return;
    }
    const keys = new Map<string, string>();
    const definitions = new Map<string, Definition>();
    for (const component of components) {
      const given = this.#define(component);
      // An invalid component keeps its entities.
      for (const [key, owner] of given ? [] : (old?.keys ?? [])) {
        if (owner === component.key) keys.set(key, owner);
      }
      for (const definition of given ?? []) {
        const key = definition.description.entity;
        if (keys.has(key)) this.#reportMalformed(key, "two entities have this key");
        keys.set(key, component.key);
        definitions.set(key, definition);
      }
    }
    for (const key of old?.keys.keys() ?? []) if (!keys.has(key)) this.#remove(key);
    const refused = [...definitions.values()].filter((definition) => !this.#apply(definition));
    for (const key of keys.keys()) if (!this.#entities.has(key)) keys.delete(key);
    if (keys.size > 0) this.#configs.set(path, { text, keys, isComplete: refused.length === 0 });
    else this.#configs.delete(path);
    this.#configsLength = otherLength + (keys.size > 0 ? text.length : 0);
  }

  /** Resolves when the plexus has all entities so far. */
  async settled(): Promise<void> {
    // The running round may have begun before the last entity was added.
    await this.#releasing;
    await this.#releasing;
  }

  connectionChanged(isConnected: boolean): void {
    if (!isConnected) this.topics.forgetMessages();
    for (const entity of this.#entities.values()) {
      if (isConnected) this.#hold(entity);
      else entity.connectionLost();
    }
  }

  deviceOf({ device }: Definition): DeviceInfo {
    return this.#devices.get(device.deviceId ?? "")?.info ?? device;
  }

  siblingsOf({ device }: Definition): Iterable<TrackedEntity> {
    return this.#devices.get(device.deviceId ?? "")?.entities ?? [];
  }

  changed(entity: TrackedEntity): void {
    this.#changed.add(entity);
    this.#refresh.schedule();
  }

  /** The values stay in the plexus, as stale. */
  close(): void {
    this.topics.close();
    for (const entity of this.#entities.values()) {
      entity.connectionLost();
      entity.close();
    }
    for (const key of this.#entities.keys()) this.#listen(key);
    this.#entities.clear();
    this.#held.clear();
    this.#changed.clear();
    this.#refresh.cancel();
  }

  /** Returns undefined if the component is invalid. */
  #define(component: Component): readonly Definition[] | undefined {
    try {
      const given = component.read();
      return given ? define(component.key, given.platform, given.options, this.#templates) : [];
    } catch (cause) {
      this.#reportMalformed(component.key, cause);
      return undefined;
    }
  }

  /** Returns false if a limit keeps the entity out. */
  #apply(definition: Definition): boolean {
    const key = definition.description.entity;
    let entity = this.#entities.get(key);
    const growth = lengthOf(definition) - (entity ? lengthOf(entity.definition) : 0);
    const limit = this.#exceededLimit(definition, entity === undefined, growth);
    if (limit !== undefined) {
      this.#reportLimit(key, limit);
      return false;
    }
    this.#descriptionsLength += growth;
    this.#listen(key, definition);
    if (entity === undefined) {
      entity = new TrackedEntity(this, definition);
      this.#entities.set(key, entity);
    } else {
      if (entity.definition.device.deviceId !== definition.device.deviceId)
        this.#leaveDevice(entity);
      entity.redefine(definition);
    }
    this.#joinDevice(entity);
    this.#hold(entity);
    return true;
  }

  /** Replaces the subscriptions to an entity's inputs and events. */
  #listen(key: string, definition?: Definition): void {
    const old = this.#unlisten.get(key) ?? [];
    const added = (definition?.inputs ?? []).map((input) =>
      this.topics.listen(input.topic, (payload) => {
        try {
          if (!payload.arrival.isSuperseded) input.read(payload);
        } catch {
          // An entity has this topic as its state, and reports the message.
        }
      }),
    );
    if (definition?.event) {
      added.push(
        this.topics.listen(definition.event.topic, (payload, isNews) => {
          if (isNews) this.#presses.receive(definition, payload);
        }),
      );
    }
    if (added.length > 0) this.#unlisten.set(key, added);
    else this.#unlisten.delete(key);
    for (const unlisten of old) unlisten();
  }

  #exceededLimit(
    { state, otherStates, inputs, event, availability }: Definition,
    isNew: boolean,
    growth: number,
  ): string | undefined {
    if (isNew && this.#entities.size >= entitiesMax) return `${entitiesMax} entities`;
    if (this.#descriptionsLength + growth > descriptionsLengthMax) {
      return `${descriptionsLengthMax} characters of descriptions`;
    }
    const filters = [...availability, ...inputs, ...otherStates, state, event].flatMap(
      (source) => source?.topic ?? [],
    );
    return this.topics.hasRoomFor(filters) ? undefined : `${topicsMax} topics`;
  }

  #remove(key: string): void {
    const entity = this.#entities.get(key);
    if (entity === undefined) return;
    this.#entities.delete(key);
    this.#listen(key);
    this.#held.delete(entity);
    this.#changed.delete(entity);
    this.#descriptionsLength -= lengthOf(entity.definition);
    this.#leaveDevice(entity);
    entity.close();
    entity.withdraw();
  }

  #joinDevice(entity: TrackedEntity): void {
    const given = entity.definition.device;
    if (!given.deviceId) return;
    const device = this.#devices.get(given.deviceId) ?? { info: given, entities: new Set() };
    this.#devices.set(given.deviceId, device);
    device.entities.add(entity);
    const { info } = device;
    const fields = ["device", "manufacturer", "model"] as const;
    for (const field of fields.filter((each) => (given[each] ?? info[each]) !== info[each])) {
      device.info = { ...device.info, [field]: given[field] };
    }
    if (device.info !== info) for (const each of device.entities) each.outdate();
  }

  #leaveDevice(entity: TrackedEntity): void {
    const { deviceId = "" } = entity.definition.device;
    const entities = this.#devices.get(deviceId)?.entities;
    entities?.delete(entity);
    if (entities?.size === 0) this.#devices.delete(deviceId);
  }

  #hold(entity: TrackedEntity): void {
    this.#held.add(entity);
    this.#releasing ??= this.#release();
  }

  async #release(): Promise<void> {
    const entities = [...this.#held];
    await this.topics.replayed();
    for (const entity of entities) if (this.#held.delete(entity)) entity.refresh();
    this.#releasing = this.#held.size > 0 ? this.#release() : undefined;
  }

  #refreshChanged(): void {
    const entities = [...this.#changed];
    for (const entity of entities) {
      if (this.#changed.delete(entity) && !this.#held.has(entity)) entity.refresh();
    }
  }

  #reportMalformed(entity: string, cause: unknown): void {
    const message = because(`the discovery config of ${quoted(entity)} is invalid`, cause);
    this.host.dropped("malformed", new CodecError(message, { details: { entity } }));
  }

  #reportLimit(entity: string, limit: string): void {
    const message = `${entity} is left out, because discovery is limited to ${limit}`;
    this.host.dropped("topic-limit", new UsageError(message, { details: { entity } }));
  }
}

function lengthOf({ description, device }: Definition): number {
  return JSON.stringify([description, device]).length;
}
