/** Applies a server's `LastValues` to a state of the network. */
import { type SourceEntry, State, type StateSource } from "../../core/state.ts";
import { Registration } from "../../core/subscription.ts";
import type { LastValues } from "../last-values/view.ts";

type Entry = SourceEntry<Uint8Array>;

/** @param live Undefined if no program has described the topic in this run. Closing the result closes it. */
export function shownState(
  topic: string,
  last: LastValues,
  live?: StateSource<Uint8Array>,
): State<Uint8Array> {
  const restored = last.restored.get(topic);
  const isRemoved = (key: string): boolean =>
    last.isRemoved(topic, key) && last.isRemoved(topic, key, live?.all(key));
  const current = (key: string): Entry | undefined =>
    isRemoved(key) ? undefined : (live?.current(key) ?? restored?.get(key));
  live?.watch((key) => isRemoved(key) || last.endRemoval(topic, key), true);
  const source: StateSource<Uint8Array> = {
    ready: live?.ready ?? Promise.resolve({ isComplete: false, missingCount: 0 }),
    get readiness() {
      return live?.readiness;
    },
    version: undefined,
    get keys() {
      const keys = new Set([...(live?.keys ?? []), ...(restored?.keys() ?? [])]);
      return [...keys].filter((key) => !isRemoved(key));
    },
    // An upper bound, which needs no visit to the keys.
    get keyCount() {
      return (live?.keyCount ?? 0) + (restored?.size ?? 0);
    },
    current,
    all(key) {
      const entry = current(key);
      if (entry === undefined) return [];
      return live === undefined || entry === restored?.get(key) ? [entry] : live.all(key);
    },
    nameOf: (sender, entry) => live?.nameOf(sender, entry) ?? last.senderNames.get(sender),
    hasClosed: (sender) => live?.hasClosed(sender) === true,
    watch(changed, includesExisting) {
      const stop = last.watch(topic, changed);
      const subscription =
        live?.watch((key) => isRemoved(key) || changed(key), includesExisting) ??
        new Registration(stop);
      void subscription.ended.then(stop);
      return subscription;
    },
    observe(changed) {
      const subscription = source.watch(changed);
      return () => subscription.unsubscribe();
    },
    touch: () => live?.touch(),
    close: () => live?.close(),
  };
  return new State({ name: topic, hasKeys: true }, source);
}
