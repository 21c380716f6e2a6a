/** Playable: anything that the harness can run: a case or a scene. */
export interface Playable {
  /** A unique name. */
  readonly name: string;
  /** True if a failure is final. A second try could hide a race that the case looks for. */
  readonly runsOnce?: boolean;
  /** Rejects with the reason of a failure. May resolve with a measured result. */
  play(): Promise<string | void>;
}
