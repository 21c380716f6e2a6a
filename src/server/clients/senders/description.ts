/** Describes a sender to `plexo nodes`, `why` and the console. Nothing is built before one of them subscribes. */
import type { Question } from "../../../core/question.ts";
import { systemClock } from "../../../io/clock.ts";
import { networkTopic } from "../../../plexus/control/reserved-topics.ts";
import { completeKeptOptions } from "../../../plexus/kept/options.ts";
import { Announcer } from "../../../plexus/network/announcer.ts";
import { Introspection } from "../../../plexus/network/introspection.ts";
import { nodeInfoOf } from "../../../plexus/network/node-info.ts";
import { CacheBudget, TopicCache } from "../../../protocol/kept/topic-cache.ts";
import type { Wait } from "../../../util/waiting/wait.ts";
import type { Sender } from "./sender.ts";

const emptyCache = new TopicCache(networkTopic, new CacheBudget(completeKeptOptions()));
const wallClockMs = (): number => Math.max(0, Date.now());
/** The server subscribes for its clients. */
const noSubscriptions = {
  receivers: () => undefined,
  keptCount: () => 0,
  hasPatterns: () => false,
  patterns: () => [],
  isSecret: () => false,
};

/** Builds descriptions, and stores them in its cache. */
type Describer = Pick<Announcer, "cache" | "isCounting"> & {
  update(nowMs: number, isRequested: boolean): unknown;
};

export class Description {
  readonly #sender: Sender;
  #announcer: Describer | undefined;

  constructor(sender: Sender) {
    this.#sender = sender;
  }

  /** For a sender that is no client, and so describes no node. Call it before `start`. */
  replaceAnnouncer(announcer: Describer): void {
    this.#announcer = announcer;
  }

  /** @returns A promise until observers have the name and the clock, which must precede the first message. */
  start(): Wait {
    const { host, publications, table } = this.#sender;
    if (host.senderName === undefined || publications.has(networkTopic)) return undefined;
    this.#sender.publicationOf(networkTopic, this.#announcer?.cache ?? emptyCache);
    this.update(true);
    return this.#announcer && table.link.nextTick();
  }

  /** Schedules an update. */
  invalidate(): void {
    this.#sender.table.outdated.add(this);
  }

  /** Performs a scheduled update now. */
  flush(): void {
    if (this.#sender.table.outdated.has(this)) this.update();
  }

  updateCounters(): void {
    if (this.#sender.table.subscribers.wantCounters || this.#announcer?.isCounting) this.update();
  }

  update(isRequested = false): void {
    const { table, publications } = this.#sender;
    const publication = publications.get(networkTopic);
    table.outdated.delete(this);
    if (publication === undefined || !table.subscribers.hasAny(networkTopic)) return;
    this.#announcer ??= this.#createAnnouncer();
    if (this.#announcer === undefined) return;
    const { cache } = this.#announcer;
    const { latest } = cache;
    publication.cache = cache;
    this.#announcer.isCounting = table.subscribers.wantCounters;
    this.#announcer.update(systemClock.nowMs(), isRequested);
    this.#sender.announce(networkTopic, cache, latest);
  }

  #createAnnouncer(): Announcer | undefined {
    const { host, values } = this.#sender;
    const question = (topic: string): Question | undefined =>
      this.#sender.offers?.questionOf(topic);
    const visibility = host.announcesSchemas ? "full" : "no-schemas";
    const { sources, troubles } = new Introspection(host, visibility, {
      ...noSubscriptions,
      synapses: () => host.synapses.values(),
      question,
      answerTopic: (topic) => question(topic)?.answered.name,
      requests: () =>
        Object.fromEntries(
          Array.from(host.requestCounters, ([topic, counters]) => [topic, counters.snapshot()]),
        ),
      countsOf: (topic) => host.obtainSynapse(topic).snapshot(),
    });
    if (sources === undefined) return undefined;
    host.troubles = troubles;
    const info = nodeInfoOf(sources, values.caches);
    info.wallClockMs = wallClockMs;
    return new Announcer(info);
  }
}
