/** The network's activity, and the control that moves the whole page to an earlier moment. */
import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import type { Timeline as Activity } from "../../src/server/console/api.ts";
import {
  formatClock,
  formatDate,
  formatDuration,
  formatTimeOfDay,
  isSameDay,
  shorten,
} from "../../src/server/console/format.ts";
import { connection, useQuery } from "./client.ts";
import { SaveButton } from "./downloads.tsx";
import { Icon } from "./icon.tsx";
import { estimateNowMs, shownMs, status } from "./network.ts";
import { isPlaying, speed, speeds, togglePlayback } from "./playback.ts";
import { useSize } from "./use-size.ts";
import { view, visibleMs } from "./view.ts";

const barPixels = 4;

export function Timeline(): VNode {
  if (status.value?.isRecording) return <RecordingTimeline />;
  const isPaused = view.atMs.value !== undefined;
  return (
    <footer class="timeline row" data-paused={isPaused}>
      <button type="button" id="pause" class="button" onClick={togglePause}>
        <Icon name={isPaused ? "play" : "pause"} />
        {isPaused ? "Go live" : "Pause"}
      </button>
      <Scrubber />
      <Moment />
      <SaveButton />
    </footer>
  );
}

function RecordingTimeline(): VNode {
  return (
    <footer class="timeline row">
      <button type="button" id="pause" class="button" onClick={togglePause}>
        <Icon name={isPlaying.value ? "pause" : "play"} />
        {isPlaying.value ? "Pause" : "Play"}
      </button>
      <select
        id="speed"
        class="button roomy"
        aria-label="Speed"
        value={speed.value}
        onChange={(event) => (speed.value = Number(event.currentTarget.value))}
      >
        {speeds.map((each) => (
          <option key={each} value={each}>
            {each}×
          </option>
        ))}
      </select>
      <Scrubber />
      <span class="moment row">
        <span class="faint">{formatDate(shownMs.value)}</span>
        <b>{formatTimeOfDay(shownMs.value)}</b>
      </span>
      <SaveButton />
    </footer>
  );
}

function togglePause(): void {
  if (status.value?.isRecording) return togglePlayback();
  if (view.atMs.value !== undefined) {
    view.atMs.value = undefined;
    return;
  }
  // The last status is older than the values on the screen, which would jump back.
  view.atMs.value = Math.ceil(estimateNowMs());
}

function Moment(): VNode {
  const atMs = view.atMs.value;
  const isLive = atMs === undefined && connection.value === "open";
  const word = atMs === undefined ? (isLive ? "Live" : "Offline") : "Paused";
  const behindMs = (status.value?.nowMs ?? 0) - shownMs.value;
  const isDated = !isSameDay(status.value?.firstMs ?? 0, Date.now());
  return (
    <span
      class="moment row"
      data-dated={isDated}
      title={isLive ? undefined : `${formatDuration(behindMs)} ago`}
    >
      {isLive ? <span class="dot" /> : <Icon name={atMs === undefined ? "warning" : "clock"} />}
      <b>{word}</b>
      <span class="faint">{formatClock(shownMs.value)}</span>
    </span>
  );
}

function Scrubber(): VNode {
  const element = useRef<HTMLDivElement>(null);
  const { width } = useSize(element);
  const bucketCount = Math.min(400, Math.floor(width / barPixels));
  const activity = useQuery("timeline", bucketCount > 0 ? { bucketCount } : undefined, 1000);
  const { fromMs = 0, toMs = 0 } = activity ?? {};
  const atMs = view.atMs.value;
  const endName = status.value?.isRecording ? "End" : "Live";
  const position = Math.min(toMs, Math.max(fromMs, atMs ?? toMs));
  const x = (timeMs: number): number => ((timeMs - fromMs) / (toMs - fromMs || 1)) * width;
  const start = formatClock(fromMs, toMs - fromMs < 300_000 ? "seconds" : "minutes");
  const visibleX = x(Math.max(fromMs, position - visibleMs()));
  const moveTo = (timeMs: number): void => {
    if (activity) view.atMs.value = Math.round(Math.min(estimateNowMs(), Math.max(fromMs, timeMs)));
  };
  const onPointer = (event: PointerEvent): void => {
    const track = element.current;
    if (track === null) return;
    if (event.type === "pointerdown" && event.button === 0)
      track.setPointerCapture(event.pointerId);
    if (!track.hasPointerCapture(event.pointerId)) return;
    moveTo(
      fromMs + ((event.clientX - track.getBoundingClientRect().left) / width) * (toMs - fromMs),
    );
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const stepMs = event.shiftKey ? 100 : 1000;
    const pageMs = Math.max(1000, (toMs - fromMs) / 10);
    const byMs = {
      ArrowLeft: -stepMs,
      ArrowDown: -stepMs,
      ArrowRight: stepMs,
      ArrowUp: stepMs,
      PageDown: -pageMs,
      PageUp: pageMs,
      Home: -Infinity,
    }[event.key];
    if (event.altKey || event.metaKey) return;
    if (byMs !== undefined) moveTo((view.atMs.value ?? estimateNowMs()) + byMs);
    else if (event.key === "End") view.atMs.value = undefined;
    else if (event.key === " ") togglePause();
    else return;
    event.preventDefault();
  };
  return (
    <div
      ref={element}
      class="scrubber"
      role="slider"
      tabIndex={0}
      aria-label="Moment shown"
      aria-valuemin={0}
      aria-valuemax={Math.round((toMs - fromMs) / 1000)}
      aria-valuenow={Math.round((position - fromMs) / 1000)}
      aria-valuetext={atMs === undefined ? endName : formatClock(atMs)}
      onPointerDown={onPointer}
      onPointerMove={onPointer}
      onKeyDown={onKeyDown}
    >
      {activity && (
        <svg width={width} height="36" aria-hidden="true">
          {visibleX > barPixels && (
            <rect class="visible" x={visibleX} y="15" width={x(position) - visibleX} height="21" />
          )}
          <path class="bars" d={bars(activity.counts, width)} />
          <text y="11">{start}</text>
          {marks(activity, x, width, start.length * 6.5)}
          {atMs !== undefined && (
            <g class="thumb" transform={`translate(${x(position)})`}>
              <rect y="14" width={width - x(position)} height="22" />
              <path d="M0 14v22" />
              <circle cy="25" r="5" />
            </g>
          )}
        </svg>
      )}
    </div>
  );
}

function bars(counts: readonly number[], width: number): string {
  const highest = Math.max(1, ...counts);
  const bar = (count: number, index: number): string =>
    `M${Math.round((index * width) / counts.length) + 1} 34v-${count === 0 ? 1 : Math.round(3 + (count / highest) * 13)}`;
  return counts.map(bar).join("");
}

/** Every mark has a line. Where labels would overlap, warnings and then later marks get theirs. */
function marks(
  activity: Activity,
  x: (timeMs: number) => number,
  width: number,
  startWidth: number,
): VNode[] {
  const taken: [number, number][] = [[-10, startWidth]];
  return activity.marks
    .filter(({ timeMs }) => timeMs >= activity.fromMs)
    .sort(
      (left, right) =>
        Number(right.isWarning) - Number(left.isWarning) || right.timeMs - left.timeMs,
    )
    .map(({ timeMs, text, isWarning }, index) => {
      const label = shorten(text, 32);
      const [at, length] = [Math.round(x(timeMs)) + 0.5, label.length * 6.2 + 10];
      const isFlipped = at + length > width;
      const [start, end] = isFlipped ? [at - length, at] : [at, at + length];
      const isFree = start >= 0 && taken.every(([left, right]) => end < left || start > right);
      if (isFree) taken.push([start, end]);
      return (
        <g key={index} class={isWarning ? "mark is-warning" : "mark"}>
          <title>{`${formatClock(timeMs)} ${text}`}</title>
          <path d={`M${at} ${isFree ? 3 : 15}V34`} />
          {isFree && (
            <text x={at + (isFlipped ? -6 : 6)} y="11" text-anchor={isFlipped ? "end" : "start"}>
              {label}
            </text>
          )}
        </g>
      );
    });
}
