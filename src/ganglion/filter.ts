/** The filters that decide which neurons a ganglion accepts. */

import type { Codec } from "../codec/codec.ts";
import { type Neuron, topicOf } from "../core/neuron.ts";
import {
  checkPattern,
  checkTopicPart,
  codecNameOf,
  matches,
  type TopicPattern,
} from "../core/topic.ts";
import { wrongArgument } from "../util/checks/arguments.ts";
import type { OptionTable } from "../util/checks/options.ts";

/** Selects the neurons (message types) that a ganglion accepts. */
export interface FilterOptions {
  /** Accepts only these neurons and topic patterns. Default: all. */
  readonly relevant?: readonly (Neuron | TopicPattern)[] | undefined;
  /** Never accepts these neurons and topic patterns, even if they are `relevant`. */
  readonly ignored?: readonly (Neuron | TopicPattern)[] | undefined;
  /** Accepts only neurons with these codecs, given as codecs or by name. Default: all. */
  readonly codecs?: readonly (Pick<Codec<unknown>, "name"> | string)[] | undefined;
}

export const filterOptionTable: OptionTable<FilterOptions> = {
  relevant: "an array",
  ignored: "an array",
  codecs: "an array",
};

export class Filter {
  readonly relevant: readonly TopicPattern[] | undefined;
  readonly #ignored: readonly TopicPattern[];
  readonly #codecs: ReadonlySet<string> | undefined;

  /** @throws {UsageError} if a pattern or a codec's name is malformed. */
  constructor(options: FilterOptions) {
    const { relevant, ignored = [], codecs } = options;
    this.relevant = relevant?.map((each) => patternOf(each, "relevant"));
    this.#ignored = ignored.map((each) => patternOf(each, "ignored"));
    this.#codecs = codecs && new Set(codecs.map(nameOfCodec));
  }

  /** True if the filter accepts every topic. */
  get acceptsAll(): boolean {
    if (this.#codecs !== undefined || this.#ignored.length > 0) return false;
    return this.relevant?.includes(">") ?? true;
  }

  passes(topic: string): boolean {
    if (this.#codecs !== undefined && !this.#codecs.has(codecNameOf(topic))) return false;
    if (this.#ignored.some((pattern) => matches(pattern, topic))) return false;
    return this.relevant?.some((pattern) => matches(pattern, topic)) ?? true;
  }
}

function patternOf(target: Neuron | TopicPattern, option: string): TopicPattern {
  const pattern = topicOf(target, elementOf(option));
  checkPattern(pattern);
  return pattern;
}

function nameOfCodec(codec: Pick<Codec<unknown>, "name"> | string): string {
  // Callers without type checking can pass any value as `codec`.
  const name: unknown = typeof codec === "string" ? codec : codec?.name;
  if (typeof name !== "string") {
    throw wrongArgument(elementOf("codecs"), codec, "a codec, or the name of one");
  }
  checkTopicPart(name, "codec name");
  return name;
}

function elementOf(option: string): string {
  return `an element of the option ${option}`;
}
