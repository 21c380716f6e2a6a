/** What the readers of a topic in one ganglion make of the messages that have another schema. */

import type { Codec } from "../codec/codec.ts";
import type { Obstacle, SchemaVerdict } from "../codec/schema.ts";
import { ClosedError, CodecError } from "../util/errors.ts";
import { onOneLine } from "../util/text/one-line.ts";
import type { Wait } from "../util/waiting/wait.ts";
import type { Impulse } from "./impulse.ts";
import type { Label } from "./impulse-id.ts";
import type { OtherIncident } from "./incident.ts";
import type { Neuron } from "./neuron.ts";

/** Finds and compares schemas. Its code loads on demand. */
export interface SchemaJudge {
  /**
   * Calls `settle` of the check within a second, and again if a schema that was missing then arrives later.
   * @returns Resolves after the first call.
   */
  judge(check: SchemaCheck, first: FirstMessage): Promise<void>;
}

/** The first message with a schema. */
export interface FirstMessage {
  readonly label: Label | undefined;
  /** The neuron that it was sent with, if it comes from this process. */
  readonly sentNeuron?: Neuron | undefined;
}

export interface SchemaCheckOwner {
  readonly topic: string;
  /** Undefined without a plexus. */
  loadJudge(): Promise<SchemaJudge> | undefined;
  report(incident: OtherIncident): void;
}

/** The comparison of one codec's schema with that of one id. */
export class SchemaCheck {
  readonly topic: string;
  readonly codec: Codec<unknown>;
  readonly id: string;
  /** Undefined while the schema is not available. */
  verdict: SchemaVerdict | undefined;
  /** False until there is a verdict, or the wait for one has ended. */
  isSettled = false;
  /** True if the plexus has closed before the schema could arrive. */
  isCutShort = false;
  /** A promise until the schema has been requested. Unlike the reply, that needs no network. */
  requested: Wait;
  /** A promise while the check is settled without a verdict, but the schema is still expected. */
  expected: Wait;
  /** The part of that time in which a known peer has yet to reply. */
  replies: Wait;
  /** Called after messages have been read without a verdict: when one comes, or is no longer expected. */
  readonly lateListeners: Set<() => void> = new Set();
  /** Called for each message that is read without a verdict. */
  retry: (() => void) | undefined;
  readonly #owner: SchemaCheckOwner;
  #settling: Wait;

  constructor(owner: SchemaCheckOwner, codec: Codec<unknown>, id: string) {
    this.#owner = owner;
    this.topic = owner.topic;
    this.codec = codec;
    this.id = id;
  }

  get mismatch(): Obstacle | undefined {
    return this.verdict?.kind === "mismatch" ? this.verdict.obstacle : undefined;
  }

  /**
   * Like `wait`, for a handler, which cannot correct a value later. It also waits for the
   * known peers, or for the whole search if its neuron refuses mismatches.
   */
  waitToHandle(neuron: Neuron, first: FirstMessage): Wait {
    if (this.verdict !== undefined) return undefined;
    const rest = (): Wait => (neuron.mismatch === "refuse" ? this.expected : this.replies);
    return this.wait(first)?.then(rest) ?? rest();
  }

  /** Starts the comparison at the first call. @returns A promise until the check is settled. */
  wait(first: FirstMessage): Wait {
    if (this.isSettled) return undefined;
    if (this.#settling !== undefined) return this.#settling;
    const loading = this.#owner.loadJudge();
    const giveUp = (cause?: unknown): void => {
      this.isCutShort = cause instanceof ClosedError;
      this.settle(undefined, "a sender");
    };
    if (loading === undefined) {
      giveUp();
      return undefined;
    }
    this.#settling = loading.then((judge) => judge.judge(this, first)).catch(giveUp);
    const end = (): undefined => (this.requested = undefined);
    this.requested = loading.then(end, end);
    return this.#settling;
  }

  /** @param writer Names the sender or the store. */
  settle(verdict: SchemaVerdict | undefined, writer: string): void {
    if (this.verdict !== undefined || (this.isSettled && verdict === undefined)) return;
    this.isSettled = true;
    this.verdict = verdict;
    for (const listener of verdict === undefined ? [] : this.lateListeners) listener();
    if (verdict?.kind === "compatible") return;
    const kind = verdict?.kind === "mismatch" ? "schema-mismatch" : "schema-unchecked";
    const outcome = verdict?.kind === "mismatch" ? "so values are wrong" : "so values may be wrong";
    const why = verdict ? describeObstacle(verdict.obstacle) : `schema ${this.id} is not available`;
    const message = onOneLine(`${writer} has another schema, ${outcome} here: ${why}`);
    this.#owner.report({ kind, message });
  }

  /** @throws {CodecError} if the message cannot be decoded, or the neuron refuses its schema. */
  read<T>(neuron: Neuron<T>, impulse: Impulse): T {
    const { verdict } = this;
    if (verdict === undefined) this.retry?.();
    if (neuron.mismatch === "refuse") this.refuseMismatch();
    if (verdict?.decode === undefined || impulse.holdsSentValue) return impulse.valueBy(neuron);
    // "as": the verdict is that of the neuron's codec.
    return verdict.decode(impulse.bytes) as T;
  }

  /** @throws {CodecError} if the meaning has changed. */
  refuseMismatch(): void {
    const { mismatch, topic } = this;
    if (mismatch === undefined) return;
    const message = `a message of ${topic} has another schema: ${describeObstacle(mismatch)}`;
    throw new CodecError(onOneLine(message), { details: { topic, pointer: mismatch.path } });
  }
}

function describeObstacle({ path, reason }: Obstacle): string {
  return path === "" ? reason : `at ${path}, ${reason}`;
}
