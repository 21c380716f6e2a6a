/** Selects the table cases for `--quick`: few cases that still cover every peer with every plot. */
import type { InteropCase } from "./interop-case.ts";
import { exchange } from "./plots/exchange.ts";

/**
 * Picks cases with plexo until they cover all combinations of `combinationsOf` (a greedy
 * set cover). The same peers always give the same selection.
 */
export function quickSelectionOf(all: readonly InteropCase[]): readonly InteropCase[] {
  const candidates = all
    .filter(({ setting }) => [setting.sender.name, setting.responder.name].includes("ours"))
    .map((each) => ({ each, missing: combinationsOf(each) }));
  const selected = new Set<InteropCase>();
  while (candidates.some(({ missing }) => missing.length > 0)) {
    const best = candidates.reduce((one, other) =>
      other.missing.length > one.missing.length ? other : one,
    );
    const covered = new Set(best.missing);
    selected.add(best.each);
    for (const candidate of candidates) {
      candidate.missing = candidate.missing.filter((combination) => !covered.has(combination));
    }
  }
  return all.filter((each) => selected.has(each));
}

function combinationsOf({ setting, plot }: InteropCase): readonly string[] {
  const { transport, form, binder } = setting;
  const act = setting.sender.name === "ours" ? "sender" : "responder";
  const peer = setting[act === "sender" ? "responder" : "sender"].name;
  const side = act === binder ? "binds" : "connects";
  const layout = `${transport} ${act} ${side}`;
  // The previous release shares most code with this version, and two Node processes take long to start.
  const variations = peer === "previous" && plot !== exchange ? [""] : [transport, form, act, side];
  return [
    ...variations.map((variation) => `${peer} ${variation}`),
    layout,
    ...(plot === exchange ? [`${peer} ${layout}`, `${peer} ${form} ${act}`] : []),
  ].map((combination) => `${plot.what}: ${combination}`);
}
