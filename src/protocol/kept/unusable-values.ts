/**
 * The values that have arrived but cannot be used, until their senders replace or withdraw them. Only
 * their timing is known. They make the values that they have replaced stale.
 *
 * One that follows a delayed snapshot can seem later than it is. If its sender then ends, the other
 * values of its key stay `unreadable` until a newer one arrives.
 */
import type { PlexusId } from "./control-messages.ts";
import { isLater } from "./version.ts";
import type { HeldValue } from "./viewed-value.ts";

/** Of how many senders the unusable values of one key are remembered. */
const sendersPerKeyMax = 8;

type Value = HeldValue<unknown>;

const none: readonly Value[] = [];

export class UnusableValues {
  readonly #byKey = new Map<string, readonly Value[]>();
  readonly #keysMax: number;
  readonly #dropped: (value: Value) => void;

  /** @param keysMax Beyond this many keys, the values of the oldest are dropped. */
  constructor(keysMax: number, dropped: (value: Value) => void) {
    this.#keysMax = keysMax;
    this.#dropped = dropped;
  }

  get isEmpty(): boolean {
    return this.#byKey.size === 0;
  }

  of(key: string): readonly Value[] {
    return this.#byKey.size === 0 ? none : (this.#byKey.get(key) ?? none);
  }

  ofSender(sender: PlexusId): Value[] {
    return [...this.#byKey.values()].flat().filter((each) => each.sender === sender);
  }

  add(value: Value): void {
    const values = [...this.of(value.key), value];
    this.#set(value.key, values.slice(-sendersPerKeyMax));
    const [oldest] = this.#byKey.keys();
    if (oldest !== undefined && this.#byKey.size > this.#keysMax) this.#set(oldest, none);
  }

  /** Drops a sender's values of a key, up to this number. */
  drop(key: string, sender: PlexusId | undefined, upTo: number): void {
    const values = this.of(key);
    if (values.length === 0) return;
    this.#set(
      key,
      values.filter((each) => each.sender !== sender || each.sequence > upTo),
    );
  }

  /** An abandoned value has no sender that could replace or withdraw it, so any later value ends it. */
  dropAbandonedBefore(value: Value): void {
    const values = this.of(value.key);
    if (values.length === 0) return;
    this.#set(
      value.key,
      values.filter((each) => !each.details.isAbandoned || isLater(each, value)),
    );
  }

  #set(key: string, values: readonly Value[]): void {
    for (const each of this.of(key)) if (!values.includes(each)) this.#dropped(each);
    if (values.length === 0) this.#byKey.delete(key);
    else this.#byKey.set(key, values);
  }
}
