/** The command `ask`. The server's own plexus asks, so that it prefers its own handlers, which know the user. */

import { systemClock } from "../../io/clock.ts";
import { Refusal } from "../../protocol/client/check-header.ts";
import type { AskHeader } from "../../protocol/client/frames.ts";
import { payloadText } from "../../protocol/client/lines.ts";
import { AnswerError, NoAnswerError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { Reply } from "../catalog/replies.ts";
import { withOrigin } from "../catalog/verdicts.ts";
import { accessOf, bytesOf, checkedKeyOf } from "./access.ts";
import { type Client, errorOf } from "./client.ts";
import type { DeclaredType } from "./declared-type.ts";
import type { Hub } from "./hub.ts";
import { publishOnly } from "./options.ts";

const openMax = 1_000;

export class Requester {
  /** By id. */
  readonly open: Map<number, AbortController> = new Map();
  readonly #client: Client;
  #openBytes = 0;
  #onIdle: (() => void) | undefined;

  constructor(client: Client) {
    this.#client = client;
    client.hub.users.set(this, client.grant.user);
  }

  /** Resolves when the request has been sent. */
  async ask(header: AskHeader, text: string | undefined, writtenMs: number): Promise<void> {
    const client = this.#client;
    const { hub } = client;
    const { id } = header;
    const serverMs = Math.floor(systemClock.nowMs());
    // The client's clock may have paused, which would otherwise shorten all its timeouts.
    if (header.clockMs !== undefined && serverMs - writtenMs > header.timeoutMs / 10)
      client.output.send({ op: "ping", serverMs });
    if (client.grant.user === publishOnly)
      throw new Refusal("forbidden", "a publish token cannot make requests");
    const type = client.typeOf(header.type);
    const replyType = client.typeOf(header.replyType, "replyType");
    const access = await accessOf(hub, client.grant, "send", type);
    client.checkOpen();
    checkReplyType(hub, type, replyType);
    const payload = bytesOf(hub, text, header.isBase64);
    const field = type.key ?? hub.catalog.declarations.get(type.topic)?.question?.keyField;
    const key = checkedKeyOf(access, payload, field, header.key);
    if (this.open.size >= openMax || this.#openBytes >= hub.settings.queueBytesMax)
      return this.#fail(id, new NoAnswerError("busy", "this client has too many open requests"));
    const timeoutMs = Math.ceil(header.timeoutMs - (systemClock.nowMs() - writtenMs));
    if (timeoutMs <= 0)
      return this.#fail(id, new NoAnswerError("unheard", "the request has expired on its way"));
    const aborter = new AbortController();
    const { signal } = aborter;
    const options = { timeoutMs, signal, key, caller: this };
    this.open.set(id, aborter);
    this.#openBytes += payload.length;
    void hub.catalog
      .request(type, replyType.topic, payload, options)
      .then((reply) => this.#reply(id, replyType, reply))
      .catch((cause: unknown) => signal.aborted || this.#fail(id, cause, access.keys !== "all"))
      .finally(() => {
        this.open.delete(id);
        this.#openBytes -= payload.length;
        if (this.open.size === 0) this.#onIdle?.();
      });
  }

  /** Returns a promise while requests are open. Call it once. */
  idle(): Wait {
    return this.open.size > 0 ? new Promise((resolve) => (this.#onIdle = resolve)) : undefined;
  }

  close(): void {
    for (const aborter of this.open.values()) aborter.abort();
  }

  async #reply(id: number, type: DeclaredType, reply: Reply): Promise<void> {
    const { hub, output } = this.#client;
    if (reply.payload.length > hub.settings.messageBytesMax)
      throw new Refusal("limit", "the reply is too large (messageBytesMax)");
    const verdicts = await hub.verdictsOf(type);
    await verdicts.wait(reply);
    const { payload, incident } = verdicts.read(reply.payload, reply.schemaId, true);
    output.report(incident && withOrigin(incident, reply, undefined));
    if (payload === undefined) throw new Refusal("payload", incident?.message ?? "");
    const { text, isBase64 } = payloadText(payload, type.isJson);
    output.send({ op: "reply", id, sender: reply.sender, isBase64 }, text);
  }

  /** @param hasKeys True if the client must not learn of the responders of other keys. */
  #fail(id: number, cause: unknown, hasKeys = false): void {
    const { output } = this.#client;
    if (cause instanceof NoAnswerError) {
      const { reason } = cause;
      const message =
        hasKeys && reason === "nobody" ? "nobody answers for this key" : cause.message;
      output.send({ op: "error", code: "no-answer", id, message, reason });
    } else if (cause instanceof AnswerError) {
      const { message, thrownName: name, status } = cause;
      const data = cause.data instanceof Uint8Array ? payloadText(cause.data, true) : undefined;
      const { text, isBase64 } = data ?? {};
      output.send({ op: "error", code: "answer", id, message, name, status, isBase64 }, text);
    } else output.send({ ...errorOf(cause), id });
  }
}

/** @throws {Refusal} if the server knows the question with another reply type. */
export function checkReplyType(hub: Hub, { topic }: DeclaredType, replyType: DeclaredType): void {
  const declared = hub.catalog.declarations.get(topic)?.question?.answered.name ?? replyType.topic;
  if (declared !== replyType.topic)
    throw new Refusal("invalid", `${topic} is answered with ${declared}`, "replyType");
  hub.useTopic(declared);
}
