/** What the monitor remembers of each topic that has had a message. */

import { stringCodec } from "../../codec/string.ts";
import { type Label, originOfText, textOfOrigin } from "../../core/impulse-id.ts";
import { matches, type TopicPattern } from "../../core/topic.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { payloadFormatOf } from "../schemas/payload-format.ts";
import { Sequence } from "./sequence.ts";

const topicsMax = 65_536;
/** Of all topics together. */
const sequencesMax = 131_072;

export interface TopicRecord {
  readonly topic: string;
  /** The index of the first pattern that matches. Only its subscription reports the messages. */
  readonly patternIndex: number;
  readonly needsSchema: boolean;
  /** False for text, and for payloads that no tool decodes. */
  readonly mayHaveSchema: boolean;
  /** By the lower half of the sender's id, which needs no string to be built for each message. */
  readonly sequences: Map<number, Sequence>;
  hasMessages: boolean;
  /** True for requests and replies. They go to one peer, so a monitor need not get all. */
  hasCalls: boolean;
  /** Lost messages that a drop counter has reported, and that no gap has shown yet. */
  reportedCount: number;
}

export class TopicTable {
  readonly #patterns: readonly TopicPattern[];
  readonly #records = new Map<string, TopicRecord>();
  readonly #sequences = new Map<Sequence, readonly [TopicRecord, number]>();

  constructor(patterns: readonly TopicPattern[]) {
    this.#patterns = patterns;
  }

  isMonitored(topic: string): boolean {
    return this.#records.has(topic) || this.#patterns.some((each) => matches(each, topic));
  }

  find(topic: string): TopicRecord | undefined {
    return this.#records.get(topic);
  }

  /** @param topic A monitored topic. */
  obtain(topic: string): TopicRecord {
    const known = this.#records.get(topic);
    if (known !== undefined) return known;
    const patternIndex = this.#patterns.findIndex((each) => matches(each, topic));
    const { codecName, isDecodable, needsSchema } = payloadFormatOf(topic);
    const record = {
      topic,
      patternIndex,
      needsSchema,
      mayHaveSchema: isDecodable && codecName !== stringCodec.name,
      sequences: new Map(),
      hasMessages: false,
      hasCalls: false,
      reportedCount: 0,
    };
    this.#records.set(topic, record);
    evictOldest(this.#records, topicsMax);
    return record;
  }

  sequenceOf(record: TopicRecord, origin: Pick<Label, "originHigh" | "originLow">): Sequence {
    const key = origin.originLow | 0;
    const known = record.sequences.get(key);
    if (known?.originHigh === (origin.originHigh | 0)) return known;
    const sequence = new Sequence(textOfOrigin(origin), origin.originHigh | 0);
    if (known !== undefined) this.#sequences.delete(known);
    record.sequences.set(key, sequence);
    this.#sequences.set(sequence, [record, key]);
    evictOldest(this.#sequences, sequencesMax, (oldest) => {
      const [owner, low = 0] = this.#sequences.get(oldest) ?? [];
      owner?.sequences.delete(low);
      this.#sequences.delete(oldest);
    });
    return sequence;
  }

  sequenceOfSender(topic: string, sender: string): Sequence {
    return this.sequenceOf(this.obtain(topic), originOfText(sender));
  }
}
