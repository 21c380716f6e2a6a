/** InteropScene: several connected plexuses, and the expected result. */
import { checkSame } from "../check-same.ts";
import { fooTopic } from "../foos.ts";
import type { Peer } from "../peer.ts";
import type { Program } from "../program.ts";
import type { Stage } from "./stage.ts";

export interface InteropScene {
  /** The expected result, as a sentence. */
  readonly what: string;
  /** The peers that are needed besides plexo. */
  readonly needs: readonly Peer["name"][];
  /**
   * True if the scene has a storm. plexo recognises a storm by its rate,
   * so the programs of such a scene must not compete with other cases for a CPU.
   */
  readonly isStorm?: true;
  /** Rejects with the reason of a failure. May resolve with a measured result. */
  play(stage: Stage): Promise<string | void>;
}

/** Longer than any scene, so that no echo arrives too late to be recognised. */
export const echoGuardMs = 600_000;

export function nameOf({ what }: InteropScene): string {
  return `scene; ${what}`;
}

/** `count` different messages that begin with `name`. */
export function textsOf(name: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `${name} ${index}`);
}

export function tell(program: Program, texts: readonly string[]): void {
  program.tell(...texts.map((foo) => ({ foo })));
}

/** Checks that each of these texts has arrived this many times, and nothing else. */
export function checkTimes(
  who: string,
  { values }: Program,
  wanted: readonly (readonly [texts: readonly string[], times: number])[],
): void {
  const copies = wanted.flatMap(([texts, times]) =>
    texts.flatMap((text) => Array.from({ length: times }, () => text)),
  );
  checkSame(`messages at ${who}, sorted`, [...values].map(String).sort(), copies.sort());
}

/** Checks which kinds of incidents plexo reports about messages, not counting probes. */
export function checkKinds(program: Program, wanted: readonly string[]): void {
  const kinds = program.incidents
    .filter(({ topic }) => topic === fooTopic("string"))
    .map(({ kind, reason }) => (reason === undefined ? kind : `${kind} ${reason}`));
  checkSame("kinds of incidents of ours", [...new Set(kinds)].sort(), [...wanted].sort());
}
