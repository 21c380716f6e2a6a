/** What a `Monitor` reports. Recordings store the same events. */

import type { Delivery } from "../../core/delivery.ts";
import type { StaleReason } from "../../core/state.ts";
import type { KeptDescription, SchemaText } from "../../plexus/network/description.ts";

export type MonitorEvent = MessageEvent | StatusEvent | TypeEvent | ProgramEvent | LossEvent;

interface Timed {
  /**
   * When it was observed, in milliseconds since 1970, with fractions. It decreases only at an event
   * that has `clockStepMs`.
   */
  readonly timeMs: number;
  /**
   * Only on the first event after the observer's clock has stepped by more than a second: the size of
   * the step, negative if the clock was set back. A machine that wakes from sleep steps ahead too.
   */
  readonly clockStepMs?: number | undefined;
  /** @internal In a file: present if this is the first step of a run, and goes ahead. */
  readonly bootRun?: BootRun | undefined;
}

/** What a recorder has written before its clock first stepped. */
export interface BootRun {
  /** False if the clock was not set, as at a wake from sleep. */
  readonly isSet: boolean;
  /** The time of its first event. */
  readonly startMs: number;
  /** How many parts precede the one with the step. */
  readonly partCount: number;
  /** The machine's uptime when the recorder started. Release 0.7 did not record it. */
  readonly uptimeMs?: number | undefined;
}

/** A message, still encoded. */
export interface MessageEvent extends Timed {
  readonly kind: "message";
  readonly topic: string;
  /** May be a view into a larger buffer. Copy it if you keep it. */
  readonly payload: Uint8Array;
  /** The id of the sending plexus; undefined for a non-plexo client. */
  readonly sender: string | undefined;
  readonly sequence: number | undefined;
  /** The key of a kept value; undefined if the type has no keys, or is encrypted. */
  readonly key: string | undefined;
  /** By the sender's clock, if the sender provides it. */
  readonly sentAtMs: number | undefined;
  /** `snapshot`: a kept value that was sent earlier, before the monitor could receive it. */
  readonly role: "message" | "snapshot" | "request" | "reply";
  /**
   * Of a kept value that is not the newest of its key: the sender of the next newer value, or "" if
   * that is a non-plexo client. This is the order of `State.all`.
   */
  readonly olderThan?: string | undefined;
  /** When a NATS stream stored the message. */
  readonly storedAtMs?: number | undefined;
  /** @internal How long before `timeMs` the message was sent, by the observer's clock, if that is known. */
  readonly ageMs?: number | undefined;
  /** @internal True if a log has fetched it from its sender's history. It changes no state. */
  readonly isFetched?: true | undefined;
  /** The id of the schema that has encoded the payload, if the message names one. */
  readonly schemaId?: string | undefined;
  /**
   * The schema that describes the payload, with its units; undefined if it is unavailable. Decode the
   * payload by no other. Without `schemaId`, it is the sender's only schema, or that of the subscribers
   * if the sender has none.
   */
  readonly schema?: SchemaText | undefined;
  // Recordings do not store the remaining members.
  /** @internal Of a dead letter from a NATS stream. */
  readonly deadLetter?: Pick<Delivery, "service" | "cause" | "sequence"> | undefined;
  /** @internal In send order: true if its sender's next message came late, so that no outage ends this value. */
  readonly isContinued?: true | undefined;
  /** @internal From a recording's rollup: the messages of its sender and key that are left out before it. */
  readonly skipped?: Skipped | undefined;
  /** @internal From a rollup: the sequence number of the next message that remains of its run. */
  readonly skipsTo?: number | undefined;
  /** @internal True if a stream waits until the log has it. No queue drops such a message. */
  readonly isUnacknowledged?: true | undefined;
  /** Of a snapshot value that is already stale. A `status` event with the same reason follows. */
  readonly stale?: { readonly reason: StaleReason; readonly sinceMs: number } | undefined;
  /** True for a snapshot value that comes from a server or broker, as `StateEntry.isStored`. */
  readonly isStored?: true | undefined;
  /** True for a snapshot value that was reported before, and that a restarted sender has restored. */
  readonly isRestored?: true | undefined;
  /** Of a snapshot value: the name of its sender, if that is known. */
  readonly senderName?: string | undefined;
}

/** Messages that differ from the next one only in their numbers. */
export interface Skipped {
  readonly count: number;
  readonly byteCount: number;
  /** The time of the message before them, and of the one after them. For late messages, when they were sent. */
  readonly sinceMs: number;
  readonly untilMs: number;
  /** Of the rollup's buckets. */
  readonly widthMs: number;
  /** Present at the last message of a run. */
  readonly run: RunTotals | undefined;
}

/** The statistics between the first and the last message of a run. */
export interface RunTotals {
  /** The names of the numeric fields, and `Totals.stored` for each. */
  readonly fields: readonly string[];
  readonly totals: readonly (readonly number[])[];
  /** Whether the schema was known, and with it the units. */
  readonly hasSchema: boolean;
  /** The pause before the last message, rounded up to save space; undefined in a rollup of version 1. */
  readonly pauseMs: number | undefined;
}

/** One sender's kept value has become stale or fresh again, or was withdrawn. A new value is fresh. */
export interface StatusEvent extends Timed {
  readonly kind: "status";
  readonly topic: string;
  readonly key: string | undefined;
  readonly sender: string | undefined;
  readonly status: "fresh" | "withdrawn" | StaleReason;
  /** When the value became stale. It can be earlier than `timeMs`. */
  readonly sinceMs: number | undefined;
  /**
   * Present if the value has turned out to be older than reported, as with a wrong clock. It is then
   * as in a `MessageEvent`, and `status` is unchanged.
   */
  readonly olderThan?: string | undefined;
  // Recordings do not store the remaining members.
  /** That of the message that carried the value. */
  readonly sequence?: number | undefined;
  /** The name of the sender, if that is known. */
  readonly senderName?: string | undefined;
  /**
   * True if subscribers are not affected: the value is stale while another sender has a newer fresh
   * one for its key, or it is withdrawn in favour of another, such as the same value with its key.
   * Recordings store it only with `withdrawn`.
   */
  readonly isSuperseded?: true | undefined;
}

/**
 * How one sender describes a type. It may follow the sender's first messages, and may be repeated.
 * Decode a message by its own `schema`, because a sender may have several.
 */
export interface TypeEvent extends Timed {
  readonly kind: "type";
  readonly topic: string;
  /** Undefined for the subscribers' description, which applies to the messages of a non-plexo client. */
  readonly sender: string | undefined;
  readonly schema: SchemaText | undefined;
  /** @internal True if `schema` is undefined because no one schema describes all its messages. */
  readonly hasSeveralSchemas?: true | undefined;
  readonly kept: KeptDescription | undefined;
  /** The reply topic, if a program handles requests of this type. */
  readonly answerTopic: string | undefined;
}

/** A program has appeared or gone. */
export interface ProgramEvent extends Timed {
  readonly kind: "program";
  /** As in `sender`. */
  readonly id: string;
  readonly name: string;
  readonly host: string;
  /**
   * `running`: it was there when the monitor started. `silent`: it was killed, paused or cut off.
   * A silent program that returns has `joined` again.
   */
  readonly status: "running" | "joined" | "closed" | "silent";
  /** When it closed or fell silent, if that was before `timeMs`. */
  readonly sinceMs?: number | undefined;
  /** @internal In send order: true if the recorder saw the program only later. Recordings do not store it. */
  readonly isBackdated?: true | undefined;
  /** @internal In the log of `plexo serve`: true for a client of that server. */
  readonly isOwnClient?: true | undefined;
  /** @internal True if that client sleeps. After an outage, its runs deliver their readings in any order. */
  readonly sleeps?: true | undefined;
}

/** Messages did not reach the monitor, or its consumer. */
export interface LossEvent extends Timed {
  readonly kind: "loss";
  /** Undefined if the topic is unknown. */
  readonly topic: string | undefined;
  readonly count: number;
  /** A `DropReason`, or `gap` for numbers that are missing among a sender's ids. */
  readonly reason: string;
  /** @internal Of messages that their sender's history no longer has: that sender. */
  readonly sender?: string | undefined;
  /** @internal Their first and last sequence number. */
  readonly sequences?: readonly [first: number, last: number] | undefined;
  /** @internal The period in which they were sent, on the scale of `timeMs`. */
  readonly periodMs?: readonly [from: number, to: number] | undefined;
  /** True if the queue before `onEvent` was full. No incident reports that. Recordings do not store it. */
  readonly isOfMonitor?: true | undefined;
}
