/** The responder's side of a native request. */

import type { Impulse } from "../../core/impulse.ts";
import type { Request } from "../../core/native-requests.ts";
import type { Failure, Refusal } from "../../protocol/requests/call-frame.ts";
import { asciiBytes } from "../../protocol/zmtp/ascii.ts";
import { type CallTimes, type Publish, PublishedCall } from "./sessionless-calls.ts";

const failedStatus = 500;
const unavailableStatus = 503;
const noData = new Uint8Array(0);

/** A request that a transport has passed to this responder, as NATS does for a service. */
export class ServiceCall extends PublishedCall {
  readonly #request: Request;
  readonly #publish: Publish;
  readonly #ageMs: number | undefined;
  /** The requester takes only one reply, so it gets the last part. */
  #last: Impulse | undefined;

  constructor(
    message: Impulse,
    sender: string | undefined,
    times: CallTimes,
    request: Request,
    publish: Publish,
  ) {
    super(message, sender, times);
    this.#request = request;
    this.#ageMs = times.ageMs;
    this.#publish = publish;
  }

  reply(message: Impulse | undefined, isLast: boolean): undefined {
    this.#last = message ?? this.#last;
    if (isLast && this.#last !== undefined) this.#respond(this.#last);
    else if (isLast) this.fail({ name: "Error", message: "there is no reply", data: noData });
    // A copy for subscribers. If it is dropped, that is counted, and the requester has its reply.
    if (message !== undefined) this.sending = this.#publish(message)?.catch(() => {});
  }

  #respond({ bytes, schemaId }: Impulse): void {
    // Only a plexus marks its requests. A non-plexo client gets a reply without headers.
    const isPlexus = this.#request.notes?.call !== undefined;
    this.#request.respond(bytes, isPlexus ? schemaId : undefined);
  }

  fail({ status = failedStatus, message, data }: Failure): void {
    this.#request.fail({ status, message, data });
  }

  refuse(reason: Refusal): void {
    const [refusal, message] =
      reason === "busy"
        ? (["busy", "too many requests wait here"] as const)
        : reason === "aborted"
          ? ([undefined, "the responder closed before it had finished"] as const)
          : (["handed-back", "this responder has not started the request"] as const);
    // The requester corrects the send time of its next attempt by this age.
    const hasAge = refusal === "handed-back" && this.#ageMs !== undefined;
    const data = hasAge ? asciiBytes(`${this.#ageMs}`) : noData;
    this.#request.fail({ status: unavailableStatus, message, data, refusal });
  }
}
