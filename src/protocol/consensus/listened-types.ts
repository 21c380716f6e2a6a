/**
 * The types that a node listens to, as it announces them in its heartbeats. One heartbeat holds a
 * limited number of names, and the next heartbeat continues the list.
 */
import { encodeUtf8 } from "../utf8.ts";
import { Digest, halvesOf } from "./digest.ts";
import { BitSet, type TypeIndex } from "./type-index.ts";

/** Once all names are announced, only one in this many heartbeats repeats some of them. */
const silentHeartbeats = 8;

/**
 * Marks a type that a node cannot receive, although it listens to the type or to a matching
 * pattern. No topic or pattern begins like a marked name.
 */
export function markUnreceivable(typeName: string): string {
  return `${unreceivableMark}${typeName}`;
}

const unreceivableMark = ">";

/** Whether a name is marked as unreceivable. The pattern `>` is not. */
export function isUnreceivable(typeName: string): boolean {
  return typeName.startsWith(unreceivableMark) && typeName !== unreceivableMark;
}

/** The fields of a heartbeat that announce listened types. */
export interface Listening {
  readonly listeningDigest: bigint;
  readonly listeningCount: number;
  readonly listening: readonly string[];
}

/** The types this node listens to. */
export class OwnListenedTypes {
  readonly #names: string[] = [];
  readonly #indexes = new Map<string, number>();
  readonly #digest = new Digest();
  readonly #namesMax: number;
  #next = 0;
  #unannouncedCount = 0;
  /**
   * How many more consecutive names must be sent after a removal. The peers then have the complete
   * list, and forget the removed names.
   */
  #resendCount = 0;
  #unreceivableCount = 0;
  /** Heartbeats since the last one with names. */
  #silentCount = 0;

  /** @param namesMax How many names fit into one heartbeat. */
  constructor(namesMax: number) {
    this.#namesMax = namesMax;
  }

  has(typeName: string): boolean {
    return this.#indexes.has(typeName);
  }

  /**
   * Adds or removes a name.
   * @returns Whether the set has changed.
   */
  set(typeName: string, isListened: boolean): boolean {
    if (isListened === this.has(typeName)) return false;
    if (typeName.length > 1 && typeName.startsWith(unreceivableMark)) {
      this.#unreceivableCount += isListened ? 1 : -1;
    }
    if (isListened) this.#add(typeName);
    else this.#remove(typeName);
    return true;
  }

  /** Announces all names again, because a peer does not know them. */
  announceAll(): void {
    this.#unannouncedCount = this.#names.length;
  }

  /**
   * True until this node has announced the types that it cannot receive. Until then, peers must not
   * conclude that it receives every type for which it has a record.
   */
  get isAnnouncingUnreceivable(): boolean {
    return this.#unreceivableCount > 0 && this.hasUnannounced;
  }

  /** Whether some names have not been sent yet. */
  get hasUnannounced(): boolean {
    return this.#unannouncedCount > 0;
  }

  /** Whether names are pending, so that the next heartbeat should follow soon. */
  get isAnnouncing(): boolean {
    return this.hasUnannounced || this.#resendCount > 0;
  }

  /** Whether the name has been sent since it was added, or since `announceAll` was last called. */
  hasAnnounced(typeName: string): boolean {
    const index = this.#indexes.get(typeName);
    if (index === undefined || !this.hasUnannounced) return true;
    const count = this.#names.length;
    return (index - this.#next + count) % count >= this.#unannouncedCount;
  }

  /**
   * Returns the names for the next heartbeat: the pending ones or, occasionally, old ones for nodes
   * that missed them.
   */
  nextAnnouncement(): Listening {
    const count = this.#names.length;
    const listening: string[] = [];
    this.#silentCount += 1;
    const isSilent = !this.isAnnouncing && this.#silentCount < silentHeartbeats;
    if (isSilent) return { listeningDigest: this.#digest.value, listeningCount: count, listening };
    this.#silentCount = 0;
    for (; listening.length < Math.min(count, this.#namesMax); this.#next += 1) {
      if (this.#next >= count) this.#next = 0;
      listening.push(this.#names[this.#next] ?? "");
    }
    this.#unannouncedCount = Math.max(0, this.#unannouncedCount - listening.length);
    this.#resendCount = Math.max(0, this.#resendCount - listening.length);
    return { listeningDigest: this.#digest.value, listeningCount: count, listening };
  }

  #add(typeName: string): void {
    this.#indexes.set(typeName, this.#names.length);
    // Send the new name next, wherever the current round is.
    if (this.#unannouncedCount === 0) this.#next = this.#names.length;
    // Any names between the pending part of the round and the new name are sent again.
    this.#unannouncedCount = Math.max(this.#unannouncedCount, this.#names.length - this.#next) + 1;
    this.#names.push(typeName);
    if (this.#resendCount > 0) this.#resendCount = this.#names.length;
    this.#digest.toggle(halvesOf(encodeUtf8(typeName)));
  }

  #remove(typeName: string): void {
    const index = this.#indexes.get(typeName);
    if (index === undefined) return;
    const last = this.#names.pop() ?? typeName;
    this.#indexes.delete(typeName);
    if (last !== typeName) {
      this.#names[index] = last;
      this.#indexes.set(last, index);
    }
    this.#digest.toggle(halvesOf(encodeUtf8(typeName)));
    // The last name has moved to the index of the removed one, which the round may have passed.
    if (this.hasUnannounced) this.announceAll();
    this.#resendCount = this.#names.length;
  }
}

/** The types that a peer listens to, as far as it has announced them. */
export class PeerListenedTypes {
  readonly #index: TypeIndex;
  #types = new BitSet();
  #incoming = new BitSet();
  #digest = 0n;
  #isComplete = true;

  /** @param index Numbers the type names; shared by all peers. */
  constructor(index: TypeIndex) {
    this.#index = index;
  }

  /** Whether all names of the peer's current list have arrived. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /**
   * While the peer is announcing a changed list, this also covers the types of its previous list.
   */
  has(typeName: string): boolean {
    const index = this.#index.get(typeName);
    return index !== undefined && this.#types.has(index);
  }

  /** Like `has`, by the type's number. */
  hasIndex(index: number): boolean {
    return this.#types.has(index);
  }

  /**
   * Merges the names of a heartbeat. A name that gets no number is ignored, and the peer's list
   * then never counts as complete.
   * @returns Whether the list may have changed.
   */
  merge({ listeningDigest, listeningCount, listening }: Listening): boolean {
    if (listeningDigest === this.#digest && this.#isComplete) return false;
    if (listeningDigest !== this.#digest) {
      this.#digest = listeningDigest;
      this.#release(this.#incoming);
      this.#incoming = new BitSet();
      this.#isComplete = false;
    }
    for (const name of listening) {
      const index = this.#index.add(name);
      if (index === undefined) continue;
      this.#hold(this.#incoming, index);
      this.#hold(this.#types, index);
    }
    if (this.#incoming.size < listeningCount) return true;
    this.#release(this.#types);
    this.#types = this.#incoming;
    this.#incoming = new BitSet();
    this.#isComplete = true;
    return true;
  }

  /**
   * Call this when the peer is gone. Frees the numbers of names that no other peer has announced.
   */
  forget(): void {
    this.#release(this.#incoming);
    this.#release(this.#types);
    this.#incoming = new BitSet();
    this.#types = new BitSet();
  }

  #hold(types: BitSet, index: number): void {
    if (types.has(index)) return;
    types.add(index);
    this.#index.hold(index);
  }

  #release(types: BitSet): void {
    for (const index of types) this.#index.release(index);
  }
}
