/** The type that the page shows: the user's choice, or else the first that can be plotted. */
import { computed, effect, type ReadonlySignal, signal } from "@preact/signals";
import { liveMs, watch } from "./client.ts";
import { types } from "./network.ts";
import { type Compared, comparedMax, comparedText, view } from "./view.ts";

const probesMax = 8;
const plottable = signal<string | undefined>(undefined);

export const shownTopic: ReadonlySignal<string | undefined> = computed(() => {
  const known = types.value ?? [];
  return (
    view.topic.value ?? (known.find(({ topic }) => topic === plottable.value) ?? known[0])?.topic
  );
});

export function chooseAutomatically(): void {
  effect(() => {
    const known = types.value ?? [];
    if (view.topic.value !== undefined || known.some(({ topic }) => topic === plottable.value)) {
      return undefined;
    }
    // Each poll examines a few types, round-robin, and newcomers first.
    const candidates = known.toSorted((left, right) => Number(right.isNew) - Number(left.isNew));
    let next = 0;
    let isFound = false;
    const input = () => ({ topic: candidates[next++ % candidates.length]?.topic ?? "" });
    const stops = candidates.slice(0, probesMax).map(() =>
      watch("type", input, liveMs, (detail) => {
        if (isFound || !detail?.fields.length || detail.messageCount === 0) return;
        isFound = true;
        plottable.value = detail.topic;
      }),
    );
    return () => stops.forEach((stop) => stop());
  });
  // These belong to a type, so the URL must name it.
  effect(() => {
    const isAdjusted =
      view.field.value !== undefined ||
      view.compared.value.length > 0 ||
      view.atMs.value !== undefined;
    if (isAdjusted && view.topic.peek() === undefined) view.topic.value = shownTopic.peek();
  });
}

/** Adds a field to the plot. Beyond the limit, it replaces the oldest. */
export function compare(added: Compared): void {
  const others = view.compared.value.filter((each) => comparedText(each) !== comparedText(added));
  view.compared.value = [...others, added].slice(-comparedMax);
}

export const dragType = "application/x-plexo-field";

export function startDrag(event: DragEvent, dragged: Compared): void {
  event.dataTransfer?.setData(dragType, comparedText(dragged));
}
