/** The page and the type that are shown: the user's choice, or else the most interesting one. */
import { computed, effect, type ReadonlySignal, signal } from "@preact/signals";
import type { TypeDetail } from "../../src/server/console/api.ts";
import { liveMs, watch } from "./client.ts";
import { status, types } from "./network.ts";
import { type Compared, comparedMax, comparedText, type Page, showPresent, view } from "./view.ts";

const probesMax = 8;
/** Types appear one by one, so the choice may improve for this long, or until the user acts. */
const settleMs = 60_000;
const plottable = signal<string | undefined>(undefined);
const isSettled = signal(false);

/** A link to a type opens that type, also on `plexo serve`. */
export const shownPage: ReadonlySignal<Page> = computed(() => {
  const isAboutTypes =
    view.topic.value !== undefined || view.pane.value !== "values" || view.search.value !== "";
  return view.page.value ?? (status.value?.isService && !isAboutTypes ? "overview" : "types");
});

export const shownTopic: ReadonlySignal<string | undefined> = computed(() => {
  const known = types.value ?? [];
  const chosen = known.find(({ topic }) => topic === plottable.value);
  return (
    view.topic.value ?? (chosen ?? known.find(({ topic }) => !isInternal(topic)) ?? known[0])?.topic
  );
});

/** Of plexo's own types, only these have the values of devices. */
function isInternal(topic: string): boolean {
  return topic.startsWith("plexo.") && !/^plexo\.devices\.(?:Reading|Flag|Text)\./.test(topic);
}

/** Numbers rank above states, then more keys above fewer, and then busy types above quiet ones. */
function scoreOf({
  topic,
  fields: [field],
  messageCount,
  keyCount,
  perSecond,
}: TypeDetail): number {
  if (field === undefined || messageCount === 0 || isInternal(topic)) return 0;
  return (field.states ? 1 : 1000) + Math.min(keyCount, 900) + perSecond / (perSecond + 3);
}

export function chooseAutomatically(): void {
  const settle = (): void => void (isSettled.value = plottable.value !== undefined);
  for (const name of ["pointerdown", "keydown"]) addEventListener(name, settle, true);
  let best = 0;
  effect(() => {
    if (shownPage.value !== "types") return undefined;
    const known = types.value ?? [];
    const isChosen = known.some(({ topic }) => topic === plottable.value);
    if (view.topic.value !== undefined || (isChosen && isSettled.value)) return undefined;
    if (!isChosen) best = 0;
    // Each poll examines a few types, round-robin: those with most keys first, and then newcomers.
    const candidates = known.toSorted(
      (left, right) => right.keyCount - left.keyCount || Number(right.isNew) - Number(left.isNew),
    );
    let next = 0;
    const input = () => ({ topic: candidates[next++ % candidates.length]?.topic ?? "" });
    const stops = candidates.slice(0, probesMax).map(() =>
      watch("type", input, isChosen ? 5 * liveMs : liveMs, (detail) => {
        const score = detail === null ? 0 : scoreOf(detail);
        // The margin keeps two similar types from alternating.
        if (detail?.topic !== plottable.peek() && score < best + 0.25) return;
        if (best === 0) setTimeout(settle, settleMs);
        best = score;
        plottable.value = detail?.topic;
      }),
    );
    return () => stops.forEach((stop) => stop());
  });
  // The overview has no timeline, so only the chip of a plot's range can end a pause there.
  effect(() => {
    const isPast = view.rangeMs.value !== undefined || view.atMs.value !== undefined;
    const hasChip = view.ticked.value.length > 0 && view.rangeMs.value !== undefined;
    if (shownPage.value === "overview" && isPast && !hasChip) showPresent();
  });
  // These belong to a type, so the URL must name it.
  effect(() => {
    if (shownPage.value !== "types") return;
    const isAdjusted =
      view.field.value !== undefined ||
      view.by.value !== undefined ||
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
