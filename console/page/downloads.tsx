/** The buttons that download the visible span: as a recording, and as a spreadsheet. */
import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";
import type { DownloadRequest } from "../../src/server/console/api.ts";
import { formatCount } from "../../src/server/console/format.ts";
import { fetchDownload } from "./client.ts";
import { download } from "./controls.tsx";
import { failureReasonOf } from "./failure-reason.ts";
import { Icon } from "./icon.tsx";
import { shownMs, status } from "./network.ts";
import { actionError, actionNote } from "./notices.tsx";
import { view, visibleMs } from "./view.ts";

export function SaveButton(): VNode {
  const { isBusy, toggle } = useDownload();
  const storedMs = shownMs.value - (status.value?.firstMs ?? 0);
  const length = lengthOf(Math.min(visibleMs(), storedMs));
  const label = isBusy ? "Cancel saving" : `Save ${length}`;
  return (
    <button
      type="button"
      id="save-span"
      class="button"
      aria-label={label}
      title="Download all types in the visible span as a recording (MCAP)"
      onClick={() => toggle({ format: "mcap" })}
    >
      <Icon name={isBusy ? "close" : "save"} />
      <span class="roomy">{label}</span>
    </button>
  );
}

interface SpreadsheetProps {
  /** What a table of single readings has. */
  readonly content: Pick<DownloadRequest, "topic" | "columns">;
  /** Undefined if no plot is visible. */
  readonly lines: DownloadRequest["lines"];
}

export function SpreadsheetButtons({ content, lines }: SpreadsheetProps): VNode {
  const label = `Download each reading of ${content.columns ? "the selection" : "this type"}`;
  const { isBusy, toggle } = useDownload();
  const save = (format: "xlsx" | "csv") => () => toggle({ format, ...content });
  return (
    <div class="split push" role="group" aria-label="Download the visible span">
      <button
        type="button"
        id="save-xlsx"
        class="button"
        title={
          lines ? "Download the plot as XLSX, with a row for each interval" : `${label} as XLSX`
        }
        onClick={lines ? () => toggle({ format: "xlsx", lines }) : save("xlsx")}
      >
        <Icon name={isBusy ? "close" : "save"} />
        {isBusy ? "Cancel export" : "Spreadsheet"}
      </button>
      {lines && (
        <button
          type="button"
          id="save-readings"
          class="button"
          title={`${label} as XLSX`}
          disabled={isBusy}
          onClick={save("xlsx")}
        >
          Readings
        </button>
      )}
      <button
        type="button"
        id="save-csv"
        class="button"
        title={`${label} as CSV`}
        disabled={isBusy}
        onClick={save("csv")}
      >
        CSV
      </button>
    </div>
  );
}

/** `toggle` starts a download of the visible span, or cancels the one that is being prepared. */
function useDownload(): { isBusy: boolean; toggle: (request: DownloadRequest) => void } {
  const running = useRef<AbortController | undefined>(undefined);
  const [isBusy, setBusy] = useState(false);
  const run = async (request: DownloadRequest, abort: AbortSignal): Promise<void> => {
    const spanMs = visibleMs() === Infinity ? undefined : visibleMs();
    const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
    actionError.value = actionNote.value = undefined;
    // A quick download shows no "Cancel", and a double click does not cancel it.
    const timer = setTimeout(() => setBusy(true), 500);
    try {
      const file = await fetchDownload(
        { ...request, timeZone, toMs: view.atMs.value, spanMs },
        abort,
      );
      download(file.name, file.content);
      if (file.notes.length > 0) actionNote.value = { name: file.name, notes: file.notes };
    } catch (error) {
      const reason = failureReasonOf(error);
      if (!abort.aborted) actionError.value = `The download has failed: ${reason}`;
    }
    clearTimeout(timer);
    running.current = undefined;
    setBusy(false);
  };
  const toggle = (request: DownloadRequest): void => {
    if (isBusy) running.current?.abort();
    if (running.current !== undefined) return;
    running.current = new AbortController();
    void run(request, running.current.signal);
  };
  return { isBusy, toggle };
}

/** `these 15 minutes`, `this hour` */
function lengthOf(spanMs: number): string {
  const seconds = Math.max(1, Math.round(spanMs / 1000));
  const [count, unit] =
    seconds < 60
      ? [seconds, "second"]
      : seconds < 7200 && seconds !== 3600
        ? [Math.round(seconds / 60), "minute"]
        : seconds < 172_800
          ? [Math.round(seconds / 3600), "hour"]
          : [Math.round(seconds / 86_400), "day"];
  return count === 1 ? `this ${unit}` : `these ${formatCount(count, unit)}`;
}
