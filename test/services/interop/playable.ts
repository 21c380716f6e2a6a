/** Playable: anything that the harness can run: a case or a scene. */
export interface Playable {
  /** A unique name. */
  readonly name: string;
  /** Rejects with the reason of a failure. May resolve with a measured result. */
  play(): Promise<string | void>;
}
