/** The stored values that the clients of one feed refuse. The server judges them by the clients' schema. */
import type { Subscription } from "../../core/subscription.ts";
import type { Catalog } from "../catalog/catalog.ts";
import { ServedType } from "../catalog/served-type.ts";
import type { Share } from "../catalog/shared.ts";
import { objectionTo } from "../catalog/stored-value-judge.ts";
import type { FeedOptions } from "./audience.ts";
import type { StateFeed } from "./state-feed.ts";

export class RefusedSettings {
  /** By key. */
  readonly reasons: Map<string, string> = new Map();
  readonly #feed: Share<StateFeed>;
  readonly #options: FeedOptions;
  readonly #type: ServedType;
  readonly #onChange: () => void;
  readonly #subscription: Subscription;
  /** The keys that wait for a verdict. One is judged at a time, so a burst costs one verdict for each key. */
  readonly #pending = new Set<string>();
  #isJudging = false;

  constructor(
    feed: Share<StateFeed>,
    options: FeedOptions,
    catalog: Catalog,
    onChange: () => void,
  ) {
    const { topic } = options.type;
    const { source } = feed.value;
    this.#feed = feed;
    this.#options = options;
    this.#type = catalog.find(topic) ?? new ServedType(topic);
    this.#onChange = onChange;
    this.#subscription = source.watch((key) => this.#add(key));
    for (const key of source.keys) this.#add(key);
  }

  close(): void {
    this.#subscription.unsubscribe();
    this.#pending.clear();
    this.#feed.release();
  }

  #add(key: string): void {
    this.#pending.add(key);
    if (!this.#isJudging) void this.#judgePending();
  }

  async #judgePending(): Promise<void> {
    const { type, verdicts } = this.#options;
    this.#isJudging = true;
    for (const key of this.#pending) {
      this.#pending.delete(key);
      const entry = this.#feed.value.source.current(key);
      const reason = entry && (await objectionTo(entry, this.#type, type, verdicts));
      if (reason === this.reasons.get(key)) continue;
      if (reason === undefined) this.reasons.delete(key);
      else this.reasons.set(key, reason);
      this.#onChange();
    }
    this.#isJudging = false;
  }
}
