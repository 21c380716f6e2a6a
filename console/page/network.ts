/** What several parts of the page need to know about the network. */
import { computed, effect, type ReadonlySignal, type Signal, signal } from "@preact/signals";
import type { Status, TreeType } from "../../src/server/console/api.ts";
import { connection, liveMs, watch } from "./client.ts";
import { view } from "./view.ts";

export const status: Signal<Status | undefined> = signal(undefined);
/** All types, whatever the search. */
export const types: Signal<readonly TreeType[] | undefined> = signal(undefined);
/** The types that match the search. */
export const foundTypes: Signal<readonly TreeType[] | undefined> = signal(undefined);
/** Set by the panel that explains problems; the phone's navigation shows it. */
export const problemCount: Signal<number> = signal(0);

/** The moment that the page shows, by the server's clock. */
export const shownMs: ReadonlySignal<number> = computed(
  () => view.atMs.value ?? status.value?.nowMs ?? 0,
);

let statusAtMs = 0;

/** The server's clock between two polls of the status. */
export function estimateNowMs(): number {
  const { nowMs = 0, isRecording = false } = status.peek() ?? {};
  return isRecording ? nowMs : nowMs + performance.now() - statusAtMs;
}

export function watchNetwork(): void {
  watch(
    "status",
    () => ({}),
    500,
    (output) => {
      statusAtMs = performance.now();
      status.value = output;
    },
  );
  // An empty network costs nothing to poll, and its user is waiting for the first plot.
  const isEmpty = computed(() => types.value?.length === 0);
  effect(() => watchTree("", isEmpty.value ? liveMs / 4 : liveMs, types));
  effect(() => {
    const search = view.search.value.trim();
    if (search !== "") return watchTree(search, 500, foundTypes);
    foundTypes.value = types.value;
    return undefined;
  });
}

function watchTree(search: string, intervalMs: number, into: typeof types): () => void {
  let version: string | undefined;
  // A restarted server counts its versions anew.
  const input = () =>
    version === undefined || connection.peek() !== "open" ? { search } : { search, version };
  return watch("tree", input, intervalMs, (tree) => {
    if (tree === null) return;
    version = tree.version;
    into.value = tree.types;
  });
}
