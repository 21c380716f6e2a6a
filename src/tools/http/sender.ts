/** Publishes posted values, and makes requests on behalf of HTTP clients. It never retries. */
import { keyInField } from "../../core/neuron.ts";
import { systemClock } from "../../io/clock.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { millisecondsOf } from "../../util/text/duration.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { Posted } from "./body.ts";
import type { Catalog } from "./catalog.ts";
import type { Limits } from "./options.ts";
import { Problem } from "./problem.ts";
import type { Encoded, ServedType } from "./served-type.ts";

const flushMsMax = 10_000;
const timeoutMsMax = 3_600_000;

export class Sender {
  readonly #plexus: Plexus;
  readonly #catalog: Catalog;
  readonly #limits: Limits;
  /** The messages that are not flushed yet, also those whose clients have given up. */
  #unflushedCount = 0;
  #nextFlush: Promise<void> | undefined;
  #lastFlush: Promise<unknown> = Promise.resolve();

  constructor(plexus: Plexus, catalog: Catalog, limits: Limits) {
    this.#plexus = plexus;
    this.#catalog = catalog;
    this.#limits = limits;
  }

  /** Resolves after the flush, with the body of the response. */
  async publish(
    type: ServedType,
    posted: Posted,
    { payload, schema, warnings }: Encoded,
    givenKey: string | undefined,
  ): Promise<string> {
    const { topic, kept } = type;
    const key = keyOf(type, posted, givenKey);
    const isKept = kept !== undefined && (!kept.hasKeys || key !== undefined);
    if (kept !== undefined && !isKept)
      warnings.push(
        'the value is not kept, because its key is unknown; add ?key=, or write keep: "FIELD" in the type',
      );
    if (!isKept && !type.hasSubscriber) warnings.push("no known program subscribes to this topic");
    if (this.#unflushedCount >= this.#limits.clientsMax)
      throw new Problem(
        503,
        "busy",
        "nothing was sent, because earlier messages have not left yet",
      );
    if (isKept) type.senderDescribed(this.#catalog.posterOf(key ?? ""), schema);
    const limitMs = Math.min(this.#limits.staleAfterMs, kept?.staleAfterMs ?? Infinity);
    const staleAfterMs = limitMs < Number.MAX_SAFE_INTEGER ? limitMs : undefined;
    await this.#flushed(
      isKept
        ? this.#catalog.monitor.send(topic, payload, { key, kept: { staleAfterMs } })
        : this.#plexus.transmitRaw(topic, payload),
    );
    return JSON.stringify({ topic, kept: isKept, key, warnings });
  }

  /** Resolves with the reply as JSON. */
  async ask(
    type: ServedType,
    payload: Uint8Array,
    timeout: string | undefined,
    signal: AbortSignal,
  ): Promise<string> {
    const { topic, question, responders } = type;
    if (question === undefined)
      throw new Problem(503, "nobody", `no program handles requests of ${topic}`);
    const timeoutMs = timeout === undefined ? undefined : (millisecondsOf(timeout) ?? 0);
    if (timeoutMs !== undefined && (timeoutMs < 1 || timeoutMs > timeoutMsMax))
      throw new Problem(400, "malformed", "timeout must be a duration from 1ms to 1h, such as 5s");
    const schemas = responders.map(({ answerSchema }) => answerSchema);
    // A reply does not name its responder, and Avro misreads a value of another version.
    if (schemas[0]?.notation === "avro" && schemas.some((each) => each?.text !== schemas[0]?.text))
      throw new Problem(503, "unheard", `the responders of ${topic} have different Avro schemas`);
    const format = await type.formatOf(schemas[0], question.answered.name);
    const reply = await this.#plexus.ask(question, payload, { timeoutMs, signal });
    try {
      return format.toJson(reply);
    } catch (cause) {
      throw new Problem(502, "unreadable", because("the reply cannot be read", cause));
    }
  }

  #flushed(sending: Promise<void>): Promise<void> {
    this.#unflushedCount += 1;
    return new Promise((resolve, reject) => {
      const timer = systemClock.startTimer(flushMsMax, () => {
        const text = "the message has not left the gateway within 10 s; it may still be delivered";
        reject(new Problem(504, "timed-out", text));
      });
      void sending
        .then(() => this.#flush())
        .then(resolve, reject)
        .then(() => {
          this.#unflushedCount -= 1;
          timer.cancel();
        });
    });
  }

  /** The messages that arrive during one flush share the next. */
  #flush(): Promise<void> {
    if (this.#nextFlush === undefined) {
      this.#nextFlush = this.#lastFlush.then(() => {
        this.#nextFlush = undefined;
        return this.#plexus.flush();
      });
      this.#lastFlush = this.#nextFlush.catch(() => {});
    }
    return this.#nextFlush;
  }
}

/** @throws {Problem} if the given key contradicts the value, which would then replace another one. */
function keyOf(
  { topic, kept }: ServedType,
  { value }: Posted,
  given: string | undefined,
): string | undefined {
  const field = kept?.hasKeys ? kept.keyField : undefined;
  const key = field === undefined ? given : keyInField(value, field, topic);
  if (given === undefined || (given === key && kept?.hasKeys)) return key;
  const why =
    field === undefined ? `${topic} has no keys` : `?key= differs from the field ${field}`;
  throw new Problem(400, "malformed", why);
}
