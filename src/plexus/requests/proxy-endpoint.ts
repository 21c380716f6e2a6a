/**
 * Passes the native requests of one type from a broker to a responder, and returns the outcome.
 *
 * The proxy is in the responders' queue group, so the broker gives a request to only one proxy or
 * responder. It announces no offer and sends no native request, so no request reaches a second proxy.
 */

import { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";
import { Question } from "../../core/question.ts";
import { systemClock } from "../../io/clock.ts";
import type { Failure } from "../../protocol/requests/call-frame.ts";
import type { Call } from "../../protocol/requests/call-queue.ts";
import { AnswerError, NoAnswerError, type NoAnswerReason } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { LastReply } from "./collectors.ts";
import { Endpoint, type EndpointOwner } from "./endpoint.ts";
import type { RequestService } from "./request-service.ts";
import type { Requester } from "./requester.ts";
import type { ServiceParts } from "./service-parts.ts";

/** Creates a neuron whose values are the payloads of a topic. */
export type RawNeuronOf = (topic: string) => Neuron<Uint8Array>;

interface ProxyParts extends ServiceParts {
  readonly requester: Requester;
  readonly neuronOf: RawNeuronOf;
}

const limits = { concurrency: 1_000, waitingMax: 1_000 };
/** How long a request waits for a responder that is starting or restarting. */
const offerMsMax = 2_000;
/** 503 means that no handler has started. */
const statuses: Readonly<Record<NoAnswerReason, number>> = {
  nobody: 503,
  busy: 503,
  unheard: 503,
  gone: 502,
  "timed-out": 504,
};
const noData = new Uint8Array(0);

/** Sends the native requests of a topic, which has no handler here, to its responders. */
export function serveAsProxy(service: RequestService, topic: string, neuronOf: RawNeuronOf): void {
  const { proxyParts, responder } = service;
  responder.serve(new ProxyEndpoint(topic, { ...proxyParts, neuronOf }, responder));
}

class ProxyEndpoint extends Endpoint {
  override readonly isProxy: boolean = true;
  /** The responder publishes the copy of its reply. */
  override readonly publish = (): undefined => undefined;
  readonly #parts: ProxyParts;
  /** With the reply type that the responders have announced. */
  #question: Question | undefined;

  constructor(topic: string, parts: ProxyParts, owner: EndpointOwner) {
    const asked = parts.neuronOf(topic);
    // "as": the endpoint runs no handler, so it needs no reply type.
    super({ asked, answered: asked } as Question, new Map(), limits, parts, owner);
    this.#parts = parts;
    // Subscribes to the offers before the first request.
    parts.directory.firstResponderOf(topic);
  }

  protected override start(call: Call<Impulse>, nowMs: number): void {
    this.#ask(call, nowMs).then(
      (reply) => {
        if (call.abortReason !== "closing") call.reply(reply, true);
        this.finished(call, nowMs, undefined);
      },
      (cause: unknown) => {
        const failure = failureOf(cause);
        if (cause instanceof NoAnswerError && cause.reason === "busy") call.refuse("busy");
        else if (call.abortReason !== "closing") call.fail(failure);
        this.finished(call, nowMs, failure);
      },
    );
  }

  async #ask(call: Call<Impulse>, startedMs: number): Promise<Impulse> {
    const { directory, requester, neuronOf } = this.#parts;
    const { asked } = this.question;
    // For a non-plexo client, `startByMs` includes the message expiry.
    const endsMs = call.sender === undefined ? call.startByMs : call.abortAtMs;
    const searchEndsMs = Math.min(endsMs, startedMs + offerMsMax);
    for (let nowMs = startedMs; nowMs < searchEndsMs; nowMs = systemClock.nowMs()) {
      const offer = directory.firstResponderOf(asked.name);
      if (offer !== undefined) {
        if (this.#question?.answered.name !== offer.answer)
          this.#question = new Question(asked, neuronOf(offer.answer), { failure: asked.codec });
        const [question, collector] = [this.#question, new LastReply(asked.name, true)];
        const { bytes, schemaId: requestId } = call.message;
        let schemaId: string | undefined;
        const onSchemaId = (_reply: unknown, id?: string): void => void (schemaId = id);
        requester.ask(
          question,
          bytes,
          { timeoutMs: endsMs - nowMs, onSchemaId },
          collector,
          requestId,
        );
        // "as": the values of a raw neuron are bytes.
        const reply = (await collector.reply) as Uint8Array;
        return Impulse.ofBytes(question.answered, reply, undefined, undefined, { schemaId });
      }
      if (call.abortReason !== undefined) break;
      directory.missed(nowMs);
      await requester.nextChange();
    }
    throw new NoAnswerError("nobody", `the bridge has found no responder for ${asked.name}`);
  }
}

function failureOf(cause: unknown): Failure {
  const failure = { name: "Error", message: reasonOf(cause), data: noData };
  if (cause instanceof NoAnswerError) return { ...failure, status: statuses[cause.reason] };
  if (!(cause instanceof AnswerError)) return failure;
  // "as": `instanceof` makes its data `any`.
  const { status, data } = cause as AnswerError;
  return { ...failure, status, data: data instanceof Uint8Array ? data : noData };
}
