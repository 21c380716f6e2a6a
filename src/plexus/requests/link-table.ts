/** The links to the responders of one request type, by id and by key. A change visits no other link. */

import { obtain } from "../../util/collections/obtain.ts";
import type { Listing } from "./directory.ts";
import { type LinkParts, ResponderLink } from "./responder-link.ts";

/** The responders that share some requests. */
export class Group {
  nextIndex = 0;
  readonly #members = new Set<ResponderLink>();
  #sorted: readonly ResponderLink[] | undefined;

  get size(): number {
    return this.#members.size;
  }

  /** In round-robin order; sorted on demand. */
  get links(): readonly ResponderLink[] {
    this.#sorted ??= [...this.#members].sort(
      (one, other) => one.listing.place - other.listing.place,
    );
    return this.#sorted;
  }

  add(link: ResponderLink): void {
    this.#members.add(link);
    this.#sorted = undefined;
  }

  delete(link: ResponderLink): void {
    if (this.#members.delete(link)) this.#sorted = undefined;
  }
}

export class LinkTable {
  readonly all: Group = new Group();
  /** The responders that take all keys. */
  readonly withoutKeys: Group = new Group();
  readonly #parts: LinkParts;
  /** The responders that name each key. */
  readonly #byKey = new Map<string, Group>();
  readonly #byId = new Map<string, ResponderLink>();
  /** How many offers name each key field. */
  readonly #fieldCounts = new Map<string, number>();
  /** The listings that wait for `update`, by id. Undefined for a responder that has gone. */
  readonly #changes = new Map<string, Listing | undefined>();
  readonly #bridged = new Set<ResponderLink>();
  /** The links that the last update has created. */
  readonly #joined = new Set<ResponderLink>();
  /** The links that were removed by the last update of a table that was not empty. */
  #departed: ResponderLink[] = [];

  constructor(parts: LinkParts) {
    this.#parts = parts;
  }

  /** True if any responder names a key. */
  get hasKeys(): boolean {
    return this.#byKey.size > 0;
  }

  /** The key field of the offers, if they agree. */
  get keyField(): string | undefined {
    return this.#fieldCounts.size === 1 ? this.#fieldCounts.keys().next().value : undefined;
  }

  /** True if one of the last responders before the current ones is behind a bridge. */
  get wasBridged(): boolean {
    for (const link of this.#bridged) if (!this.#joined.has(link)) return true;
    return this.#departed.some(({ isBridged }) => isBridged);
  }

  linkTo(id: string): ResponderLink | undefined {
    return this.#byId.get(id);
  }

  groupOf(key: string | undefined): Group {
    return key === undefined ? this.all : (this.#byKey.get(key) ?? this.withoutKeys);
  }

  /** A responder that returns before the next `update` keeps its link, and so its session. */
  noteChange(id: string, listing: Listing | undefined): void {
    if (listing === undefined && !this.#byId.has(id)) this.#changes.delete(id);
    else this.#changes.set(id, listing);
  }

  update(): void {
    if (this.all.size > 0) this.#departed = [];
    this.#joined.clear();
    const formerKeys = [...this.#changes.keys()].flatMap(
      (id) => this.#byId.get(id)?.listing.keys ?? [],
    );
    for (const [id, listing] of this.#changes) {
      const link = this.#byId.get(id);
      if (link !== undefined) this.#leaveGroups(link);
      if (listing !== undefined) this.#joinGroups(link ?? this.#create(listing), listing);
      else if (link !== undefined) this.#remove(link);
    }
    this.#changes.clear();
    // Only now, so that a group whose members were all replaced keeps its turn.
    for (const key of formerKeys) if (this.#byKey.get(key)?.size === 0) this.#byKey.delete(key);
  }

  #create(listing: Listing): ResponderLink {
    const link: ResponderLink = new ResponderLink(listing, this.#parts, () => {
      if (link.isBridged && this.#byId.get(link.listing.id) === link) this.#bridged.add(link);
      else this.#bridged.delete(link);
    });
    this.#byId.set(listing.id, link);
    this.#joined.add(link);
    return link;
  }

  #remove(link: ResponderLink): void {
    this.#byId.delete(link.listing.id);
    this.#bridged.delete(link);
    this.#departed.push(link);
  }

  #joinGroups(link: ResponderLink, listing: Listing): void {
    link.listing = listing;
    link.reroute();
    this.all.add(link);
    if (listing.keys === undefined) this.withoutKeys.add(link);
    for (const key of listing.keys ?? []) obtain(this.#byKey, key, () => new Group()).add(link);
    this.#countField(listing, 1);
  }

  #leaveGroups(link: ResponderLink): void {
    this.all.delete(link);
    this.withoutKeys.delete(link);
    for (const key of link.listing.keys ?? []) this.#byKey.get(key)?.delete(link);
    this.#countField(link.listing, -1);
  }

  #countField({ keyField }: Listing, change: 1 | -1): void {
    if (keyField === undefined) return;
    const count = (this.#fieldCounts.get(keyField) ?? 0) + change;
    if (count > 0) this.#fieldCounts.set(keyField, count);
    else this.#fieldCounts.delete(keyField);
  }
}
