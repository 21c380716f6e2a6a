export const natsRequestsTitle = "Requests over NATS";

export interface Job {
  readonly library: "plexo" | "nats.js";
  readonly role: "requester" | "responder";
  readonly url: string;
}

export interface Load {
  /** The number of replies, or of their parts. */
  readonly count: number;
  /** The size of a request, and of each reply or part. */
  readonly bytes: number;
  readonly concurrency: number;
  /** The parts of each streamed reply. Without it, replies are not streamed. */
  readonly partCount?: number;
}
