export const libraries = [
  "plexo",
  "plexo, kept",
  "plexo, kept, with a state",
  "nats.js",
  "bare node:net",
] as const;
export type Library = (typeof libraries)[number];

export interface Job {
  readonly library: Library;
  readonly role: "publisher" | "subscriber";
  /** That of nats-server or of the bare subscriber. A mesh has it in its name. */
  readonly port: number;
}

/** One round. The publisher pauses after each burst. */
export interface Load {
  readonly burstCount: number;
  readonly burstLength: number;
  readonly pauseMs: number;
}
