/**
 * Refuses posts that would publish a device's state for it. A device may post its own readings.
 *
 * With the routes for Tasmota or Shelly, every restored reading of their types counts as a
 * device's. With `?devices`, so does every restored key that begins with `tasmota/`, `shelly/` or
 * `ispindel/`.
 */

import type { State } from "../../core/state.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { fieldsOf } from "../catalog/device-states.ts";
import { fallbackTopic } from "../catalog/fallbacks.ts";
import { Problem } from "./problem.ts";

type Fields = Partial<Record<"entity" | "command" | "device" | "sensor" | "quantity", string>>;

const relayTopic = /^plexo\.devices\.(?:tasmota|shelly)\.Relay\.json$/;
const entityTopic = /^plexo\.devices\.(?:Reading|Flag|Text|Entity)\.json$/;
const probeTopic = /^plexo\.devices\.(?:tasmota|shelly)\.Reading\.json$/;
const keysMax = 10_000;
const decoder = new TextDecoder();

/** Whether only a device adapter publishes the topic, whatever the key. */
export function isOnlyReported(topic: string): boolean {
  return relayTopic.test(topic) || topic === fallbackTopic;
}

export class DeviceStates {
  readonly #plexus: Plexus;
  readonly #states: ReadonlyMap<string, State<Uint8Array>>;
  /** By topic and key: the readings that came by HTTP. The sender's id may also be an adapter's. */
  readonly #posted = new Map<string, true>();

  constructor(plexus: Plexus, states: ReadonlyMap<string, State<Uint8Array>>) {
    this.#plexus = plexus;
    this.#states = states;
  }

  covers(topic: string): boolean {
    return isOnlyReported(topic) || entityTopic.test(topic) || probeTopic.test(topic);
  }

  /** @throws {Problem} (rejects) if the value takes a command, or an adapter reports its key. */
  async check(topic: string, payload: Uint8Array, givenKey: string | undefined): Promise<void> {
    if (isOnlyReported(topic))
      throw refusal(topic, relayTopic.test(topic) ? "SetRelay" : undefined);
    await this.#states.get(topic)?.ready;
    const { entity = "", command, device, sensor, quantity } = fieldsIn(payload);
    const ownKey = entityTopic.test(topic) ? entity : `${device}/${sensor}/${quantity}`;
    // A typed subscriber computes the key from the value, whatever the post gives.
    const keys = [ownKey, givenKey ?? ownKey];
    for (const key of keys) {
      const entry = this.#states.get(topic)?.entry(key);
      const taken = (entry && fieldsIn(entry.value).command) ?? command;
      if (taken !== undefined || this.#belongsToAnother(topic, key)) throw refusal(topic, taken);
    }
    for (const key of keys) evictOldest(this.#posted.set(`${topic} ${key}`, true), keysMax);
  }

  /** A key stays with a publisher that has gone. A restored value may be an earlier post. */
  #belongsToAnother(topic: string, key: string): boolean {
    const entries = this.#states.get(topic)?.all(key) ?? [];
    if (entries.length === 0 || this.#posted.has(`${topic} ${key}`)) return false;
    return (
      entries.some(({ stale }) => stale?.reason !== "restored") ||
      this.#plexus.internals.host
        .ganglia()
        .some(({ ganglion }) => ganglion.hasDeviceKey?.(topic, key))
    );
  }
}

function fieldsIn(payload: Uint8Array): Fields {
  return fieldsOf(decoder.decode(payload));
}

function refusal(topic: string, command: string | undefined): Problem {
  const advice =
    command === undefined
      ? "it takes no command"
      : `to change it, post to /topics/${topic.replace(/\w+\.json$/, "")}${command}.json`;
  return new Problem(409, "conflict", `only its device reports this state; ${advice}`);
}
