/** Chooses the visible span: one of the usual lengths, or a range between two local times. */
import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";
import { formatClock, formatDuration, isSameDay } from "../../../src/server/console/format.ts";
import { Choice } from "../controls.tsx";
import { Icon } from "../icon.tsx";
import { estimateNowMs, shownMs, status } from "../network.ts";
import { showRange, showSpan, view, visibleMs } from "../view.ts";

const spans = [
  ["1m", "1 min"],
  ["15m", "15 min"],
  ["1h", "1 h"],
  ["1d", "Day"],
  ["7d", "Week"],
  ["30d", "Month"],
  ["all", "All"],
] as const;

export function SpanControls(): VNode {
  const form = useRef<HTMLFormElement>(null);
  const [{ from, to }, setRange] = useState({ from: "", to: "" });
  const [problem, setProblem] = useState("");
  const fill = (): void => {
    const fromMs = Math.max(status.value?.firstMs ?? 0, shownMs.value - visibleMs());
    setRange({ from: inputText(fromMs), to: inputText(shownMs.value + 59_999) });
    setProblem("");
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    const [fromMs, toMs, endMs] = [Date.parse(from), Date.parse(to), estimateNowMs()];
    if (!(fromMs < toMs)) return setProblem("The start must be before the end.");
    if (fromMs >= endMs) return setProblem(`The history ends at ${formatClock(endMs)}.`);
    if (toMs <= (status.value?.firstMs ?? 0))
      return setProblem(`The history begins at ${formatClock(status.value?.firstMs ?? 0)}.`);
    showRange(fromMs, Math.min(toMs, endMs));
    form.current?.hidePopover();
  };
  return (
    <div class="plot-spans row">
      <Choice
        label="Span"
        options={spans}
        value={view.rangeMs.value === undefined ? view.span.value : undefined}
        onChange={showSpan}
      />
      <button
        type="button"
        id="choose-range"
        class="button square"
        title="Choose a range, or drag in the plot to zoom"
        popovertarget="range"
        onClick={fill}
      >
        <Icon name="calendar" label="Choose a range" />
      </button>
      <form ref={form} id="range" popover="auto" aria-label="Range" onSubmit={onSubmit}>
        {(["from", "to"] as const).map((name) => (
          <label key={name}>
            {name === "from" ? "From" : "To"}
            <input
              class="box"
              type="datetime-local"
              name={name}
              required
              value={{ from, to }[name]}
              onInput={({ currentTarget: { value } }) =>
                setRange((old) => ({ ...old, [name]: value }))
              }
            />
          </label>
        ))}
        <p class={`small ${problem ? "wrong-ink" : "faint"}`} aria-live="polite">
          {problem || "You can also drag in the plot to zoom."}
        </p>
        <button type="submit" class="button go">
          Show range
        </button>
      </form>
    </div>
  );
}

/** Names the range, and leaves it. */
export function RangeChip(): VNode | null {
  const [rangeMs, toMs] = [view.rangeMs.value, view.atMs.value];
  if (rangeMs === undefined) return null;
  const precision = rangeMs < 600_000 ? "seconds" : "minutes";
  const text =
    toMs === undefined
      ? `Last ${formatDuration(rangeMs)}`
      : `${formatClock(toMs - rangeMs, precision, true)} – ${formatClock(toMs, precision, !isSameDay(toMs - rangeMs, toMs))}`;
  return (
    <button type="button" id="reset-zoom" class="chip" onClick={() => showSpan()}>
      <span class="clip">{text}</span>
      <Icon name="close" label="Reset zoom" />
    </button>
  );
}

/** `2026-12-21T14:35` in local time. */
function inputText(timeMs: number): string {
  return new Date(timeMs - new Date(timeMs).getTimezoneOffset() * 60_000)
    .toISOString()
    .slice(0, 16);
}
