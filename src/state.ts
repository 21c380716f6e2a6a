/** State (plain term: live table): the kept values of a neuron, as this process knows them. */

import { checkFunction, wrongArgument } from "./checks/given.ts";
import { UsageError } from "./errors.ts";
import type { Neuron } from "./neuron.ts";
import type { Subscription } from "./subscription.ts";
import { stoppable } from "./waiting/stoppable.ts";

/** A kept value of one sender. */
export interface StateEntry<T> {
  readonly key: string;
  readonly value: T;
  /**
   * True if it may be out of date: its sender has closed, or has not been heard for some seconds.
   */
  readonly isStale: boolean;
  /**
   * The plexus that sent it, as in `impulse.id.origin`, in hexadecimal. Undefined if its message had
   * no id, like those of foreign programs.
   */
  readonly sender: string | undefined;
  /**
   * True if it comes from a NATS stream and its sender has not been heard, and so may be gone. Such a
   * value is always stale.
   */
  readonly isStored: boolean;
}

/** A change of a key: what `entry` returns for it now, or that it was withdrawn. */
export type StateChange<T> =
  | (StateEntry<T> & { readonly isWithdrawn: false })
  | {
      readonly key: string;
      readonly value: undefined;
      readonly isStale: false;
      readonly sender: undefined;
      readonly isStored: false;
      /** Nobody keeps a value of this key any more. */
      readonly isWithdrawn: true;
    };

/** What `State.ready` resolves with. */
export interface StateReadiness {
  /**
   * False if values may be missing, because a transport cannot know who is there, as with NATS, or
   * because some plexuses did not answer.
   */
  readonly isComplete: boolean;
  /** How many plexuses did not answer within two seconds. */
  readonly missingCount: number;
}

/** @internal What has to be known of a neuron. */
export type KeyedNeuron = Pick<Neuron, "name" | "hasKeys">;

/** @internal An entry as a plexus has it. */
export type SourceEntry<T> = Omit<StateEntry<T>, "isStored"> & { readonly isStored?: true };

/** @internal What a state needs of its plexus. */
export interface StateSource<T> {
  readonly ready: Promise<StateReadiness>;
  readonly keys: Iterable<string>;
  readonly keyCount: number;
  current(key: string): SourceEntry<T> | undefined;
  all(key: string): readonly SourceEntry<T>[];
  /**
   * Calls `changed` with each key whose values change.
   * @param tellsAll Whether to begin with the existing keys.
   */
  watch(changed: (key: string) => unknown, tellsAll?: boolean): Subscription;
  close(): void;
}

/**
 * The last value of each key of a neuron with `keep`, whoever sent it, and whenever. It follows all
 * changes until you close it.
 *
 * ```ts
 * const doors = plexus.state(Door);
 * await doors.ready;
 * doors.get("front");
 * doors.on("change", ({ key, value, isStale }) => show(key, value, isStale));
 * ```
 */
export class State<T> implements AsyncIterable<StateChange<T>>, Disposable {
  readonly #neuron: KeyedNeuron;
  readonly #source: StateSource<T>;

  /** @internal Made by `Plexus.state`. */
  constructor(neuron: KeyedNeuron, source: StateSource<T>) {
    this.#neuron = neuron;
    this.#source = source;
  }

  /**
   * Resolves when all values that are kept anywhere have arrived, even if there are none. Rejects
   * only if the plexus, or this state, is closed first.
   */
  get ready(): Promise<StateReadiness> {
    return this.#source.ready;
  }

  /** The number of keys. */
  get size(): number {
    return this.#source.keyCount;
  }

  keys(): IterableIterator<string> {
    return [...this.#source.keys].values();
  }

  /**
   * The newest value of a key, from a living sender if there is one.
   * @param key Not for a neuron with `keep: true`, which has one value.
   * @throws {UsageError} if the key is missing, or given for a neuron without keys.
   */
  get(key?: string): T | undefined {
    return this.#source.current(checkedKey("get", this.#neuron, key))?.value;
  }

  /** The same with its sender, and whether it can still be relied on. */
  entry(key?: string): StateEntry<T> | undefined {
    const entry = this.#source.current(checkedKey("entry", this.#neuron, key));
    return entry && copyOf(entry);
  }

  /** The values of a key from all senders, newest last. */
  all(key?: string): readonly StateEntry<T>[] {
    return this.#source.all(checkedKey("all", this.#neuron, key)).map(copyOf);
  }

  /** What `entry` returns for each key. */
  *entries(): IterableIterator<StateEntry<T>> {
    for (const key of this.keys()) {
      const entry = this.entry(key);
      if (entry !== undefined) yield entry;
    }
  }

  /**
   * Calls `listener` whenever a value appears, disappears, or becomes stale or certain again. If a key
   * has several senders, that may change only what `all` returns.
   */
  on(event: "change", listener: (change: StateChange<T>) => unknown): Subscription {
    // The type allows no other event, but a program may not have been checked.
    if ((event as string) !== "change") {
      throw wrongArgument("the event given to on", event, '"change"');
    }
    checkFunction('the listener given to on("change")', listener);
    return this.#source.watch((key) => listener(this.#changeOf(key)));
  }

  /**
   * Yields all existing values, and then each change. If you are slower than the changes, you get the
   * last one of each key.
   */
  [Symbol.asyncIterator](): AsyncIterator<StateChange<T>> {
    return stoppable((stop) => this.#changes(stop));
  }

  async *#changes(stop: AbortSignal): AsyncGenerator<StateChange<T>, void, undefined> {
    const changed = new Set(this.#source.keys);
    let wake = (): void => {};
    const subscription = this.#source.watch((key) => {
      // A key that changes again moves behind the others.
      changed.delete(key);
      changed.add(key);
      wake();
    });
    stop.addEventListener("abort", () => subscription.unsubscribe());
    let isOver = stop.aborted;
    void subscription.ended.then(() => {
      isOver = true;
      wake();
    });
    try {
      for (;;) {
        for (const key of changed) {
          changed.delete(key);
          yield this.#changeOf(key);
        }
        if (isOver) return;
        // Nothing can change between the loop and this line.
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    } finally {
      subscription.unsubscribe();
    }
  }

  /** Stops following. What is known stays readable, but no longer changes. */
  close(): void {
    this.#source.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #changeOf(key: string): StateChange<T> {
    const entry = this.#source.current(key);
    if (entry !== undefined) return { ...copyOf(entry), isWithdrawn: false };
    const nothing = {
      value: undefined,
      isStale: false,
      sender: undefined,
      isStored: false,
    } as const;
    return { key, ...nothing, isWithdrawn: true };
  }
}

/**
 * @internal Returns the key by which a value is kept.
 * @throws {UsageError} unless there is one exactly if the neuron has keys, or if it is not a string,
 *   such as the number from which `keep` made one.
 */
export function checkedKey(
  call: string,
  { name: topic, hasKeys }: KeyedNeuron,
  key: string | undefined,
): string {
  if (key !== undefined && typeof key !== "string") {
    throw wrongArgument(`the key given to ${call}`, key, "a string");
  }
  if (hasKeys === (key !== undefined) || key === "") return key ?? "";
  const text = hasKeys
    ? `${call} needs a key: ${topic} has a value for each; give the text that keep returns`
    : `${call} was given the key ${JSON.stringify(key)}, but ${topic} has one value and no keys; leave it out`;
  throw new UsageError(text, { details: { topic, key } });
}

/** A copy, because the entry itself changes when it becomes stale. */
function copyOf<T>({ key, value, isStale, sender, isStored }: SourceEntry<T>): StateEntry<T> {
  return { key, value, isStale, sender, isStored: isStored === true };
}
