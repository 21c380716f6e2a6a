/**
 * The values of one topic that servers have stored. Each is a fallback until a live sender sends a
 * value for its key, because its own sender may be gone.
 */

import type { Impulse } from "../../core/impulse.ts";
import { textOfOrigin } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { SchemaCheck } from "../../core/schema-check.ts";
import type { ServerStore, StoreWatch } from "../../core/server-store.ts";
import type { SourceEntry } from "../../core/state.ts";
import type { Talk } from "../../core/talk.ts";
import { systemClock } from "../../io/clock.ts";
import type { MessageId } from "../../protocol/kept/topic-subscriber.ts";
import { skewMsMax, versionOf } from "../../protocol/kept/version.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import { UsageError } from "../../util/errors.ts";
import { type ConfirmationCounter, DeleteMarkers } from "./delete-markers.ts";
import { OutdatedRecords } from "./outdated-records.ts";
import type { ReplicaView } from "./replica-view.ts";

export interface ServerValue extends SourceEntry<unknown> {
  readonly impulse: Impulse;
}

/** What the stored values need from their replica. */
export interface ServerValuesOwner {
  readonly neuron: Neuron;
  /** The values of the senders. A stored value exists only if it is newer than all of its key. */
  readonly view: ReplicaView;
  /** See `Replica.checkOf`. */
  checkOf(id: string | undefined): SchemaCheck | undefined;
  /** See `TopicSubscriber.covers`. */
  covers(id: MessageId): boolean;
  readonly confirmationCountOf: ConfirmationCounter;
  /** Returns false, and counts the drop, if the replica is full. */
  hasRoom(reservedCount?: number): boolean;
  /** @param isForReactants False if reactants get its message from the stream. */
  added(value: ServerValue, isForReactants: boolean): void;
  removed(key: string): void;
  /** `unreadCount` may have fallen. */
  caughtUp(): void;
  failed(key: string, cause: unknown): void;
  /** A value cannot be decoded, or there is no room for it. */
  unusable(key: string, impulse: Impulse): void;
}

/** A stored value whose message has not arrived from its sender. */
interface AwaitedValue {
  readonly id: MessageId;
  readonly impulse: Impulse;
  readonly storedAt: Date;
  readonly isNewer: boolean;
}

interface HeldChange {
  readonly check: SchemaCheck;
  readonly ended: Promise<void>;
  apply: () => void;
}

export class ServerValues {
  readonly byKey: Map<string, ServerValue> = new Map();
  /** The keys for which senders have older durable values. */
  readonly hiddenKeys: Set<string> = new Set();
  readonly markers: DeleteMarkers;
  readonly outdated: OutdatedRecords;
  readonly #owner: ServerValuesOwner;
  readonly #watches = new Map<ServerStore, StoreWatch>();
  /** True once there has been a value. A server's last message is not fetched after that. */
  #hasHadValue = false;
  /** Whether the stores have delivered their values; undefined until that is known. */
  #areServersRead: boolean | undefined;
  /** The last replayed message of each key, until then. */
  readonly #replayed = new Map<string, Impulse>();
  /** By key, so the watches limit their number. */
  readonly #awaited = new Map<string, AwaitedValue>();
  /** By key, the last change, if it waits for the comparison of a schema. */
  readonly #held = new Map<string, HeldChange>();
  #isClosed = false;

  constructor(owner: ServerValuesOwner) {
    this.#owner = owner;
    this.markers = new DeleteMarkers(owner.view, owner.confirmationCountOf);
    this.outdated = new OutdatedRecords(owner.view);
  }

  /** How many stores owe their values; see `StoreWatch.problem`. */
  get unreadCount(): number {
    return [...this.#watches.values()].filter(({ problem }) => problem !== undefined).length;
  }

  /** Reads what servers have stored. Resolves when the existing values have arrived. */
  async read(stores: readonly ServerStore[], carriers: readonly Talk[]): Promise<void> {
    if (this.#isClosed) return;
    const watches = Promise.all(stores.map((store) => this.#watch(store).ready));
    await Promise.all(carriers.flatMap((each) => (each.store ? [] : this.#fetchLast(each))));
    const areRead = (await watches).every(Boolean);
    for (const { ended } of [...this.#held.values()]) await ended;
    this.#areServersRead = areRead;
    for (const impulse of this.#replayed.values()) this.takeReplayed(impulse);
    this.#replayed.clear();
  }

  /**
   * Handles a message that a stream replays. The stream does not show withdrawals, so the message of a
   * sender that can withdraw counts only as a substitute for a store that cannot be read.
   * @returns False if it is an ordinary message, as those of non-plexo clients and the oldest stored ones are.
   */
  takeReplayed(impulse: Impulse): boolean {
    const { key = this.#owner.neuron.hasKeys ? undefined : "", label } = impulse;
    if (key === undefined || (key !== "" && label === undefined)) return false;
    if (this.#areServersRead === false) {
      this.#stored(key, impulse, impulse.delivery?.storedAt ?? new Date(), false);
    } else if (this.#areServersRead === undefined) {
      if (this.#replayed.has(key) || this.#owner.hasRoom(this.#replayed.size))
        this.#replayed.set(key, impulse);
    }
    return true;
  }

  #watch(store: ServerStore): StoreWatch {
    const known = this.#watches.get(store);
    if (known !== undefined) return known;
    // What existed at the start may be older than the values of stale senders; later changes are not.
    let isUpToDate = false;
    const watch = store.watch(this.#owner.neuron.name, {
      stored: (key, impulse, storedAt, entry) => {
        this.outdated.note(key, entry);
        this.markers.delete(key);
        const isNewer = isUpToDate;
        this.#change(key, impulse, () => {
          if (entry?.writer !== undefined) this.#dropEndedOverride(key, impulse);
          this.#stored(key, impulse, storedAt, isNewer);
        });
      },
      withdrawn: (key, _at, marker) => this.outdated.deleted(key, marker),
      overridden: (key, entry) => this.outdated.note(key, entry),
      markerAdded: (key, marker) => this.markers.add(key, marker),
      deleted: (key, isWithdrawal) => {
        const supersedes = isUpToDate && isWithdrawal;
        this.#change(key, undefined, () => {
          this.#awaited.delete(key);
          if (supersedes) this.markers.evictStale(key);
          if (this.#delete(key)) this.#owner.removed(key);
        });
      },
      caughtUp: () => void this.#caughtUp(),
      interrupted: () => this.outdated.interrupted(),
    });
    void watch.ready.then(() => (isUpToDate = true));
    this.#watches.set(store, watch);
    return watch;
  }

  /** A watch delivers a record that is older than the stored value when that override has ended. */
  #dropEndedOverride(key: string, record: Impulse): void {
    const override = this.byKey.get(key);
    const version = override && versionOf(override.impulse);
    if (version === undefined || version <= (versionOf(record) ?? version)) return;
    this.#delete(key);
    this.#owner.view.conflicts?.revokeOutdating(key, { origin: override?.sender, version });
    this.#owner.removed(key);
  }

  async #caughtUp(): Promise<void> {
    for (const { ended } of [...this.#held.values()]) await ended;
    if (!this.#isClosed) this.#owner.caughtUp();
  }

  /**
   * Removes a value of a snapshot that is fresh only because the later record has been deleted.
   * @returns True if it has done so.
   */
  dropLateCopy(value: ViewedValue<unknown>): boolean {
    const isLaterDue = this.#awaited.has(value.key) || this.#held.has(value.key);
    return !value.isStale && !isLaterDue && this.outdated.dropIfOutdated(value);
  }

  async #fetchLast(carrier: Talk): Promise<void> {
    if (this.#hasHadValue) return;
    const impulse = await carrier.stored?.(this.#owner.neuron.name);
    if (impulse === undefined || this.#hasHadValue) return;
    const storedAt = impulse.delivery?.storedAt ?? new Date();
    this.#change("", impulse, () => this.#stored("", impulse, storedAt, false));
  }

  /** Applies a change when its schema has been compared, unless its key changes again before that. */
  #change(key: string, impulse: Impulse | undefined, apply: () => void): void {
    const check = this.#owner.checkOf(impulse?.schemaId);
    const earlier = this.#held.get(key);
    if (earlier !== undefined && earlier.check === check) {
      earlier.apply = apply;
      return;
    }
    this.#held.delete(key);
    const wait = impulse && check?.wait(this.#owner.neuron, impulse);
    if (check === undefined || wait === undefined) {
      apply();
      return;
    }
    const ended = wait.then(() => {
      if (this.#held.get(key) !== held) return;
      this.#held.delete(key);
      held.apply();
    });
    const held: HeldChange = { check, ended, apply };
    this.#held.set(key, held);
  }

  #stored(
    key: string,
    impulse: Impulse,
    storedAt: Date,
    isNewer: boolean,
    isForReactants = true,
  ): void {
    const { label, sentAtMs } = impulse;
    const id = label && { sender: textOfOrigin(label), sequence: label.sequence };
    this.#awaited.delete(key);
    if (this.#isClosed || (id !== undefined && this.#hasArrived(key, id))) return;
    const wasEvicted = id !== undefined && this.markers.hasEvicted(id);
    if (id !== undefined && !wasEvicted && this.#owner.covers(id)) {
      this.#awaited.set(key, { id, impulse, storedAt, isNewer });
      return;
    }
    const decoded = this.#decode(key, impulse);
    const { view } = this.#owner;
    if (decoded === undefined) {
      this.#owner.unusable(key, impulse);
      if (!this.#isNewest(key, impulse, storedAt.getTime())) return;
      const keptAtMs = systemClock.nowMs() - (Date.now() - storedAt.getTime());
      const details = { version: versionOf(impulse), keptAtMs };
      if (id !== undefined) view.conflicts?.putUnusable(key, { ...id, isStale: true, details });
      return;
    }
    const followsAll =
      id !== undefined && view.all(key).every(({ sender }) => sender === id.sender);
    if (isNewer || followsAll) view.conflicts?.supersede(key);
    if (!this.#isNewest(key, impulse, storedAt.getTime())) return;
    if (!this.byKey.has(key) && !this.#owner.hasRoom()) {
      this.#owner.unusable(key, impulse);
      return;
    }
    const stale = { reason: "restored", sinceMs: storedAt.getTime() } as const;
    const entry = { key, ...decoded, sender: id?.sender, isStale: true, stale };
    const value = { ...entry, details: { sentAtMs, schemaId: impulse.schemaId }, impulse };
    this.#hasHadValue = true;
    this.byKey.set(key, value);
    if (view.all(key).length > 0) this.#hide(value);
    this.#owner.added(value, isForReactants && !wasEvicted);
  }

  /**
   * Whether all values of the senders are durable and older. The server's clock must agree, in case
   * that of a sender is wrong, unless both have the same sender, or the value is restored and so has no
   * exact age.
   */
  #isNewest(key: string, impulse: Impulse, storedAtMs: number): boolean {
    const keptAtMs = systemClock.nowMs() - (Date.now() - storedAtMs);
    const sender = impulse.label && textOfOrigin(impulse.label);
    return this.#owner.view.all(key).every((each) => {
      const { version = Number.POSITIVE_INFINITY, details } = each;
      const { isDurable, durableId } = details;
      const isOlder = isDurable === true && version < (versionOf(impulse) ?? 0);
      const needsNoAge = each.sender === sender || durableId !== undefined;
      // A message that has waited in a stream seems younger than it is.
      const isStoredEarlier = details.storedAtMs !== undefined && details.storedAtMs < storedAtMs;
      return isOlder && (needsNoAge || isStoredEarlier || each.keptAtMs < keptAtMs + skewMsMax);
    });
  }

  /** A stream without a readable bucket shows no withdrawals. */
  get #learnsOfDeletions(): boolean {
    return this.#watches.size > 0 && this.#areServersRead !== false;
  }

  #hide({ key, sender, impulse }: ServerValue): void {
    this.hiddenKeys.add(key);
    this.#owner.view.conflicts?.outdate(key, { origin: sender, version: versionOf(impulse) ?? 0 });
  }

  #delete(key: string): boolean {
    this.hiddenKeys.delete(key);
    return this.byKey.delete(key);
  }

  #hasArrived(key: string, id: MessageId): boolean {
    return this.#owner.view
      .all(key)
      .some(({ sender, sequence }) => sender === id.sender && sequence >= id.sequence);
  }

  /** A sender has become stale. The stored values replace the messages that it has not delivered. */
  senderLost(sender: string): void {
    this.markers.senderLost(sender);
    for (const [key, { id, impulse, storedAt, isNewer }] of [...this.#awaited]) {
      // A reactant that lags behind would skip all messages before this one.
      if (id.sender === sender) this.#stored(key, impulse, storedAt, isNewer, false);
    }
  }

  /** Returns undefined if the value cannot be read, or does not belong to this key. */
  #decode(key: string, impulse: Impulse): { readonly value: unknown } | undefined {
    const { neuron } = this.#owner;
    try {
      const check = this.#owner.checkOf(impulse.schemaId);
      const value = check ? check.read(neuron, impulse) : impulse.valueBy(neuron);
      const ownKey = neuron.keyOfReceived(value, key);
      if (ownKey === key) return { value };
      // The last message of a stream comes without a key. It cannot stand for a type with keys.
      if (key === "") return undefined;
      throw new UsageError(
        `it is stored under the key ${JSON.stringify(key)}, but keep returns ${JSON.stringify(ownKey)}; ` +
          "give the neuron the same keep in every program",
        { details: { topic: neuron.name, key } },
      );
    } catch (cause) {
      this.#owner.failed(key, cause);
      return undefined;
    }
  }

  /** A sender's value for this key has arrived or changed. It takes precedence, unless it is older. */
  replaced(key: string): void {
    this.#hasHadValue = true;
    const stored = this.byKey.get(key);
    const hasValues = stored !== undefined && this.#owner.view.all(key).length > 0;
    if (stored && hasValues && this.#isNewest(key, stored.impulse, stored.stale?.sinceMs ?? 0)) {
      this.#hide(stored);
    } else if (!hasValues && this.hiddenKeys.has(key) && this.#learnsOfDeletions) {
      // Only older values have gone. The server reports the deletion of its own.
      this.hiddenKeys.delete(key);
    } else if (stored) this.#delete(key);
    const awaited = this.#awaited.get(key);
    if (awaited !== undefined && this.#hasArrived(key, awaited.id)) this.#awaited.delete(key);
  }

  /**
   * Discards a stream's last message when a snapshot from its sender arrives, which then either has
   * the value or shows that it was withdrawn.
   */
  snapshotReceived(sender: string): void {
    if (this.byKey.get("")?.sender !== sender) return;
    this.#delete("");
    this.#owner.removed("");
  }

  close(): void {
    this.#isClosed = true;
    for (const watch of this.#watches.values()) watch.close();
    this.#watches.clear();
  }
}
