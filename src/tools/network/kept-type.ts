/** Combines what the nodes of a type report about its kept values. */
import type { KeptDescription } from "../../plexus/network/description.ts";

interface Reporter {
  readonly kept?: KeptDescription | false | undefined;
}

/**
 * The senders decide whether and how a type is kept. Listeners count only while no sender reports
 * that. Where nodes differ, the result has keys if any has, and only the options that all share.
 */
export function keptOfType(
  senders: readonly Reporter[],
  listeners: readonly Reporter[],
): KeptDescription | undefined {
  const reporters = senders.some(({ kept }) => kept !== undefined) ? senders : listeners;
  const all = reporters.flatMap(({ kept }) => kept || []);
  if (all.length === 0) return undefined;
  return {
    hasKeys: all.some(({ hasKeys }) => hasKeys),
    keyField: common(all.map(({ keyField }) => keyField)),
    isDurable: all.every(({ isDurable }) => isDurable),
    staleAfterMs: common(all.map(({ staleAfterMs }) => staleAfterMs)),
    keyCount: all.reduce((sum, { keyCount }) => sum + keyCount, 0),
  };
}

function common<T>([first, ...others]: readonly T[]): T | undefined {
  return others.every((each) => each === first) ? first : undefined;
}
