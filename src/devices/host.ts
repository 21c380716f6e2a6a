/** The interfaces between a device adapter and the MQTT transport that runs it. */
import type { DropReason, Incident } from "../core/incident.ts";
import type { LocalSender } from "../core/local-sender.ts";
import type { Wait } from "../util/waiting/wait.ts";

export interface BrokerMessage {
  readonly topic: string;
  /** Owns its bytes. */
  readonly payload: Uint8Array;
  /** True if the broker has replayed it for a new subscription. False for live messages. */
  readonly isReplay: boolean;
}

export interface BrokerSubscription {
  /** Resolves when the retained messages have first arrived, or when the subscription is refused or closed. */
  readonly ready: Promise<void>;
  close(): void;
}

/** Plain MQTT topics on a connection that is restored by itself. Works with 3.1.1 too. */
export interface Broker {
  readonly isConnected: boolean;
  /**
   * Subscribes at QoS 0, now and after each reconnect, and so gets the retained messages each time.
   * A listener gets each message once, even if filters overlap. It must not throw.
   * @param parts Narrower filters, which are read one by one if the broker drops retained messages.
   */
  subscribe(
    filter: string,
    listener: (message: BrokerMessage) => void,
    parts?: readonly string[],
  ): BrokerSubscription;
  /**
   * Publishes at QoS 1, and resolves at the broker's acknowledgement. The queue is bounded.
   * @throws {TransportError} (rejects) if the broker refuses, is not connected, or the queue is full.
   */
  publish(
    topic: string,
    payload: Uint8Array,
    options?: { readonly retain?: boolean },
  ): Promise<void>;
  /** Calls the listener when the connection is made or lost. Returns a function that ends this. */
  onConnection(listener: (isConnected: boolean) => void): () => void;
}

export interface DeviceHost {
  readonly broker: Broker;
  readonly sender: LocalSender;
  /** The silence limit of other adapters, and the functions to call when it changes. */
  readonly others?: { staleAfterMs: number; readonly watchers: Set<() => void> };
  /** Counts a device's message in the ganglion's statistics. With a cause, also reports an incident. */
  dropped(reason: DropReason, cause?: Error): void;
  report(incident: Incident): void;
}

/** Started when the ganglion joins a plexus, and stopped when it leaves or closes. */
export type DeviceAdapter = (host: DeviceHost) => RunningAdapter;

export interface RunningAdapter {
  /** Resolves when its first subscriptions are in effect. */
  readonly ready: Promise<void>;
  /** Whether the key is that of one of its devices. */
  reports?(topic: string, key: string): boolean;
  /** Sends its last commands, before the ganglion closes. */
  drain?(): Wait;
  close(): void;
}
