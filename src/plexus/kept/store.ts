/** The interface between a plexus and the local store of its durable values. */
import type { Neuron } from "../../neuron.ts";
import type { KeptValue } from "../../protocol/kept/control-messages.ts";

/** Where a plexus stores its durable values; see `fileStore` in `plexo/store`. */
export interface Store {
  /** Where the values are, such as the path of a directory. */
  readonly location: string;
  /** @internal Restores all values before it returns. @throws {StoreError | UsageError} */
  open(host: StoreHost): OpenStore;
}

/** @internal A value without its sequence number. */
export type StoredMessage = Pick<KeptValue, "payload" | "fields">;

/** @internal What a store needs from its plexus. */
export interface StoreHost {
  /** False if the plexus's filters exclude the topic. */
  carries(topic: string): boolean;
  /**
   * Makes the plexus the sender of a value, without sending a message.
   * @throws {UsageError} if the last-value cache is full.
   */
  restore(topic: string, key: string, message: StoredMessage, ageMs: number): void;
  /** Undoes `restore`. */
  remove(topic: string, key: string): void;
  report(what: string, cause: unknown, topic?: string): void;
}

/** @internal A failed write is reported, and rejects a promise that the caller need not handle. */
export interface OpenStore {
  /**
   * Resolves when the value is stored.
   * @param id The id of its message, which identifies the value across restarts.
   */
  put(topic: string, key: string, message: StoredMessage, id: string): Promise<void>;
  delete(topic: string, key: string): void;
  /** Checks the restored values of a topic against its neuron, once that is known. */
  check(neuron: Neuron): void;
  flush(): Promise<void>;
  close(): Promise<void>;
}

/** @internal The `durableId` of a message. */
export function durableIdOf(sender: string | undefined, sequence: number): string {
  return `${sender}.${sequence}`;
}
