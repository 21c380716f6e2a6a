/**
 * What the clients that follow a type, and may also write it, have declared. No other program learns of it.
 *
 * They stop counting once `--types`, a publishing client or a plexus has declared the type, even if
 * that program ends.
 */
import type { SchemaText } from "../../codec/schema.ts";
import type { TypeListener } from "../../inspect/network/network.ts";
import { computedKeys } from "../../protocol/client/frames.ts";
import { idleListener } from "./declared-types.ts";

/** Clients with equal declarations pass the same object. */
export interface FollowedType {
  readonly topic: string;
  readonly schema?: SchemaText | undefined;
  readonly keep?: true | string | undefined;
  readonly isDurable?: boolean | undefined;
}

/** Each version checks every write, so later ones do not count. */
const versionsMax = 8;

export class Followers {
  /** By topic, the number of states and subscriptions of each version. */
  readonly #counts = new Map<string, Map<FollowedType, number>>();

  get topics(): Iterable<string> {
    return this.#counts.keys();
  }

  /** @returns Whether a version has come or gone. */
  count(type: FollowedType, change: 1 | -1): boolean {
    const counts = this.#counts.get(type.topic) ?? new Map<FollowedType, number>();
    const { size } = counts;
    const count = (counts.get(type) ?? 0) + change;
    if (count > 0) counts.set(type, count);
    else counts.delete(type);
    if (counts.size > 0) this.#counts.set(type.topic, counts);
    else this.#counts.delete(type.topic);
    return counts.size !== size;
  }

  /** One for each version, the oldest first. */
  listenersOf(topic: string): TypeListener[] {
    return [...(this.#counts.get(topic)?.keys() ?? [])].slice(0, versionsMax).map(listenerOf);
  }
}

/** A follower's `staleAfterMs` stays its own. */
function listenerOf({ schema, keep, isDurable = false }: FollowedType): TypeListener {
  const keyField = keep === true || keep === computedKeys ? undefined : keep;
  const kept = keep !== undefined && { hasKeys: keep !== true, keyField, isDurable, keyCount: 0 };
  return { ...idleListener, schema, kept };
}
