/** Receives the replies of programs that do not use `answer`, by a `match` function. */

import type { Impulse } from "../../core/impulse.ts";
import { textOfOrigin } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Leg, PendingRequest } from "./pending-request.ts";

/** Recognises the reply among the ordinary messages of its type. */
export class MatchLeg implements Leg {
  readonly responder = undefined;
  readonly isSent = true;
  /** True if the request was sent to all, so that a responder replies with an ordinary message too. */
  isOpen = false;
  /** The native attempt of the same request, if there is one. */
  inbox: { readonly isUnanswered: boolean } | undefined;
  readonly #request: PendingRequest;
  readonly #all: Map<PendingRequest, MatchLeg>;

  /** @param all The legs that are offered each message. This one is among them until it ends. */
  constructor(request: PendingRequest, all: Map<PendingRequest, MatchLeg>) {
    this.#request = request;
    this.#all = all.set(request, this);
    request.add(this);
  }

  get answered(): Neuron {
    return this.#request.question.answered;
  }

  /** One message may be the reply to several requests. */
  offer(value: unknown, { label }: Impulse): void {
    const request = this.#request;
    if (!matches(request, value)) return;
    request.part(label && textOfOrigin(label), value);
    if (request.collector.isForAll) return;
    this.cancel();
    request.complete(this);
  }

  cancel(): void {
    this.#all.delete(this.#request);
  }
}

/** A `match` function that throws ends its request. */
export function matches(request: PendingRequest, value: unknown): boolean {
  try {
    return request.options.match?.(value, request.value) === true;
  } catch (cause) {
    request.abort(cause, "cancelled");
    return false;
  }
}
