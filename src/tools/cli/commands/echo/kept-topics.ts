/** Decides which topics `plexo echo --kept` requests the kept values of. */
import { ClosedError, type Plexus, UsageError } from "plexo";
import type { Network, NetworkType } from "plexo/network";
import { isCompleteTopic, isPattern } from "../../payload/raw-neuron.ts";
import { discoveredTopics } from "./discovered-topics.ts";
import { eventAsJson, eventAsText, type KeptEvent } from "./kept-event.ts";
import { KeptTopic } from "./kept-topic.ts";
import type { MessagePrinter } from "./message-printer.ts";

export interface KeptTopicsOptions {
  readonly plexus: Plexus;
  readonly printer: MessagePrinter;
  /** Prints a line on standard error. */
  readonly notify: (line: string) => void;
  /** True if events go to the output as JSON. */
  readonly events: boolean;
}

/** The most topics whose state is subscribed to because they match a pattern. */
const matchedMax = 10_000;
/** Descriptions of new types come in bursts, so they are matched after this delay. */
const matchDelayMs = 20;

export class KeptTopics {
  readonly #options: KeptTopicsOptions;
  readonly #patterns: readonly string[];
  readonly #named: readonly KeptTopic[];
  /** The topics that were named or have matched; undefined if one cannot be subscribed to. */
  readonly #topics = new Map<string, KeptTopic | undefined>();
  /** The types on the network that may be kept, and have been compared with the patterns. */
  readonly #compared = new Set<string>();
  #matchTimer: NodeJS.Timeout | undefined;
  #network: Network | undefined;
  #isFull = false;

  /** @throws {UsageError} if a target is neither a pattern nor a whole topic. */
  constructor(targets: readonly string[], options: KeptTopicsOptions) {
    this.#options = options;
    this.#patterns = targets.filter(isPattern);
    const topics = new Set(targets.filter((target) => !isPattern(target)));
    this.#named = [...topics].map((topic) => this.#add(checkWhole(topic)));
  }

  /** Call this once the transports are open, so that their programs are asked. */
  async start(via: readonly string[]): Promise<void> {
    const { plexus, printer } = this.#options;
    for (const kept of this.#named) {
      // Only this subscription applies backpressure, which would delay the snapshots.
      void this.#synced(kept.topic, kept.start()).then(() => printer.add(kept.topic));
    }
    if (this.#patterns.length === 0) return;
    for (const topic of discoveredTopics(via, this.#patterns)) {
      if (!this.#topics.has(topic)) void this.#synced(topic, this.#add(topic).start());
    }
    const { Network } = await import("plexo/network");
    const network = new Network(plexus);
    this.#network = network;
    network.on("change", (change) => {
      if (change.kind !== "type") return;
      const { topic, type } = change;
      if (type === undefined) this.#compared.delete(topic);
      else if (mayBeKept(type) && !this.#compared.has(topic)) {
        this.#compared.add(topic);
        this.#matchTimer ??= setTimeout(() => this.#match(network), matchDelayMs);
      }
    });
    void this.#synced(this.#patterns.join(", "), network.ready);
  }

  close(): void {
    clearTimeout(this.#matchTimer);
    this.#network?.close();
    for (const kept of this.#topics.values()) kept?.close();
  }

  #match(network: Network): void {
    this.#matchTimer = undefined;
    const { notify } = this.#options;
    for (const type of this.#patterns.flatMap((pattern) => network.matching(pattern))) {
      const { topic } = type;
      if (this.#topics.has(topic) || !mayBeKept(type) || !isCompleteTopic(topic)) continue;
      if (this.#topics.size >= matchedMax) {
        if (!this.#isFull) notify(`only ${matchedMax} topics begin with their kept values`);
        this.#isFull = true;
        return;
      }
      try {
        void this.#synced(topic, this.#add(topic).start());
      } catch (cause) {
        // The topic comes from another program, and may be malformed.
        if (!(cause instanceof UsageError)) throw cause;
        this.#topics.set(topic, undefined);
        notify(`the kept values of ${topic} cannot be requested: ${cause.message}`);
      }
    }
  }

  #add(topic: string): KeptTopic {
    const { plexus, printer } = this.#options;
    const kept = new KeptTopic(topic, { plexus, printer, report: (event) => this.#report(event) });
    this.#topics.set(topic, kept);
    return kept;
  }

  async #report(event: KeptEvent): Promise<void> {
    const { events, printer, notify } = this.#options;
    if (events) await printer.printLine(eventAsJson(event, new Date()));
    else notify(eventAsText(event));
  }

  /** Waits for the replies of all programs, and reports those that are missing. */
  async #synced(what: string, ready: Promise<{ readonly missingCount: number }>): Promise<void> {
    try {
      const { missingCount } = await ready;
      if (missingCount === 0) return;
      const who = missingCount === 1 ? "1 program" : `${missingCount} programs`;
      this.#options.notify(`no reply from ${who}; the values of ${what} kept there are missing`);
    } catch (cause) {
      // The command has ended meanwhile.
      if (!(cause instanceof ClosedError)) throw cause;
    }
  }
}

/** Senders with an earlier version of plexo do not report whether they keep a type. */
function mayBeKept({ kept, senders }: NetworkType): boolean {
  return kept !== undefined || senders.some((sender) => sender.kept === undefined);
}

/** @throws {UsageError} */
function checkWhole(topic: string): string {
  if (isCompleteTopic(topic)) return topic;
  throw new UsageError(
    `--kept takes patterns and whole topics, such as dev.brewery.Temperature.json, and ${topic} is neither`,
    { details: { topic } },
  );
}
