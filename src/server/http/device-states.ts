/**
 * Refuses posts that would publish a device's state for it. A device may post its own readings.
 *
 * With `?devices`, every restored key that begins with `tasmota/`, `shelly/` or `ispindel/` counts as
 * a device's.
 */

import type { State } from "../../core/state.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { fieldsOf } from "../catalog/device-states.ts";
import { fallbackTopic } from "../catalog/fallbacks.ts";
import { Problem } from "./problem.ts";

type Fields = Partial<Record<"entity" | "command", string>>;

const entityTopic = /^plexo\.devices\.(?:Reading|Flag|Text|Entity)\.json$/;
const keysMax = 10_000;
const decoder = new TextDecoder();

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
    return topic === fallbackTopic || entityTopic.test(topic);
  }

  /** @throws {Problem} (rejects) if the value takes a command, or an adapter reports its key. */
  async check(topic: string, payload: Uint8Array, givenKey: string | undefined): Promise<void> {
    if (topic === fallbackTopic) throw refusal(undefined);
    await this.#states.get(topic)?.ready;
    const { entity = "", command } = fieldsIn(payload);
    // A typed subscriber computes the key from the value, whatever the post gives.
    const keys = [entity, givenKey ?? entity];
    for (const key of keys) {
      const entry = this.#states.get(topic)?.entry(key);
      const taken = (entry && fieldsIn(entry.value).command) ?? command;
      if (taken !== undefined || this.#belongsToAnother(topic, key)) throw refusal(taken);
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

function refusal(command: string | undefined): Problem {
  const advice =
    command === undefined
      ? "it takes no command"
      : `to change it, post to /topics/plexo.devices.${command}.json`;
  return new Problem(409, "conflict", `only its device reports this state; ${advice}`);
}
