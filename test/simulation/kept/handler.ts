/**
 * A handler with `kept` in a simulated program. It feeds the filter as `src/plexus/kept/kept-reactant.ts`
 * does, and remembers what it has got.
 */
import { HandlerFilter } from "../../../src/protocol/kept/handler-filter.ts";
import type { SubscriberView } from "../../../src/protocol/kept/subscriber-view.ts";
import type { ViewedValue } from "../../../src/protocol/kept/viewed-value.ts";
import type { Message } from "./network.ts";
import { mustBeatAmong, type Viewpoint, whyLater } from "./order.ts";
import type { ServedValue } from "./values.ts";
import type { World } from "./world.ts";

/** A handler also runs during chaos, when a subscriber cannot rely on ages. */
const withoutAges: Viewpoint = { subscribedMs: 0, calmSinceMs: Number.POSITIVE_INFINITY };

export interface HandlerOptions {
  /** That of its program. */
  readonly id: string;
  readonly declaresDurable: boolean;
  /** The handler is busy during this many events of its program, and then works off its queue. */
  readonly busyCount: number;
}

export class Handler {
  readonly #world: World;
  readonly #view: SubscriberView<number>;
  readonly #filter: HandlerFilter<ViewedValue<number>>;
  readonly #busyCount: number;
  readonly #queue: Message[] = [];
  readonly #pendingKeys = new Set<string>();
  /** By key, all that it has got. */
  readonly #got = new Map<string, ServedValue[]>();
  #eventCount = 0;

  constructor(world: World, view: SubscriberView<number>, options: HandlerOptions) {
    this.#world = world;
    this.#view = view;
    this.#busyCount = options.busyCount;
    this.#filter = new HandlerFilter({
      hasKeys: true,
      isDurable: options.declaresDurable,
      valuesOf: (key) => view.all(key),
      isUsable: ({ isStale }) => !isStale,
      isOwn: ({ sender }) => sender === options.id,
      isDisputed: ({ key, sender = "" }) => view.conflicts?.isDisputed(key, sender) === true,
    });
  }

  gotOf(key: string): readonly ServedValue[] {
    return this.#got.get(key) ?? [];
  }

  messageReceived(message: Message): void {
    this.#queue.push(message);
  }

  check(key: string): void {
    if (this.#filter.observe(key)) this.#pendingKeys.add(key);
    else this.#pendingKeys.delete(key);
  }

  eventEnded(): void {
    this.#eventCount += 1;
    if (this.#eventCount > this.#busyCount) this.becomeIdle();
  }

  becomeIdle(): void {
    this.#eventCount = 0;
    for (const message of this.#queue.splice(0)) {
      if (!this.#filter.admitsMessage(message.key, message)) continue;
      this.#call(message.sender, message.sequence);
      this.check(message.key);
    }
    for (const key of this.#pendingKeys) {
      const next = this.#filter.takeNext(key);
      if (next?.sender !== undefined) this.#call(next.sender, next.sequence);
    }
    this.#pendingKeys.clear();
  }

  /** @throws {Error} if the handler runs again for a value without a reason. */
  #call(sender: string, sequence: number): void {
    const { isDurable, truth } = this.#world;
    const served = this.#world.servedBy(sender, sequence);
    const { key, number } = served.sent;
    const got = this.#got.get(key) ?? [];
    const last = got.at(-1);
    if (last !== undefined && got.some(({ sent }) => sent === served.sent)) {
      if (last.sent === served.sent) throw new Error(`a handler gets ${number} twice in a row`);
      const values = this.#view
        .all(key)
        .map((each) => this.#world.servedBy(each.sender ?? "", each.sequence));
      const isReturn =
        whyLater(last, served, withoutAges) === "version" &&
        mustBeatAmong(values, last, served, withoutAges);
      if (isReturn && !isDurable)
        throw new Error(`a handler gets the command ${number} again after ${last.sent.number}`);
      truth.count(isReturn ? "settings returned to handlers" : "corrected handlers");
    }
    got.push(served);
    this.#got.set(key, got);
  }
}
