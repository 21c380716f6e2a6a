/** The commands `answer`, `check`, `result` and `fail` of one client. */
import type { QuestionCall } from "../../core/question.ts";
import type { Subscription } from "../../core/subscription.ts";
import { inEffectMsMax, waitAtMost } from "../../core/wait-at-most.ts";
import { systemClock } from "../../io/clock.ts";
import { nextImmediate } from "../../io/immediate.ts";
import { Refusal } from "../../protocol/client/check-header.ts";
import type { ClientClock } from "../../protocol/client/client-clock.ts";
import type { AnswerHeader, FailHeader, ResultHeader } from "../../protocol/client/frames.ts";
import { type LinePayload, linePayloadOf } from "../../protocol/client/lines.ts";
import { stallMs } from "../../protocol/requests/call-frame.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { AnswerError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { type RawQuestion, rawQuestion } from "../catalog/raw-question.ts";
import { loadSharedDecoder } from "../catalog/shared-decoding.ts";
import { withOrigin } from "../catalog/verdicts.ts";
import { type Access, accessOf, bytesOf, chosenKeys } from "./access.ts";
import type { Client } from "./client.ts";
import type { DeclaredType } from "./declared-type.ts";
import { checkReplyType } from "./requester.ts";
import { keyIn, verifiedKey } from "./trusted-keys.ts";

/** What a call gets from the client. */
type Step = { readonly part: Uint8Array | undefined; readonly hasMore: boolean } | AnswerError;

/** The state of a running call. */
interface Call {
  /** Set while the call waits for the client. */
  resolve: ((step: Step) => void) | undefined;
  /** A step that has come before `next`. */
  early: Step | undefined;
}

/** Equal devices share a question, so that its schemas are hashed once. */
const lastQuestions = new WeakMap<object, { id: string; question: RawQuestion }>();
const callsMax = 10_000;
const messageLengthMax = 4_096;
const unreadableStatus = 400;

export class Responder {
  readonly #client: Client;
  readonly #clock: ClientClock;
  readonly #calls = new Map<number, Call>();
  readonly #questions = new Map<string, RawQuestion>();
  readonly #subscriptions = new Set<Subscription>();
  #onIdle: (() => void) | undefined;
  #callCount = 0;

  constructor(client: Client, clock: ClientClock) {
    this.#clock = clock;
    this.#client = client;
  }

  async answer(header: AnswerHeader): Promise<void> {
    const client = this.#client;
    const { hub, grant } = client;
    const { id, concurrency, waitingMax } = header;
    client.checkRoom();
    const type = client.typeOf(header.type);
    const replyType = client.typeOf(header.replyType, "replyType");
    const access = await accessOf(hub, grant, "answer", type);
    if (grant.keysOf("reply", replyType.topic) === undefined)
      throw new Refusal("forbidden", `this client may not send ${replyType.topic}`, "replyType");
    checkReplyType(hub, type, replyType);
    if (Math.max(concurrency ?? 0, waitingMax ?? 0) > callsMax)
      throw new Refusal("limit", `concurrency and waitingMax can be at most ${callsMax}`);
    const chosen = chosenKeys(access, header.keys);
    const keys = chosen === "all" ? undefined : [...chosen];
    const question = await this.#questionOf(access, replyType, keys !== undefined);
    hub.addSchema(replyType);
    const offers = await client.obtainOffers();
    client.checkOpen();
    const handler = (payload: Uint8Array, call: QuestionCall): AsyncIterable<Uint8Array> =>
      this.#run(id, access, new Uint8Array(payload), call);
    const subscription = offers.answer(question, handler, { keys, concurrency, waitingMax });
    this.#subscriptions.add(subscription);
    client.commands.set(id, () => {
      this.#subscriptions.delete(subscription);
      subscription.unsubscribe();
    });
    await waitAtMost(inEffectMsMax, subscription.ready);
    client.output.send({ op: "ok", id });
  }

  /** @throws {Refusal} */
  receive(header: ResultHeader | FailHeader, sent: LinePayload | undefined): void {
    const part = sent === undefined ? undefined : bytesOf(this.#client.hub, sent, header.isBase64);
    if (header.op === "result")
      return this.#step(header.call, { part, hasMore: header.hasMore === true });
    const { call, name, message, status } = header;
    const error = new AnswerError(message.slice(0, messageLengthMax), { status, data: part });
    this.#step(call, Object.assign(error, { name: name.slice(0, messageLengthMax) }));
  }

  /** A call that has ended needs no reply, because its `cancel` is on its way. */
  check(call: number): void {
    if (this.#calls.has(call)) this.#client.output.send({ op: "start", call });
  }

  /** Withdraws the offers. Returns a promise while calls are running. */
  drain(): Wait {
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
    if (this.#calls.size === 0) return undefined;
    // The last reply leaves a few microtasks after its call has ended.
    return new Promise<void>((resolve) => (this.#onIdle = resolve)).then(nextImmediate);
  }

  /** Fails a call for which the client has sent an unusable line. */
  refuse(call: number, cause: unknown): void {
    this.#step(call, new AnswerError(because("the responder's reply was refused", cause)));
    this.#client.output.send({ op: "cancel", call });
  }

  /** Handlers for different keys must share their question. */
  async #questionOf(access: Access, reply: DeclaredType, hasKeys: boolean): Promise<RawQuestion> {
    const { serial, topic, schema } = access.type;
    const id = `${serial} ${reply.serial} ${hasKeys}`;
    const key = hasKeys ? await keyOptionOf(access) : undefined;
    return obtain(this.#questions, id, () => {
      if (this.#questions.size >= this.#client.hub.settings.subscriptionsMax)
        throw new Refusal("limit", "this client has answered too many types (subscriptionsMax)");
      const owner = access.keyReader ?? access.type;
      const known = lastQuestions.get(owner);
      if (known?.id === id) return known.question;
      const question = rawQuestion(topic, schema, reply.topic, key, reply.schema);
      lastQuestions.set(owner, { id, question });
      return question;
    });
  }

  #step(number: number, step: Step): void {
    const call = this.#calls.get(number);
    if (call === undefined) return;
    if (call.resolve !== undefined) call.resolve(step);
    else call.early = call.early ? new AnswerError("the responder did not wait for next") : step;
    call.resolve = undefined;
  }

  /** Always a stream, because only the client's first line shows whether the reply is one. */
  async *#run(
    id: number,
    access: Access,
    sent: Uint8Array,
    context: QuestionCall,
  ): AsyncGenerator<Uint8Array> {
    const { output } = this.#client;
    const { signal, sender, sentAt } = context;
    const payload = await this.#read(access, sent, context);
    if (signal.aborted) return;
    const number = ++this.#callCount;
    const call: Call = { resolve: undefined, early: undefined };
    const cancel = (): void => {
      unqueue?.();
      if (this.#calls.delete(number)) output.send({ op: "cancel", call: number });
      if (this.#calls.size === 0) this.#onIdle?.();
    };
    this.#calls.set(number, call);
    signal.addEventListener("abort", cancel);
    const sentAtMs = sentAt?.getTime();
    const deadlineMs = this.#clock.clientMsOf(context.startByMs ?? Number.POSITIVE_INFINITY);
    const lateMs = this.#clock.clientMsOf(systemClock.nowMs() + stallMs);
    const unqueue = output.sendInOrder(
      { op: "request", id, call: number, deadlineMs, lateMs, sender, sentAtMs },
      linePayloadOf(payload, access.type.isJson),
    );
    try {
      for (;;) {
        const { early } = call;
        call.early = undefined;
        const step = early ?? (await new Promise<Step>((resolve) => (call.resolve = resolve)));
        if (step instanceof AnswerError || !step.hasMore) this.#calls.delete(number);
        if (step instanceof AnswerError) throw step;
        if (step.part !== undefined) yield step.part;
        if (!step.hasMore) return;
        output.send({ op: "next", call: number });
      }
    } finally {
      cancel();
    }
  }

  /** @throws {AnswerError} (rejects) if the request is withheld. */
  async #read(access: Access, sent: Uint8Array, context: QuestionCall): Promise<Uint8Array> {
    const { hub, output } = this.#client;
    const { type, keyReader } = access;
    const { schemaId, sender } = context;
    const withheld = (why = ""): AnswerError =>
      new AnswerError(`the request cannot be read here: ${why}`, { status: unreadableStatus });
    if (sent.length > hub.settings.messageBytesMax) throw withheld("it exceeds messageBytesMax");
    // The plexus has checked the key without knowing the request's schema.
    if (keyReader && verifiedKey(keyReader, sent, schemaId, undefined) === undefined)
      throw withheld("its key is unreadable");
    const verdicts = await hub.verdictsOf(type);
    await verdicts.wait({ schemaId, sender });
    const { payload, incident } = verdicts.read(sent, schemaId);
    output.report(incident && withOrigin(incident, { sender }, undefined));
    if (payload === undefined) throw withheld(incident?.message);
    return payload;
  }
}

/** How the plexus finds the keys of requests. @throws {Refusal} (rejects) */
async function keyOptionOf({
  type,
  keyReader,
}: Access): Promise<Parameters<typeof rawQuestion>[3]> {
  const { topic, schema } = type;
  const field = keyReader ? keyReader.field : type.key;
  if (field === undefined) throw new Refusal("invalid", `${topic} is declared without key`, "keys");
  if (keyReader) return { field, of: (payload) => keyReader.keyOf(payload, undefined) };
  const { decode } = await loadSharedDecoder(topic, schema);
  return { field, of: (payload) => keyIn(decode(payload), field, topic) };
}
