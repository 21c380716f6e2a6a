/**
 * Applies a bucket's delete markers to the values of senders.
 *
 * A stream stores values, but not withdrawals. After an outage it therefore delivers values that have
 * been withdrawn meanwhile. A running sender corrects that itself, but one that has ended cannot.
 *
 * Any later marker counts, even another program's. A program's marker spares the site's setting.
 */
import type { Marker } from "../../core/server-store.ts";
import type { PlexusId } from "../../protocol/kept/control-messages.ts";
import type { SubscriberView } from "../../protocol/kept/subscriber-view.ts";
import type { MessageId } from "../../protocol/kept/topic-subscriber.ts";
import { skewMsMax } from "../../protocol/kept/version.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { durableIdOf } from "./store.ts";

/** Beyond this many deleted keys, or evicted values, the oldest is forgotten. */
const markersMax = 10_000;

/** See `TopicSubscriber.confirmationCountOf`. */
export type ConfirmationCounter = (sender: PlexusId) => number;

export class DeleteMarkers {
  readonly #view: SubscriberView<unknown>;
  readonly #confirmationCountOf: ConfirmationCounter;
  readonly #byKey = new Map<string, Marker>();
  /** The values that precede a marker, each with the confirmation count that its sender had then. */
  readonly #doubted = new WeakMap<ViewedValue<unknown>, number>();
  readonly #evictedIds = new Set<string>();

  constructor(view: SubscriberView<unknown>, confirmationCountOf: ConfirmationCounter) {
    this.#view = view;
    this.#confirmationCountOf = confirmationCountOf;
  }

  /** See `StoreWatcher.markerAdded`. */
  add(key: string, marker: Marker): void {
    this.#byKey.delete(key);
    evictOldest(this.#byKey.set(key, marker), markersMax);
    for (const value of [...this.#view.all(key)]) this.#doubt(value, marker);
  }

  /** The bucket has a value for this key again. */
  delete(key: string): void {
    this.#byKey.delete(key);
  }

  /** Call it when the view has taken the value of a message. */
  messageArrived(key: string, sender: PlexusId): void {
    const marker = this.#byKey.get(key);
    if (marker === undefined) return;
    const value = this.#view.find(key, sender);
    if (value?.details.storedAtMs !== undefined) this.#doubt(value, marker);
  }

  /** Removes the values that a stale sender has not confirmed since their markers. */
  senderLost(sender: PlexusId): void {
    if (this.#byKey.size === 0) return;
    const count = this.#confirmationCountOf(sender);
    for (const value of this.#view.valuesOf(sender)) {
      if (this.#byKey.has(value.key) && this.#doubted.get(value) === count) this.#evict(value);
    }
  }

  /** Removes the values that stale senders have for a deleted key. */
  evictStale(key: string): void {
    for (const value of [...this.#view.all(key)]) {
      if (value.doubts.sender !== undefined) this.#evict(value);
    }
  }

  /** Whether a deletion has removed this value. If the bucket delivers it later, it was newer after all. */
  hasEvicted({ sender, sequence }: MessageId): boolean {
    return this.#evictedIds.size > 0 && this.#evictedIds.has(durableIdOf(sender, sequence));
  }

  /** A sender that may be running keeps its value for now, because the marker may be that of another. */
  #doubt(value: ViewedValue<unknown>, marker: Marker): void {
    if (value.sender === undefined || !precedes(value, marker.storedAtMs)) return;
    if (marker.recordVersion !== undefined && (value.version ?? 0) <= marker.recordVersion) return;
    if (value.doubts.sender !== undefined) this.#evict(value);
    else this.#doubted.set(value, this.#confirmationCountOf(value.sender));
  }

  #evict(value: ViewedValue<unknown>): void {
    evictOldest(this.#evictedIds.add(durableIdOf(value.sender, value.sequence)), markersMax);
    this.#view.conflicts?.supersede(value.key, (each) => each === value);
  }
}

/**
 * A marker that closely follows a message can be stored first. The sender's clock counts only then,
 * and for a value that has not come from a stream.
 */
function precedes({ version, details }: ViewedValue<unknown>, markerMs: number): boolean {
  const isSentBefore = version !== undefined && Math.floor(version / 1_000) <= markerMs;
  if (details.storedAtMs === undefined) return isSentBefore;
  return details.storedAtMs <= markerMs + (isSentBefore ? skewMsMax : 0);
}
