/** What all queries read: the history, the network if there is one, and the time. */
import type { Network, NetworkType } from "plexo/network";
import { type Reader, trustedReader } from "../../../core/rights.ts";
import type { Catalog } from "../../catalog/catalog.ts";
import type { History } from "../history/index.ts";
import type { TypeHistory } from "../history/type-history.ts";
import { OfflineTypes } from "./offline-types.ts";

/** A type as the two sources know it. At least one of them does. */
export interface KnownType {
  readonly topic: string;
  readonly past: TypeHistory | undefined;
  readonly live: NetworkType | undefined;
}

/** Listing the network's types takes milliseconds, and their counters change all the time. */
const listMsMax = 500;

export class Context {
  readonly history: History;
  readonly network: Network | undefined;
  /** Present if the console is a part of a server. */
  readonly catalog: Catalog | undefined;
  readonly reader: Reader;
  readonly #startedMs = Date.now();
  readonly #ownId: string | undefined;
  readonly #clock: () => number;
  /** The present also lists the types of these histories. */
  readonly #others: () => readonly History[];
  readonly #offlineTypes: OfflineTypes;
  #liveTypes: readonly NetworkType[] = [];
  #listedMs = -Infinity;

  constructor(
    history: History,
    network: Network | undefined,
    ownId: string | undefined,
    clock: () => number = Date.now,
    others: () => readonly History[] = () => [],
    catalog?: Catalog,
    reader: Reader = trustedReader,
  ) {
    this.reader = reader;
    this.catalog = catalog;
    this.#others = others;
    this.history = history;
    this.network = network;
    this.#ownId = ownId;
    this.#clock = clock;
    this.#offlineTypes = new OfflineTypes(history, clock);
  }

  /** Without a network, the end of the history, or the time of its last event. */
  get nowMs(): number {
    const { lastMs = 0, endMs } = this.history;
    if (endMs < Infinity) return Math.max(lastMs, endMs);
    return this.network === undefined ? lastMs : Math.max(this.#clock(), lastMs);
  }

  get firstMs(): number {
    const { firstMs } = this.history;
    return this.network === undefined
      ? (firstMs ?? 0)
      : Math.min(this.#startedMs, firstMs ?? Infinity);
  }

  /** Those of all eras, the latest first. */
  get histories(): readonly History[] {
    return this.#others();
  }

  /** The same list for half a second. */
  get liveTypes(): readonly NetworkType[] {
    if (this.network !== undefined && performance.now() - this.#listedMs >= listMsMax) {
      this.#liveTypes = this.network.types;
      this.#offlineTypes.update(this.#liveTypes);
      this.#listedMs = performance.now();
    }
    return this.#liveTypes;
  }

  /** All types, unsorted. A type that was never sent goes when its last subscriber unsubscribes. */
  get types(): readonly KnownType[] {
    const types = this.history.typesFor(this.reader);
    const found = new Map<string, KnownType>();
    for (const live of this.liveTypes) {
      found.set(live.topic, { topic: live.topic, past: types.get(live.topic), live });
    }
    for (const [topic, past] of types) {
      if (found.has(topic)) continue;
      const stays = this.network === undefined || past.wasSent || this.#offlineTypes.has(topic);
      if (stays) found.set(topic, { topic, past, live: undefined });
    }
    const [latest] = this.histories;
    const isPresent = this.network !== undefined || this.history === latest;
    for (const other of isPresent ? this.histories : []) {
      for (const [topic, past] of other === this.history ? [] : other.typesFor(this.reader)) {
        const stays = this.network === undefined || past.wasSent;
        if (stays && !found.has(topic)) found.set(topic, { topic, past, live: undefined });
      }
    }
    for (const topic of this.catalog?.followedTopics ?? []) {
      const { past = types.get(topic), live: announced } = found.get(topic) ?? {};
      const live = this.#withFollowers(topic, announced);
      if (live !== undefined) found.set(topic, { topic, past, live });
    }
    return [...found.values()];
  }

  momentOf(atMs: number | undefined): number {
    return Math.min(atMs ?? Infinity, this.nowMs);
  }

  /** Returns the history of a type, with everything plotted that can be. */
  pastOf(topic: string): TypeHistory | undefined {
    const past = this.history.typesFor(this.reader).get(topic);
    past?.catchUp();
    return past;
  }

  typeOf(topic: string): KnownType | undefined {
    const [past, live] = [
      this.pastOf(topic),
      this.#withFollowers(topic, this.network?.type(topic)),
    ];
    return past === undefined && live === undefined ? undefined : { topic, past, live };
  }

  /** Followers are no programs of the network, so they are not among its listeners. */
  #withFollowers(topic: string, announced: NetworkType | undefined): NetworkType | undefined {
    const type = this.network && this.catalog?.withFollowers(topic, announced);
    return type ? { ...type, listeners: announced?.listeners ?? [] } : announced;
  }

  nameOf(id: string | undefined): string | undefined {
    if (id === undefined) return undefined;
    if (id === this.#ownId) return "console";
    return (
      this.history.programs.nameOf(id) ??
      this.network?.nodes.find((each) => each.id === id)?.name ??
      this.catalog?.lastValues?.senderNames.get(id)
    );
  }

  /** Like `nameOf`, with a substitute for a sender that has not described itself. */
  labelOf(id: string | undefined): string {
    return this.nameOf(id) ?? (id === undefined ? "non-plexo client" : id.slice(0, 8));
  }
}
