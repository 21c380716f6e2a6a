/** Publishes posted values, and makes requests on behalf of HTTP clients. It never retries. */

import { setImmediate as nextTick } from "node:timers/promises";
import type { SchemaText } from "../../codec/schema.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import type { Origin } from "../../tools/monitor/message-schemas.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { AnswerError } from "../../util/errors.ts";
import { millisecondsOf } from "../../util/text/duration.ts";
import type { Catalog } from "./values.ts";
import { DeviceStates } from "./device-states.ts";
import type { Format } from "../catalog/format.ts";
import type { Limits } from "./options.ts";
import { Problem } from "./problem.ts";
import { type RawQuestion, rawQuestion } from "../catalog/raw-question.ts";
import type { Encoded, ServedType } from "../catalog/served-type.ts";

/** The messages that arrive in one event-loop tick. They share one write and one flush. */
interface Batch {
  add(send: () => Promise<void>): Promise<unknown>;
}

const flushMsMax = 10_000;
const questionsMax = 10_000;
const timeoutMsMax = 3_600_000;

export class Sender {
  readonly #plexus: Plexus;
  readonly #catalog: Catalog;
  readonly #limits: Limits;
  readonly #deviceStates: DeviceStates;
  /** The messages that are not flushed yet, also those whose clients have given up. */
  #unflushedCount = 0;
  /** By whether it leaves out the disconnected transports. */
  readonly #batches = new Map<boolean, Batch>();
  readonly #questions = new Map<string, RawQuestion>();
  readonly #reportedAsNeverExpiring = new WeakSet<ServedType>();

  constructor(plexus: Plexus, catalog: Catalog, limits: Limits) {
    this.#plexus = plexus;
    this.#catalog = catalog;
    this.#limits = limits;
    this.#deviceStates = new DeviceStates(plexus, catalog.states);
  }

  /** Resolves after the flush, with the body of the response. */
  async publish(type: ServedType, encoded: Encoded, givenKey: string | undefined): Promise<string> {
    const { topic, kept } = type;
    const { payload, schema, warnings } = encoded;
    const key = checkedKey(type, encoded.key, givenKey);
    if (this.#deviceStates.covers(topic)) await this.#deviceStates.check(topic, payload, key);
    const isKept = kept !== undefined && (!kept.hasKeys || key !== undefined);
    if (kept !== undefined && !isKept)
      warnings.push(
        'the value is not kept, because its key is unknown; add ?key=, use --types, or run a program whose type has keep: "FIELD"',
      );
    if (!isKept && !type.hasSubscriber) warnings.push("no known program subscribes to this topic");
    // Responders ignore the plain messages of a plexus that has made requests.
    if (type.answerTopic !== undefined)
      warnings.push(`this is a request type, and its handler may not run; use POST /ask/${topic}`);
    this.#checkRoom();
    const { monitor } = this.#catalog;
    const needsStore = isKept && kept.isDurable;
    const problem = needsStore ? monitor.sender.prepareStore(topic) : undefined;
    if (problem !== undefined)
      warnings.push(`the value is durable, but a restart of the gateway loses it: ${problem}`);
    const isDurable = needsStore && problem === undefined;
    const limitMs = Math.min(this.#limits.staleAfterMs, kept?.staleAfterMs ?? Infinity);
    const staleAfterMs = limitMs < Number.MAX_SAFE_INTEGER ? limitMs : undefined;
    // A durable value is a setting, which is meant to outlive its client.
    if (isKept && !needsStore && staleAfterMs === undefined) this.#reportNeverExpires(type);
    await this.#sendAndFlush(topic, warnings, () =>
      isKept
        ? monitor.send(topic, payload, { key, schema, kept: { staleAfterMs }, isDurable })
        : this.#plexus.transmitRaw(topic, payload, { schema }),
    );
    if (isDurable) await monitor.sender.flushStore();
    return JSON.stringify({ topic, kept: isKept, key, warnings });
  }

  /**
   * Withdraws a posted value. Resolves after the flush, with the body of the response.
   * @param mayRead Whether the client may learn of the values of other publishers.
   * @throws {Problem} (rejects) if the gateway publishes no such value.
   */
  async withdraw(
    { topic, kept }: ServedType,
    given: string | undefined,
    mayRead: boolean,
  ): Promise<string> {
    this.#checkRoom();
    const { monitor, states } = this.#catalog;
    const key = kept?.hasKeys ? given : given || undefined;
    const warnings: string[] = [];
    let isWithdrawn = false;
    await this.#sendAndFlush(topic, warnings, () => {
      isWithdrawn = monitor.withdraw(topic, { key });
      return Promise.resolve();
    });
    // Also for a retry, whose first attempt could not write the deletion.
    if (kept?.isDurable) await monitor.sender.flushStore();
    if (isWithdrawn) return JSON.stringify({ topic, kept: false, key, warnings });
    if (!mayRead) throw new Problem(404, "unknown-key", `${topic} has no such posted value`);
    const entry = states.get(topic)?.entry(key ?? "");
    if (entry === undefined) throw new Problem(404, "unknown-key", `${topic} has no such value`);
    const owner = entry.senderName ?? "another program";
    throw new Problem(409, "conflict", `only its publisher, ${owner}, can withdraw this value`);
  }

  /** A device does not read its receipt, so the operator gets this, once for each type. */
  #reportNeverExpires(type: ServedType): void {
    if (this.#reportedAsNeverExpiring.has(type)) return;
    this.#reportedAsNeverExpiring.add(type);
    this.#plexus.internals.host.report({
      kind: "never-expires",
      ganglion: this.#plexus.name,
      topic: type.topic,
      message: `a posted value of ${type.topic} stays fresh after its HTTP client has died; if it is a reading, give the type a staleAfterMs`,
    });
  }

  #checkRoom(): void {
    if (this.#unflushedCount < this.#limits.clientsMax) return;
    throw new Problem(503, "busy", "nothing was sent, because earlier messages have not left yet");
  }

  #sendAndFlush(topic: string, warnings: string[], send: () => Promise<void>): Promise<unknown> {
    this.#unflushedCount += 1;
    const skipped = this.#skippedFor(topic);
    for (const name of skipped ?? [])
      warnings.push(`${name} is disconnected, so its subscribers get this late, or never`);
    const isPartial = skipped !== undefined;
    const batch = this.#batches.get(isPartial) ?? this.#startBatch(isPartial);
    // A refusal is immediate, while the full queue of a disconnected transport makes a sender wait.
    return batch.add(isPartial ? () => Promise.race([send(), nextTick()]) : send);
  }

  /** Resolves with the reply as JSON. */
  async ask(
    type: ServedType,
    { payload, schema, requestKey: key }: Encoded,
    timeout: string | undefined,
    signal: AbortSignal,
  ): Promise<string> {
    const { topic, answerTopic: replyTopic, responders } = type;
    if (replyTopic === undefined)
      throw new Problem(503, "nobody", `no program handles requests of ${topic}`);
    const timeoutMs = timeout === undefined ? undefined : (millisecondsOf(timeout) ?? 0);
    if (timeoutMs !== undefined && (timeoutMs < 1 || timeoutMs > timeoutMsMax))
      throw new Problem(400, "malformed", "timeout must be a duration from 1ms to 1h, such as 5s");
    // A reply that the gateway could never convert must not cost a handler's run.
    await type.formatOf(responders[0]?.answerSchema, replyTopic);
    const question = this.#questionOf(topic, schema, replyTopic);
    let origin: Origin = { topic: replyTopic, sender: undefined };
    const onSchemaId = (_reply: unknown, schemaId?: string, sender?: string): void => {
      origin = { topic: replyTopic, sender, schemaId };
    };
    let reply: Uint8Array;
    try {
      reply = await this.#plexus.ask(question, payload, { timeoutMs, signal, key, onSchemaId });
    } catch (cause) {
      // "as": the question's failure codec passes bytes on.
      throw cause instanceof AnswerError
        ? await handlerProblem(type, replyTopic, cause as AnswerError<Uint8Array>)
        : cause;
    }
    const replySchema = await this.#catalog.schemaOfReply(origin, responders);
    const json = await jsonOf(reply, type.formatOf(replySchema, replyTopic));
    if (json !== undefined) return json;
    throw new Problem(502, "unreadable", `the reply is no value of ${replyTopic}`);
  }

  #questionOf(topic: string, schema: SchemaText | undefined, replyTopic: string): RawQuestion {
    const name = `${topic} ${replyTopic} ${schema && idOfSchema(schema)}`;
    const question = this.#questions.get(name) ?? rawQuestion(topic, schema, replyTopic);
    evictOldest(this.#questions.set(name, question), questionsMax);
    return question;
  }

  /**
   * One disconnected transport must not hold up a message that has a receiver on another.
   * @returns The disconnected transports of the topic; undefined to wait for all transports.
   */
  #skippedFor(topic: string): readonly string[] | undefined {
    const all = this.#plexus.internals.host.ganglia();
    if (!all.some(({ isOffline }) => isOffline)) return undefined;
    const carriers = all.filter(({ ganglion }) => ganglion.external && ganglion.capable(topic));
    const down = carriers.filter(({ isOffline }) => isOffline);
    const isReached = carriers.some((each) => !each.isOffline && each.receivers(topic) !== 0);
    return isReached || down.every(({ isAwaitedOffline }) => !isAwaitedOffline)
      ? down.map(({ ganglion }) => ganglion.name)
      : undefined;
  }

  #flushConnected(): Promise<unknown> {
    const connected = this.#plexus.internals.host.ganglia().filter((each) => !each.isOffline);
    return Promise.all(connected.map(({ ganglion }) => ganglion.flush()));
  }

  #startBatch(isPartial: boolean): Batch {
    const sends: Promise<void>[] = [];
    const begun = nextTick().then(() => this.#batches.delete(isPartial));
    const flushed = begun
      .then(() => Promise.allSettled(sends))
      .then(() => (isPartial ? this.#flushConnected() : this.#plexus.flush()))
      .finally(() => (this.#unflushedCount -= sends.length));
    let timer: ClockTimer;
    const text = "the message has not left the gateway within 10 s; it may still be delivered";
    const late = new Promise<never>((_, reject) => {
      timer = systemClock.startTimer(flushMsMax, () => reject(new Problem(504, "timed-out", text)));
    });
    const ended = Promise.race([flushed, late]).finally(() => timer.cancel());
    const batch: Batch = {
      add(send) {
        const sending = begun.then(send);
        sends.push(sending);
        return Promise.all([sending, ended]);
      },
    };
    this.#batches.set(isPartial, batch);
    return batch;
  }
}

/** @returns Undefined if the payload is unreadable. */
async function jsonOf(payload: Uint8Array, format: Promise<Format>): Promise<string | undefined> {
  try {
    return (await format).toJson(payload);
  } catch {
    return undefined;
  }
}

/** The codec of an error's data is not announced. It is JSON, or else taken for that of the reply. */
async function handlerProblem(
  type: ServedType,
  replyTopic: string,
  { status: given = 500, message, data }: AnswerError<Uint8Array>,
): Promise<Problem> {
  const status = given >= 400 && given < 600 ? given : 500;
  if (data === undefined) return new Problem(status, "error", message);
  const schema = type.responders.find((each) => each.failureSchema)?.failureSchema;
  for (const topic of [replyTopic.replace(/[^.]+$/, "json"), replyTopic]) {
    const json = await jsonOf(data, type.formatOf(schema, topic));
    if (json !== undefined)
      return new Problem(status, "error", message, { data: JSON.parse(json) as unknown });
  }
  return new Problem(status, "error", `${message} (its data cannot be read)`);
}

/** @throws {Problem} if the given key contradicts the value, which would then replace another one. */
function checkedKey(
  { topic, kept }: ServedType,
  own: string | undefined,
  given: string | undefined,
): string | undefined {
  if (given === undefined) return own;
  if (!kept?.hasKeys) throw new Problem(400, "malformed", `${topic} has no keys`);
  if (own === undefined || own === given) return given;
  const source = kept.keyField === undefined ? "the value's key" : `the field ${kept.keyField}`;
  throw new Problem(400, "malformed", `?key= differs from ${source}`);
}
