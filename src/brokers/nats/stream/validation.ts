/**
 * Validates existing streams, consumers and publish acks. plexo uses one only if it is the intended
 * one and matches the options.
 */
import type { ConsumerConfig, StreamConfig } from "@nats-io/jetstream";
import { covers } from "../../shared/minimal-subscriptions.ts";
import type { CompleteStreamOptions } from "./options.ts";

/** Marks a stream that plexo may change. */
export const ownDescription = "made by plexo";
const nsPerMs = 1_000_000;

/**
 * Lists the settings of an existing stream that conflict with the options.
 * @param config From the reply to `STREAM.INFO`. It lacks `subjects` if the stream only has
 *   sources.
 * @param all The subject that matches all topics here, if there is one.
 */
export function mismatchesOf(
  config: StreamConfig,
  { bytesMax, ageMsMax, replicas, keeps, whenFull }: CompleteStreamOptions["given"],
  all: string | undefined,
): string[] {
  const discard = whenFull && (whenFull === "block" ? "new" : "old");
  type Value = string | number | undefined;
  const wanted: readonly (readonly [string, Value, Value])[] = [
    ["bytesMax (max_bytes)", bytesMax, config.max_bytes],
    ["ageMsMax (max_age)", ageMsMax, config.max_age / nsPerMs],
    ["replicas (num_replicas)", replicas, config.num_replicas],
    ["keeps (retention)", keeps, config.retention],
    ["whenFull (discard)", discard, config.discard],
  ];
  const mismatches = wanted.flatMap(([name, ours, theirs]) =>
    ours === undefined || ours === theirs ? [] : [`its ${name} is ${theirs}, not ${ours}`],
  );
  if (config.no_ack === true) mismatches.push("it sends no acks (no_ack)");
  if (config.sealed) mismatches.push("it is sealed, so it accepts no messages");
  if (config.mirror !== undefined) mismatches.push("it is a mirror of another stream");
  const subjects = subjectsOf(config);
  // Messages from sources have subjects that the configuration does not list.
  const mayHave = config.sources !== undefined || config.description === ownDescription;
  if (all !== undefined && !mayHave && !subjects.some((each) => covers(each, all))) {
    mismatches.push(`it does not capture ${all}, but ${subjects.join(", ")}`);
  }
  return mismatches;
}

/** The subjects that a stream captures from publishers. */
export function subjectsOf({ subjects }: Partial<StreamConfig>): readonly string[] {
  return subjects ?? [];
}

/**
 * Whether a consumer delivers the messages of `subject`, and not those of a service with the same
 * name and another prefix.
 * @param config From the reply to `CONSUMER.INFO`. The consumer of a pattern with a leading
 *   wildcard may have no filter, or one that matches everything. With a prefix, no pattern has a
 *   leading wildcard.
 */
export function isConsumerOf(config: Partial<ConsumerConfig>, subject: string): boolean {
  const { filter_subject: filter = "", filter_subjects: filters = [] } = config;
  if (filters.length > 0) return filters.length === 1 && filters[0] === subject;
  return filter === subject || (/^>?$/.test(filter) && /^[*>]/.test(subject));
}

/** The stream, as the server has described it. */
export interface StreamState {
  /** The creation time, which distinguishes a recreated stream with the same name. */
  readonly created: string;
  /**
   * `limits`: the stream keeps messages within its limits. `interest`: it discards messages that no
   * consumer waits for. `workqueue`: it discards processed messages, and all its consumers start
   * with the first message.
   */
  readonly retention: StreamConfig["retention"];
  /**
   * True if all its subjects have this ganglion's prefix, so no other prefix has services in it.
   */
  readonly isForOnePrefix: boolean;
}

/** Identifies a stream, even among streams with the same name on both sides of a leaf node. */
export interface StreamIdentity {
  readonly name: string;
  /** The domain of its servers, if they have one. */
  readonly domain: string | undefined;
}

/**
 * Whether the reply to a published message comes from `stream`. Other streams that capture the
 * subject also reply.
 * @param reply An ack names the stream and its domain; an error names at most the stream
 *   (nats-server 2.9 and 2.15).
 */
export function isReplyFrom(
  stream: StreamIdentity,
  reply: { readonly stream?: unknown; readonly domain?: unknown; readonly error?: unknown },
): boolean {
  if (reply.error === undefined) {
    return reply.stream === stream.name && reply.domain === stream.domain;
  }
  return reply.stream === undefined || reply.stream === stream.name;
}
