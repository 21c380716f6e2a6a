/**
 * Applies a bucket's delete markers to the values of senders.
 *
 * A stream stores values, but not withdrawals. After an outage it therefore delivers values that have
 * been withdrawn meanwhile. A running sender corrects that itself, but one that has ended cannot.
 */
import type { Impulse } from "../../core/impulse.ts";
import type { PlexusId } from "../../protocol/kept/control-messages.ts";
import type { SubscriberView } from "../../protocol/kept/subscriber-view.ts";
import { skewMsMax, versionOf } from "../../protocol/kept/version.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";

/** Beyond this many deleted keys, the oldest is forgotten. */
const markersMax = 10_000;

/** See `TopicSubscriber.confirmationCountOf`. */
export type ConfirmationCounter = (sender: PlexusId) => number | undefined;

export class DeleteMarkers {
  readonly #view: SubscriberView<unknown>;
  readonly #confirmationCountOf: ConfirmationCounter;
  /** When the marker of each deleted key was stored, by the server's clock. */
  readonly #storedAtMs = new Map<string, number>();
  /** The values that precede a marker, each with the confirmation count that its sender had then. */
  readonly #doubted = new WeakMap<ViewedValue<unknown>, number>();

  constructor(view: SubscriberView<unknown>, confirmationCountOf: ConfirmationCounter) {
    this.#view = view;
    this.#confirmationCountOf = confirmationCountOf;
  }

  /** See `StoreWatcher.markerAdded`. */
  add(key: string, storedAt: Date): void {
    this.#storedAtMs.delete(key);
    evictOldest(this.#storedAtMs.set(key, storedAt.getTime()), markersMax);
    for (const value of [...this.#view.all(key)]) this.#doubt(value);
  }

  /** The bucket has a value for this key again. */
  delete(key: string): void {
    this.#storedAtMs.delete(key);
  }

  /** Call it when the view has taken the value of a message. */
  messageArrived(key: string, sender: PlexusId, impulse: Impulse): void {
    const markerMs = this.#storedAtMs.get(key);
    if (markerMs === undefined || !precedes(impulse, markerMs)) return;
    const value = this.#view.find(key, sender);
    if (value !== undefined) this.#doubt(value);
  }

  /** Removes the values that a stale sender has not confirmed since their markers. */
  senderLost(sender: PlexusId): void {
    if (this.#storedAtMs.size === 0) return;
    const count = this.#confirmationCountOf(sender) ?? 0;
    for (const value of this.#view.valuesOf(sender)) {
      if (this.#storedAtMs.has(value.key) && this.#doubted.get(value) === count) this.#evict(value);
    }
  }

  /** A running sender keeps its value for now, because the marker may be that of another. */
  #doubt(value: ViewedValue<unknown>): void {
    if (value.sender === undefined) return;
    const count = this.#confirmationCountOf(value.sender);
    if (count === undefined || value.doubts.sender !== undefined) this.#evict(value);
    else this.#doubted.set(value, count);
  }

  #evict(value: ViewedValue<unknown>): void {
    this.#view.conflicts?.supersede(value.key, (each) => each === value);
  }
}

/** A marker that closely follows a message can be stored first. Only then does the sender's clock count. */
function precedes(impulse: Impulse, markerMs: number): boolean {
  const storedAtMs = impulse.delivery?.storedAt.getTime() ?? Number.POSITIVE_INFINITY;
  const sentAtMs = Math.floor((versionOf(impulse) ?? Number.POSITIVE_INFINITY) / 1_000);
  return storedAtMs <= markerMs + (sentAtMs <= markerMs ? skewMsMax : 0);
}
