/** Reports that a reply or a message has overtaken the messages that wait for a slow client. */
import type { Plexus } from "../../plexus/plexus.ts";

const ganglion = "client server";

export class OvertakingReports {
  readonly #plexus: Plexus;
  /** The request types that have been reported. */
  readonly #topics = new Set<string>();
  #hasReportedMessages = false;

  constructor(plexus: Plexus) {
    this.#plexus = plexus;
  }

  /** Once for each request type. Neither `flush` nor a streamed reply helps a client. */
  reply(topic: string): void {
    if (this.#topics.has(topic)) return;
    this.#topics.add(topic);
    const message =
      `a reply to ${topic} has overtaken messages that were published just before it, because they fill a client's connection; ` +
      "if the client needs them first, reply with their count, and let the client wait for that many";
    this.#plexus.report({ kind: "slow-handler", message, topic, ganglion });
  }

  /** Once for the server. */
  message(): void {
    if (this.#hasReportedMessages) return;
    this.#hasReportedMessages = true;
    const message =
      "a client's connection is full, so the messages of its subscriptions have overtaken each other; " +
      "if their order matters, send them as one type";
    this.#plexus.report({ kind: "slow-subscriber", message, ganglion });
  }
}
