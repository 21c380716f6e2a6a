/** The control subjects of a bridge that does not subscribe to all of them: those of the topics that cross it. */
import type { TopicPattern } from "../../core/topic.ts";
import type { ControlMedium } from "./control-medium.ts";
import { MinimalSubscriptions } from "./minimal-subscriptions.ts";

const ownTopics = "$plexo.>";
/** Further topics get no subjects of their own. */
const patternsMax = 16_384;

export class BridgedSubjects {
  readonly #medium: ControlMedium;
  readonly #receive: (subject: string, frame: Uint8Array) => void;
  /** A subject stays when its topic's last reader leaves, because the bridge may still route for it. */
  readonly #patterns = new Set<TopicPattern>([ownTopics]);
  readonly #sent = new Set<string>();
  #subscriptions: MinimalSubscriptions<() => void> | undefined;

  constructor(medium: ControlMedium, receive: (subject: string, frame: Uint8Array) => void) {
    this.#medium = medium;
    this.#receive = receive;
  }

  /** The bridge reads a topic or pattern from the broker. */
  reads(target: TopicPattern): void {
    if (target !== ">") this.#add(target.endsWith(">") ? target : `${target}.>`);
  }

  /**
   * The bridge sends a topic to the broker, and may have no permission to read it.
   * @returns True if it has subscribed just now.
   */
  sends(topic: string): boolean {
    if (this.#sent.has(topic) || this.#patterns.size === patternsMax) return false;
    this.#sent.add(topic);
    this.#add(`${topic}.*`);
    return this.#subscriptions !== undefined;
  }

  #add(pattern: TopicPattern): void {
    if (this.#patterns.has(pattern) || this.#patterns.size === patternsMax) return;
    this.#patterns.add(pattern);
    this.#subscriptions?.want(pattern);
  }

  subscribe(): void {
    if (this.#subscriptions !== undefined) return;
    const subscriptions: MinimalSubscriptions<() => void> = new MinimalSubscriptions(
      (pattern) =>
        this.#medium.subscribe(pattern, {
          receive: this.#receive,
          denied: () => subscriptions.denied(pattern),
        }),
      (unsubscribe) => unsubscribe(),
    );
    this.#subscriptions = subscriptions;
    for (const pattern of this.#patterns) subscriptions.want(pattern);
  }

  unsubscribe(): void {
    for (const pattern of this.#patterns) this.#subscriptions?.unwant(pattern);
    this.#subscriptions = undefined;
  }
}
