/** Describes a value that a broker has replayed. It is kept, but is no message. */
export interface Replay {
  readonly isStale: boolean;
}
