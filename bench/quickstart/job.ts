export type Library =
  | "plexo"
  | "plexo, kept"
  | "plexo, kept, with a state"
  | "nats.js"
  | "NATS key-value"
  | "bare node:net";

export interface Job {
  readonly library: Library;
  readonly role: "publisher" | "subscriber";
  /** plexo's URL, or that of nats-server or of the bare subscriber. */
  readonly url: string;
  readonly subscriberCount: number;
}

/** One round. The publisher pauses after each burst. */
export interface Load {
  readonly burstCount: number;
  readonly burstLength: number;
  readonly pauseMs: number;
}
