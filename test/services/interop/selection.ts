/** Selects the table cases for `--quick`: few cases that still cover every peer with every plot. */
import type { InteropCase } from "./interop-case.ts";
import { isReleased } from "./peer.ts";
import { exchange } from "./plots/exchange.ts";

/** Each release costs CI time. Only the full run has these, whose neighbours are all in the selection. */
export const leftOutReleases: readonly string[] = ["released-0.4", "released-0.6"];

/**
 * Picks cases with plexo until they cover all combinations of `combinationsOf` (a greedy
 * set cover). The same peers always give the same selection.
 */
export function quickSelectionOf(all: readonly InteropCase[]): readonly InteropCase[] {
  const candidates = all
    .filter(({ setting }) => [setting.sender.name, setting.responder.name].includes("ours"))
    .map((each) => ({ each, missing: combinationsOf(each) }));
  const selected = new Set<InteropCase>();
  // The cases of the newest releases are picked last, so that they displace no case of another peer.
  const without = (...names: readonly string[]): typeof candidates =>
    candidates.filter(({ each: { setting } }) =>
      [setting.sender, setting.responder].every(({ name }) => !names.includes(name)),
    );
  for (const pool of [
    without("released-0.5", "released-0.7", "released-0.8", "released-0.9"),
    without("released-0.7", "released-0.8", "released-0.9"),
    without("released-0.8", "released-0.9"),
    without("released-0.9"),
    candidates,
  ]) {
    while (pool.some(({ missing }) => missing.length > 0)) {
      const best = pool.reduce((one, other) =>
        other.missing.length > one.missing.length ? other : one,
      );
      const covered = new Set(best.missing);
      selected.add(best.each);
      for (const candidate of candidates) {
        candidate.missing = candidate.missing.filter((combination) => !covered.has(combination));
      }
    }
  }
  return all.filter((each) => selected.has(each));
}

function combinationsOf({ setting, plot }: InteropCase): readonly string[] {
  const { transport, form, binder } = setting;
  const act = setting.sender.name === "ours" ? "sender" : "responder";
  const other = setting[act === "sender" ? "responder" : "sender"];
  const peer = other.name;
  const side = act === binder ? "binds" : "connects";
  const layout = `${transport} ${act} ${side}`;
  // The releases share most code with this version, and two Node processes take long to start.
  const variations = isReleased(other) && plot !== exchange ? [""] : [transport, form, act, side];
  return [
    ...variations.map((variation) => `${peer} ${variation}`),
    layout,
    ...(plot === exchange ? [`${peer} ${layout}`, `${peer} ${form} ${act}`] : []),
  ].map((combination) => `${plot.what}: ${combination}`);
}
