/** The interface between a plexus and the local store of its durable values. */
import type { Neuron } from "../../core/neuron.ts";
import type { KeptValue } from "../../protocol/kept/control-messages.ts";

/** Where a plexus stores its durable values; see `fileStore` in `plexo/store`. */
export interface Store {
  /** Where the values are, such as the path of a directory. */
  readonly location: string;
  /** @internal @throws {StoreError} */
  open(host: StoreHost): OpenStore;
}

/** @internal A value without its sequence number. */
export type StoredMessage = Pick<KeptValue, "payload" | "fields">;

/** @internal What a store needs from its plexus. */
export interface StoreHost {
  /** False if the plexus's filters exclude the topic. */
  carries(topic: string): boolean;
  /** Makes the plexus the sender of a value, without sending a message, even beyond its limits. */
  restore(topic: string, key: string, message: StoredMessage, ageMs: number): void;
  /** Undoes `restore`. */
  remove(topic: string, key: string): void;
  report(what: string, cause: unknown, topic?: string): void;
}

/** @internal A failed write is reported, and rejects a promise that the caller need not handle. */
export interface OpenStore {
  /** The same in every run, so that subscribers recognise a restarted sender. */
  readonly id: string;
  /** Passes all values to `StoreHost.restore`. @throws {StoreError} */
  restore(): void;
  /**
   * Resolves when the value is stored.
   * @param id The id of its message, which identifies the value across restarts.
   */
  put(topic: string, key: string, message: StoredMessage, id: string): Promise<void>;
  delete(topic: string, key: string): void;
  /** Stores that a server lacks the last change to a key, until the promise resolves. */
  noteUntilConfirmed(topic: string, key: string, confirmation: Promise<void>): void;
  /** The keys whose last change no server has confirmed. */
  unconfirmed(): readonly (readonly [topic: string, key: string])[];
  /** Checks the restored values of a topic against its neuron, once that is known. */
  check(neuron: Neuron): void;
  flush(): Promise<void>;
  close(): Promise<void>;
}

/** @internal The `durableId` of a message. */
export function durableIdOf(sender: string | undefined, sequence: number): string {
  return `${sender}.${sequence}`;
}
